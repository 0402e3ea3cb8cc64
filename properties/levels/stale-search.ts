/**
 * Searches for an order of one register's operations, consistent with real time, in which each read returns one of the last k writes. Like
 * just-in-time linearization, it processes events in order and maintains the set of possible configurations: the pending operations already
 * linearized, and the last k writes. A read is linearized as soon as it is legal, because it changes nothing.
 */
import type { Budget } from '../../core/budget.ts'
import { type Interval, isBefore, type Moment } from './intervals.ts'
import { fromInitial, fromNothing } from './register-history.ts'

/** The result of searching for an order in which each read returns one of the last k writes. */
export type StaleResult =
  | { readonly found: 'order' }
  /** No such order exists. `failing` is the first operation whose return no configuration allows. */
  | { readonly found: 'none'; readonly failing: Interval }
  /** The search gave up. `ended` is the number of returns processed before the limit was reached. */
  | { readonly found: 'limit'; readonly limit: 'time' | 'memory'; readonly ended: number }

interface Configuration {
  /** The pending operations that are already linearized. */
  readonly done: ReadonlySet<number>
  /** The last k writes, newest first. */
  readonly recent: readonly number[]
}

/** Runs the search. `maxConfigurations` limits the configurations explored at any one return. */
export function findStaleOrder(intervals: readonly Interval[], k: number, budget: Budget, maxConfigurations: number): StaleResult {
  const open = new Set<number>()
  const closed = new Set<number>()
  let configurations = new Map<string, Configuration>([['', { done: new Set(), recent: [fromInitial] }]])
  let ended = 0
  for (const { isStart, i } of eventsOf(intervals)) {
    const interval = intervals[i] as Interval
    if (isStart) {
      open.add(i)
      configurations = distinct([...configurations.values()].flatMap((configuration) => linearizeReads(configuration) ?? []))
      continue
    }
    const next = new Map<string, Configuration>()
    const seen = new Set<string>()
    const pending = [...configurations.values()]
    for (let configuration = pending.pop(); configuration !== undefined; configuration = pending.pop()) {
      if (configuration.done.has(i)) {
        const done = new Set(configuration.done)
        done.delete(i)
        const after = { done, recent: configuration.recent }
        next.set(configurationKey(after), after)
        continue
      }
      for (const write of open) {
        const after = linearizeWrite(configuration, write)
        if (after === null) continue
        const name = configurationKey(after)
        if (seen.has(name)) continue
        seen.add(name)
        pending.push(after)
      }
      if (seen.size > maxConfigurations) return { found: 'limit', limit: 'memory', ended }
    }
    open.delete(i)
    closed.add(i)
    if (next.size === 0) return { found: 'none', failing: interval }
    configurations = next
    ended++
    const limit = budget.exhausted()
    if (limit !== null) return { found: 'limit', limit, ended }
  }
  return { found: 'order' }

  /** Linearizes the pending write `i`. Returns `null` if that is illegal, or if it makes a pending read impossible. */
  function linearizeWrite({ done, recent }: Configuration, i: number): Configuration | null {
    const { writes, source } = intervals[i] as Interval
    if (!writes || done.has(i) || (source !== fromNothing && !recent.includes(source))) return null
    return linearizeReads({ done: new Set(done).add(i), recent: [i, ...recent.slice(0, k - 1)] })
  }

  /** Linearizes every pending read that is legal. Returns `null` if the write that one needs is no longer among the last k. */
  function linearizeReads({ done, recent }: Configuration): Configuration | null {
    const after = new Set(done)
    for (const i of open) {
      const { writes, source } = intervals[i] as Interval
      if (after.has(i) || source === fromNothing) continue
      if (recent.includes(source)) {
        if (!writes) after.add(i)
      } else if (hasHappened(source, done)) return null
    }
    return { done: after, recent }
  }

  function hasHappened(source: number, done: ReadonlySet<number>): boolean {
    return source === fromInitial || done.has(source) || closed.has(source)
  }
}

function distinct(configurations: readonly Configuration[]): Map<string, Configuration> {
  return new Map(configurations.map((configuration) => [configurationKey(configuration), configuration]))
}

function configurationKey({ done, recent }: Configuration): string {
  return `${[...done].sort((a, b) => a - b).join()} ${recent.join()}`
}

/** Returns the starts and ends in time order. Indeterminate operations have no end. */
function eventsOf(intervals: readonly Interval[]): { readonly isStart: boolean; readonly i: number }[] {
  const events = intervals.flatMap(({ start, end }, i): { at: Moment; isStart: boolean; i: number }[] => [
    { at: start, isStart: true, i },
    ...(end.time === Number.POSITIVE_INFINITY ? [] : [{ at: end, isStart: false, i }]),
  ])
  return events.sort((a, b) => (isBefore(a.at, b.at) ? -1 : isBefore(b.at, a.at) ? 1 : Number(b.isStart) - Number(a.isStart)))
}

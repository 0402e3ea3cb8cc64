/**
 * Checks a string with puts, appends and reads. A read spells out the put that it started from and the appends since then.
 *
 * If every read splits into those updates in only one way, the check is exact. The updates and reads that follow a put form a chain, whose
 * order is fixed and which nothing can interrupt. An append that no read saw is as good as an unread put, so it forms a chain of its own.
 * The chains are then ordered like the zones of a register (Gibbons & Korach 1997). Otherwise, appends-search.ts looks for a linearization.
 */

import { firstWhere } from '../../../core/bisect.ts'
import type { Budget } from '../../../core/budget.ts'
import { sortBy } from '../../../core/collections.ts'
import { showValue, type Value } from '../../../core/value.ts'
import type { DecisionProcedure, MonitorDecision, Operation } from '../../spec.ts'
import { searchAppends } from './appends-search.ts'
import { classifyTextOperations, type TextHistory, type TextValue } from './appends-table.ts'
import { withObservers } from './unknown-observers.ts'
import { describeInvocation, describeOutcome, lastToReturn } from './wording.ts'

export const appendsProcedure: DecisionProcedure = { name: 'appends in the order of the reads', judge: checkAppends }

/** Like `appendsProcedure`, for a store in which a missing key and `""` are one value. */
export const appendsWithEmptyAsMissingProcedure: DecisionProcedure = {
  name: appendsProcedure.name,
  judge(operations, initial, budget) {
    if (initial === null) return { verdict: 'inapplicable', reason: 'the initial value is not a string' }
    const originals = new Map<Operation, Operation>()
    const respelled = operations.map((operation) => {
      const { f, input, output } = operation
      const isRead = f === 'get' || f === 'read'
      if (isRead ? output !== null : input !== null || (f !== 'put' && f !== 'write' && f !== 'delete')) return operation
      const copy = isRead ? { ...operation, output: '' } : { ...operation, f: 'put', input: '' }
      originals.set(copy, operation)
      return copy
    })
    const restore = (operation: Operation): Operation => originals.get(operation) ?? operation
    const decision = checkAppends(respelled, initial, budget)
    if (decision.verdict === 'inapplicable' || originals.size === 0) return decision
    if (decision.verdict === 'holds') return { ...decision, order: decision.order.map(restore) }
    return { ...decision, core: decision.core.map(restore), failing: restore(decision.failing) }
  },
}

function checkAppends(operations: readonly Operation[], initial: Value, budget?: Budget): MonitorDecision {
  const history = classifyTextOperations(operations, initial)
  if (typeof history === 'string') return { verdict: 'inapplicable', reason: history }
  const links = linkUpdates(history)
  const decision = links === null ? checkAmbiguous(history, budget) : 'verdict' in links ? links : orderChains(history, links)
  return decision.verdict === 'holds' ? { verdict: 'holds', order: withObservers(decision.order, history.blindReads) } : decision
}

/** An update, or null for the initial state. */
type Source = Operation | null

/** The order that the reads reveal. */
interface Links {
  /** The append that directly follows each update. */
  readonly next: Map<Source, Operation>
  /** A read that saw each update. */
  readonly seenBy: Map<Source, Operation>
  /** The reads of the value that each update produced, in invocation order. */
  readonly reads: Map<Source, readonly Operation[]>
}

/** The ways to produce the prefixes of a text, by length. `ways` saturates at 2. If it is 1, `last` holds the final update. */
interface Splits {
  readonly ways: Uint8Array
  readonly last: Map<number, Source>
}

function sourcesOf({ puts, initial }: TextHistory, value: TextValue): readonly Source[] {
  const found = puts.get(value) ?? []
  return value === initial ? [null, ...found] : found
}

function splitText(history: TextHistory, text: string): Splits {
  const ways = new Uint8Array(text.length + 1)
  const last = new Map<number, Source>()
  const reach = (end: number, sources: readonly Source[] | undefined, times: number): void => {
    if (sources === undefined || sources.length === 0) return
    ways[end] = Math.min(2, (ways[end] as number) + times * sources.length)
    last.set(end, sources[0] as Source)
  }
  reach(0, sourcesOf(history, null), 1)
  for (const length of history.putLengths) if (length <= text.length) reach(length, sourcesOf(history, text.slice(0, length)), 1)
  for (let start = 0; start < text.length; start++) {
    if (ways[start] === 0) continue
    for (const length of history.appendLengths)
      if (start + length <= text.length)
        reach(start + length, history.appends.get(text.slice(start, start + length)), ways[start] as number)
  }
  return { ways, last }
}

/** Splits every read into updates. Returns a violation if the splits contradict each other, or else null if some split is ambiguous. */
function linkUpdates(history: TextHistory): Links | MonitorDecision | null {
  const links: Links = { next: new Map(), seenBy: new Map(), reads: new Map() }
  const previous = new Map<Operation, Source>()
  const linked = new Set<number>()
  let isAmbiguous = false
  let longest = ''
  let splits = splitText(history, longest)
  // In descending order, a text follows its extensions, whose splits it can reuse.
  for (const value of [...history.readsByValue.keys()].sort().reverse()) {
    const reads = history.readsByValue.get(value) as Operation[]
    const read = reads[0] as Operation
    if (value && !longest.startsWith(value)) {
      longest = value
      splits = splitText(history, longest)
      linked.clear()
    }
    const ways = value ? splits.ways[value.length] : sourcesOf(history, value).length
    if (ways === 0) return refute([read], `unexpected value: the ${describeRead(read)}, which no sequence of puts and appends produces`)
    if (ways !== 1) {
      isAmbiguous = true
      continue
    }
    let end = value?.length ?? 0
    let update = (value ? splits.last.get(end) : sourcesOf(history, value)[0]) as Source
    links.reads.set(update, reads)
    while (update?.f === 'append' && !linked.has(end)) {
      linked.add(end)
      end -= (update.input as string).length
      const before = splits.last.get(end) as Source
      const rival = previous.has(update) && previous.get(update) !== before ? update : (links.next.get(before) ?? update)
      if (rival !== update || (previous.has(update) && previous.get(update) !== before))
        return refuteOrder(links.seenBy.get(rival) as Operation, read, rival, update)
      previous.set(update, before)
      links.next.set(before, update)
      links.seenBy.set(update, read)
      update = before
    }
    links.seenBy.set(update, read)
  }
  return isAmbiguous ? null : links
}

function refuteOrder(first: Operation, second: Operation, rival: Operation, append: Operation): MonitorDecision {
  const reads = first === second ? `the ${describeRead(first)}` : `the ${describeRead(first)} and the ${describeRead(second)}`
  const problem =
    rival === append
      ? `the ${describeInvocation(append)} took effect in two places`
      : `the ${describeInvocation(rival)} and the ${describeInvocation(append)} both directly followed the same update`
  return refute([first, second, rival, append], `incompatible order: ${reads}, so ${problem}`, lastToReturn([first, second]))
}

/** Operations that take effect consecutively. */
interface Chain {
  readonly root: Source
  readonly operations: readonly Operation[]
  /** The operation that returns first. It is null for the chain of the initial state, which precedes everything. */
  readonly earliest: Source
  /** The operation that is called last. */
  readonly latest: Operation
}

function orderChains(history: TextHistory, { next, seenBy, reads }: Links): MonitorDecision {
  const chains: Chain[] = []
  const withReads = (core: readonly Source[]): Operation[] =>
    core.flatMap((operation) => (operation === null ? [] : [operation, seenBy.get(operation) ?? operation]))
  for (const root of [null, ...history.updates]) {
    if (seenBy.has(root) ? root?.f === 'append' : root === null || root.completion === 'info') continue
    const operations: Operation[] = []
    for (let update: Source | undefined = root; update !== undefined; update = next.get(update)) {
      if (update !== null) operations.push(update)
      for (const read of reads.get(update) ?? []) operations.push(read)
    }
    let earliest = operations[0] as Operation
    let latest = earliest
    for (const operation of operations) {
      if (operation.return < latest.call) {
        const sentence = `the ${describeStep(operation)} before the ${describeInvocation(latest)} began, but the values that were read put them in the opposite order`
        const isRead = latest.f === 'get' || latest.f === 'read'
        const core = withReads([operation, latest])
        return refute(core, isRead ? `stale read: ${sentence}: it returned ${showValue(latest.output)}` : `incompatible order: ${sentence}`)
      }
      if (operation.call > latest.call) latest = operation
      if (operation.return < earliest.return) earliest = operation
    }
    chains.push({ root, operations, earliest: root && earliest, latest })
  }
  // If only one of two chains must precede the other, it has the smaller sum. So a conflict in this order is a cycle of two chains.
  const sorted = sortBy(chains, ({ earliest, latest }) => (earliest === null ? -Number.MAX_VALUE : earliest.return + latest.call))
  let before: Chain | undefined
  for (const chain of sorted) {
    if (before && chain.earliest && chain.earliest.return < before.latest.call) {
      const origin = before.root === null ? 'the initial value' : `the ${describeInvocation(before.root)}`
      const since =
        before.earliest === null ? '' : `, and the ${describeStep(before.earliest)} before the ${describeInvocation(chain.latest)} began`
      const sentence = `stale read: the values that were read place the ${describeInvocation(before.latest)} after ${origin}, with no ${describeInvocation(chain.root as Operation)} in between, but the ${describeStep(chain.earliest)} before it began${since}`
      return refute(withReads([before.root, before.earliest, before.latest, chain.root, chain.earliest, chain.latest]), sentence)
    }
    if (before === undefined || chain.latest.call > before.latest.call) before = chain
  }
  return { verdict: 'holds', order: sorted.flatMap(({ operations }) => operations) }
}

function checkAmbiguous(history: TextHistory, budget: Budget | undefined): MonitorDecision {
  const violation = findOverwrittenRead(history)
  if (violation) return violation
  const order = searchAppends(history, budget)
  return order ? { verdict: 'holds', order } : { verdict: 'inapplicable', reason: 'a value splits into updates in several ways' }
}

/** Finds a read for which every put that it can have started from was overwritten before it began. */
function findOverwrittenRead(history: TextHistory): MonitorDecision | null {
  const { puts, putLengths, reads, updates } = history
  /** Maps each value to a list whose entry `i` is the last to return among the value's first `i + 1` puts, in call order. */
  const lastPuts = new Map<TextValue, Operation[]>()
  for (const [value, equals] of puts) {
    const last: Operation[] = []
    for (const put of equals) last.push((last.at(-1)?.return ?? -1) > put.return ? (last.at(-1) as Operation) : put)
    lastPuts.set(value, last)
  }
  const byReturn = updates.filter(({ f, completion }) => f !== 'append' && completion === 'ok').sort((a, b) => a.return - b.return)
  let newest: Operation | undefined
  let returned = 0
  for (const read of reads) {
    for (let put = byReturn[returned]; put !== undefined && put.return < read.call; put = byReturn[++returned])
      if (newest === undefined || put.call > newest.call) newest = put
    if (newest === undefined) continue
    const text = read.output as TextValue
    let source: Operation | undefined
    for (const prefix of text === null ? [null] : [null, ...putLengths.map((length) => text.slice(0, length))]) {
      const equals = puts.get(prefix)
      if (equals === undefined) continue
      const put = lastPuts.get(prefix)?.[firstWhere(0, equals.length, (i) => (equals[i] as Operation).call > read.return) - 1]
      if (put && (source === undefined || put.return > source.return)) source = put
    }
    if (source && source.return > newest.call) continue
    const sentence = `stale read: the ${describeRead(read)}, but before it began the ${describeInvocation(newest)} had overwritten every value that it can have started from`
    return refute(source ? [source, newest, read] : [newest, read], sentence, read)
  }
  return null
}

function refute(core: readonly Operation[], sentence: string, failing = lastToReturn(core)): MonitorDecision {
  return { verdict: 'violated', core: sortBy([...new Set(core)], ({ id }) => id), failing, sentence }
}

function describeRead(read: Operation): string {
  return describeOutcome(read, 'null')
}

function describeStep(operation: Operation): string {
  return operation.f === 'get' || operation.f === 'read' ? describeRead(operation) : `${describeInvocation(operation)} completed`
}

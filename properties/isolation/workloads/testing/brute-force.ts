/** Brute-force references for the workload checkers. */
import type { Value } from '../../../../core/value.ts'
import type { HistoryEvent } from '../../../history.ts'
import { permutations } from '../../testing/reference-orders.ts'
import { type Span, spans } from './events.ts'

/** Counts the bank errors by name, checking each read separately. */
export function bankErrors(history: readonly HistoryEvent<Value>[]): Record<string, number> {
  const all = spans(history)
  const reads = all.filter(({ f, completion }) => f === 'read' && completion === 'ok').sort((a, b) => a.to - b.to)
  const balancesOf = (read: (typeof reads)[number]): [string, number | null][] =>
    Object.entries((read.output ?? {}) as Record<string, number | null>)
  const first = reads.find((read) => balancesOf(read).length > 0 && balancesOf(read).every(([, balance]) => balance !== null))
  const sum = (read: (typeof reads)[number]): number => balancesOf(read).reduce((total, [, balance]) => total + (balance ?? 0), 0)
  const counts: Record<string, number> = {}
  for (const read of reads) {
    const count = (name: string): void => {
      counts[name] = (counts[name] ?? 0) + 1
    }
    const named = all
      .filter(({ f, completion, from }) => f === 'transfer' && completion !== 'fail' && from < read.to)
      .flatMap(({ input }) => [input as { from: number; to: number }].flatMap(({ from, to }) => [String(from), String(to)]))
    const accounts = first === undefined ? [] : balancesOf(first).map(([account]) => account)
    const balances = balancesOf(read)
    const moved = (account: string): number =>
      all
        .filter(({ f, completion, from }) => f === 'transfer' && completion !== 'fail' && from < read.to)
        .map(({ input }) => input as { from: number; to: number; amount: number })
        .filter(({ from, to }) => [String(from), String(to)].includes(account))
        .reduce((total, { amount }) => total + amount, 0)
    const isGone = ([account, balance]: [string, number | null]): boolean =>
      balances.every(([shown]) => shown !== account) && Math.abs(balance ?? 0) > moved(account)
    if (balances.some(([, balance]) => (balance ?? 0) < 0)) count('negative-balance')
    if (balances.some(([account]) => !accounts.includes(account) && !named.includes(account))) count('wrong-accounts')
    else if (balances.some(([, balance]) => balance === null)) count('null-balance')
    else if (first !== undefined && sum(read) !== sum(first)) count(balances.length < accounts.length ? 'wrong-accounts' : 'wrong-total')
    else if (first !== undefined && balancesOf(first).some(isGone)) count('wrong-accounts')
  }
  return counts
}

/** Counts the reads outside the range of subset sums of the adds. `nowhere` counts those outside the range of all adds in the history. */
export function counterErrors(history: readonly HistoryEvent<Value>[]): {
  tooLow: number
  tooHigh: number
  nowhere: number
  impossible: number
} {
  const all = spans(history)
  const adds = all.filter(({ f, completion }) => f !== 'read' && completion !== 'fail')
  const signed = ({ f, input }: (typeof adds)[number]): number => (f === 'decrement' ? -1 : 1) * (input as number)
  const counts = { tooLow: 0, tooHigh: 0, nowhere: 0, impossible: 0 }
  for (const read of all.filter(({ f, completion }) => f === 'read' && completion === 'ok')) {
    const certain = adds.filter(({ completion, to }) => completion === 'ok' && to < read.from)
    const perhaps = adds.filter((add) => !certain.includes(add) && add.from < read.to)
    const base = certain.reduce((sum, add) => sum + signed(add), 0)
    const possible = sums(perhaps.map(signed)).map((sum) => base + sum)
    const value = read.output as number
    if (value < Math.min(...possible)) counts.tooLow++
    if (value > Math.max(...possible)) counts.tooHigh++
    const isWithinBounds = value >= Math.min(...possible) && value <= Math.max(...possible)
    if (isWithinBounds && !sums(adds.filter(({ from }) => from < read.to).map(signed)).includes(value)) counts.impossible++
    const ever = sums(adds.map(signed))
    if (value < Math.min(...ever) || value > Math.max(...ever)) counts.nowhere++
  }
  return counts
}

/** Returns whether some subset of the amounts sums to the target. */
export function hasSubsetSum(target: number, amounts: readonly number[]): boolean {
  return sums(amounts).includes(target)
}

/** Counts the outcomes of the elements, as in Jepsen's set-full, by comparing each element with each read. */
export function setOutcomes(history: readonly HistoryEvent<Value>[]): Record<string, number> {
  const all = spans(history)
  const reads = all
    .filter(({ f, completion }) => f === 'read' && completion === 'ok')
    .map((read) => ({ ...read, output: read.output ?? [] }))
  const has = (read: Span, element: Value): boolean => (read.output as Value[]).includes(element)
  const counts: Record<string, number> = {}
  const count = (name: string): void => {
    counts[name] = (counts[name] ?? 0) + 1
  }
  const elements = new Set([
    ...all.filter(({ f }) => f === 'add').map(({ input }) => input),
    ...reads.flatMap((read) => read.output as Value[]),
  ])
  for (const element of elements) {
    const adds = all.filter(({ f, input, completion }) => f === 'add' && input === element && completion !== 'fail')
    const failed = all.filter(({ f, input, completion }) => f === 'add' && input === element && completion === 'fail')
    const seeing = reads.filter((read) => has(read, element))
    const missing = reads.filter((read) => !has(read, element))
    if (seeing.some((read) => (read.output as Value[]).filter((each) => each === element).length > 1)) count('duplicate-elements')
    const early = seeing.filter(({ to }) => adds.every(({ from }) => from > to))
    if (early.length > 0) {
      const [first] = early.sort((a, b) => a.to - b.to) as [Span]
      count(failed.some(({ from }) => from < first.to) ? 'G1a' : 'unexpected-element')
      continue
    }
    const acknowledged = adds.filter(({ completion }) => completion === 'ok').map(({ to }) => to)
    if (seeing.length > 0 && acknowledged.length === 0) count('recovered-element')
    const known = Math.min(...acknowledged, ...seeing.map(({ to }) => to))
    const lastSeen = Math.max(-1, ...seeing.map(({ from }) => from))
    const wrongly = missing.filter(({ from }) => from > known)
    if (lastSeen > Math.max(-1, ...missing.map(({ from }) => from))) {
      count('stable')
      const lastWrongly = Math.max(...wrongly.map(({ from }) => from))
      if (wrongly.length > 0) count(seeing.some(({ to }) => to < lastWrongly) ? 'flickering-element' : 'stale-element')
    } else if (wrongly.some(({ from }) => from > lastSeen)) count('lost-element')
    else count('never-read')
  }
  return counts
}

/** Returns whether some order of the writes makes every view a prefix. */
export function isExplainedBySomeOrder(all: readonly (readonly boolean[])[], keys: number): boolean {
  return [...permutations(Array.from({ length: keys }, (_, key) => key))].some((order) =>
    all.every((view) => order.every((key, i) => i === 0 || !view[key] || view[order[i - 1] as number])),
  )
}

/** Counts the anomalies of a single log `k`. Every send must either return an offset or fail. */
export function kafkaErrors(history: readonly HistoryEvent<Value>[]): Record<string, number> {
  const counts: Record<string, number> = {}
  const count = (name: string): void => {
    counts[name] = (counts[name] ?? 0) + 1
  }
  type Place = readonly [offset: number | null, message: Value]
  const all = spans(history).map((span) => ({ ...span, process: history.find(({ index }) => index === span.from)?.process }))
  const sentIn = ({ f, input, output, completion }: Span): Place[] =>
    f !== 'send'
      ? []
      : completion === 'ok'
        ? (output as [string, string, Place][]).map(([, , place]) => place)
        : (input as Value[][]).map(([, , message = null]) => [null, message])
  const polledIn = ({ f, output, completion }: Span): Place[] =>
    f !== 'poll' || completion !== 'ok' ? [] : (output as [string, { k: Place[] }][]).flatMap(([, { k }]) => k)
  const acknowledged = all.filter(({ completion }) => completion === 'ok').flatMap(sentIn)
  const possible = all.filter(({ completion }) => completion !== 'fail').flatMap(sentIn)
  const failed = all.filter(({ completion }) => completion === 'fail').flatMap(sentIn)
  const polled = all.flatMap(polledIn)
  const known = [...acknowledged, ...polled].filter(([offset]) => offset !== null) as [number, Value][]
  const offsets = [...new Set(known.map(([offset]) => offset))]
  const has = (places: readonly Place[], message: Value): boolean => places.some(([, one]) => one === message)
  for (const offset of offsets)
    if (new Set(known.filter(([at]) => at === offset).map(([, message]) => message)).size > 1) count('inconsistent-offsets')
  for (const message of new Set([...possible, ...failed, ...polled].map(([, one]) => one))) {
    const times = new Set(known.filter(([, one]) => one === message).map(([offset]) => offset)).size
    if (times > Math.max(1, possible.filter(([, one]) => one === message).length)) count('duplicate')
    if (has(polled, message)) {
      if (!has(possible, message)) count(has(failed, message) ? 'G1a' : 'thin-air-read')
    } else if (has(acknowledged, message)) {
      const isOvertaken = ([at, one]: Place): boolean =>
        one === message && at !== null && polled.some(([offset]) => offset !== null && offset >= at)
      count(acknowledged.some(isOvertaken) ? 'lost-write' : 'unseen')
    }
  }
  // Successful polls follow the only possible sender of each of their messages, and whatever ended before they began.
  const sendersOf = (message: Value): Span[] =>
    all
      .filter(({ completion }) => completion !== 'fail')
      .flatMap((span) => sentIn(span).flatMap(([, one]) => (one === message ? [span] : [])))
  const precedes = (a: Span, b: Span): boolean =>
    (a.completion === 'ok' && a.to < b.from) || polledIn(b).some(([, one]) => sendersOf(one).length === 1 && sendersOf(one)[0] === a)
  const isOnCycle = (start: Span): boolean => {
    const reached = new Set<Span>(all.filter((next) => precedes(start, next)))
    for (const span of reached) for (const next of all) if (precedes(span, next)) reached.add(next)
    return reached.has(start)
  }
  if (all.some(isOnCycle)) count('G1c-realtime')
  for (const process of new Set(all.map((span) => span.process)))
    for (const [placesIn, verb] of [
      [sentIn, 'send'],
      [polledIn, 'poll'],
    ] as const) {
      const mine = all.filter((span) => span.process === process && span.completion === 'ok')
      const moves = mine.flatMap((span, at) =>
        placesIn(span)
          .filter(([offset]) => offset !== null)
          .map(([offset]) => ({ offset: offset as number, at })),
      )
      for (const [i, to] of moves.entries()) {
        const from = moves[i - 1]
        if (from === undefined) continue
        const isSkip = offsets.some((offset) => from.offset < offset && offset < to.offset)
        if (to.offset <= from.offset) count(`nonmonotonic-${verb}`)
        else if (isSkip && (verb === 'poll' || from.at === to.at)) count(`${verb}-skip`)
      }
    }
  return counts
}

function sums(amounts: readonly number[]): number[] {
  return amounts.reduce((all, amount) => [...new Set(all.concat(all.map((sum) => sum + amount)))], [0])
}

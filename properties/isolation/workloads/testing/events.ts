/** Hand-written and random histories for the workload tests. */
import fc from 'fast-check'
import type { Value } from '../../../../core/value.ts'
import type { Completion, HistoryEvent } from '../../../history.ts'

/** An event as `[process, type, f, value]`, followed by its key if there are several objects. */
export type Line = readonly [process: number, type: HistoryEvent['type'], f: string, value: Value, key?: Value]

export function events(...lines: readonly Line[]): HistoryEvent<Value>[] {
  return eventsOf(lines)
}

export function eventsOf(lines: readonly Line[]): HistoryEvent<Value>[] {
  return lines.map(([process, type, f, value, key], index) => ({ index, process, type, f, value, ...(key === undefined ? {} : { key }) }))
}

/** An operation to generate, with its result and completion type. */
export interface Draft {
  readonly f: string
  readonly input: Value
  readonly output: Value
  readonly completion: Completion
}

/** Returns an arbitrary for histories in which clients invoke and complete at random. Some operations may stay pending. */
export function histories(drafts: fc.Arbitrary<Draft>, clients: number, ticks: number): fc.Arbitrary<HistoryEvent<Value>[]> {
  const tick = fc.record({ client: fc.nat(clients - 1), draft: drafts })
  return fc.noBias(fc.array(tick, { minLength: ticks / 2, maxLength: ticks })).map((all) => {
    const process = Array.from({ length: clients }, (_, client) => client)
    const open = new Map<number, Draft>()
    return all.map(({ client, draft }, index): HistoryEvent<Value> => {
      const name = process[client] as number
      const pending = open.get(client)
      if (pending === undefined) {
        open.set(client, draft)
        return { index, process: name, type: 'invoke', f: draft.f, value: draft.input }
      }
      open.delete(client)
      const { f, input, output, completion } = pending
      if (completion === 'info') process[client] = name + clients
      return { index, process: name, type: completion, f, value: completion === 'ok' ? output : input }
    })
  })
}

/** An operation with its invocation and completion indices. `to` is `Infinity` if it is pending or indeterminate. */
export interface Span {
  readonly f: string
  readonly input: Value
  readonly output: Value
  readonly completion: Completion
  readonly from: number
  readonly to: number
}

/** Pairs invocations with completions, independently of the checkers. */
export function spans(history: readonly HistoryEvent<Value>[]): Span[] {
  return history.flatMap((call): Span[] => {
    if (call.type !== 'invoke') return []
    const end = history.find(({ process, index, type }) => process === call.process && index > call.index && type !== 'invoke')
    const { f, value: input, index: from } = call
    if (end === undefined || end.type === 'info')
      return [{ f, input, output: null, completion: 'info', from, to: Number.POSITIVE_INFINITY }]
    return [{ f, input, output: end.value, completion: end.type as Completion, from, to: end.index }]
  })
}

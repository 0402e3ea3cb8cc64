/** Simulates concurrent clients of an atomic compare-and-set register. */
import fc from 'fast-check'
import type { Value } from '../../core/value.ts'
import type { HistoryEvent } from '../history.ts'

export interface RegisterLoad {
  readonly clients: number
  readonly operations: number
  /** The share of operations that time out. Half of them take effect. */
  readonly timeouts: number
  /** The number of distinct values, or 0 to write each value once. */
  readonly values: number
  /** Whether to append a write of -1, a write of -2 and a read of -1. */
  readonly endsStale?: boolean
}

interface RegisterClient {
  process: number
  call?: { readonly f: string; readonly from: number; readonly to: number; readonly input: Value }
  result?: { readonly type: HistoryEvent['type']; readonly value: Value }
}

/** Returns the same history for the same load. */
export function simulateRegister({ clients, operations, timeouts, values, endsStale = false }: RegisterLoad): HistoryEvent[] {
  const numbers = fc.sample(fc.noBias(fc.nat({ max: 9999 })), { seed: 1, numRuns: 8 * operations })
  const pick = (bound: number): number => Math.floor(((numbers.pop() as number) / 10_000) * bound)
  const events: HistoryEvent[] = []
  const record = (process: number, type: HistoryEvent['type'], f: string, value: Value): void => {
    events.push({ index: events.length, process, type, f, value })
  }
  const runAlone = (f: string, value: number): void => {
    record(0, 'invoke', f, f === 'read' ? null : value)
    record(0, 'ok', f, value)
  }
  let state = 0
  runAlone('write', state)
  const all = Array.from({ length: clients }, (_, i): RegisterClient => ({ process: i + 1 }))
  for (let tick = 1; tick <= 3 * operations; tick++) {
    const at = pick(clients)
    const client = all[at] as RegisterClient
    const { process, call, result } = client
    if (call === undefined) {
      const f = ['read', 'write', 'cas'][pick(3)] as string
      const [from, to] = values === 0 ? [state, tick] : [pick(values), pick(values)]
      client.call = { f, from, to, input: f === 'read' ? null : f === 'write' ? to : [from, to] }
      record(process, 'invoke', f, client.call.input)
    } else if (result === undefined) {
      const timesOut = pick(1000) < 1000 * timeouts
      const fails = call.f === 'cas' && call.from !== state
      if (call.f !== 'read' && !fails && (!timesOut || pick(2) === 0)) state = call.to
      client.result = { type: timesOut ? 'info' : fails ? 'fail' : 'ok', value: call.f === 'read' && !timesOut ? state : call.input }
    } else {
      record(process, result.type, call.f, result.value)
      all[at] = { process: result.type === 'info' ? process + clients : process }
    }
  }
  if (endsStale) {
    runAlone('write', -1)
    runAlone('write', -2)
    runAlone('read', -1)
  }
  return events
}

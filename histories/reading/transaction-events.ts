/** Builds the events of a transaction for formats that record only its steps and its outcome. */
import type { Value } from '../../properties/index.ts'
import { type RawEvent, rawEvent } from '../formats/raw-event.ts'

/** A read or write of a register: `['r', key, value]` or `['w', key, value]`. */
export type RegisterStep = readonly ['r' | 'w', Value, Value]

/** Yields the invocation of a committed transaction, directly followed by its completion. */
export function* committedEvents(
  process: number | string,
  steps: readonly RegisterStep[],
  line: number,
  column: number,
): Generator<RawEvent, void, undefined> {
  const call = rawEvent(line, column)
  call.process = process
  call.type = 'invoke'
  call.f = 'txn'
  call.value = steps.map((step) => (step[0] === 'w' ? step : ['r', step[1], null]))
  yield call
  const end = rawEvent(line, column)
  end.process = process
  end.type = 'ok'
  end.value = steps
  yield end
}

/** The events of an aborted transaction with one write. */
export function abortedEvents(process: number | string, write: RegisterStep, line: number, column: number): RawEvent[] {
  return ['invoke', 'fail'].map((type) => ({ ...rawEvent(line, column), process, type, f: 'txn', value: [write] }))
}

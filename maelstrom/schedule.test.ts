import { describe, expect, it } from 'vitest'
import { type MessageInFlight, Network } from './network.ts'
import { replayApproximately, type SchedulerView, type TakenStep } from './schedule.ts'

/** Returns the ID of the message from `pool` that approximate replay delivers in place of `message`. */
function arrivesFor(message: string, pool: readonly MessageInFlight[]): string | null {
  const steps: readonly TakenStep[] = [
    { step: { do: 'invoke', client: 'c1', f: 'read', value: null }, newer: 0, cause: 3 },
    { step: { do: 'deliver', message }, newer: 0, cause: 3 },
  ]
  const view = { pool, idle: [{ client: 'c1', operation: null, refusals: 0 }] } as unknown as SchedulerView
  const scheduler = replayApproximately(steps)
  expect(scheduler.next(view)).toEqual(steps[0]?.step)
  const step = scheduler.next(view)
  return step?.do === 'deliver' ? step.message : null
}

describe('approximate replay', () => {
  const network = new Network()
  const send = (type: string, cause: number): MessageInFlight =>
    network.post({ src: 'n0', dest: 'c1', body: { type } }, '', cause) as MessageInFlight
  const [other, error, answer] = [send('read_ok', 7), send('error', 0), send('read_ok', 0)]

  it.each([
    ['the message of the same kind and cause', [answer, error, other], answer],
    ['a message of another type with the same route and cause', [other, error], error],
    ['a message of the same kind if none has the same cause', [other], other],
  ])('delivers %s', (_, pool, expected) => {
    expect(arrivesFor('n0>c1 read_ok 9', pool)).toBe(expected.id)
  })

  it('skips a delivery if no message matches', () => {
    expect(arrivesFor('n0>c1 write_ok 1', [other])).toBeNull()
  })
})

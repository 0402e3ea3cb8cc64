import { describe, expect, it } from 'vitest'
import { type MessageInFlight, Network } from './network.ts'
import { type SchedulerView, similar, type TakenStep } from './schedule.ts'

/** What arrives instead of the answer of the first operation, when these are on their way. */
function arrivesFor(message: string, pool: readonly MessageInFlight[]): string | null {
  const steps: readonly TakenStep[] = [
    { step: { do: 'invoke', client: 'c1', f: 'read', value: null }, newer: 0, cause: 3 },
    { step: { do: 'deliver', message }, newer: 0, cause: 3 },
  ]
  const view = { pool, idle: [{ client: 'c1', operation: null, refusals: 0 }] } as unknown as SchedulerView
  const scheduler = similar(steps)
  expect(scheduler.next(view)).toEqual(steps[0]?.step)
  const step = scheduler.next(view)
  return step?.do === 'deliver' ? step.message : null
}

describe('steps like those that were taken', () => {
  const network = new Network()
  const send = (type: string, cause: number): MessageInFlight =>
    network.post({ src: 'n0', dest: 'c1', body: { type } }, '', cause) as MessageInFlight
  const [other, error, answer] = [send('read_ok', 7), send('error', 0), send('read_ok', 0)]

  it.each([
    ['the message of the same kind and cause', [answer, error, other], answer],
    ['an answer of another type, if the same operation has caused it', [other, error], error],
    ['one of its kind, if nothing goes back to the same', [other], other],
  ])('deliver %s', (_, pool, expected) => {
    expect(arrivesFor('n0>c1 read_ok 9', pool)).toBe(expected.id)
  })

  it('are left out where there is no such message', () => {
    expect(arrivesFor('n0>c1 write_ok 1', [other])).toBeNull()
  })
})

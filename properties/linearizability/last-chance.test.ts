import { describe, expect, it } from 'vitest'
import type { Value } from '../../core/value.ts'
import type { EventList } from '../history.ts'
import { defineSpec, type Spec } from '../spec.ts'
import { counter, register } from '../specs/index.ts'
import { verify } from '../verify.ts'

type Call = readonly [f: string, input: Value, output: Value]

/** Returns the conflict set of calls that run one after the other, as their positions. */
function findCore(calls: readonly Call[], spec: object): number[] | undefined {
  const events: EventList = calls.flatMap(([f, input, output]) => [
    { process: 0, type: 'invoke', f, value: input },
    { process: 0, type: 'ok', f, value: output },
  ])
  const { decision } = verify(events, spec as Spec)
  return decision.verdict === 'violated' ? decision.core.map(({ id }) => id) : undefined
}

const repeatCall = (count: number, f: string): Call[] => Array.from({ length: count }, (_, i) => [f, i + 1, null])

describe('the conflict set', () => {
  it.each([3, 40])('has the last of %i updates if a result was never possible', (count) => {
    expect(findCore([...repeatCall(count, 'write'), ['read', null, -1]], register)).toEqual([count - 1, count])
    expect(findCore([...repeatCall(count, 'add'), ['read', null, -1]], counter)).toEqual([count - 1, count])
  })

  it('is found if the failing operation throws in the states before its item existed', () => {
    type Jobs = Readonly<Record<string, { readonly tries: number }>>
    const countTries = (jobs: Jobs, id: number): number => (jobs[id] as Jobs[string]).tries
    const spec = defineSpec<Jobs>({
      name: 'jobs',
      initial: {},
      operations: {
        create: (jobs, id: number) => ({ state: { ...jobs, [id]: { tries: 0 } } }),
        retry: (jobs, id: number) => ({ state: { ...jobs, [id]: { tries: countTries(jobs, id) + 1 } } }),
        tries: (jobs, id: number) => ({ returns: countTries(jobs, id) }),
      },
      observers: ['tries'],
    })
    expect(findCore([...repeatCall(20, 'create'), ['retry', 5, null], ['tries', 5, 0]], spec)).toEqual([4, 20, 21])
  })
})

import { describe, expect, it } from 'vitest'
import { collectFailures } from '../../core/failure-messages.ts'
import { atomic, available, converged, durable } from './convergence.ts'

describe('predicates on replicated state', () => {
  it('converged compares replicas structurally and names the first that differs', () => {
    expect(converged([])).toBe(true)
    expect(converged([{ seen: new Set([1, 2]), at: undefined }, { seen: new Set([2, 1]) }])).toBe(true)
    expect(converged([new Map([['a', 1]]), new Map()])).toBe('replica 0 holds [[a 1]] and replica 1 holds []')
    expect(
      converged([
        { a: 1, b: 2 },
        { b: 2, a: 1 },
      ]),
    ).toBe(true)
    expect(converged([1, 1, null])).toBe('replica 0 holds 1 and replica 2 holds null')
  })

  it('durable names an acknowledged write that is lost', () => {
    expect(durable([1, 2], (write) => write < 3)).toBe(true)
    expect(durable([1, 3], (write) => write < 3)).toBe('acknowledged write 3 is lost')
  })

  it('available names a waiting client that cannot get a response', () => {
    expect(available([], () => false)).toBe(true)
    expect(available([0, 1], (client) => client === 0)).toBe('1 cannot get a response until the fault ends')
  })

  it('atomic rejects a partly applied change and ignores undecided parts', () => {
    expect(atomic([true, null, true])).toBe(true)
    expect(atomic([false, null])).toBe(true)
    expect(atomic([null, true, false])).toBe('part 1 took effect, but part 2 did not')
  })
})

it('a failed predicate is false inside a property, which then returns its message', () => {
  const property = collectFailures((replicas: number[]) => converged(replicas) && atomic([true]), true)
  expect([property([1, 1]), property([1, 2])]).toEqual([true, 'replica 0 holds 1 and replica 1 holds 2'])
})

import { describe, expect, it } from 'vitest'
import type { Spec } from '../../spec.ts'
import { stack } from '../../specs/index.ts'
import { itConforms, procedureResults } from '../../testing/conformance.ts'
import type { Clients } from '../../testing/histories.ts'
import { stackProcedure } from './stack.ts'

const object: Clients = { spec: stack as unknown as Spec, calls: [(n) => ['push', n], ['pop', null], ['peek', null]] }

const { sentenceOf, orderOf } = procedureResults(stackProcedure)

describe('the stack procedure', () => {
  itConforms(stackProcedure, object)

  it('names the value that was above a popped value', () => {
    expect(sentenceOf('0 push 1, 0 ok, 0 push 2, 0 ok, 1 pop, 1 ok 1, 2 pop, 2 ok 2')).toBe(
      'LIFO order violated: the pop by process 1 returned 1, but 2 was above it: push 2 by process 0 began after push 1 by process 0 had completed, ' +
        'and completed before that pop began; 2 was popped only afterwards, by process 2',
    )
  })

  it('rejects a peek of a value that was not on top', () => {
    expect(sentenceOf('0 push 1, 0 ok, 0 push 2, 0 ok, 1 peek, 1 ok 1')).toContain('the peek by process 1 returned 1, but 2 was above it')
  })

  it('rejects three values that conflict although each pair is linearizable', () => {
    const events = '0 push 1, 1 push 2, 0 ok, 2 push 3, 1 ok, 3 pop, 2 ok, 3 ok 1, 4 pop, 4 ok 2, 5 pop, 5 ok 3'
    expect(sentenceOf(events)).toBe(
      'LIFO order violated: no order of these operations is legal; the stack held 1 from the return of push 1 by process 0 until pop by process 3 began, ' +
        '2 from the return of push 2 by process 1 until pop by process 4 began and 3 from the return of push 3 by process 2 until pop by process 5 began',
    )
  })

  it('nests lifetimes that share an endpoint', () => {
    expect(orderOf('0 push 1, 1 push 2, 2 push 3, 0 ok, 1 ok, 3 pop, 2 ok, 4 pop, 3 ok 1, 5 pop, 4 ok 2, 5 ok 3')).toBe(
      'push 1, push 0, pop 3, push 2, pop 5, pop 4',
    )
  })

  it('linearizes an empty pop if the stack can be empty, and otherwise names its contents', () => {
    expect(orderOf('0 push 1, 1 pop, 2 pop, 1 ok 1, 2 ok null, 0 ok')).toBe('push 0, pop 1, pop 2')
    expect(sentenceOf('0 push 1, 0 ok, 1 pop, 1 ok null')).toBe(
      'the pop by process 1 returned empty, but the stack was never empty during that call: it held 1 from the return of push 1 by process 0 onward',
    )
  })

  it('includes peeks with unknown results in the linearization', () => {
    expect(orderOf('0 push 1, 0 ok, 1 peek, 1 ok ?, 0 pop, 0 ok 1')).toBe('push 0, peek 1, pop 0')
  })

  it('rejects a peek that began after the value was popped', () => {
    expect(sentenceOf('0 push 1, 0 ok, 0 pop, 0 ok 1, 1 peek, 1 ok 1')).toContain('had already removed it')
  })

  it('linearizes a crashed push only if its value was observed', () => {
    expect(orderOf('0 push 1, 1 peek, 1 ok 1, 2 push 2')).toBe('push 0, peek 1')
  })
})

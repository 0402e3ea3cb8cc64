import { describe, expect, it } from 'vitest'
import type { Value } from '../../../core/value.ts'
import type { Spec } from '../../spec.ts'
import { set } from '../../specs/index.ts'
import { itConforms, procedureResults } from '../../testing/conformance.ts'
import type { Clients } from '../../testing/histories.ts'
import { setProcedure } from './set.ts'

const object: Clients = {
  answer: (state, [f, input]) => (state as readonly Value[]).includes(input) !== (f === 'insert'),
  spec: set as unknown as Spec,
  calls: [(n) => ['insert', n % 3], (n) => ['remove', n % 3], (n) => ['contains', n % 3]],
}

const { sentenceOf, orderOf, reasonOf } = procedureResults(setProcedure)

describe('the set procedure', () => {
  itConforms(setProcedure, object)

  it('rejects two successful inserts with no possible remove between them', () => {
    expect(sentenceOf('0 insert 1, 0 ok true, 1 insert 1, 1 ok true')).toBe(
      'the insert 1 by process 1 returned true, but the insert 1 by process 0 returned true, and no other operation can have inserted or removed 1 in between',
    )
  })

  it('allows an element to be removed and inserted again', () => {
    expect(orderOf('0 insert 1, 0 ok true, 0 remove 1, 0 ok true, 0 insert 1, 0 ok true, 1 contains 1, 1 ok true')).toBe(
      'insert 0, remove 0, insert 0, contains 1',
    )
  })

  it('linearizes a crashed operation if it is needed, but at most once', () => {
    expect(orderOf('0 insert 1, 1 remove 1, 1 ok true')).toBe('insert 0, remove 1')
    expect(sentenceOf('0 insert 1, 1 remove 1, 1 ok true, 1 remove 1, 1 ok true')).toContain('the remove 1 by process 1 returned true')
  })

  it('checks each element independently', () => {
    expect(orderOf('0 insert 1, 0 ok true, 1 contains 2, 1 ok false')).toBe('insert 0, contains 1')
    expect(sentenceOf('0 insert 1, 0 ok true, 1 contains 2, 1 ok true')).toBe(
      'the contains 2 by process 1 returned true, but no operation that could have inserted 2 had begun',
    )
  })

  it('does not apply to other operations, or to updates without a boolean result', () => {
    expect(reasonOf('0 insert 1, 0 ok')).toBe('the insert 1 by process 0 returned null, which is neither true nor false')
    expect(reasonOf('0 add 1, 0 ok')).toBe('add is not one of insert, remove, contains')
    expect(orderOf('0 contains 1, 0 ok ?')).toBe('contains 0')
  })
})

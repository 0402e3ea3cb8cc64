import { describe, expect, it } from 'vitest'
import type { Spec } from '../../spec.ts'
import { queue } from '../../specs/index.ts'
import { itConforms, procedureResults } from '../../testing/conformance.ts'
import type { Clients } from '../../testing/histories.ts'
import { queueProcedure } from './queue.ts'

const object: Clients = { spec: queue as unknown as Spec, calls: [(n) => ['enqueue', n], ['dequeue', null]] }

const { sentenceOf, orderOf, reasonOf } = procedureResults(queueProcedure)

describe('the queue procedure', () => {
  itConforms(queueProcedure, object)

  it('names the two values that were dequeued out of order', () => {
    expect(sentenceOf('0 enqueue 1, 0 ok, 0 enqueue 2, 0 ok, 1 dequeue, 1 ok 2, 2 dequeue, 2 ok 1')).toBe(
      'FIFO order violated: the dequeue by process 1 returned 2 before the dequeue by process 2 began, which returned 1, ' +
        'although enqueue 1 by process 0 had completed before enqueue 2 by process 0 began',
    )
  })

  it('rejects a value that overtakes one that is never dequeued', () => {
    expect(sentenceOf('0 enqueue 1, 0 ok, 0 enqueue 2, 0 ok, 1 dequeue, 1 ok 2')).toContain('but 1 had not been dequeued')
  })

  it('rejects an empty dequeue if several values together kept the queue non-empty', () => {
    const history = '0 enqueue 1, 0 ok, 1 dequeue, 0 enqueue 2, 0 ok, 2 dequeue, 2 ok 1, 1 ok null, 2 dequeue, 2 ok 2'
    expect(sentenceOf(history)).toBe(
      'the dequeue by process 1 returned empty, but the queue was never empty during that call: it held ' +
        '1 from the return of enqueue 1 by process 0 until dequeue by process 2 began and 2 from the return of enqueue 2 by process 0 until dequeue by process 2 began',
    )
  })

  it('linearizes an empty dequeue at a point at which the queue is empty', () => {
    expect(orderOf('0 enqueue 1, 1 dequeue, 2 dequeue, 1 ok 1, 2 ok null, 0 ok')).toBe('enqueue 0, dequeue 1, dequeue 2')
  })

  it('rejects a value that nothing enqueued, one that was dequeued twice, and one that was dequeued too early', () => {
    expect(sentenceOf('0 dequeue, 0 ok "a"')).toBe('unexpected item: the dequeue by process 0 returned a, which had never been inserted')
    expect(sentenceOf('0 enqueue 1, 0 ok, 0 dequeue, 0 ok 1, 1 dequeue, 1 ok 1')).toContain('and so did the dequeue by process 1')
    expect(sentenceOf('0 dequeue, 0 ok 1, 1 enqueue 1, 1 ok')).toContain('before its only insertion, the enqueue 1 by process 1, began')
  })

  it('linearizes a crashed enqueue only if its value was dequeued', () => {
    expect(orderOf('0 enqueue 1, 1 dequeue, 1 ok 1, 2 enqueue 2')).toBe('enqueue 0, dequeue 1')
  })

  it('applies despite crashed dequeues, unless the verdict depends on the values that they took', () => {
    expect(orderOf('0 enqueue 1, 0 ok, 1 dequeue, 2 dequeue, 2 ok 1')).toBe('enqueue 0, dequeue 2')
    const inverted = '0 enqueue 1, 0 ok, 0 enqueue 2, 0 ok, 1 dequeue, 1 ok 2, 1 dequeue, 1 ok 1'
    expect(sentenceOf(`${inverted}, 3 enqueue 3, 3 ok, 4 dequeue`)).toContain('FIFO order violated')
    expect(reasonOf('0 enqueue 1, 0 ok, 1 dequeue, 2 dequeue, 2 ok null')).toBe(
      'it is unknown which values the pending removals took, if any',
    )
  })

  it('compares values structurally', () => {
    expect(orderOf('0 enqueue [1,"a"], 0 ok, 0 enqueue "1", 0 ok, 1 dequeue, 1 ok [1,"a"], 1 dequeue, 1 ok "1"')).toContain(
      'dequeue 1, dequeue 1',
    )
    expect(sentenceOf('0 enqueue 1, 0 ok, 1 dequeue, 1 ok "1"')).toContain('which had never been inserted')
  })

  it('does not apply to duplicate values, unknown results, other operations, failures or a non-empty initial queue', () => {
    expect(reasonOf('0 enqueue 1, 0 ok, 0 enqueue 1, 0 ok')).toBe('1 is inserted twice')
    expect(reasonOf('0 dequeue, 0 ok ?')).toContain('is unknown')
    expect(reasonOf('0 size, 0 ok 1')).toBe('size is not one of enqueue, dequeue')
    expect(reasonOf('0 enqueue 1, 0 fail')).toContain('was observed to fail')
    expect(queueProcedure.judge([], [1])).toHaveProperty('verdict', 'inapplicable')
  })
})

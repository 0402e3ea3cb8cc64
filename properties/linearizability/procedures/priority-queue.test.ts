import { describe, expect, it } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import type { Spec } from '../../spec.ts'
import { minPriorityQueue, priorityQueue } from '../../specs/index.ts'
import { compareWithBruteForce, itConforms, procedureResults } from '../../testing/conformance.ts'
import type { Clients } from '../../testing/histories.ts'
import { parseHistoryLine } from '../../testing/recorded.ts'
import { priorityQueueProcedure } from './priority-queue.ts'

const greatest = priorityQueueProcedure('max')
const calls: Clients['calls'] = [(n) => ['insert', (n * 37) % 1009], ['poll', null], ['peek', null]]

const { sentenceOf, reasonOf } = procedureResults(greatest)

describe('the priority queue procedure', () => {
  itConforms(greatest, { spec: priorityQueue as unknown as Spec, calls })

  it('agrees with brute force for a min-priority queue', { tags: 'slow' }, () => {
    const least = { spec: minPriorityQueue as unknown as Spec, calls }
    const shares = compareWithBruteForce(priorityQueueProcedure('min'), least, { processes: 3, ticks: 20, changes: 1 }, effort(1200))
    expect(Math.min(shares.holds, shares.violated)).toBeGreaterThan(effort(50))
  })

  it('names the greater value that was present throughout a poll', () => {
    expect(sentenceOf('0 insert 5, 0 ok, 0 insert 7, 0 ok, 1 poll, 1 ok 5, 2 poll, 2 ok 7')).toBe(
      'priority order violated: the poll by process 1 returned 5, but the queue held a greater value throughout that call: 7 from the return of insert 7 by process 0 until poll by process 2 began',
    )
  })

  it('rejects a poll during which several greater values together were always present', () => {
    const history =
      '0 insert 1, 0 ok, 0 insert 5, 0 ok, 1 poll, 0 insert 7, 0 ok, 2 poll, 2 ok 7, 0 insert 6, 0 ok, 2 poll, 2 ok 6, 1 ok 1, 2 poll, 2 ok 5'
    expect(sentenceOf(history)).toContain(
      'priority order violated: the poll by process 1 returned 1, but the queue held a greater value throughout that call: 5',
    )
  })

  it('orders integers of any size', () => {
    const [a, b] = parseHistoryLine('0 insert 1, 0 ok, 0 insert 2, 0 ok')
    const [poll] = parseHistoryLine('1 poll, 1 ok 1')
    if (a === undefined || b === undefined || poll === undefined) throw new Error('recorded')
    const large = 2n ** 80n
    const operations = [
      { ...a, input: large },
      { ...b, input: 2 ** 53 },
      { ...poll, id: 2, output: large, call: 4, return: 5 },
    ]
    expect(greatest.judge(operations, [])).toHaveProperty('verdict', 'holds')
    expect(priorityQueueProcedure('min').judge(operations, [])).toHaveProperty('verdict', 'violated')
  })

  it('does not apply to non-numeric values', () => {
    expect(reasonOf('0 insert "a", 0 ok')).toBe('a is not a number')
  })
})

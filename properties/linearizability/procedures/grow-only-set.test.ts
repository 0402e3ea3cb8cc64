import fc from 'fast-check'
import { expect, it } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import type { Spec } from '../../spec.ts'
import { growOnlySet } from '../../specs/set.ts'
import { isLinearizable } from '../../testing/brute-force.ts'
import { type Clients, histories } from '../../testing/histories.ts'
import { parseHistoryLine } from '../../testing/recorded.ts'
import { witnessError } from '../witness.ts'
import { growOnlySetProcedure } from './grow-only-set.ts'

const spec = growOnlySet as unknown as Spec

it('the chain of reads agrees with brute force, with repeated elements and timeouts', { tags: 'slow' }, () => {
  const clients: Clients = { spec, calls: [(n) => ['add', n], (n) => ['add', n % 2], ['read', null]] }
  const counts = { holds: 0, violated: 0, inapplicable: 0 }
  for (const operations of fc.sample(histories(clients, { processes: 4, ticks: 30, changes: 3, crashes: 9 }), effort(4000))) {
    const known = operations.filter(({ f, output }) => f === 'add' || output !== undefined)
    const decision = growOnlySetProcedure.judge(known, [])
    counts[decision.verdict]++
    if (decision.verdict === 'holds') expect(witnessError(decision.order, known, spec, [])).toBeNull()
    if (decision.verdict === 'violated') expect(isLinearizable(known, spec, [])).toBe(false)
  }
  expect(Math.min(counts.holds, counts.violated)).toBeGreaterThan(counts.inapplicable + 50)
})

it.each([
  ['0 add 1, 0 ok, 1 read, 1 ok []', [0, 1], 'lacks 1, although the add 1 by process 0 returned before the read began'],
  ['1 read, 0 add 1, 0 ok, 0 add 2, 0 ok, 1 ok [2]', [0, 1, 2], 'returned before the add 2 by process 0 began, whose element it has'],
  ['0 add 1, 1 read, 1 ok [1], 2 read, 2 ok []', [1, 2], 'process 2 lacks 1, although the read by process 1 had returned it before'],
  ['0 add 1, 1 add 2, 2 read, 3 read, 2 ok [1], 3 ok [2]', [2, 3], 'has 1 without 2, but the read by process 3 has the opposite'],
  ['0 read, 0 ok [1], 1 add 1, 1 ok', [0, 1], 'has 1, which was not added before it returned'],
  ['0 read, 0 ok [1]', [0], 'has 1, which was not added before it returned'],
  ['0 add 1, 0 ok, 0 read, 0 ok [1,1]', [1], 'lists an element twice'],
])('the chain of reads explains %s', (text, ids, sentence) => {
  const core = ids.map((id) => ({ id }))
  expect(growOnlySetProcedure.judge(parseHistoryLine(text), [])).toMatchObject({ core, sentence: expect.stringContaining(sentence) })
})

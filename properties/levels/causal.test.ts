import { describe, expect, it } from 'vitest'
import { parseColumns, problemOf } from '../testing/levels-histories.ts'
import { checkCausalConvergence, checkCausalMemory, checkWeakCausal } from './causal.ts'
import { checkPram } from './pram.ts'
import type { Level } from './problem.ts'
import { checkSequential } from './sequential.ts'
import { checkMonotonicReads, checkMonotonicWrites, checkReadYourWrites, checkWritesFollowReads } from './session-guarantees.ts'

const levels: Readonly<Record<string, Level['decide']>> = {
  SC: checkSequential,
  CM: checkCausalMemory,
  CCv: checkCausalConvergence,
  CC: checkWeakCausal,
  PRAM: checkPram,
  MR: checkMonotonicReads,
  MW: checkMonotonicWrites,
  RYW: checkReadYourWrites,
  WFR: checkWritesFollowReads,
}

/** Returns the names of the levels that the history satisfies. */
function satisfied(text: string): string {
  const problem = problemOf(parseColumns(text))
  return Object.entries(levels)
    .filter(([, decide]) => decide(problem, { versions: 'sequential' }).verdict === 'holds')
    .map(([name]) => name)
    .join(' ')
}

describe('the histories of figure 3 of Bouajjani et al. (POPL 2017)', () => {
  it.each([
    ['(a) is CM but not CCv', 'CM CC PRAM MR MW RYW WFR', 'A: wx1 rx2\nB: wx2 rx1'],
    ['(b) is CCv but not CM', 'CCv CC MR MW RYW WFR', 'A: wz1 wx1 wy1\nB: wx2 rz0 ry1 rx2'],
    ['(c) is CC but neither CM nor CCv', 'CC MW RYW WFR MR', 'A: wx1\nB: wx2 rx1 rx2'],
    ['(d) is all but sequentially consistent', 'CM CCv CC PRAM MR MW RYW WFR', 'A: wx1 ry0 wy1 rx1\nB: wx2 ry0 wy2 rx2'],
    ['(e) is not even CC', 'PRAM MW RYW WFR', 'A: wx1 wy1\nB: . . ry1 wx2\nC: . . . . rx2 rx1'],
  ])('%s', (_, expected, text) => {
    expect(satisfied(text).split(' ').sort()).toEqual(expected.split(' ').sort())
  })
})

describe('litmus tests', () => {
  it.each([
    ['store buffering is causal but not sequential', 'CM CCv CC PRAM MR MW RYW WFR', 'A: wx1 ry0\nB: wy1 rx0'],
    ['independent reads of independent writes', 'CM CCv CC PRAM MR MW RYW WFR', 'A: wx1\nB: wy1\nC: . rx1 ry0\nD: . ry1 rx0'],
    ['message passing without the message', 'MR RYW WFR', 'A: wx1 wy1\nB: . . ry1 rx0'],
    ['a reply is visible before the write that caused it', 'PRAM MR MW RYW', 'A: wx1\nB: . rx1 wy1\nC: . . . ry1 rx0'],
    ['a causal cycle', 'PRAM', 'A: rx1 wy1\nB: ry1 wx1'],
    ['two observers that disagree on the order of writes', 'CM CC PRAM MR MW RYW WFR', 'A: wx1\nB: wx2\nC: . rx1 rx2\nD: . rx2 rx1'],
    ['a non-monotonic read', 'CC MW RYW WFR', 'A: wx1\nB: wx2\nC: . rx1 rx2 rx1'],
    ['a process misses its own write', 'MR MW WFR', 'A: wx1 rx0'],
    ['writes seen out of order', 'RYW WFR', 'A: wx1 wx2\nB: . . rx2 rx1'],
    ['a crashed write that was seen late', 'SC CM CCv CC PRAM MR MW RYW WFR', 'A: wx1?\nB: rx0 rx0 rx1'],
    ['a crashed write before an earlier one of its session', 'RYW WFR', 'A: wx1 wx2?\nB: rx2 rx1'],
  ])('%s', (_, expected, text) => {
    expect(satisfied(text).split(' ').sort()).toEqual(expected.split(' ').sort())
  })

  it("reports a writes-follow-reads violation that arises from reading the process's own write", () => {
    const decision = checkWritesFollowReads(problemOf(parseColumns('A: ra3 wb2 rb2 ra0\nB: wa3')))
    expect(decision).toMatchObject({
      verdict: 'violated',
      sentence: expect.stringContaining('process A read 0 from a, the initial value, after it had read 2 from b'),
    })
    expect(decision.verdict === 'violated' && decision.core.map(({ f }) => f)).toEqual(['read', 'write', 'read', 'read'])
  })

  it('explains each kind of violation in one sentence', () => {
    const sentence = (decide: typeof checkPram, text: string): string => {
      const decision = decide(problemOf(parseColumns(text)))
      return decision.verdict === 'violated' ? decision.sentence : decision.verdict
    }
    expect({
      back: sentence(checkMonotonicReads, 'A: wx1\nB: wx2\nC: . rx1 rx2 rx1'),
      own: sentence(checkReadYourWrites, 'A: wx1 rx0'),
      order: sentence(checkMonotonicWrites, 'A: wx1 wx2\nB: . . rx2 rx1'),
      message: sentence(checkMonotonicWrites, 'A: wx1 wy1\nB: . . ry1 rx0'),
      answer: sentence(checkWritesFollowReads, 'A: wx1\nB: . rx1 wy1\nC: . . . ry1 rx0'),
      cause: sentence(checkCausalMemory, 'A: wx1\nB: . rx1 wx2\nC: . . . rx2 rx1'),
      circle: sentence(checkCausalMemory, 'A: rx1 wy1\nB: ry1 wx1'),
      buffers: sentence(checkSequential, 'A: wx1 ry0\nB: wy1 rx0'),
      convergence: sentence(checkCausalConvergence, 'A: wx1 rx2\nB: wx2 rx1'),
      pram: sentence(checkPram, 'A: wx1 wy1\nB: . . ry1 rx0'),
      thin: sentence(checkCausalMemory, 'A: rx7'),
    }).toMatchInlineSnapshot(`
      {
        "answer": "causality violation: process C read 0 from x, the initial value, after it had read 1 from y, whose writer had observed that process A wrote 1 to x",
        "back": "non-monotonic read: process C read 1 from x again, after it had read 1 from x and then had read 2 from x",
        "buffers": "no order explains these operations: process A wrote 1 to x before it read 0 from y; process A read 0 from y before process B wrote 1 to y, which overwrote it; process B wrote 1 to y before it read 0 from x; process B read 0 from x before process A wrote 1 to x, which overwrote it",
        "cause": "stale read: process C read 1 from x, which had already been overwritten: process A wrote 1 to x before process B read 1 from x (reads-from); process B read 1 from x before it wrote 2 to x; and the read came after that",
        "circle": "causal cycle: process A read 1 from x before it wrote 1 to y; process A wrote 1 to y before process B read 1 from y (reads-from); process B read 1 from y before it wrote 1 to x; process B wrote 1 to x before process A read 1 from x (reads-from)",
        "convergence": "no order explains these operations: process A wrote 1 to x before process B wrote 2 to x, because process A read 2 from x after the first write; process B wrote 2 to x before process A wrote 1 to x, because process B read 1 from x after the first write",
        "message": "reordered writes: process B read 0 from x, the initial value, after it had read 1 from y, but process A wrote 1 to x, and then wrote 1 to y",
        "order": "reordered writes: process B read 1 from x, an older value, after it had read 2 from x, but process A wrote 1 to x, and then wrote 2 to x",
        "own": "stale read: process A read 0 from x, the initial value, after it had written 1 to x",
        "pram": "stale read: process B read 0 from x, the initial value, although a write precedes the read: process A wrote 1 to x before it wrote 1 to y; process A wrote 1 to y before process B read 1 from y (reads-from); process B read 1 from y before it read 0 from x",
        "thin": "thin-air read: process A read 7 from x, which had never been written",
      }
    `)
  })
})

import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import type { Decision } from '../decision.ts'
import type { Operation } from '../spec.ts'
import { formatOperations, parseColumns, problemOf, registerHistories, testQueue } from '../testing/levels-histories.ts'
import { hasMonotonicReads, hasMonotonicWrites, hasReadYourWrites, hasWritesFollowReads } from '../testing/levels-reference.ts'
import type { LevelOptions } from './problem.ts'
import { checkMonotonicReads, checkMonotonicWrites, checkReadYourWrites, checkWritesFollowReads } from './session-guarantees.ts'
import { realTimeAssumption } from './write-order.ts'

const guarantees = {
  'read-your-writes': { check: checkReadYourWrites, definition: hasReadYourWrites },
  'monotonic-reads': { check: checkMonotonicReads, definition: hasMonotonicReads },
  'monotonic-writes': { check: checkMonotonicWrites, definition: hasMonotonicWrites },
  'writes-follow-reads': { check: checkWritesFollowReads, definition: hasWritesFollowReads },
}
type Guarantee = keyof typeof guarantees
const names = Object.keys(guarantees) as Guarantee[]
const orders = ['real-time', 'sequential'] as const

/** Checks a history in the notation of `parseColumns`, with `|` between the processes. */
function decide(guarantee: Guarantee, text: string, options?: LevelOptions): Decision {
  return guarantees[guarantee].check(problemOf(parseColumns(text.replaceAll('|', '\n'))), options)
}

function formatAccess({ process, f, key, input, output }: Operation): string {
  return `${process}:${f[0]}${key}${[input ?? output].flat().join('')}`
}

/** Returns the explanation of a violation, and its conflict with `!` after the failing operation. */
function explain(guarantee: Guarantee, text: string, options?: LevelOptions): readonly [sentence: string, conflict: string] {
  const decision = decide(guarantee, text, options)
  if (decision.verdict !== 'violated') throw new Error(`expected a violation, but the verdict is ${decision.verdict}`)
  const { sentence, core, failing } = decision
  return [sentence, core.map((operation) => `${formatAccess(operation)}${operation === failing ? '!' : ''}`).join(' ')]
}

/** A rule, a history that breaks it, and a similar history that obeys it. */
type Rule = readonly [title: string, violated: string, holds: string]

/** The rules that apply under both orders of versions. */
const rules: Readonly<Record<Guarantee, readonly Rule[]>> = {
  'read-your-writes': [
    ['forbids the initial value after a write of the reader, but not of another process', 'A: wx1 rx0', 'A: wx1 | B: . rx0'],
    ['forbids an earlier write of the reader', 'A: wx1 wx2 rx1', 'A: wx1 wx2 rx2'],
    ['treats each key separately', 'A: wx1 wy1 ry1 rx0', 'A: wx1 ry0 rx1'],
    ['counts only acknowledged writes', 'A: wx1 wx2 rx1', 'A: wx1 wx2? rx1'],
    ['counts the write of a compare-and-set', 'A: cx01 rx0', 'A: cx01? rx0'],
    ['lets the reader see a later write of another process', 'A: . rx1 wx2 rx1 | B: wx1', 'A: wx2 . rx1 | B: . wx1'],
    ['needs every write of a repeated value to be too old', 'A: wx1 wx1 wx2 rx1', 'A: wx1 wx2 . rx1 | B: . . wx1'],
    ['allows the initial value if it was written again', 'A: wx0 wx1 rx0', 'A: wx1 . rx0 | B: . wx0'],
  ],
  'monotonic-reads': [
    ['forbids the initial value after a read of a write', 'A: wx1 | B: . rx1 rx0', 'A: wx1 | B: . rx0 rx1'],
    ['forbids an older write, but only to the same reader', 'A: wx1 wx2 | B: . . rx2 rx1', 'A: wx1 wx2 | B: . . rx2 | C: . . . rx1'],
    ['treats each key separately', 'A: wx1 wy1 | B: . . rx1 ry1 rx0', 'A: wx1 wy1 | B: . . ry1 rx0 ry1'],
    ['ignores the writes of the reader', 'A: wx1 rx1 rx0', 'A: wx1 rx0 rx1'],
    ['counts a write that was read but never acknowledged', 'A: wx1? | B: . rx1 rx0', 'A: wx1? | B: . rx0 rx1'],
    ['forbids returning to one of two concurrent writes', 'A: wx1 | B: wx2 | C: . rx1 rx2 rx1', 'A: wx1 | B: wx2 | C: . rx1 rx1 rx2 rx2'],
    [
      'allows returning to a value as often as it was written',
      'A: wx1 | B: wx1 | C: wx2 | D: wx3 | E: . rx1 rx2 rx1 rx3 rx1',
      'A: wx1 | B: wx1 | C: wx2 | D: wx3 | E: . rx1 rx2 rx1 rx3',
    ],
    [
      'does not count a read of the initial state as a return to its value',
      'A: wx0 | B: wx1 | C: wx2 | D: . rx0 rx1 rx0 rx2 rx0',
      'A: wx0 | B: wx1 | D: . rx0 rx1 rx0',
    ],
  ],
  'monotonic-writes': [
    ['requires the earlier writes of an author with a later one', 'A: wx1 wy1 | B: . . ry1 rx0', 'A: wx1 wy1 | B: . . rx1 ry0'],
    ['ignores the writes of other authors', 'A: wx1 wz1 wy1 | B: . . . ry1 rx0', 'A: wx1 | C: . wz1 wy1 | B: . . . ry1 rx0'],
    ['counts only acknowledged earlier writes', 'A: wx1 wy1? | B: . . ry1 rx0', 'A: wx1? wy1 | B: . . ry1 rx0'],
    ['forbids reading a write and then one that it followed', 'A: wx1 wx2 | B: . . rx2 rx1', 'A: wx1 wx2 | B: . . rx1 rx2'],
    ['binds each reader separately', 'A: wx1 wy1 | B: . . ry1 rx1 | C: . . ry1 rx0', 'A: wx1 wy1 | B: . . ry1 rx1 | C: . . . rx0'],
    ['ignores what the author had read', 'A: wx1 rx1 wy1 | C: . . . ry1 rx0', 'A: wx1 | B: . rx1 wy1 | C: . . . ry1 rx0'],
  ],
  'writes-follow-reads': [
    [
      'requires what an author had read before a write, but not after it',
      'A: wx1 | B: . rx1 wy1 | C: . . . ry1 rx0',
      'A: wx1 | B: . wy1 rx1 | C: . . . ry1 rx0',
    ],
    [
      'follows a chain of authors',
      'A: wx1 | B: . rx1 wy1 | C: . . . ry1 wz1 | D: . . . . . rz1 rx0',
      'A: wx1 | B: . rx1 wy1 | C: . . . ry0 wz1 | D: . . . . . rz1 rx0',
    ],
    [
      'forbids reading a write and then one that its author had read',
      'A: wx1 | B: . rx1 wx2 | C: . . . rx2 rx1',
      'A: wx1 | B: . rx1 wx2 | C: . . . rx1 rx2',
    ],
    ['ignores what the author had only written', 'A: wx1 rx1 wy1 | C: . . . ry1 rx0', 'A: wx1 wy1 | C: . . . ry1 rx0'],
  ],
}

describe.each(names)('%s', (guarantee) => {
  it.each(rules[guarantee])('%s', (_, violated, holds) => {
    for (const versions of orders)
      expect([violated, holds].map((text) => decide(guarantee, text, { versions }).verdict)).toEqual(['violated', 'holds'])
  })

  it.each(orders)('agrees with its definition on random histories in %s order', (versions) => {
    const { check, definition } = guarantees[guarantee]
    const histories = [false, true].map((roles) => registerHistories({ operations: 7, processes: 3, keys: 2, roles }))
    fc.assert(
      fc.property(fc.oneof(...histories), (operations) => {
        const expected = definition(problemOf(operations), versions) ? 'holds' : 'violated'
        expect(check(problemOf(operations), { versions }).verdict, formatOperations(operations)).toBe(expected)
      }),
      { numRuns: effort(100) },
    )
  })

  it('does not apply to a queue, and names its algorithm', () => {
    const decision = guarantees[guarantee].check(problemOf([], testQueue))
    expect(decision).toMatchObject({ verdict: 'inapplicable', algorithm: expect.stringMatching(/\w/) })
  })

  it('is violated by a read that no write can have preceded', () => {
    expect(explain(guarantee, 'A: wx1 | B: . rx7')).toEqual([
      'thin-air read: process B read 7 from x, which had never been written',
      'B:rx7!',
    ])
    expect(explain(guarantee, 'A: rx1 | B: . wx1 | C: . . wx1')).toEqual([
      `thin-air read: process A read 1 from x before any write of it began${realTimeAssumption}`,
      expect.stringContaining('A:rx1!'),
    ])
    expect(decide(guarantee, 'A: rx1 | B: . wx1', { versions: 'sequential' }).verdict).toBe('holds')
  })
})

describe('the order of versions', () => {
  it.each<readonly [Guarantee, string]>([
    ['read-your-writes', 'A: wx1 | B: . wx2 rx1'],
    ['monotonic-reads', 'A: wx1 | B: . wx2 | C: . . rx2 rx1'],
    ['monotonic-writes', 'A: wx1 | B: . wx2 wy1 | C: . . . ry1 rx1'],
    ['writes-follow-reads', 'A: wx1 | B: . wx2 | C: . . rx2 wy1 | D: . . . . ry1 rx1'],
  ])('makes an acknowledged write older than a later one only in real time, and says so: %s', (guarantee, text) => {
    expect(explain(guarantee, text)[0]).toContain(realTimeAssumption)
    expect(decide(guarantee, text, { versions: 'sequential' }).verdict).toBe('holds')
  })

  it.each<Rule>([
    ['does not order concurrent writes', 'A: wx1 | B: . wx2 rx1', 'A: . wx1 | B: . wx2 rx1'],
    ['orders an unacknowledged write once it has been read', 'A: wx1? | B: . rx1 | C: . . wx2 rx1', 'A: wx1? | C: . . wx2 rx1'],
    [
      'learns nothing about a write from a read that matches several',
      'A: wx1? | B: . wx3 | C: . . rx1 | D: . . . wx2 rx1',
      'A: wx1? | B: . wx1 | C: . . rx1 | D: . . . wx2 rx1',
    ],
    [
      'learns nothing about a write of the initial value from a read of that value',
      'A: wx1? | C: . rx1 | D: . . wx2 rx1',
      'A: wx0? | C: . rx0 | D: . . wx2 rx0',
    ],
  ])('in real time %s', (_, violated, holds) => {
    expect([violated, holds].map((text) => decide('read-your-writes', text).verdict)).toEqual(['violated', 'holds'])
  })

  it('in real time takes a repeated value for the first of its writes that the reader may still see', () => {
    expect(decide('monotonic-reads', 'A: wx1 wx2 wx3 wx1 | B: . . . . rx2 rx1 rx3').verdict).toBe('violated')
    expect(decide('monotonic-reads', 'A: wx1 wx2 wx3 wx1 | B: . . . . rx1 rx3').verdict).toBe('holds')
  })

  it('in real time includes causal order if a compare-and-set overlaps the write that it replaces', () => {
    expect(decide('read-your-writes', 'A: wx1 | B: cx12 rx1').verdict).toBe('violated')
    expect(decide('read-your-writes', 'A: wx1 | B: cx12 rx2').verdict).toBe('holds')
  })
})

describe('a violation', () => {
  it.each<readonly [Guarantee, string, string, string]>([
    [
      'read-your-writes',
      'A: wy1 wx1 rx0',
      'stale read: process A read 0 from x, the initial value, after it had written 1 to x',
      'A:wx1 A:rx0!',
    ],
    [
      'read-your-writes',
      'A: wx1 wx2 rx1',
      'stale read: process A read 1 from x, its own older write, after it had written 2 to x',
      'A:wx1 A:wx2 A:rx1!',
    ],
    [
      'monotonic-reads',
      'A: wx1 wx2 | B: . . rx2 rx1',
      'non-monotonic read: process B read 1 from x, an older value, after it had read 2 from x',
      'A:wx1 A:wx2 B:rx2 B:rx1!',
    ],
    [
      'monotonic-reads',
      'A: wx1 | B: wx2 | C: . rx1 rx2 rx1',
      'non-monotonic read: process C read 1 from x again, after it had read 1 from x and then had read 2 from x',
      'C:rx1 C:rx2 C:rx1!',
    ],
    [
      'monotonic-reads',
      'A: wx1 | B: wx1 | C: wx2 | D: wx3 | E: . rx1 rx2 rx1 rx3 rx1',
      'non-monotonic read: process E read 1 from x again, after it had read 1 from x and then had read 3 from x, although it had already seen all 2 writes of that value',
      'E:rx1 E:rx2 E:rx1 E:rx3 E:rx1!',
    ],
    [
      'monotonic-writes',
      'A: wx1 wz1 wy1 | B: . . . ry1 rx0',
      'reordered writes: process B read 0 from x, the initial value, after it had read 1 from y, but process A wrote 1 to x, and then wrote 1 to y',
      'A:wx1 A:wy1 B:ry1 B:rx0!',
    ],
    [
      'monotonic-writes',
      'A: wx1 wx2 | B: . . rx2 rx1',
      'reordered writes: process B read 1 from x, an older value, after it had read 2 from x, but process A wrote 1 to x, and then wrote 2 to x',
      'A:wx1 A:wx2 B:rx2 B:rx1!',
    ],
    [
      'writes-follow-reads',
      'A: wx1 | B: . rx1 wy1 | C: . . . ry1 wz1 | D: . . . . . rz1 rx0',
      'causality violation: process D read 0 from x, the initial value, after it had read 1 from z, whose writer had observed that process A wrote 1 to x',
      'B:rx1 B:wy1 C:ry1 C:wz1 D:rz1 D:rx0!',
    ],
    [
      'writes-follow-reads',
      'A: wx1 | B: wx1 | C: . rx1 wy1 | D: . . . ry1 rx0',
      'causality violation: process D read 0 from x, the initial value, after it had read 1 from y, whose writer had observed that process C read 1 from x',
      'A:wx1 C:rx1 C:wy1 D:ry1 D:rx0!',
    ],
  ])('of %s in "%s" names the stale read and the operations that prove it', (guarantee, text, sentence, conflict) => {
    expect(explain(guarantee, text)).toEqual([sentence, conflict])
  })

  it.each([
    ['A: rx1 wy1 | B: ry1 wx1', 'process A read 1 from x', 'A:rx1! B:ry1 A:wy1 B:wx1'],
    ['A: rz1 | B: . rx1 wz1 wy1 | C: . ry1 wx1', 'process B read 1 from x', 'B:rx1! C:ry1 C:wx1 B:wy1'],
    ['A: ry1 | B: . rx1 wy1 | C: . ry1 wx1', 'process B read 1 from x', 'B:rx1! C:ry1 B:wy1 C:wx1'],
  ])('in "%s" names a read whose write depends on it', (text, read, conflict) => {
    expect(explain('read-your-writes', text, { versions: 'sequential' })).toEqual([
      `causal cycle: ${read}, whose write depends on that read`,
      conflict,
    ])
  })

  it('keeps every write of a repeated value in its conflict', () => {
    expect(explain('read-your-writes', 'A: wx1 | B: wx1 | C: . wx2 rx1')[1]).toBe('A:wx1 B:wx1 C:wx2 C:rx1!')
  })
})

describe('a history that holds', () => {
  it('has a note only if reads match several writes', () => {
    expect(decide('monotonic-reads', 'A: wx1 | B: . rx1')).toEqual({ verdict: 'holds', algorithm: expect.any(String), witness: null })
    expect(decide('monotonic-reads', 'A: wx1 wx1 wx2 | B: . . . rx1 rx1 rx2')).toMatchObject({
      note: expect.stringContaining('2 reads matched several writes'),
    })
  })

  it.each(names)('takes work in proportion to its length under %s, however many sessions it has', (guarantee) => {
    const countSteps = (sessions: number, versions: (typeof orders)[number]): number => {
      // Every reader starts with a stale value, so its dependencies must be searched, but only back to that write.
      const writer = Array.from({ length: sessions }, (_, i) => `rx${i} wx${i + 1}`).join(' ')
      const readers = Array.from({ length: sessions }, (_, i) => `P${i}: ${'. '.repeat(2 * i + 4)}rx${i} rx${i + 1} rx${i + 1}`)
      // This one lags from the start, and must still visit each dependency only once.
      const laggard = `B: ${'. '.repeat(2 * sessions)}${Array.from({ length: sessions }, (_, i) => `rx${i}`).join(' ')}`
      const problem = problemOf(parseColumns([`A: ${writer}`, ...readers, laggard].join('\n')))
      let steps = 0
      problem.budget.spend = (count = 1) => {
        steps += count
      }
      expect(guarantees[guarantee].check(problem, { versions }).verdict).toBe('holds')
      return steps
    }
    for (const versions of orders) expect(countSteps(100, versions) / countSteps(50, versions)).toBeLessThan(2.1)
  })
})

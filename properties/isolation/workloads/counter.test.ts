import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { isHistoryError } from '../../../core/history-error.ts'
import { effort } from '../../../core/testing/effort.ts'
import { withExamples } from '../../../core/testing/examples.ts'
import type { Value } from '../../../core/value.ts'
import type { Spec } from '../../spec.ts'
import { counter } from '../../specs/counter.ts'
import { eventsOf, histories as livedHistories } from '../../testing/histories.ts'
import { verifyCounter } from './counter.ts'
import { counterErrors, hasSubsetSum } from './testing/brute-force.ts'
import { type Draft, events, histories, type Line, eventsOf as numberLines } from './testing/events.ts'

const draft: fc.Arbitrary<Draft> = fc.record({
  f: fc.constantFrom('add', 'add', 'decrement', 'read'),
  input: fc.constantFrom(1, 2, -3),
  output: fc.integer({ min: -8, max: 8 }),
  completion: fc.constantFrom('ok', 'ok', 'ok', 'fail', 'info'),
})

describe('the counter checker', () => {
  it('matches brute force over all subset sums of the adds', () => {
    const seen = new Set<string>()
    const valid = events([0, 'invoke', 'add', 1], [0, 'ok', 'add', 1], [0, 'invoke', 'read', null], [0, 'ok', 'read', 1])
    fc.assert(
      fc.property(histories(draft, 3, 20), (history) => {
        const expected = counterErrors(history)
        const { verdict, counts, findings } = verifyCounter(history)
        expect([counts.get('read-too-low') ?? 0, counts.get('read-too-high') ?? 0]).toEqual([expected.tooLow, expected.tooHigh])
        expect(findings.filter(({ violates }) => violates.includes('read-committed'))).toHaveLength(expected.nowhere)
        expect(counts.get('impossible-read') ?? 0).toBe(expected.impossible)
        expect(verdict === 'violated').toBe(expected.tooLow + expected.tooHigh + expected.impossible > 0)
        seen.add(verdict)
      }),
      withExamples(effort(1000), [[valid]]),
    )
    expect([...seen].sort()).toEqual(['holds', 'unknown', 'violated'])
  })

  it('accepts every linearizable history', () => {
    const calls: [string, Value][] = [
      ['add', 1],
      ['add', -2],
      ['increment', null],
      ['decrement', 3],
      ['read', null],
    ]
    fc.assert(
      fc.property(livedHistories({ spec: counter as unknown as Spec, calls }, { processes: 4, ticks: 60, changes: 0 }), (operations) => {
        expect(verifyCounter(eventsOf(operations) as ReturnType<typeof events>).verdict).not.toBe('violated')
      }),
    )
  })

  it('reports a lost add with the violated bound', () => {
    const decision = verifyCounter(
      events([0, 'invoke', 'add', 5], [0, 'ok', 'add', 5], [1, 'invoke', 'add', 2], [0, 'invoke', 'read', null], [0, 'ok', 'read', 4]),
    )
    expect(decision).toMatchObject({
      verdict: 'violated',
      findings: [
        {
          name: 'read-too-low',
          sentence:
            'the read at event 4 by process 0 returned 4, but the counter was at least 5 throughout the read, which began at event 3: 1 too low',
          events: [3, 4],
          violates: [],
        },
      ],
      counts: new Map([['read-too-low', 1]]),
      operations: 3,
      note: '1 read of a counter with 2 adds',
    })
  })

  it('reports a read above the sum of all adds as a read committed violation', () => {
    const { findings } = verifyCounter(
      events([0, 'invoke', 'add', 5], [0, 'info', 'add', 5], [1, 'invoke', 'read', null], [1, 'ok', 'read', 10]),
    )
    expect(findings).toEqual([
      {
        name: 'read-too-high',
        sentence: 'the read at event 3 by process 1 returned 10, but the counter was at most 5 throughout the read: 5 too high',
        events: [2, 3],
        violates: ['read-committed'],
      },
    ])
  })

  it.each([
    ['of an add that crashed', 'info', 5, 'holds'],
    ['without an add that crashed', 'info', 0, 'holds'],
    ['of an add that failed', 'fail', 5, 'violated'],
    ['without an add that failed', 'fail', 0, 'holds'],
  ] as const)('checks the sum %s (add of 5 ends in %s, read returns %i): %s', (_, completion, value, verdict) => {
    const history = events([0, 'invoke', 'add', 5], [0, completion, 'add', 5], [1, 'invoke', 'read', null], [1, 'ok', 'read', value])
    expect(verifyCounter(history, { accept: ['no-updates'] }).verdict).toBe(verdict)
  })

  it('is unknown with a note when there are no reads other than null', () => {
    const history = events([0, 'invoke', 'add', 5], [0, 'ok', 'add', 5], [1, 'invoke', 'read', null], [1, 'ok', 'read', null])
    const { verdict, note } = verifyCounter(history)
    expect([verdict, note]).toEqual(['unknown', 'no read of the counter completed, so its 1 add could not be checked'])
  })

  it('returns unknown when no operation completed', () => {
    expect(verifyCounter([]).verdict).toBe('unknown')
    expect(verifyCounter(events([0, 'invoke', 'add', 5], [0, 'info', 'add', 5])).verdict).toBe('unknown')
  })

  it('reports a read that is within bounds, but the sum of no adds', () => {
    const { verdict, findings } = verifyCounter(events([0, 'invoke', 'add', 2], [1, 'invoke', 'read', null], [1, 'ok', 'read', 1]))
    expect([verdict, findings[0]?.sentence]).toEqual(['violated', expect.stringContaining('returned 1, but no subset of the adds')])
  })

  describe('with final reads', () => {
    /** Adds 2, reads a stale 0, times out on each of `open`, and makes a final read. */
    function verifyFinalRead(open: readonly number[], type: Line[1], value: Value): ReturnType<typeof verifyCounter> {
      const history = numberLines([
        [0, 'invoke', 'add', 2],
        [0, 'ok', 'add', 2],
        [0, 'invoke', 'read', null],
        [0, 'ok', 'read', 0],
        ...open.map((amount, i): Line => [i + 1, 'invoke', 'add', amount]),
        [0, 'invoke', 'read', null],
        [0, type, 'read', value],
      ])
      return verifyCounter(history.map((event) => (event.index === history.length - 2 ? { ...event, final: true } : event)))
    }

    it('accepts exactly the subset sums of the indeterminate adds, and ignores stale earlier reads', () => {
      const amounts = fc.array(fc.integer({ min: -9, max: 9 }), { maxLength: 6 })
      fc.assert(
        fc.property(amounts, fc.integer({ min: -15, max: 15 }), (open, value) => {
          expect(verifyFinalRead(open, 'ok', value).verdict).toBe(hasSubsetSum(value - 2, open) ? 'holds' : 'violated')
        }),
        { numRuns: effort(500) },
      )
    })

    it('reports another read exactly if no subset of the adds explains it', () => {
      const amounts = fc.array(fc.integer({ min: -9, max: 9 }), { maxLength: 6 })
      fc.assert(
        fc.property(amounts, fc.integer({ min: -15, max: 15 }), (open, value) => {
          const history = numberLines([
            ...open.map((amount, i): Line => [i + 1, 'invoke', 'add', amount]),
            ...[value, 0].flatMap((result): Line[] => [
              [0, 'invoke', 'read', null],
              [0, 'ok', 'read', result],
            ]),
          ]).map((event) => (event.index === open.length + 2 ? { ...event, final: true as const } : event))
          const names = verifyCounter(history).findings.map(({ name }) => name)
          expect(names).toEqual(hasSubsetSum(value, open) ? [] : ['impossible-read'])
        }),
        { numRuns: effort(300) },
      )
    })

    it('explains a sum that is within bounds but impossible', () => {
      expect(verifyFinalRead([4], 'ok', 3).findings).toMatchObject([
        { name: 'impossible-sum', sentence: expect.stringContaining('returned 3, but the completed adds sum to 2'), events: [4, 5, 6] },
      ])
    })

    it('returns unknown if no final read returned a value', () => {
      expect([verifyFinalRead([], 'info', null).verdict, verifyFinalRead([], 'ok', null).verdict]).toEqual(['unknown', 'unknown'])
    })

    it('allows a stale read of another counter, whose final value is then unknown', () => {
      const history = events(
        [0, 'invoke', 'add', 1, 'x'],
        [0, 'ok', 'add', 1, 'x'],
        [1, 'invoke', 'read', null, 'x'],
        [1, 'ok', 'read', 0, 'x'],
        [1, 'invoke', 'read', null, 'y'],
        [1, 'ok', 'read', 0, 'y'],
      ).map((event) => (event.index === 5 ? { ...event, final: true as const } : event))
      expect(verifyCounter(history)).toMatchObject({ verdict: 'unknown', note: 'no final read of x returned a value' })
    })

    it('returns unknown if the indeterminate adds have too many sums', { tags: 'slow' }, () => {
      const open = Array.from({ length: 30 }, (_, i) => 3 ** i)
      expect(verifyFinalRead(open, 'ok', 3 ** 28 + 4)).toMatchObject({ verdict: 'unknown', note: expect.stringContaining('too many sums') })
    })
  })

  it('is exact beyond 2^53', () => {
    const start = 2n ** 64n
    const read = (value: Value): string =>
      verifyCounter(events([0, 'invoke', 'add', 1], [0, 'ok', 'add', 1], [1, 'invoke', 'read', null], [1, 'ok', 'read', value]), {
        initial: start,
      }).verdict
    expect([read(start), read(start + 1n), read(start + 2n)]).toEqual(['violated', 'holds', 'violated'])
  })

  it('checks each key separately', () => {
    const x = [0, 'invoke', 'add', 5, 'x'] as const
    const history = (key: Value): ReturnType<typeof events> =>
      events(x, [0, 'ok', 'add', 5, 'x'], [1, 'invoke', 'read', null, key], [1, 'ok', 'read', 0, key])
    expect(verifyCounter(history('y')).verdict).toBe('holds')
    expect(verifyCounter(history('x')).findings.map(({ sentence }) => sentence)).toEqual([
      expect.stringMatching(/^the read of x at event 3 by process 1 returned 0, but/),
    ])
  })

  it.each([
    [
      'an unknown operation',
      () => verifyCounter(events([0, 'invoke', 'reed', null])),
      /event 0: counter workload: unknown operation "reed"; did you mean "read"\?/,
    ],
    ['a fraction', () => verifyCounter(events([0, 'invoke', 'add', 0.5])), /event 0: add 0.5, expected an integer/],
    [
      'a read of a word',
      () => verifyCounter(events([0, 'invoke', 'read', null], [0, 'ok', 'read', 'a'])),
      /event 1: a read of a counter returned a/,
    ],
    ['an initial fraction', () => verifyCounter([], { initial: 0.5 }), /the initial value of a counter must be an integer, not 0.5/],
  ])('rejects %s', (_, verify, message) => {
    expect(verify).toThrow(message)
    expect(isHistoryError(thrownBy(verify))).toBe(true)
  })

  it('handles 100,000 operations', { tags: 'slow' }, () => {
    const history = Array.from({ length: 100_000 }, (_, i) => i).flatMap((i) => {
      const [f, value, output] = i % 2 === 0 ? ['add', 1, 1] : ['read', null, (i + 1) / 2]
      return [
        { index: 2 * i, process: 0, type: 'invoke' as const, f: f as string, value: value as Value },
        { index: 2 * i + 1, process: 0, type: 'ok' as const, f: f as string, value: output as Value },
      ]
    })
    expect(verifyCounter(history).verdict).toBe('holds')
  })
})

function thrownBy(act: () => unknown): unknown {
  try {
    return act()
  } catch (error) {
    return error
  }
}

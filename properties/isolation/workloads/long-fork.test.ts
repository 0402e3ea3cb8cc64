import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import type { Value } from '../../../core/value.ts'
import type { HistoryEvent } from '../../history.ts'
import type { Transaction } from '../table/transaction.ts'
import { referenceLevels } from '../testing/reference.ts'
import { verifyLongFork } from './long-fork.ts'
import { isExplainedBySomeOrder } from './testing/brute-force.ts'
import { events, eventsOf, type Line } from './testing/events.ts'

const write = (process: number, key: Value, end: 'ok' | 'info' | 'fail' = 'ok', value: Value = 1): Line[] => [
  [process, 'invoke', 'write', [['w', key, value]]],
  [process, end, 'write', [['w', key, value]]],
]

/** Builds a read that returns these values for keys 0, 1 and so on. */
const read = (process: number, ...values: readonly Value[]): Line[] => [
  [process, 'invoke', 'read', values.map((_, key) => ['r', key, null])],
  [process, 'ok', 'read', values.map((value, key) => ['r', key, value])],
]

/** Generates reads of a group, each as one visibility flag per key. */
const views = (keys: number, most: number): fc.Arbitrary<boolean[][]> =>
  fc.array(fc.array(fc.boolean(), { minLength: keys, maxLength: keys }), { minLength: 2, maxLength: most })

const valuesOf = (view: readonly boolean[]): Value[] => view.map((isSeen) => (isSeen ? 1 : null))

describe('the long-fork checker', () => {
  it('reports a fork exactly when no order of the writes explains all reads', () => {
    const seen = new Set<string>()
    fc.assert(
      fc.property(views(4, 6), fc.boolean(), (all, hasWrites) => {
        const writes = hasWrites ? [0, 1, 2, 3].flatMap((key) => write(key, key)) : []
        const { verdict } = verifyLongFork(events(...writes, ...all.flatMap((view, i) => read(i, ...valuesOf(view)))))
        expect(verdict).toBe(isExplainedBySomeOrder(all, 4) ? 'holds' : 'violated')
        seen.add(verdict)
      }),
      { numRuns: effort(1000) },
    )
    expect([...seen].sort()).toEqual(['holds', 'violated'])
  })

  it('agrees with the reference that a fork violates prefix consistency but not parallel snapshot isolation', { tags: 'slow' }, () => {
    const seen = new Set<string>()
    fc.assert(
      fc.property(views(3, 3), (all) => {
        const transaction = (steps: Transaction['steps']): Transaction => ({
          process: null,
          status: 'committed',
          steps,
          began: null,
          ended: null,
        })
        const levels = referenceLevels([
          ...[0, 1, 2].map((key) => transaction([{ f: 'write', key, value: 1 }])),
          ...all.map((view) => transaction(valuesOf(view).map((value, key) => ({ f: 'read', key, value })))),
        ])
        const { verdict, findings } = verifyLongFork(
          events(...[0, 1, 2].flatMap((key) => write(key, key)), ...all.flatMap((view, i) => read(i, ...valuesOf(view)))),
        )
        seen.add(verdict)
        expect(verdict).toBe(levels.serializable ? 'holds' : 'violated')
        for (const level of findings.flatMap(({ violates }) => violates)) expect(levels[level]).toBe(false)
        expect(levels.prefix).toBe(levels.serializable)
        expect([levels['parallel-snapshot-isolation'], levels['update-serializable']]).toEqual([true, true])
      }),
      { numRuns: effort(200) },
    )
    expect([...seen].sort()).toEqual(['holds', 'violated'])
  })

  it('cites both reads and both writes', () => {
    expect(verifyLongFork(events(...write(0, 0), ...write(1, 1), ...read(2, 1, null), ...read(3, null, 1)))).toMatchObject({
      verdict: 'violated',
      findings: [
        {
          name: 'long-fork',
          sentence:
            'long fork: the read at event 5 by process 2 observed the write to key 0 but not to 1, and the read at event 7 by process 3 observed the write to 1 but not to 0; no order of the two writes explains both',
          events: [0, 1, 2, 3, 5, 7],
          violates: ['prefix'],
        },
      ],
      counts: new Map([['long-fork', 1]]),
      operations: 4,
      note: '2 reads of 1 group of keys',
    })
  })

  it('ignores key order, operation names and keyword syntax', () => {
    const history = events(
      [
        0,
        'invoke',
        'txn',
        [
          [':r', 'a', null],
          [':r', 'b', null],
        ],
      ],
      [
        0,
        'ok',
        'txn',
        [
          [':r', 'a', 1],
          [':r', 'b', null],
        ],
      ],
      [
        0,
        'invoke',
        'txn',
        [
          [':r', 'b', null],
          [':r', 'a', null],
        ],
      ],
      [
        0,
        'ok',
        'txn',
        [
          [':r', 'b', 2],
          [':r', 'a', null],
        ],
      ],
    )
    expect(verifyLongFork(history).verdict).toBe('violated')
  })

  it('does not compare reads of different groups or objects', () => {
    const ab: Value = [
      ['r', 'a', 1],
      ['r', 'b', null],
    ]
    const bc: Value = [
      ['r', 'b', 1],
      ['r', 'c', null],
    ]
    const history = events([0, 'invoke', 'read', ab], [0, 'ok', 'read', ab], [1, 'invoke', 'read', bc], [1, 'ok', 'read', bc])
    expect(verifyLongFork(history)).toMatchObject({
      verdict: 'unknown',
      note: 'no two reads cover the same group of two or more keys: 2 reads of 2 groups of keys',
    })
    const keyed = (key: Value): HistoryEvent<Value>[] =>
      [
        ...events(...read(0, 1, null)).map((event) => ({ ...event, key: 'x' })),
        ...events(...read(1, null, 1)).map((event) => ({ ...event, key })),
      ].map((event, index) => ({ ...event, index }))
    expect([verifyLongFork(keyed('x')).verdict, verifyLongFork(keyed('y')).verdict]).toEqual(['violated', 'unknown'])
  })

  it.each([
    ['reads that agree', 'holds', [...write(0, 0), ...write(1, 1), ...read(2, 1, null), ...read(3, 1, 1), ...read(4, null, null)]],
    ['a write that crashed', 'holds', [...write(0, 0, 'info'), ...write(1, 1), ...read(2, 1, null), ...read(3, 1, 1)]],
    ['a fork with a write that crashed', 'violated', [...write(0, 0, 'info'), ...write(1, 1), ...read(2, 1, null), ...read(3, null, 1)]],
    ['a read that crashed', 'unknown', [...read(0, 1, null), [1, 'invoke', 'read', null], [1, 'info', 'read', null]]],
    [
      'a read that failed',
      'unknown',
      [...read(0, 1, null), ...(read(1, null, 1).map(([p, t, ...rest]) => [p, t === 'ok' ? 'fail' : t, ...rest]) as Line[])],
    ],
    [
      'no value that a read returned',
      'unknown',
      [
        ...read(0, 1, null),
        [
          1,
          'invoke',
          'read',
          [
            ['r', 0, null],
            ['r', 1, null],
          ],
        ],
        [1, 'ok', 'read', null],
      ],
    ],
    ['one read', 'unknown', [...write(0, 0), ...read(1, 1, null)]],
    ['reads of one key', 'unknown', [...read(1, 1), ...read(2, null)]],
    ['writes alone', 'unknown', write(0, 0)],
    ['a write that crashed alone', 'unknown', write(0, 0, 'info')],
    ['nothing', 'unknown', []],
  ] as const)('given %s: %s', (_, verdict, lines) => {
    expect(verifyLongFork(events(...lines)).verdict).toBe(verdict)
  })

  it('skips a group with a key written twice, but still checks the other groups', () => {
    const twice = [...write(0, 0), ...write(1, 1), ...write(2, 0, 'ok', 2), ...read(3, 1, null), ...read(4, null, 1)]
    expect(verifyLongFork(events(...twice))).toMatchObject({
      verdict: 'unknown',
      note: 'key 0 is written more than once, at events 0 and 4, so its reads do not identify a single write',
    })
    const again = write(5, 0, 'fail', 2)
    expect(verifyLongFork(events(...write(0, 0), ...again, ...write(1, 1), ...read(3, 1, null), ...read(4, null, 1))).verdict).toBe(
      'violated',
    )
    const other = (values: Value[]): Line[] => {
      const steps = values.map((value, i) => ['r', `k${i}`, value])
      return [
        [6, 'invoke', 'read', steps],
        [6, 'ok', 'read', steps],
      ]
    }
    const fork = [...write(7, 'k0'), ...write(8, 'k1'), ...other([1, null]), ...other([null, 1])]
    expect(verifyLongFork(events(...twice, ...fork)).verdict).toBe('violated')
  })

  it('returns unknown when a key has two values and the history has no writes', () => {
    expect(verifyLongFork(events(...read(0, 1, null), ...read(1, 2, 1)))).toMatchObject({
      verdict: 'unknown',
      note: 'key 0 was read as 1 and as 2, but the history does not record their writes',
    })
  })

  it('reports unwritten and aborted values as their own anomalies, not as forks', () => {
    const { verdict, findings } = verifyLongFork(
      events(...write(0, 0), ...write(1, 1, 'fail'), ...read(2, 1, null), ...read(3, null, 1), ...read(4, 9, null)),
    )
    expect(verdict).toBe('violated')
    expect(findings.map(({ name, sentence, violates }) => [name, sentence, violates])).toEqual([
      [
        'G1a',
        'aborted read: the read at event 7 by process 3 returned 1 for key 1, but its write by process 1 at event 2 failed',
        ['read-committed'],
      ],
      [
        'thin-air-read',
        'thin-air read: the read at event 9 by process 4 returned 9 for key 0, which was never written',
        ['read-committed'],
      ],
    ])
  })

  it.each([
    [
      'reads and writes',
      [
        [
          0,
          'invoke',
          'txn',
          [
            ['r', 0, null],
            ['w', 1, 1],
          ],
        ],
      ],
      'event 0: a transaction both reads and writes',
    ],
    [
      'reads a key twice',
      [
        ...read(0),
        [
          0,
          'invoke',
          'txn',
          [
            ['r', 0, null],
            ['r', 0, null],
          ],
        ],
        [
          0,
          'ok',
          'txn',
          [
            ['r', 0, 1],
            ['r', 0, null],
          ],
        ],
      ],
      'event 2: key 0 is read twice',
    ],
    ['is not a list', [[0, 'invoke', 'read', 7]], 'event 0: found 7, expected a transaction'],
    ['has steps of another kind', [[0, 'invoke', 'txn', [['append', 0, 1]]]], 'event 0: found [append 0 1] in a transaction'],
    ['writes null', [[0, 'invoke', 'txn', [['w', 0, null]]]], 'event 0: null is written to key 0'],
  ] as const)('rejects a transaction that %s', (_, lines, message) => {
    expect(() => verifyLongFork(events(...lines))).toThrow(message)
  })

  it('handles 100,000 reads', { tags: 'slow' }, () => {
    const lines: Line[] = []
    for (let i = 0; i < 100_000; i++) lines.push(...read(0, 1, i % 2 === 0 ? 1 : null, null))
    const agreeing = eventsOf(lines)
    expect(verifyLongFork(agreeing).verdict).toBe('holds')
    expect(verifyLongFork(eventsOf([...lines, ...read(0, 1, null, 1)])).verdict).toBe('violated')
  })
})

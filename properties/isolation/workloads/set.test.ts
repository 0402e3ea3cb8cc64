import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import { withExamples } from '../../../core/testing/examples.ts'
import type { Value } from '../../../core/value.ts'
import type { HistoryEvent } from '../../history.ts'
import type { Spec } from '../../spec.ts'
import { growOnlySet } from '../../specs/set.ts'
import { eventsOf, histories as livedHistories } from '../../testing/histories.ts'
import { verifySet } from './set.ts'
import { setOutcomes } from './testing/brute-force.ts'
import { type Draft, events, histories } from './testing/events.ts'

const draft: fc.Arbitrary<Draft> = fc.oneof(
  fc.record({
    f: fc.constant('add'),
    input: fc.nat(3),
    output: fc.constant(null),
    completion: fc.constantFrom('ok', 'ok', 'info', 'fail'),
  }),
  fc.record({
    f: fc.constant('read'),
    input: fc.constant(null),
    output: fc.oneof({ weight: 8, arbitrary: fc.subarray([0, 1, 2, 3]) }, { weight: 1, arbitrary: fc.constantFrom([0, 0], [4], null) }),
    completion: fc.constantFrom('ok', 'ok', 'ok', 'info'),
  }),
)

const errors = ['lost-element', 'unexpected-element', 'G1a', 'duplicate-elements']

// Few random histories are free of errors, as these two are.
const stable = events([0, 'invoke', 'add', 0], [0, 'ok', 'add', 0], [1, 'invoke', 'read', null], [1, 'ok', 'read', [0]])
const unread = stable.slice(0, 2)

describe('the set checker', () => {
  it('matches the brute-force reference', { tags: 'slow' }, () => {
    const seen = new Set<string>()
    fc.assert(
      fc.property(histories(draft, 3, 24), fc.boolean(), (history, linearizable) => {
        const { stable = 0, ...expected } = setOutcomes(history)
        const { verdict, counts, findings } = verifySet(history, { linearizable })
        expect(Object.fromEntries(counts)).toEqual(expected)
        const wrong = [...errors, ...(linearizable ? ['stale-element', 'flickering-element'] : [])].filter((name) => name in expected)
        expect(verdict).toBe(wrong.length > 0 ? 'violated' : stable === 0 ? 'unknown' : 'holds')
        expect([...new Set(findings.map(({ name }) => name))].sort()).toEqual(wrong.sort())
        for (const name of [verdict, ...Object.keys(expected)]) seen.add(name)
      }),
      withExamples(effort(2000), [
        [unread, true],
        [stable, true],
      ]),
    )
    const names = [...errors, 'stale-element', 'flickering-element', 'recovered-element', 'never-read', 'holds', 'unknown', 'violated']
    expect([...seen].sort()).toEqual(names.sort())
  })

  it('accepts every linearizable history with the linearizable option', () => {
    const calls: [string, Value][] = [
      ['add', 1],
      ['add', 2],
      ['add', 3],
      ['read', null],
      ['read', null],
    ]
    const lived = livedHistories({ spec: growOnlySet as unknown as Spec, calls }, { processes: 4, ticks: 60, changes: 0 })
    const seen = new Set<string>()
    fc.assert(
      fc.property(lived, (operations) => {
        const { verdict, findings } = verifySet(eventsOf(operations) as HistoryEvent<Value>[], { linearizable: true })
        expect(findings).toEqual([])
        seen.add(verdict)
      }),
    )
    expect(seen).toContain('holds')
  })

  it('treats initial elements as if they were added before the history', { tags: 'slow' }, () => {
    const verdicts = new Set<string>()
    fc.assert(
      fc.property(histories(draft, 3, 24), fc.boolean(), fc.subarray([0, 1, 2, 3, 4]), (history, linearizable, initial) => {
        const before = events(...initial.flatMap((value) => [[9, 'invoke', 'add', value] as const, [9, 'ok', 'add', value] as const]))
        const later = history.map((event) => ({ ...event, index: event.index + before.length }))
        const expected = verifySet([...before, ...later], { linearizable })
        const { verdict, counts, findings } = verifySet(history, { linearizable, initial })
        expect([verdict, counts, findings.map(({ name }) => name)]).toEqual([
          expected.verdict,
          expected.counts,
          expected.findings.map(({ name }) => name),
        ])
        expect(findings.every((finding) => finding.events.every((event) => event in history))).toBe(true)
        verdicts.add(verdict)
      }),
      withExamples(effort(500), [
        [unread, true, []],
        [stable, true, [0]],
      ]),
    )
    expect([...verdicts].sort()).toEqual(['holds', 'unknown', 'violated'])
  })

  it('reports a lost or duplicated initial element', () => {
    const { findings } = verifySet(events(...read([7, 7]), ...read([])), { initial: [7] })
    expect(findings.map(({ sentence }) => sentence)).toEqual([
      'the read at event 1 by process 1 returned 7 more than once; it occurs once in the initial set',
      'lost element: 7 was in the initial set and was observed by the read at event 1 by process 1, but is missing from the only later read, starting with the read at event 3',
    ])
  })

  const added = [
    [0, 'invoke', 'add', 7],
    [0, 'ok', 'add', 7],
  ] as const
  const read = (value: Value): [readonly [1, 'invoke', 'read', null], readonly [1, 'ok', 'read', Value]] => [
    [1, 'invoke', 'read', null],
    [1, 'ok', 'read', value],
  ]

  it('reports a lost element with its add and the reads that lack it', () => {
    expect(verifySet(events(...added, ...read([7]), ...read([]), ...read([])))).toMatchObject({
      verdict: 'violated',
      findings: [
        {
          name: 'lost-element',
          sentence:
            'lost element: 7 was added by process 0 (acknowledged at event 1) and was observed by the read at event 3 by process 1, but is missing from all 2 later reads, starting with the read at event 5',
          events: [1, 3, 5],
          violates: [],
        },
      ],
      counts: new Map([['lost-element', 1]]),
      operations: 4,
      note: '3 reads of a set with 1 acknowledged element: 0 present at the end',
    })
  })

  it('reports a flickering element only with the linearizable option', () => {
    const history = events(...added, ...read([7]), ...read([]), ...read([7]))
    const { verdict, counts, note } = verifySet(history)
    expect([verdict, [...counts]]).toEqual(['holds', [['flickering-element', 1]]])
    expect(note).toBe('3 reads of a set with 1 acknowledged element: 1 present at the end, 1 of them missing from an earlier read')
    expect(verifySet(history, { linearizable: true }).findings.map(({ sentence }) => sentence)).toEqual([
      'stale read: 7 was observed by the read at event 3 by process 1, but is missing from the read at event 5 by process 1, which began later; the read at event 7 observed it again',
    ])
  })

  it('reports a stale element only with the linearizable option', () => {
    const history = events(...added, ...read([]), ...read([7]))
    expect([verifySet(history).verdict, [...verifySet(history).counts]]).toEqual(['holds', [['stale-element', 1]]])
    expect(verifySet(history, { linearizable: true }).findings.map(({ sentence }) => sentence)).toEqual([
      'stale read: 7 was added by process 0 (acknowledged at event 1), but is missing from the read at event 3 by process 1, which began later; the read at event 5 observed it',
    ])
  })

  it.each([
    [
      'was never added',
      read([7]),
      'unexpected-element',
      ['read-committed'],
      'thin-air read: the read at event 1 by process 1 observed 7, which was never added',
    ],
    [
      'was added only later',
      [...read([7]), ...added],
      'unexpected-element',
      [],
      'future read: the read at event 1 by process 1 observed 7 before process 0 added it at event 2',
    ],
    [
      'had a failed add',
      [[0, 'invoke', 'add', 7], [0, 'fail', 'add', 7], ...read([7])],
      'G1a',
      ['read-committed'],
      'aborted read: the read at event 3 by process 1 observed 7, but its add by process 0 (event 0) failed',
    ],
    [
      'occurs twice',
      [...added, ...read([7, 7])],
      'duplicate-elements',
      [],
      'the read at event 3 by process 1 returned 7 more than once; it was added once',
    ],
  ] as const)('reports an element that %s', (_, lines, name, violates, sentence) => {
    const { findings, verdict } = verifySet(events(...lines))
    expect(verdict).toBe('violated')
    expect(findings.map((finding) => [finding.name, finding.violates, finding.sentence])).toEqual([[name, violates, sentence]])
  })

  it.each([
    ['an addition that crashed and is seen', 'holds', [[0, 'invoke', 'add', 7], [0, 'info', 'add', 7], ...read([7])]],
    ['an addition that crashed and is not seen', 'unknown', [[0, 'invoke', 'add', 7], [0, 'info', 'add', 7], ...read([])]],
    ['an addition that crashed, was seen, and is gone', 'violated', [[0, 'invoke', 'add', 7], ...read([7]), ...read([])]],
    ['an addition that failed', 'unknown', [[0, 'invoke', 'add', 7], [0, 'fail', 'add', 7], ...read([])]],
    ['a read that ran at the same time and misses it', 'unknown', [[1, 'invoke', 'read', null], ...added, [1, 'ok', 'read', []]]],
    ['a read of null', 'violated', [...added, ...read(null)]],
    ['no read', 'unknown', added],
    ['nothing', 'unknown', []],
  ] as const)('given %s: %s', (_, verdict, lines) => {
    expect(verifySet(events(...lines)).verdict).toBe(verdict)
  })

  it('checks each key separately', () => {
    const keyed = (key: Value): HistoryEvent<Value>[] =>
      events([0, 'invoke', 'add', 7, 'x'], [0, 'ok', 'add', 7, 'x'], [1, 'invoke', 'read', null, key], [1, 'ok', 'read', [], key])
    expect(verifySet(keyed('y')).verdict).toBe('unknown')
    expect(verifySet(keyed('x')).verdict).toBe('violated')
  })

  it('describes ten lost elements and counts all of them', () => {
    const adds = Array.from({ length: 25 }, (_, i) => i).flatMap((i) => [[0, 'invoke', 'add', i] as const, [0, 'ok', 'add', i] as const])
    const { findings, counts } = verifySet(events(...adds, ...read([])))
    expect([findings.length, counts.get('lost-element')]).toEqual([10, 25])
  })

  it.each([
    ['an unknown operation', [[0, 'invoke', 'ad', 7]], 'event 0: set workload: unknown operation "ad"; did you mean "add"?'],
    ['a read of a number', read(7), 'event 1: a read of a set returned 7, expected a list of its elements'],
  ] as const)('rejects %s', (_, lines, message) => {
    expect(() => verifySet(events(...lines))).toThrow(message)
  })

  it('handles ten reads of 100,000 elements', { tags: 'slow' }, () => {
    const history: HistoryEvent<Value>[] = []
    const size = 100_000
    const record = (type: HistoryEvent['type'], f: string, value: Value): void =>
      void history.push({ index: history.length, process: 0, type, f, value })
    const all: number[] = []
    for (let i = 0; i < size; i++) {
      record('invoke', 'add', i)
      record('ok', 'add', i)
      all.push(i)
      if (i % (size / 10) !== size / 10 - 1) continue
      record('invoke', 'read', null)
      record('ok', 'read', all.slice(i === size - 1 ? 1 : 0))
    }
    expect([...verifySet(history).counts]).toEqual([['lost-element', 1]])
  })
})

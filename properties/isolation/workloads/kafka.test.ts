import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import { withExamples } from '../../../core/testing/examples.ts'
import type { Value } from '../../../core/value.ts'
import type { HistoryEvent } from '../../history.ts'
import { verifyKafka } from './kafka.ts'
import { kafkaErrors } from './testing/brute-force.ts'
import { type Draft, events, histories, type Line } from './testing/events.ts'

const offset = fc.option(fc.nat(5), { freq: 8 })
const places = (max: number) => fc.array(fc.tuple(offset, fc.nat(5)), { minLength: 1, maxLength: max })

const draft: fc.Arbitrary<Draft> = fc.oneof(
  fc.record({ places: places(2), completion: fc.constantFrom('ok', 'ok', 'ok', 'info', 'fail') }).map(({ places, completion }) => ({
    f: 'send',
    input: (completion === 'ok' ? places : places.slice(0, 1)).map(([, message]) => ['send', 'k', message]),
    output: places.map((place) => ['send', 'k', place]),
    completion,
  })),
  fc.record({ places: places(3), completion: fc.constantFrom('ok', 'ok', 'ok', 'info') }).map(({ places, completion }) => ({
    f: 'poll',
    input: [['poll']],
    output: [['poll', { k: places }]],
    completion,
  })),
)

const errors = ['lost-write', 'G1a', 'thin-air-read', 'duplicate', 'inconsistent-offsets', 'G1c-realtime']
const orders = ['nonmonotonic-poll', 'poll-skip', 'nonmonotonic-send']
const counted = ['send-skip', 'unseen']

/** Builds a sequential history from successful calls. */
function calls(...all: readonly (readonly [process: number, f: string, input: Value, output: Value])[]): HistoryEvent<Value>[] {
  return events(
    ...all.flatMap(([process, f, input, output]): Line[] => [
      [process, 'invoke', f, input],
      [process, 'ok', f, output],
    ]),
  )
}
const send = (process: number, message: number, at: number) =>
  [process, 'send', [[':send', ':k', message]], [[':send', ':k', [at, message]]]] as const
const poll = (process: number, ...k: readonly (readonly [number, number])[]) => [process, 'poll', [[':poll']], [[':poll', { k }]]] as const

describe('the Kafka checker', () => {
  it.each([
    [3, 'holds'],
    [2, 'violated'],
    [4, 'violated'],
  ])('lets overlapping polls of a client take the offsets 2 and 1, after which offset %i gets the verdict %s', (next, verdict) => {
    const sends = [0, 1, 2, 3, 4].map((at) => send(9, at, at))
    const history = calls(...sends, poll(0, [0, 0]), poll(1, [2, 2]), poll(0, [1, 1]), poll(0, [next, next]), poll(8, [3, 3], [4, 4]))
    // The poll of process 1 returns after the next poll has begun.
    history.splice(14, 0, ...history.splice(13, 1))
    const ofOneClient = history.map((event, index) => ({ ...event, index, ...(event.process === 1 && { clientProcess: 0 }) }))
    expect(verifyKafka(ofOneClient).verdict).toBe(verdict)
  })

  it('matches the brute-force reference', { tags: 'slow' }, () => {
    const seen = new Set<string>()
    const sent = [0, 'send', [['send', 'k', 1]], [['send', 'k', [0, 1]]]] as const
    const polled = [1, 'poll', [['poll']], [['poll', { k: [[0, 1]] }]]] as const
    // Few random histories are free of errors.
    const examples: [HistoryEvent<Value>[]][] = [[calls(sent)], [calls(sent, polled)]]
    fc.assert(
      fc.property(histories(draft, 3, 12), (history) => {
        const { verdict, counts, findings } = verifyKafka(history)
        const expected = kafkaErrors(history)
        expect(Object.fromEntries(counts)).toEqual(expected)
        const wrong = Object.keys(expected).filter((name) => !counted.includes(name))
        expect([...new Set(findings.map(({ name }) => name))].sort()).toEqual(wrong.sort())
        if (wrong.length > 0) expect(verdict).toBe('violated')
        for (const name of [verdict, ...Object.keys(expected)]) seen.add(name)
      }),
      withExamples(effort(1000), examples),
    )
    expect([...seen].sort()).toEqual([...errors, ...orders, ...counted, 'holds', 'unknown', 'violated'].sort())
  })

  it('accepts a correct log with offset gaps, lagging consumers and indeterminate sends', () => {
    const action = fc.record({
      process: fc.nat(2),
      sends: fc.boolean(),
      gap: fc.nat(2),
      most: fc.nat(3),
      end: fc.constantFrom('ok', 'ok', 'info', 'fail'),
    })
    const verdicts = new Set<string>()
    fc.assert(
      fc.property(fc.array(action, { minLength: 10, maxLength: 40 }), (actions) => {
        const log: [number, number][] = []
        const next = new Map<number, number>()
        const lines = actions.flatMap(({ process, sends, gap, most, end }, message): Line[] => {
          const client = sends && end !== 'ok' ? 100 + message : process
          if (!sends) {
            const from = next.get(process) ?? 0
            next.set(process, Math.min(log.length, from + most))
            return [
              [client, 'invoke', 'poll', [['poll']]],
              [client, 'ok', 'poll', [['poll', { k: log.slice(from, from + most) }]]],
            ]
          }
          const at = (log.at(-1)?.[0] ?? -1) + 1 + gap
          if (end === 'ok' || (end === 'info' && gap > 0)) log.push([at, message])
          return [
            [client, 'invoke', 'send', [['send', 'k', message]]],
            [client, end, 'send', [['send', 'k', end === 'ok' ? [at, message] : message]]],
          ] as Line[]
        })
        const { verdict, findings } = verifyKafka(events(...lines))
        expect(findings).toEqual([])
        verdicts.add(verdict)
      }),
    )
    expect(verdicts).toContain('holds')
  })

  it.each([
    [
      'lost-write',
      [send(0, 1, 0), send(0, 2, 1), poll(1, [1, 2])],
      'lost write: process 0 sent 1 at offset 0 of k, but it was never polled, although process 1 polled 2 at offset 1 of k',
    ],
    ['thin-air-read', [poll(1, [0, 9])], 'thin-air read: process 1 polled 9 at offset 0 of k, but it was never sent'],
    [
      'G1c-realtime',
      [poll(1, [0, 1]), send(0, 1, 0)],
      'circular information flow: process 1 polled 1 at offset 0 of k before process 0 sent 1 at offset 0 of k',
    ],
    [
      'duplicate',
      [send(0, 1, 0), poll(1, [0, 1], [1, 1])],
      'duplicate message: process 0 sent 1 at offset 0 of k, and process 1 polled 1 at offset 1 of k',
    ],
    [
      'inconsistent-offsets',
      [send(0, 1, 0), send(2, 2, 0), poll(1, [0, 1])],
      'process 0 sent 1 at offset 0 of k, but process 2 sent 2 at offset 0 of k',
    ],
    [
      'nonmonotonic-poll',
      [send(0, 1, 0), poll(1, [0, 1]), poll(1, [0, 1])],
      'non-monotonic poll: process 1 polled 1 at offset 0 of k right after 1 at offset 0',
    ],
    [
      'poll-skip',
      [send(0, 1, 0), send(0, 2, 1), send(0, 3, 2), poll(2, [0, 1], [1, 2]), poll(1, [0, 1], [2, 3])],
      'process 1 polled 3 at offset 2 of k right after 1 at offset 0, skipping 1 message',
    ],
    [
      'nonmonotonic-send',
      [send(0, 1, 4), send(0, 2, 3), poll(1, [3, 2], [4, 1])],
      'non-monotonic send: process 0 sent 2 at offset 3 of k right after 1 at offset 4',
    ],
  ])('reports %s', (name, all, sentence) => {
    const { verdict, findings } = verifyKafka(calls(...all))
    expect({ verdict, first: findings[0] }).toMatchObject({ verdict: 'violated', first: { name, sentence } })
    expect(findings.filter((finding) => finding.name === name)).toHaveLength(1)
  })

  it("takes the log from the event's key, and reports polling a failed send as G1a", () => {
    const { findings } = verifyKafka(
      events(
        [0, 'invoke', 'send', 7, 'x'],
        [0, 'fail', 'send', 7, 'x'],
        [1, 'invoke', 'poll', null, 'x'],
        [1, 'ok', 'poll', [[0, 7]], 'x'],
      ),
    )
    expect(findings).toMatchObject([
      {
        name: 'G1a',
        sentence: 'aborted read: process 1 polled 7 at offset 0 of x, but its send by process 0 failed',
        events: [0, 1, 2, 3],
      },
    ])
  })

  describe('on a message beyond the last polled offset', () => {
    const sends = [send(0, 1, 0), send(0, 2, 1)]
    const assign = (log: string) => [1, 'assign', [log], [log]] as const
    const withoutResult = [1, 'poll', [[':poll']], [[':poll']]] as const

    it.each([
      ['violated', 'the final polls come up empty', [...sends, assign(':k'), poll(1, [0, 1]), poll(1)]],
      ['unknown', 'a later poll comes up empty', [...sends, poll(1, [0, 1]), poll(1)]],
      ['unknown', 'the consumer was assigned before the send', [assign(':k'), ...sends, poll(1, [0, 1]), poll(1)]],
      ['holds', 'the empty poll precedes the send', [send(0, 1, 0), poll(1, [0, 1]), poll(1), send(0, 2, 1)]],
      ['holds', 'the consumer was still making progress', [...sends, assign(':k'), poll(1), poll(1, [0, 1])]],
      ['holds', 'the final polls are of another log', [...sends, poll(2, [0, 1]), assign(':j'), poll(1)]],
      ['holds', 'the final polls have no result', [...sends, poll(2, [0, 1]), assign(':k'), withoutResult]],
    ])('returns %s, apart from the gap, if %s', (verdict, _, all) => {
      const decision = verifyKafka(calls(...all), { accept: ['unread-updates'] })
      expect(decision).toMatchObject({ verdict, counts: new Map([['unseen', 1]]) })
      expect(decision.gaps).toHaveLength(verdict === 'holds' ? 1 : 0)
    })
  })

  describe('on transactions', () => {
    const sendTo = (log: string, value: Value): Value => ['send', log, value]
    const namesIn = (...lines: readonly Line[]): string[] => verifyKafka(events(...lines)).findings.map(({ name }) => name)
    const polled = (process: number, type: Line[1], result: Value): Line[] => [
      [process, 'invoke', 'poll', [['poll']]],
      [process, type, 'poll', [['poll', result]]],
    ]
    const timedOut: Line[] = [
      [0, 'invoke', 'txn', [sendTo('x', 1), sendTo('y', 2)]],
      [0, 'info', 'txn', [sendTo('x', [0, 1]), sendTo('y', [0, 2])]],
      [1, 'invoke', 'send', [sendTo('y', 3)]],
      [1, 'ok', 'send', [sendTo('y', [1, 3])]],
    ]

    it('reports a lost write of an indeterminate one only if another of its messages was polled', () => {
      expect(namesIn(...timedOut, ...polled(2, 'ok', { x: [[0, 1]], y: [[1, 3]] }))).toEqual(['lost-write'])
      expect(namesIn(...timedOut, ...polled(2, 'ok', { y: [[1, 3]] }))).toEqual([])
    })

    it('does not take the list that an indeterminate send repeats for an offset and a message', () => {
      const steps = [sendTo('x', [5, 6])]
      expect(namesIn([0, 'invoke', 'send', steps], [0, 'info', 'send', steps], ...polled(1, 'ok', { x: [[0, [5, 6]]] }))).toEqual([])
    })

    it.each(['ok', 'fail', 'info'] as const)('reports one that polls its own message and ends in %s', (type) => {
      const result = [sendTo('x', [0, 1]), ['poll', { x: [[0, 1]] }]]
      expect(namesIn([0, 'invoke', 'txn', [sendTo('x', 1), ['poll']]], [0, type, 'txn', result])).toEqual(['precommitted-read'])
    })

    it("reports two that poll each other's messages", () => {
      const { findings } = verifyKafka(
        events(
          [0, 'invoke', 'txn', [sendTo('x', 1), ['poll']]],
          [1, 'invoke', 'txn', [sendTo('y', 2), ['poll']]],
          [0, 'ok', 'txn', [sendTo('x', [0, 1]), ['poll', { y: [[0, 2]] }]]],
          [1, 'ok', 'txn', [sendTo('y', [0, 2]), ['poll', { x: [[0, 1]] }]]],
        ),
      )
      expect(findings).toMatchObject([{ name: 'G1c', events: [0, 1, 2, 3], violates: ['read-committed'] }])
    })

    it('checks the polls of a failed one, and lets its consumer poll the same messages again', () => {
      const again = [...polled(2, 'fail', { y: [[1, 3]] }), ...polled(2, 'ok', { y: [[1, 3]] })]
      expect(namesIn(...timedOut, ...again)).toEqual([])
      expect(namesIn(...timedOut, ...polled(2, 'fail', { y: [[4, 3]] }))).toEqual(['duplicate'])
    })
  })

  it('allows a consumer to restart after reassignment or a rebalance', () => {
    const sends = [send(0, 1, 0), send(0, 2, 1)]
    const both = [
      [0, 1],
      [1, 2],
    ] as const
    const again = [poll(1, ...both), [1, 'assign', [':j'], [':j']], [1, 'assign', [':k'], [':k']], poll(1, ...both)] as const
    expect(verifyKafka(calls(...sends, ...again)).verdict).toBe('holds')
    const { verdict, counts } = verifyKafka(calls(...sends, [1, 'subscribe', [':k'], [':k']], poll(1, ...both), poll(1, ...both)))
    expect([verdict, [...counts]]).toEqual(['holds', [['rebalanced-poll', 1]]])
  })

  it.each([
    [calls([0, 'send', 5, null]), 'event 0: a send has 5, expected a list'],
    [calls([0, 'poll', [['poll']], [['poll', { k: [3] }]]]), 'event 1: a poll returned 3, expected pairs [offset message]'],
    [calls([0, 'poll', [['poll']], [['poll', { k: [['a', 1]] }]]]), 'event 1: found the offset a, expected an integer'],
    [calls([0, 'poll', [['poll']], [['poll', [[0, 1]]]]]), 'event 1: a poll returned [[0 1]], expected a map'],
    [calls([0, 'txn', [['append', 'k', 1]], null]), 'event 0: found [append k 1], expected [send log message] or [poll]'],
  ])('rejects malformed operations', (history, message) => {
    expect(() => verifyKafka(history)).toThrow(message)
  })
})

/** Differential tests of the sessions monitor against `verify`. EFFORT scales the number of histories, and FUZZ_SEED selects them. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import { keyOf } from '../../core/value.ts'
import type { HistoryEvent } from '../history.ts'
import { queue, register } from '../specs/index.ts'
import { eventsOf } from '../testing/histories.ts'
import { parseHistoryLine } from '../testing/recorded.ts'
import { verify } from '../verify.ts'
import { type SessionsMonitor, sessions } from './sessions.ts'
import { applyEvent } from './testing/feed.ts'

const numRuns = effort(300)
const parameters = { numRuns, seed: Number(process.env['FUZZ_SEED'] ?? 2026) }

const queries = [
  ['sequential', 'sequential'],
  ['causal', 'causal'],
  ['pram', 'pram'],
  ['readYourWrites', 'read-your-writes'],
  ['monotonicReads', 'monotonic-reads'],
  ['monotonicWrites', 'monotonic-writes'],
  ['writesFollowReads', 'writes-follow-reads'],
] as const

describe('the sessions monitor for a register', () => {
  it.each(queries)('agrees with verify on %s after every completion', (question, level) => {
    const verdicts = { holds: 0, violated: 0 }
    fc.assert(
      fc.property(registerHistory, (events) => {
        const monitor = sessions(register)
        let value = monitor.initial
        for (const [i, event] of events.entries()) {
          value = applyEvent(monitor.events, value, event)
          if (event.type === 'invoke') continue
          const { verdict } = verify(events.slice(0, i + 1), register, {
            level,
            versions: 'sequential',
            evidence: 'any',
            accept: ['no-reads', 'no-updates', 'unread-updates'],
          })
          // The monitor treats a history with nothing to check as holding.
          const expected = verdict === 'unknown' || verdict === 'inapplicable' ? 'holds' : verdict
          expect(monitor.queries[question](value) === true ? 'holds' : 'violated').toBe(expected)
          verdicts[expected as 'holds']++
        }
      }),
      parameters,
    )
    expect(verdicts.holds).toBeGreaterThan(numRuns / 10)
    expect(verdicts.violated).toBeGreaterThan(numRuns / 50)
  })

  it('reaches the same state for different interleavings of the same sessions', () => {
    const first = valueAfter(sessions(register), '0 write 1, 0 ok, 1 read, 1 ok 1')
    const second = valueAfter(sessions(register), '1 read, 0 write 1, 1 ok 1, 0 ok')
    expect(keyOf(first)).toBe(keyOf(second))
  })

  it('explains a violation in one sentence', () => {
    const monitor = sessions(register)
    const value = valueAfter(monitor, '0 write 1, 0 ok, 0 read, 0 ok null')
    expect(monitor.queries.readYourWrites(value)).toBe('stale read: process 0 read null, the initial value, after it had written 1')
    expect(monitor.queries.monotonicReads(value)).toBe(true)
  })

  it('throws if the level does not apply to the specification', () => {
    const monitor = sessions(queue)
    const value = valueAfter(monitor, '0 enqueue 1, 0 ok, 0 dequeue, 0 ok 1')
    expect(monitor.queries.sequential(value)).toBe(true)
    expect(() => monitor.queries.readYourWrites(value)).toThrow(/cannot decide whether .*: queue is not register-like/)
  })

  it('rejects a completion without an invocation, and an unknown operation', () => {
    expect(() => valueAfter(sessions(register), '0 ok')).toThrow()
    expect(() => sessions(register).events.invoke(sessions(register).initial, 0, 'red')).toThrow('did you mean "read"?')
  })
})

/** Generates histories with unique writes. A read may return null, any earlier write, or the next one. */
const registerHistory = fc
  .array(fc.record({ process: fc.nat({ max: 2 }), isWrite: fc.boolean(), saw: fc.nat({ max: 4 }), crashes: fc.nat({ max: 9 }) }), {
    minLength: 3,
    maxLength: 9,
  })
  .map((steps): HistoryEvent[] => {
    const events: HistoryEvent[] = []
    const names = [0, 1, 2]
    let written = 0
    const add = (type: HistoryEvent['type'], process: number, f: string, value: unknown): void => {
      events.push({ index: events.length, type, process, f, value })
    }
    for (const { process, isWrite, saw, crashes } of steps) {
      const name = names[process] as number
      const f = isWrite ? 'write' : 'read'
      add('invoke', name, f, isWrite ? ++written : null)
      if (crashes === 0) {
        add('info', name, f, null)
        names[process] = name + 3
      } else add('ok', name, f, isWrite ? null : saw === 0 ? null : Math.min(saw, written + 1))
    }
    return events
  })

function valueAfter<V>(monitor: { readonly initial: V; readonly events: SessionsMonitor['events'] }, text: string): V {
  let value: unknown = monitor.initial
  for (const event of eventsOf(parseHistoryLine(text))) value = applyEvent(monitor.events, value as never, event)
  return value as V
}

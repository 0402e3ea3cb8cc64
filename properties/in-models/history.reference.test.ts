/** Differential tests of the history monitor against `verify`. EFFORT scales the number of histories, and FUZZ_SEED selects them. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import { keyOf, type Value } from '../../core/value.ts'
import type { HistoryEvent } from '../history.ts'
import type { Operation, Spec } from '../spec.ts'
import { fencedLock, keyValue, lease, register } from '../specs/index.ts'
import { histories } from '../testing/histories.ts'
import { untimed } from '../testing/workloads.ts'
import { verify } from '../verify.ts'
import { type HistoryMonitor, type HistoryValue, history } from './history.ts'
import { plainOf } from './monitor.ts'
import { applyEvent, eventsWithCrashes } from './testing/feed.ts'

const numRuns = effort(60)
/** The most histories that are added to `numRuns` in order to see both verdicts often enough. */
const maxExtraRuns = 2000
const seed = Number(process.env['FUZZ_SEED'] ?? 2026)

const named = untimed.map((object) => [object.name, object] as const)

describe.each(named)('the history monitor for a %s', (_, { spec, initial = spec.initial, ...object }) => {
  it.each(['observed', 'did-not-happen'] as const)('reports a violation at the same event as verify, with fail = %s', (fail) => {
    const verdicts = { holds: 0, violated: 0 }
    const monitor = history(spec, { fail, initial: plainOf(initial) })
    const shape = { processes: 3, ticks: 22, changes: 2 }
    const property = fc.property(histories({ spec, initial, ...object }, shape), (operations) => {
      const events = eventsWithCrashes(spec === keyValue ? operations.map(withoutDeleteResult) : operations)
      let value = monitor.initial
      const first = events.findIndex((event) => {
        value = applyEvent(monitor.events, value, event)
        return monitor.queries.linearizable(value) !== true
      })
      const expected = events.findIndex(
        ({ type }, i) => type !== 'invoke' && type !== 'info' && !isLinearizable(events.slice(0, i + 1), spec, initial, fail),
      )
      expect(first).toBe(expected)
      verdicts[first === -1 ? 'holds' : 'violated']++
    })
    const hasBothVerdicts = (): boolean => verdicts.holds > numRuns / 20 && verdicts.violated > numRuns / 100
    // Only about one semaphore history in fifty is violated, so a batch may have too few violations by chance.
    for (let runs = 0; runs < numRuns + maxExtraRuns && !hasBothVerdicts(); runs += numRuns)
      fc.assert(property, { numRuns, seed: seed + runs })
    expect(hasBothVerdicts(), JSON.stringify(verdicts)).toBe(true)
  })
})

describe('the state of the history monitor', () => {
  it.each([
    ['which process made an overwritten write', '0 write 1, 0 ok, 1 write 2, 1 ok', '1 write 1, 1 ok, 0 write 2, 0 ok'],
    ['completed reads', '0 write 1, 0 ok, 1 read, 1 ok 1', '0 write 1, 0 ok'],
    ['whether a read began before the write that it missed', '0 read, 1 write 1, 0 ok null', '1 write 1, 0 read, 0 ok null'],
    ['which process first read a pending write', '0 write 1, 1 read, 1 ok 1, 2 read, 2 ok 1', '0 write 1, 2 read, 2 ok 1'],
    ['the order of two crashed writes', '0 write 1, 1 write 2, 0 info, 1 info', '1 write 2, 0 write 1, 1 info, 0 info'],
    ['a crashed read', '0 read, 0 info, 1 write 1, 1 ok', '1 write 1, 1 ok'],
  ])('is the same regardless of %s', (_, first, second) => {
    expect(keyOf(valueAfter(first))).toBe(keyOf(valueAfter(second)))
  })

  it.each([
    ['a write that has been seen and one that has not', '0 write 1, 1 read, 1 ok 1', '0 write 1, 1 read, 1 ok null'],
    ['a write that overlapped another and one that came before', '0 write 1, 1 write 2, 0 ok, 1 ok', '0 write 1, 0 ok, 1 write 2, 1 ok'],
    ['a write that crashed and one that failed', '0 write 1, 0 info', '0 write 1, 0 fail'],
  ])('distinguishes %s', (_, first, second) => {
    expect(keyOf(valueAfter(first))).not.toBe(keyOf(valueAfter(second)))
  })

  it("holds only the register's value when no operation is pending", () => {
    expect(valueAfter('0 write 1, 1 write 2, 0 ok, 1 ok, 1 write 3, 1 ok')).toEqual({
      open: [],
      possible: [{ state: 3, placed: [], crashed: [], steps: [] }],
    })
  })

  it('stays violated, and keeps the first explanation', () => {
    const violated = valueAfter('0 write 1, 0 ok, 1 read, 1 ok null')
    const sentence = 'no order of the earlier operations explains read → null by process 1: in state 1, it would have returned 1'
    expect(violated).toEqual({ violated: sentence })
    expect(valueAfter('0 write 1, 0 ok, 1 read, 1 ok null, 2 write 3, 2 ok, 1 read, 1 ok 7')).toEqual(violated)
    expect(history(register).queries.linearizable(violated)).toBe(sentence)
  })

  it('defers the steps after a pending operation whose effect depends on its result', () => {
    const monitor = history(fencedLock, { fail: 'observed' })
    const refused = valueAfter('0 acquire, 1 acquire, 1 fail', monitor)
    expect(refused).toMatchObject({ possible: [{ state: { granted: 0 }, steps: [{ ending: 'unknown' }, { ending: 'fail' }] }] })
    const granted = valueAfter('0 acquire, 1 acquire, 1 fail, 0 ok 5', monitor)
    expect(granted).toMatchObject({ possible: [{ state: { granted: 5, owner: 0 }, steps: [] }] })
  })

  it('becomes violated when a write whose value was read fails', () => {
    expect(valueAfter('0 write 1, 1 read, 1 ok 1, 0 fail')).toEqual({
      violated: 'write 1 → fail by process 0 did not happen, but no order explains what the others saw without it',
    })
  })
})

describe('the history monitor', () => {
  it('rejects malformed event sequences and unknown operations', () => {
    expect(() => valueAfter('0 write 1, 0 read')).toThrow('process 0 invokes read while its write is still pending')
    expect(() => valueAfter('0 ok')).toThrow('process 0 completes an operation (ok) that it did not invoke')
    expect(() => valueAfter('0 info')).toThrow('process 0 completes an operation (info) that it did not invoke')
    expect(() => valueAfter('0 raed')).toThrow('register: unknown operation "raed"; did you mean "read"?')
  })

  it('rejects a specification that uses timestamps', () => {
    expect(() => history(lease)).toThrow('lease uses the timestamps of operations, which models do not have')
  })

  it('lets a process invoke operations again after a crash', () => {
    const value = valueAfter('0 write 1, 0 info, 0 read, 0 ok null, 0 read, 0 ok 1')
    expect(history(register).queries.linearizable(value)).toBe(true)
  })
})

/** Returns the monitor's state after events such as `0 write 1, 1 read, 1 ok null, 0 info`. */
function valueAfter(text: string, { initial, events }: HistoryMonitor = history(register)): HistoryValue {
  return text.split(', ').reduce((value: HistoryValue, event) => {
    const [process, word = '', given = 'null'] = event.split(' ')
    if (word === 'fail' || word === 'info') return events[word](value, Number(process))
    if (word === 'ok') return events.ok(value, Number(process), JSON.parse(given))
    return events.invoke(value, Number(process), word, JSON.parse(given))
  }, initial)
}

/** `key-value` defines no result for `delete`. `verify` guesses what a recorded one means, and may reject the history as ambiguous. */
function withoutDeleteResult(operation: Operation): Operation {
  return operation.f === 'delete' && operation.completion === 'ok' ? { ...operation, output: null } : operation
}

function isLinearizable(events: readonly HistoryEvent[], spec: Spec, initial: Value, fail: 'observed' | 'did-not-happen'): boolean {
  return verify(events, spec, { initial, algorithm: 'general', evidence: 'any', reading: { fail, initial } }).verdict !== 'violated'
}

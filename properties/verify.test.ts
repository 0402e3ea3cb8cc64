import { describe, expect, it } from 'vitest'
import { HistoryError } from '../core/history-error.ts'
import type { Reading } from '../core/history-options.ts'
import { useSteppingClock } from '../core/testing/clock.ts'
import type { Value } from '../core/value.ts'
import type { HistoryEvent } from './history.ts'
import { type LevelName, levelNames } from './levels/names.ts'
import { casRegister, queue, register, stack } from './specs/index.ts'
import { eventsOf } from './testing/histories.ts'
import { parseHistoryLine } from './testing/recorded.ts'
import { describeLevel, verify, verifyOperations } from './verify.ts'

type Row = readonly [process: number, type: HistoryEvent['type'], f: string, value?: Value, key?: Value]

function events(...rows: readonly Row[]): HistoryEvent[] {
  return rows.map(([process, type, f, value = null, key], index) => ({
    index,
    process,
    type,
    f,
    value,
    time: 1e6 * index,
    ...(key === undefined ? {} : { key }),
  }))
}

const stale = eventsOf(parseHistoryLine('0 write 1, 0 ok, 1 read, 1 ok null, 1 read, 1 ok 1'))

describe('consistency levels', () => {
  const levelsOfStale: Readonly<Record<string, string>> = {
    linearizable: 'violated',
    sequential: 'holds',
    causal: 'holds',
    'causal-convergence': 'holds',
    pram: 'holds',
    'read-your-writes': 'holds',
    'monotonic-reads': 'holds',
    'monotonic-writes': 'holds',
    'writes-follow-reads': 'holds',
    regular: 'violated',
    safe: 'violated',
    'bounded-staleness': 'holds',
    'k-atomic': 'holds',
    // A later read returns the write, so the lag has ended.
    eventual: 'holds',
    'no-lost-writes': 'holds',
    'at-least-once': 'inapplicable',
    'at-most-once': 'inapplicable',
    'exactly-once': 'inapplicable',
  }

  it('each level gives the expected verdict for a stale read', () => {
    expect([...levelNames].sort()).toEqual(Object.keys(levelsOfStale).sort())
    const timed = stale.map((event) => ({ ...event, time: 1e6 * event.index }))
    expect(Object.fromEntries(levelNames.map((level) => [level, verify(timed, register, { level }).verdict]))).toEqual(levelsOfStale)
  })

  it.each(levelNames)('%s appears in its result and has a description with a citation', (level) => {
    expect(verify(stale, register, { level })).toMatchObject({ level, model: 'register', operations: 3, objects: 1 })
    expect(describeLevel(level)).toMatch(/\w \(.*\d{4}.*\)$|Jepsen/)
  })

  it('an unknown level is rejected with a suggestion', () => {
    const answer = (level: string) => () => verify(stale, register, { level: level as LevelName })
    expect(answer('linearisable')).toThrow('unknown level "linearisable"; did you mean "linearizable"?')
    expect(answer('toString')).toThrow('unknown level "toString"; expected one of linearizable, sequential, causal,')
    expect(() => describeLevel('strict' as LevelName)).toThrow(HistoryError)
  })
})

describe('the result of verify', () => {
  it('includes the evidence for a violation', () => {
    const result = verify(stale, register, { algorithm: 'general' })
    expect(result).toMatchObject({
      verdict: 'violated',
      decision: {
        sentence:
          'stale read: process 1 read null, but process 0 had already overwritten the initial value null with 1 before the read started',
        failing: { id: 1, f: 'read' },
        core: [{ id: 0 }, { id: 1 }],
        isMinimal: true,
        longest: [{ id: 0 }],
        states: ['1'],
      },
    })
    expect(result).not.toHaveProperty('key')
  })

  it('names the key of the violated object', () => {
    const history = events(
      [0, 'invoke', 'write', 1, 'x'],
      [0, 'ok', 'write', 1, 'x'],
      [1, 'invoke', 'read', null, 'y'],
      [1, 'ok', 'read', 1, 'y'],
    )
    expect(verify(history, register)).toMatchObject({ verdict: 'violated', key: 'y', objects: 2, operations: 2 })
    expect(verify(history.slice(0, 2), register, { accept: ['unread-updates'] })).toMatchObject({ verdict: 'holds', objects: 1 })
  })

  it('has one witness for all objects, which respects real time', () => {
    const history = events(
      [0, 'invoke', 'write', 1, 'x'],
      [1, 'invoke', 'read', null, 'y'],
      [0, 'ok', 'write', 1, 'x'],
      [2, 'invoke', 'read', null, 'x'],
      [1, 'ok', 'read', null, 'y'],
      [2, 'ok', 'read', 1, 'x'],
    )
    const { decision } = verify(history, register)
    const order = decision.verdict === 'holds' ? (decision.witness ?? []) : []
    expect(order.map(({ id }) => id).sort()).toEqual([0, 1, 2])
    for (const [i, operation] of order.entries()) expect(order.slice(0, i).every(({ call }) => call < operation.return)).toBe(true)
  })

  it('is unknown for an empty history', () => {
    expect(verify([], register)).toMatchObject({ verdict: 'unknown', operations: 0, objects: 0, algorithm: 'nothing to check' })
  })

  it("comes from the type's procedure unless the general search is requested", () => {
    const operations = parseHistoryLine('0 push 1, 0 ok, 0 pop, 0 ok 1')
    expect(verifyOperations(operations, stack).algorithm).toContain('Lee & Mathur')
    expect(verifyOperations(operations, stack, { algorithm: 'general' }).algorithm).toBe('just-in-time linearization')
  })
})

describe('an argument that is not a history or not a specification', () => {
  it.each([
    ['expected a history (a list of events); for a recorder, pass `recorder.history`', { history: [] }, register],
    ['expected a specification, such as register from counterpoint/properties', [], 'register'],
    ['expected a specification', [], undefined],
  ])('is rejected: %s', (message, history, spec) => {
    expect(() => verify(history as never, spec as never)).toThrow(message)
  })
})

describe('reading options', () => {
  const verdict = (history: readonly HistoryEvent[], reading: Reading): string => verify(history, casRegister, { reading }).verdict

  it('fail: a failed compare-and-set is either ignored or an observed mismatch', () => {
    const history = events([0, 'invoke', 'cas', [0, 1]], [0, 'fail', 'cas', [0, 1]])
    expect(verdict(history, { initial: 0 })).toBe('unknown')
    expect(verdict(history, { initial: 0, fail: 'did-not-happen' })).toBe('unknown')
    expect(verdict(history, { initial: 0, fail: { cas: 'observed' } })).toBe('violated')
    expect(verdict(history, { initial: 0, fail: { write: 'observed' } })).toBe('unknown')
    expect(verdict(history, { initial: 2, fail: 'observed' })).toBe('holds')
  })

  it('nil: a read of null is either a value or an unknown result', () => {
    const history = events([0, 'invoke', 'write', 1], [0, 'ok', 'write', 1], [0, 'invoke', 'read'], [0, 'ok', 'read', null])
    expect(verdict(history, {})).toBe('violated')
    expect(verdict(history, { nil: 'value' })).toBe('violated')
    expect(verify(history, register, { reading: { nil: 'unknown' }, accept: ['no-reads'] })).toMatchObject({
      verdict: 'holds',
      untested: [expect.stringContaining('1 read of nil')],
    })
  })

  it('initial: sets the initial value, and the top-level option overrides it', () => {
    const history = events([0, 'invoke', 'read'], [0, 'ok', 'read', 0])
    expect(verdict(history, {})).toBe('violated')
    expect(verdict(history, { initial: 0 })).toBe('holds')
    expect(verify(history, casRegister, { initial: 0 }).verdict).toBe('holds')
    expect(verify(history, casRegister, { reading: { initial: 0 }, initial: 1 }).verdict).toBe('violated')
  })

  it('neverWritten: a read of an unwritten value is either a violation or ignored', () => {
    const history = events([0, 'invoke', 'read'], [0, 'ok', 'read', 9], [0, 'invoke', 'read'], [0, 'ok', 'read', null])
    expect(verdict(history, {})).toBe('violated')
    expect(verdict(history, { neverWritten: 'ignored' })).toBe('holds')
  })
})

describe('limits', () => {
  const clients = Array.from({ length: 24 }, (_, process) => process)
  /** Builds a hard history: 24 concurrent enqueues of six values, then 24 concurrent dequeues. It is linearizable only if `last` is 5. */
  const hard = (last: number): HistoryEvent[] =>
    events(
      ...clients.map((process) => [process, 'invoke', 'enqueue', process % 6] as const),
      ...clients.map((process) => [process, 'ok', 'enqueue', process % 6] as const),
      ...clients.map((process) => [process, 'invoke', 'dequeue'] as const),
      ...clients.map((process) => [process, 'ok', 'dequeue', process === 23 ? last : process % 6] as const),
    )

  it.each([
    ['time', { timeMs: 50 }],
    ['memory', { memoryBytes: 2 ** 20 }],
  ])('on %s give the verdict unknown, with the progress of the search', (limit, limits) => {
    useSteppingClock(10)
    const result = verify(hard(0), queue, { ...limits, algorithm: 'general' })
    expect(result).toMatchObject({ verdict: 'unknown', decision: { verdict: 'unknown', limit } })
    expect(result.decision).toHaveProperty(
      'reached',
      expect.stringMatching(/^[\d,]+ of 48 completed operations linearized, [\d,]+ candidate configurations$/),
    )
  })

  it('never cause a wrong verdict', { tags: 'slow' }, () => {
    for (const seconds of [Number.MIN_VALUE, 0.001, 0.01, 0.1]) {
      expect(verify(hard(5), queue, { timeMs: 1000 * seconds }).verdict).not.toBe('violated')
      expect(verify(hard(0), queue, { timeMs: 1000 * seconds }).verdict).not.toBe('holds')
      for (const level of levelNames) {
        const { verdict } = verify(stale, register, { level, timeMs: 1000 * seconds })
        expect(['unknown', verify(stale, register, { level }).verdict]).toContain(verdict)
      }
    }
  })

  it('on one object do not hide the violation of another', { tags: 'slow' }, () => {
    const keyed = [
      ...hard(0).map((event) => ({ ...event, key: 'hard' })),
      ...events([90, 'invoke', 'dequeue'], [90, 'ok', 'dequeue', 77]).map((event) => ({ ...event, key: 'easy' })),
    ].map((event, index) => ({ ...event, index }))
    useSteppingClock(50)
    expect(verify(keyed, queue, { timeMs: 2000, algorithm: 'general' })).toMatchObject({ verdict: 'violated', key: 'easy' })
  })
})

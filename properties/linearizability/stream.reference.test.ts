/** Tests that streaming gives the same verdicts as `verify`, as early as possible and in bounded memory. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { HistoryError } from '../../core/history-error.ts'
import { useSteppingClock } from '../../core/testing/clock.ts'
import { effort } from '../../core/testing/effort.ts'
import { measureLiveMemory } from '../../core/testing/memory.ts'
import type { Value } from '../../core/value.ts'
import type { HistoryEvent } from '../history.ts'
import { operationsOf } from '../operation.ts'
import type { Operation, Spec } from '../spec.ts'
import { casRegister, queue, register } from '../specs/index.ts'
import { eventsOf, histories } from '../testing/histories.ts'
import { workloads } from '../testing/workloads.ts'
import { verify, verifyOperations } from '../verify.ts'
import { LinearizabilityStream } from './stream.ts'

const registers = register as unknown as Spec
const numRuns = effort(300)

function events(
  ...rows: readonly (readonly [process: number | string, type: HistoryEvent['type'], f: string, value?: Value, key?: Value])[]
) {
  return rows.map(([who, type, f, value = null, key], index) => ({
    index,
    process: who,
    type,
    f,
    value,
    ...(key === undefined ? {} : { key }),
  }))
}

describe('LinearizabilityStream', () => {
  const objectOfKey = workloads.filter(({ name }) => ['register', 'cas-register', 'queue of few values'].includes(name))

  it.each(objectOfKey.map((object) => [object.spec.name, object] as const))(
    'agrees with verify on interleaved histories of several %ss',
    (_, object) => {
      const { spec, initial = spec.initial } = object
      const one = histories(object, { processes: 3, ticks: 30, changes: 1 })
      const verdicts = new Set<string>()
      const property = fc.property(fc.tuple(one, one, one), fc.infiniteStream(fc.nat({ max: 2 })), (parts, choices) => {
        const merged = interleaved(parts, choices)
        const stream = new LinearizabilityStream(spec, { reading: { initial, fail: 'observed' } })
        for (const event of merged) stream.push(event)
        const decision = stream.end()
        const whole = verify(merged, spec, {
          initial,
          reading: { fail: 'observed' },
          algorithm: 'general',
          accept: ['no-reads', 'no-updates', 'unread-updates'],
        })
        verdicts.add(decision.verdict)
        expect(decision.verdict).toBe(whole.verdict)
        if (decision.verdict === 'violated') {
          expect(decision.failing?.key).toBe(stream.key)
          const violated = operationsOf(merged, spec, { fail: 'observed' }).filter(({ key }) => key === stream.key)
          expect(verifyOperations(violated, spec, { initial }).verdict).toBe('violated')
        } else {
          expect(stream.objects).toBe(whole.objects)
          expect(stream.operations).toBe(whole.operations)
        }
      })
      fc.assert(property, { numRuns })
      expect([...verdicts].sort()).toEqual(['holds', 'violated'])
    },
  )

  it('reports a violation as soon as the failing operation returns', () => {
    const stream = new LinearizabilityStream(registers)
    const all = events(
      [0, 'invoke', 'write', 1],
      [0, 'ok', 'write', 1],
      [1, 'invoke', 'read'],
      [1, 'ok', 'read', null],
      [0, 'invoke', 'write', 2],
    )
    expect(all.map((event) => [stream.push(event), stream.decision?.verdict ?? null][1])).toEqual([
      null,
      null,
      null,
      'violated',
      'violated',
    ])
    expect(stream.decision).toMatchObject({ failing: { f: 'read', output: null }, states: ['1'] })
    expect(stream.end().verdict).toBe('violated')
  })

  it('defers its decision until all earlier invocations have completed', () => {
    const stream = new LinearizabilityStream(registers)
    const all = events([0, 'invoke', 'write', 2], [1, 'invoke', 'read'], [1, 'ok', 'read', 1], [1, 'invoke', 'read'], [0, 'ok', 'write', 2])
    expect(all.map((event) => [stream.push(event), stream.decision?.verdict ?? null][1])).toEqual([null, null, null, null, 'violated'])
  })

  it('treats an operation that is pending at the end as crashed', () => {
    const stream = new LinearizabilityStream(registers)
    for (const event of events([0, 'invoke', 'write', 1], [1, 'invoke', 'read'], [1, 'ok', 'read', 1])) stream.push(event)
    expect(stream.decision).toBeNull()
    expect(stream.end().verdict).toBe('holds')
  })

  it('applies the fail, nil and initial reading options', () => {
    const verdict = (spec: Spec, reading: object, rows: HistoryEvent[]): string => {
      const stream = new LinearizabilityStream(spec, { reading })
      for (const event of rows) stream.push(event)
      return stream.end().verdict
    }
    const failed = events([0, 'invoke', 'cas', [0, 1]], [0, 'fail', 'cas', [0, 1]])
    const spec = casRegister as unknown as Spec
    expect(verdict(spec, { initial: 0 }, failed)).toBe('unknown')
    expect(verdict(spec, { initial: 0, fail: 'observed' }, failed)).toBe('violated')
    const nil = events([0, 'invoke', 'write', 1], [0, 'ok', 'write', 1], [0, 'invoke', 'read'], [0, 'ok', 'read', null])
    expect(verdict(spec, {}, nil)).toBe('violated')
    expect(verdict(spec, { nil: 'unknown' }, nil)).toBe('holds')
  })

  it('rejects neverWritten: ignored', () => {
    expect(() => new LinearizabilityStream(registers, { reading: { neverWritten: 'ignored' } })).toThrow(HistoryError)
  })

  it.each<[string, string, HistoryEvent[]]>([
    ['a return without a call', 'event 0: process 4 completes read', events([4, 'ok', 'read', 1])],
    [
      'a second call',
      'event 1: process 4 invokes write while its read is still pending',
      events([4, 'invoke', 'read'], [4, 'invoke', 'write', 1]),
    ],
    ['a second return', 'event 2: process 4 completes read', events([4, 'invoke', 'read'], [4, 'ok', 'read'], [4, 'ok', 'read'])],
    ['a return after a crash', 'event 2: process 4 completes', events([4, 'invoke', 'write', 1], [4, 'info', 'write'], [4, 'ok', 'write'])],
    [
      'a call after a crash',
      'event 2: process 4 invokes read while its write is still pending',
      events([4, 'invoke', 'write', 1], [4, 'info', 'write'], [4, 'invoke', 'read']),
    ],
    ['an unknown operation', 'event 0: register: unknown operation "erase"', events([4, 'invoke', 'erase'], [4, 'ok', 'erase'])],
  ])('rejects %s, as verify does', (_, message, rows) => {
    const push = (): void => {
      const stream = new LinearizabilityStream(registers)
      for (const event of rows) stream.push(event)
    }
    expect(push).toThrow(HistoryError)
    expect(push).toThrow(message)
    expect(() => verify(rows, register)).toThrow(HistoryError)
    expect(() => verify(rows, register)).toThrow(message)
  })

  it('returns unknown with its progress at the time limit', () => {
    useSteppingClock(10)
    const stream = new LinearizabilityStream(queue as unknown as Spec, { timeMs: 50 })
    let index = 0
    const push = (who: number, type: HistoryEvent['type'], f: string, value: Value): void =>
      stream.push({ index: index++, process: who, type, f, value })
    for (let round = 0; round < 50 && stream.decision === null; round++) {
      for (let who = 0; who < 20; who++)
        push(who, 'invoke', who % 4 === 3 ? 'dequeue' : 'enqueue', who % 4 === 3 ? null : (who + round) % 7)
      for (let who = 0; who < 20; who++) push(who, 'ok', who % 4 === 3 ? 'dequeue' : 'enqueue', (5 * who + round) % 7)
    }
    expect(stream.decision ?? stream.end()).toMatchObject({
      verdict: 'unknown',
      limit: 'time',
      reached: expect.stringMatching(/operations parsed, .* candidate configurations/),
    })
  })

  it('uses bounded memory for 300,000 operations with distinct values', () => {
    const stream = new LinearizabilityStream(registers)
    const before = measureLiveMemory().heapUsed
    let index = 0
    for (let i = 0; i < 150_000; i++) {
      const value = `value ${i}`
      stream.push({ index: index++, process: 0, type: 'invoke', f: 'write', value })
      stream.push({ index: index++, process: 1, type: 'invoke', f: 'read', value: null })
      stream.push({ index: index++, process: 0, type: 'ok', f: 'write', value })
      stream.push({ index: index++, process: 1, type: 'ok', f: 'read', value: i % 2 === 0 || i === 0 ? value : `value ${i - 1}` })
    }
    expect(stream.decision).toBeNull()
    // The machine holds at most 2^17 states and classes. Retaining all of them would take more than twice this much.
    const megabytes = (measureLiveMemory().heapUsed - before) / 2 ** 20
    expect(megabytes).toBeLessThan(45)
    expect(stream.end()).toMatchObject({ verdict: 'holds' })
    expect(stream.operations).toBe(300_000)
  })

  describe('with many keys', () => {
    const keys = 20_000

    /** Writes each key's own number to it, `rounds` times. Returns the next event index. */
    function written(stream: LinearizabilityStream, rounds = 1): number {
      let index = 0
      for (let i = 0; i < rounds * keys; i++)
        for (const type of ['invoke', 'ok'] as const)
          stream.push({ index: index++, process: i % 5, type, f: 'write', key: i % keys, value: i % keys })
      return index
    }

    it('stores idle keys compactly without losing their states', () => {
      const stream = new LinearizabilityStream(registers)
      const before = measureLiveMemory().arrayBuffers
      const index = written(stream, 2)
      expect((measureLiveMemory().arrayBuffers - before) / keys).toBeLessThan(500)
      expect(stream.objects).toBe(keys)
      const read = { process: 0, f: 'read', key: 7 }
      stream.push({ ...read, index, type: 'invoke', value: null })
      stream.push({ ...read, index: index + 1, type: 'ok', value: 7 })
      expect(stream.decision).toBeNull()
      stream.push({ ...read, index: index + 2, type: 'invoke', value: null })
      stream.push({ ...read, index: index + 3, type: 'ok', value: 8 })
      expect(stream.decision).toMatchObject({ verdict: 'violated', states: ['7'] })
      expect(stream.key).toBe(7)
    })

    it('stops at the memory limit', () => {
      const stream = new LinearizabilityStream(registers, { memoryBytes: 2 * 2 ** 20 })
      written(stream)
      expect(stream.end()).toMatchObject({ verdict: 'unknown', limit: 'memory' })
    })

    it('stops at the memory limit when a pending operation blocks the event queue', () => {
      const stream = new LinearizabilityStream(registers, { memoryBytes: 2 * 2 ** 20 })
      stream.push({ index: 0, process: 'slow', type: 'invoke', f: 'write', value: 1 })
      for (let index = 1; index < 20_000; index++)
        stream.push({ index, process: 0, type: index % 2 === 1 ? 'invoke' : 'ok', f: 'write', value: 2 })
      expect(stream.decision).toMatchObject({ verdict: 'unknown', limit: 'memory' })
    })
  })
})

/** Interleaves the histories of several objects, giving each its own key and processes. */
function interleaved(parts: readonly Operation[][], choices: Iterator<number>): HistoryEvent[] {
  const queues = parts.map((operations, key) =>
    eventsOf(operations).map((event) => ({ ...event, key, process: `${key}-${event.process}` })),
  )
  const found: HistoryEvent[] = []
  while (queues.some(({ length }) => length > 0)) {
    const event = queues[choices.next().value]?.shift()
    if (event) found.push({ ...event, index: found.length })
  }
  return found
}

import { describe, expect, it } from 'vitest'
import { history, queue, register, sessions, transactions } from '../../api/properties.ts'
import { check, defineModel, type Model, type MonitorDefinition, monitor, type Trace } from '../../checker/index.ts'
import { textWidth } from '../../core/text/text.ts'
import { wholeHistory } from '../../properties/in-models/whole-history.ts'
import { writeTrace } from '../document/format.ts'
import { readTrace } from '../document/read-trace.ts'
import { replay } from '../document/replay.ts'
import { type Drawable, selfContained, storedDrawable } from './drawable.ts'
import { showReplay } from './show.ts'

type Event = readonly [name: string, ...given: unknown[]]
type Definition = MonitorDefinition<Record<never, never>, Record<never, never>>
type Answers = Readonly<Record<string, unknown>>

/** Returns a model whose nth step records the nth list of events, and whose invariant is `verdict`. */
function scripted(definition: Definition, steps: readonly (readonly Event[])[], verdict: (ops: Answers, at: number) => unknown): Model {
  return defineModel({
    name: 'scripted',
    about: '',
    state: () => ({ at: 0, ops: monitor(definition) }),
    actions: (on) => ({
      next: on.action({
        when: (s) => s.at < steps.length,
        then: (s) => {
          for (const [name, ...given] of steps[s.at++] ?? []) Reflect.apply(Reflect.get(s.ops, name), s.ops, given)
        },
      }),
    }),
    properties: (on) => ({ correct: on.always('it is correct', (s) => verdict(s.ops, s.at) as boolean | string) }),
  })
}

function replayViolation(model: Model): ReturnType<typeof replay> {
  return replay(model, check(model).violations[0]?.trace as Trace)
}

/** Returns the text from the verdict on. */
function showEnding(model: Model, width = 80): string {
  const text = showReplay(replayViolation(model), { width, states: false })
  return text.slice(text.indexOf('✗'), text.lastIndexOf('\n\n'))
}

const write = (client: number, value: number): Event[] => [
  ['invoke', client, 'write', value],
  ['ok', client],
]
const read = (client: number, value: number | null): Event[] => [
  ['invoke', client, 'read'],
  ['ok', client, value],
]
const failover: Event[][] = [[['invoke', 0, 'write', 1]], read(1, 1), [['info', 0]], [...read(1, null), ...write(2, 2)]]
const linearizable = (ops: Answers): unknown => ops['linearizable']

describe('the trace of a violated monitor', () => {
  it('describes the events in words, and draws the operations below their steps', () => {
    expect(showReplay(replayViolation(scripted(history(register), failover, linearizable)), { states: false })).toMatchInlineSnapshot(`
      "scripted · 4 steps by breadth-first search

            env
            │
         1  ●     next
            │       at: 0 → 1, ops: + client 0 calls write 1
         2  ●     next
            │       at: 1 → 2, ops: + client 1 calls read, ops: + client 1 gets 1
         3  ●     next
            │       at: 2 → 3, ops: + client 0 gets no reply
         4  ●     next
            │       at: 3 → 4, ops: + client 1 calls read, ops: + client 1 gets null
      ✗ no order of the earlier operations explains read → null by client 1: it should
        have returned 1
        correct requires: it is correct

          step  1 2            2 4                 4
      client 0  ├─ write 1 ╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌ ?
      client 1    ├─ read → 1 ─┤ ├─ ✗ read → null ─┤

      ✗ cannot be explained   ? never returned

      ● acts
      "
    `)
  })

  it('keeps the sentence of the monitor in the saved trace', () => {
    const { message } = selfContained(replayViolation(scripted(history(register), failover, linearizable)))
    expect(message).toBe('no order of the earlier operations explains read → null by process 1: in state 1, it would have returned 1')
  })

  it('names the states of an object that an operation does not simply return', () => {
    const steps: Event[][] = [
      [
        ['invoke', 'a', 'enqueue', 1],
        ['ok', 'a'],
      ],
      [
        ['invoke', 'b', 'dequeue'],
        ['ok', 'b', 2],
      ],
    ]
    expect(showEnding(scripted(history(queue), steps, linearizable))).toMatchInlineSnapshot(`
      "✗ no order of the earlier operations explains dequeue → 2 by client b: with the
        object in state [1], it would have returned 1
        correct requires: it is correct

         step  1             1 2                 2
            a  ├─ enqueue 1 ─┤
            b                  ├─ ✗ dequeue → 2 ─┤

      ✗ cannot be explained"
    `)
  })

  it('marks the failure of a write that was read', () => {
    const steps: Event[][] = [[['invoke', 0, 'write', 1]], read(1, 1), [['fail', 0]]]
    expect(showEnding(scripted(history(register), steps, linearizable))).toContain('─ ✗ write 1 → fail ─')
  })

  it.for<[string, Definition, (ops: Answers, at: number) => unknown]>([
    ['the whole history', wholeHistory(register), linearizable],
    ['sessions', sessions(register), (ops) => ops['readYourWrites']],
    ['sessions, and is checked only at the end', sessions(register), (ops, at) => at < 3 || ops['readYourWrites']],
    ['sessions, and returns a boolean', sessions(register), (ops) => ops['readYourWrites'] === true],
    ['a history, and has its own message', history(register), (ops) => ops['linearizable'] === true || 'process 7 is stale'],
  ])('marks only the stale read if the invariant checks %s', ([, definition, verdict]) => {
    const model = scripted(definition, [write(0, 1), [...read(0, null), ...write(1, 2)], write(1, 3)], verdict)
    const text = showEnding(model, 120)
    expect(text.match(/─ ✗ .*? ─/g)).toEqual(['─ ✗ read → null ─'])
    expect(text).toMatch(/client 0 read null|read → null by client 0/)
    expect(text).not.toMatch(/process 0|client 7/)
  })

  it('draws each transaction as one bar', () => {
    const update = (client: number): Event[] => [
      ['write', client, 'x', client],
      ['commit', client],
    ]
    const begin = (client: number): Event[] => [
      ['begin', client],
      ['read', client, 'x', null],
    ]
    const text = showEnding(scripted(transactions('serializable'), [begin(1), begin(2), update(1), update(2)], (ops) => ops['isolated']))
    expect(text.slice(text.lastIndexOf('    step'))).toMatchInlineSnapshot(`
      "    step  1 2                                  3   4
      client 1  ├─ read x → null, write x 1, commit ─┤
      client 2    ├─ ✗ read x → null, write x 2, commit ─┤

      ✗ cannot be explained"
    `)
  })

  it('has no timeline if the invariant fails for another reason', () => {
    expect(showEnding(scripted(history(register), failover, (_, at) => at < 4))).not.toContain('cannot be explained')
    expect(showEnding(scripted(history(register), failover, (ops, at) => ops['linearizable'] === true && at < 2))).not.toContain('step')
  })

  it.each([40, 61, 80])('has the step above each call and return when it wraps at %i columns', (width) => {
    const writes = Array.from({ length: 12 }, (_, i): Event[][] => [[['invoke', i % 3, 'write', 2 * i + 1]], [['ok', i % 3]]])
    const lines = showEnding(scripted(history(register), [...writes.flat(), read(0, 1)], linearizable), width).split('\n')
    expect(Math.max(...lines.map(textWidth))).toBeLessThanOrEqual(width)
    // The write of n is called in step n, and returns in the next one.
    const calls = lines.flatMap((line, row) => {
      const axis = lines.slice(0, row).findLast((above) => /^ +step /.test(above)) ?? ''
      const stepAt = (column: number): number => Number.parseInt(axis.slice(column), 10)
      return [...line.matchAll(/├─ write (\d+) ─+(┤)?/g)].map(({ 0: bar, 1: value, 2: end, index }) => [
        stepAt(index) - Number(value),
        end === undefined ? 1 : stepAt(index + bar.length - 1) - Number(value),
      ])
    })
    expect(calls).toEqual(writes.map(() => [0, 1]))
  })

  it.for<[string, Definition, string]>([
    ['history', history(register), 'linearizable'],
    ['sessions', sessions(register), 'monotonicReads'],
  ])('is drawn alike without its model if the monitor is %s', ([, definition, query]) => {
    const replayed = replayViolation(scripted(definition, failover, (ops) => ops[query]))
    const saved = readTrace(writeTrace(selfContained(replayed)), 'trace.json')
    expect(showReplay(storedDrawable(saved) as Drawable)).toBe(showReplay(replayed))
    expect(showReplay(replayed)).toContain('✗ read → null')
  })

  it('is drawn alike from a file that does not record the violation of its history monitor', () => {
    const replayed = replayViolation(scripted(history(register), failover, linearizable))
    const saved = JSON.parse(writeTrace(selfContained(replayed)))
    saved.drawing.monitorViolation = undefined
    expect(showReplay(storedDrawable(readTrace(JSON.stringify(saved), 'trace.json')) as Drawable)).toBe(showReplay(replayed))
  })
})

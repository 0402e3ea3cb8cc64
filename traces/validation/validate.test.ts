import { describe, expect, it } from 'vitest'
import { bag, cells, choose, defineModel, fifo, ids, type Json, type Model, set, UserError } from '../../checker/index.ts'
import { setAmong } from '../../checker/language/slots.ts'
import { raft, tokenRing } from '../../models/index.ts'
import { writeTrace } from '../document/format.ts'
import { readTrace } from '../document/read-trace.ts'
import { showTrace } from '../drawing/show.ts'
import { election } from '../testing/models.ts'
import { walk } from '../testing/paths.ts'
import '../../api/vitest.ts'
import { useSteppingClock } from '../../core/testing/clock.ts'
import type { LogEvent } from './log.ts'
import { showValidation } from './show-validation.ts'
import { type ValidateOptions, type Validation, validate, validating } from './validate.ts'

const ask = { kind: 'ask', term: 1 }
const elected: readonly LogEvent[] = [
  { action: 'timeout', args: [0], state: { 'server[0].role': 'candidate' } },
  { action: 'receive', args: [1, { from: 0, message: ask }], state: { 'server[1].votedFor': 0 } },
  { action: 'receive', args: { over: { message: { kind: 'grant' } } }, state: { server: { '0': { role: 'leader', votes: [0, 1] } } } },
]

const untimed = (text: string): string => text.replace(/\d+\.\d+ s/, '? s')
const render = (validation: Validation): string => untimed(showValidation(validation, { where: 'log.jsonl', width: 100 }))

describe('a log that the model explains', () => {
  it('yields a trace that can be saved and drawn', () => {
    const found = validate(election, elected)
    expect(found).toMatchObject({ verdict: 'explained', explained: 3, stepEvents: [0, 1, 2], failure: null })
    const trace = readTrace(writeTrace(found.trace), 'x')
    expect(trace).toEqual(found.trace)
    expect(trace.steps.map(({ action, process }) => `${action} by ${process}`)).toEqual(['timeout by 0', 'receive by 1', 'receive by 0'])
    const picture = showTrace(election, trace)
    expect(picture).toContain('election · valid path')
    expect(picture).toContain('after step 3: explains all 3 events of the log')
  })

  it('may omit only the actions declared as hidden', () => {
    const [first, , last] = elected as [LogEvent, LogEvent, LogEvent]
    expect(validate(election, [first, last]).verdict).toBe('impossible')
    const found = validate(election, [first, last], { hidden: ['receive'] })
    expect(found).toMatchObject({ verdict: 'explained', stepEvents: [0, null, 1] })
    expect(render(found)).toMatchInlineSnapshot(`
      "✓ explained: log.jsonl
        election · nodes=3 order=unordered drops=0 duplicates=0 partitions=0 padding=0 · 7 event-state
          pairs in ? s

      2 events are explained by 3 steps of the model, 1 of them not logged: receive
      "
    `)
    expect(validate(election, [last], { hidden: ['*'] }).stepEvents).toEqual([null, null, 0])
    expect(validate(election, [{ state: { 'server[0].role': 'leader' } }], { hidden: ['*'] }).stepEvents).toEqual([null, null, null])
  })

  it('may state the contents of a set declared with setAmong', () => {
    const asking = defineModel({
      name: 'asking',
      about: '',
      state: () => ({ sent: setAmong<string>(['a'], ['a', 'b']) }),
      actions: (on) => ({ send: on.action({ each: ['b', 'c'], then: (s, one) => void s.sent.add(one) }) }),
      properties: () => ({}),
    })
    const said = (...sent: readonly string[]): Validation => validate(asking, [{ action: 'send', args: ['b'], state: { sent } }])
    expect(said('a', 'b')).toMatchObject({ verdict: 'explained', trace: { initial: { sent: ['a'] } } })
    expect(said('a').verdict).toBe('impossible')
    expect(said().verdict).toBe('impossible')
  })

  it('may list the elements of sets and bags in any order, as partial objects', () => {
    const collecting = defineModel({
      name: 'collecting',
      about: '',
      state: () => ({ some: set<object>(), all: bag<object>(), row: fifo<object>() }),
      actions: (on) => ({
        add: on.action({
          each: [2, 10, 1],
          then: (s, n) => {
            const one = { n, odd: n % 2 }
            s.some.add(one)
            s.all.add(one)
            s.row.push(one)
          },
        }),
      }),
      properties: () => ({}),
    })
    const said = (state: Record<string, Json>): string =>
      validate(collecting, [
        { action: 'add', args: [2] },
        { action: 'add', args: [10] },
        { action: 'add', args: [1], state },
      ]).verdict
    const partly = [{ odd: 0 }, { n: 1 }, { n: 2 }]
    expect([said({ some: partly }), said({ all: partly })]).toEqual(['explained', 'explained'])
    expect([said({ row: partly }), said({ some: [{ odd: 0 }, { odd: 0 }, { odd: 0 }] })]).toEqual(['impossible', 'impossible'])
    expect([said({ some: [{ odd: 0 }, { n: 2 }, { n: 2 }] }), said({ all: partly.slice(1) })]).toEqual(['impossible', 'impossible'])
  })

  it('may include or omit the values chosen by effects', () => {
    const drawing = defineModel({
      name: 'drawing',
      about: '',
      state: () => ({ lot: cells(2, 0) }),
      actions: (on) => ({
        draw: on.action({
          each: ids(2),
          when: (s, i) => s.lot[i] === 0,
          then: (s, i) => {
            s.lot[i] = choose([1, 2])
          },
        }),
      }),
      properties: () => ({}),
    })
    const draw = (...args: readonly number[]): LogEvent => ({ action: 'draw', args })
    const last = { state: { 'lot[1]': 2 } }
    expect(validate(drawing, [draw(0, 1), draw(1), last]).trace.steps.map(({ args }) => args)).toEqual([
      [0, 1],
      [1, 2],
    ])
    expect(validate(drawing, [draw(1, 1), last])).toMatchObject({ verdict: 'impossible', explained: 1 })
    expect(validate(drawing, [draw(1, 3)])).toMatchObject({ verdict: 'impossible', explained: 0 })
    expect(() => validate(drawing, [draw(1, 1, 1)])).toThrow('log: event 1: action draw takes at most 2 arguments, but the event has 3')
  })

  it('may contain only state observations, but not be empty or have unknown fields', () => {
    expect(validate(election, [{ state: { 'server[2].term': 0 } }]).verdict).toBe('explained')
    expect(() => validate(election, [])).toThrow('log: no events')
    const misspelt = { action: 'timeout', args: [0], stat: { 'server[0].term': 55 } }
    expect(() => validate(election, [misspelt])).toThrow('log: event 1: unknown field "stat"; did you mean "state"?')
  })

  it('may leave the boundary of the model, but must respect the constants that are set', () => {
    const timeouts: LogEvent[] = [0, 1, 2].map((i) => ({ action: 'timeout', args: [i] }))
    const found = validate(raft, timeouts)
    expect(found.verdict).toBe('explained')
    expect(showTrace(raft, found.trace)).toContain('after step 3')
    const again: LogEvent[] = [...timeouts, ...timeouts, { action: 'timeout', args: [0] }]
    expect(validate(raft, again, { constants: { maxTerm: 2 } })).toMatchObject({ verdict: 'impossible', explained: 6 })
    expect(validate(raft, again, { constants: { maxTerm: 3 } }).verdict).toBe('explained')
  })

  it('may show a Raft leader stepping down only if stepsDown is set', () => {
    const log = ['candidate', 'leader', 'follower'].map((role) => ({ state: { 'server[0]': { role: { is: role }, currentTerm: 1 } } }))
    const verdicts = [0, 1].map((stepsDown) => {
      const constants = { servers: 3, maxTerm: 1, maxLog: 0, crashes: 0, drops: 0, duplicates: 0, stepsDown }
      return validate(raft, log, { constants, hidden: ['*'] }).verdict
    })
    expect(verdicts).toEqual(['impossible', 'explained'])
  })

  it('may have 10,000 events, with or without hidden steps', { tags: 'slow' }, () => {
    const { steps } = walk(tokenRing, { property: 'mutualExclusion' }, 1, 10_000)
    const events = steps.map(([action, ...args]): LogEvent => ({ action, args }))
    expect(validate(tokenRing, events)).toMatchObject({ verdict: 'explained', explained: 10_000, pairs: 10_001 })
    const partial = events.filter(({ action }) => action !== 'pass')
    const found = validate(tokenRing, partial, { hidden: ['pass'] })
    expect(found).toMatchObject({ verdict: 'explained', explained: partial.length })
    const at = partial.findIndex(({ action }, i) => i > 9000 && action === 'enter')
    const others = [0, 1, 2].filter((node) => !JSON.stringify(partial[at]).includes(`[${node}]`))
    const wrong = partial.toSpliced(at + 1, 0, { action: 'enter', args: others.slice(0, 1) })
    expect(validate(tokenRing, wrong, { hidden: ['pass'] })).toMatchObject({ verdict: 'impossible', explained: at + 1 })
  })
})

describe('a log that the model does not explain', () => {
  it('lists the enabled steps if the logged action is disabled', () => {
    expect(render(validate(election, [...elected.slice(0, 2), { action: 'timeout', args: [1], line: 3 }]))).toMatchInlineSnapshot(`
      "✗ impossible: log.jsonl:3 timeout(1)
        election · nodes=3 order=unordered drops=0 duplicates=0 partitions=0 padding=0 · 3 event-state
          pairs in ? s

      the 2 events before it are explained by 2 steps of the model

      the model does not allow this event at its position
        timeout(1) is not enabled there

      steps that the model allows at this point
        timeout(2)
        receive(0, {from: 1, message: grant{term: 1}})
        receive(2, {from: 0, message: ask{candidate: {id: 0, log: []}, term: 1}})

      if some actions are not logged, declare them as hidden
      "
    `)
  })

  it('reports the argument that differs from the model', () => {
    const found = validate(election, [
      elected[0] as LogEvent,
      { action: 'receive', args: [1, { message: { kind: 'ask', trm: 2 } }], line: 2 },
    ])
    expect(render(found)).toMatchInlineSnapshot(`
      "✗ impossible: log.jsonl:2 receive(1, {message: ask{trm: 2}})
        election · nodes=3 order=unordered drops=0 duplicates=0 partitions=0 padding=0 · 2 event-state
          pairs in ? s

      the 1 event before it is explained by 1 step of the model

      the model does not allow this event at its position
        in receive(1, {from: 0, message: ask{candidate: {id: 0, log: []}, term: 1}}), args[1].message.trm:
          the log has 2, but the model has no such value

      steps that the model allows at this point
        receive(1, {from: 0, message: ask{candidate: {id: 0, log: []}, term: 1}})
        receive(2, {from: 0, message: ask{candidate: {id: 0, log: []}, term: 1}})
        timeout(1)
        timeout(2)

      if some actions are not logged, declare them as hidden
      "
    `)
  })

  it('reports the state value that differs after a matching step', () => {
    const found = validate(election, [elected[0] as LogEvent, { action: 'receive', args: [1], state: { 'server[1].votedFor': 2 } }])
    expect(found.failure?.differences).toEqual([
      { step: expect.objectContaining({ action: 'receive', process: 1 }), of: 'state', path: 'server[1].votedFor', logged: 2, model: 0 },
    ])
    expect(render(found)).toMatchInlineSnapshot(`
      "✗ impossible: log.jsonl, event 2 receive(1) → {"server[1].votedFor": 2}
        election · nodes=3 order=unordered drops=0 duplicates=0 partitions=0 padding=0 · 2 event-state
          pairs in ? s

      the 1 event before it is explained by 1 step of the model

      the model does not allow this event at its position
        after receive(1, {from: 0, message: ask{candidate: {id: 0, log: []}, term: 1}}),
          server[1].votedFor: the log has 2, but the model has 0

      steps that the model allows at this point
        receive(1, {from: 0, message: ask{candidate: {id: 0, log: []}, term: 1}})
        receive(2, {from: 0, message: ask{candidate: {id: 0, log: []}, term: 1}})
        timeout(1)
        timeout(2)

      if some actions are not logged, declare them as hidden
      "
    `)
  })

  it('reports the state value that differs for a state-only event', () => {
    const found = validate(election, [elected[0] as LogEvent, { state: { 'server[0]': { role: 'leader' } } }])
    expect(found.failure?.differences).toEqual([{ step: null, of: 'state', path: 'server[0].role', logged: 'leader', model: 'candidate' }])
  })

  it('yields a trace for its longest explained prefix', () => {
    const found = validate(election, [...elected, { action: 'receive', args: [2, { from: 1 }] }])
    expect(found).toMatchObject({ verdict: 'impossible', explained: 3, events: 4 })
    expect(found.trace.steps).toHaveLength(3)
    expect(showTrace(election, found.trace)).toContain('explains the first 3 of 4 events of the log')
  })
})

/** A model with an unbounded number of hidden steps. */
const endless: Model = defineModel({
  name: 'endless',
  about: 'A clock that nobody logs',
  state: () => ({ tick: cells(1, 0) }),
  actions: (on) => ({
    tick: on.action({
      then: (s) => {
        s.tick[0] += 1
      },
    }),
    reach: on.action({ when: (s) => s.tick[0] > 50, then: () => {} }),
    never: on.action({ when: (s) => s.tick[0] < 0, then: () => {} }),
  }),
  properties: (on) => ({ rises: on.always('time rises', (s) => s.tick[0] >= 0) }),
})

describe('a search with limits', () => {
  const inconclusive = (options: ValidateOptions): unknown => {
    const found = validate(endless, [{ action: 'never' }], { hidden: ['tick'], ...options })
    expect(render(found)).toMatch(/^\? inconclusive: log\.jsonl, event 1 never\n/)
    return [found.verdict, found.limit]
  }

  it('is inconclusive when any limit is reached', { tags: 'slow' }, () => {
    expect(inconclusive({ maxStates: 500 })).toEqual(['inconclusive', 'states'])
    expect(inconclusive({ maxHidden: 100 })).toEqual(['inconclusive', 'hidden'])
    expect(inconclusive({ timeMs: 100 })).toEqual(['inconclusive', 'time'])
    expect(inconclusive({ memoryBytes: 1 })).toEqual(['inconclusive', 'memory'])
    expect(inconclusive({ signal: AbortSignal.abort() })).toEqual(['inconclusive', 'interrupted'])
  })

  it('succeeds if an explanation exists within the limits', () => {
    expect(validate(endless, [{ action: 'reach' }], { hidden: ['tick'], maxHidden: 51 }).verdict).toBe('explained')
    expect(validate(endless, [{ action: 'reach' }], { hidden: ['tick'], maxHidden: 50 })).toMatchObject({
      verdict: 'inconclusive',
      limit: 'hidden',
    })
    expect(validate(endless, [{ action: 'reach' }], { hidden: ['tick'] }).trace.steps).toHaveLength(52)
    expect(validate(endless, [{ action: 'never' }], {}).verdict).toBe('impossible')
  })

  it('yields progress reports', () => {
    useSteppingClock(25)
    const run = validating(endless, [{ action: 'never' }], { hidden: ['tick'], timeMs: 300 })
    const first = run.next()
    expect(first.done).toBe(false)
    expect(first.value).toMatchObject({ explained: 0, pairs: expect.any(Number), seconds: expect.any(Number) })
    expect(() => validate(endless, [], { timeMs: 0 })).toThrow(UserError)
  })
})

describe('expect(log).toBeExplainedBy(model)', () => {
  it('passes only if the log is explained', () => {
    expect(elected).toBeExplainedBy(election)
    const late = [...elected, { action: 'timeout', args: [1] }]
    expect(late).not.toBeExplainedBy(election)
    expect(() => expect(late).toBeExplainedBy(election, { where: 'run 7' })).toThrow(
      /impossible: run 7, event 4 timeout\(1\)[\s\S]*is not enabled/,
    )
    expect(() => expect(elected).not.toBeExplainedBy(election)).toThrow('explained: log')
  })

  it('fails with and without .not if a limit ended the search', () => {
    const options = { hidden: ['tick'], maxHidden: 9 }
    expect(() => expect([{ action: 'never' }]).toBeExplainedBy(endless, options)).toThrow('inconclusive')
    expect(() => expect([{ action: 'never' }]).not.toBeExplainedBy(endless, options)).toThrow('inconclusive')
  })

  it('rejects arguments that are not a list of events and a model', () => {
    expect(() => expect('log.jsonl').toBeExplainedBy(election)).toThrow('expected a list of events')
    expect(() => expect(elected).toBeExplainedBy({} as Model)).toThrow('expected a model created by defineModel')
  })
})

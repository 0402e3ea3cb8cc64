import { describe, expect, it } from 'vitest'
import { check } from '../check.ts'
import { defineModel } from '../define-model.ts'
import type { Model } from '../language/model.ts'
import { program } from '../language/program.ts'
import { anyOf, bag, cell, cells, fifo, ids, set } from '../language/slots.ts'
import { initialStateOf, type Simulation, type State, simulation } from './simulation.ts'

const model: Model = defineModel({
  name: 'm',
  about: '',
  state: () => ({
    n: cell(anyOf([0, 1])),
    rec: cell({ a: { x: 0 }, list: [1] }),
    node: cells(2, 0),
    inbox: bag<{ k: number }>(),
    queue: fifo<number>(),
    seen: set<string>(),
  }),
  actions: (on) => ({
    send: on.action({
      each: ids(2),
      when: (s, i) => s.node[i] === 0,
      then: (s, i) => {
        s.node[i] = 1
        s.inbox.add({ k: i })
        s.queue.push(i)
        s.seen.add('sent')
      },
    }),
    receive: on.action({
      over: (s) => s.inbox,
      then: (s, message) => {
        s.inbox.remove(message)
        s.queue.shift()
        s.rec.a.x += message.k + 1
        s.rec.list.push(message.k)
      },
    }),
    nothing: on.action({
      then: (s) => {
        // biome-ignore lint/correctness/noSelfAssign: an assignment that changes nothing is what is tested
        s.n = s.n
        s.rec.a.x += 0
      },
    }),
  }),
  properties: (on) => ({
    small: on.always('x is small', (s) => s.rec.a.x < 2 || `x is ${s.rec.a.x}`),
    both: on.sometimes((s) => s.node[0] + s.node[1] === 2),
    grows: on.step('the list grows slowly', 'rec', (before, after) => after.list.length < 3 || before.list.length === after.list.length),
  }),
  done: () => false,
  boundary: (s) => s.rec.a.x < 3,
})
const first = (of: Simulation): State => of.initialStates()[0] as State

/** The state as the model's functions receive it. */
interface Seen {
  n: number
  readonly rec: { readonly a: { x: number } }
  readonly node: readonly number[]
  readonly inbox: Iterable<{ readonly k: number }> & { readonly size: number }
}

describe('initialStateOf', () => {
  it('finds an initial state by its values when there are too many to enumerate', () => {
    const many = defineModel({
      name: 'many',
      about: '',
      state: () => ({ n: cells(30, anyOf([0, 1, 2, 3])) }),
      initially: (s) => s.n[0] < 3,
      actions: () => ({}),
      properties: () => ({}),
    })
    const sim = simulation(program(many))
    const values = (n: readonly number[]) => Object.fromEntries(n.map((value, i) => [`n[${i}]`, value]))
    const ones = Array.from({ length: 30 }, () => 1)
    expect(initialStateOf(sim, values(ones))).toEqual(ones)
    const others = [[3, ...ones.slice(1)], [4, ...ones.slice(1)], ones.slice(1), [...ones, 1]]
    for (const other of others) expect(initialStateOf(sim, values(other))).toBeNull()
  })
})

describe('a simulation', () => {
  const interpreter = simulation(program(model))

  it('says how to create a program if it is given a model', () => {
    expect(() => simulation(model as never)).toThrow('call simulation(program(model))')
  })

  it('starts in every combination of initial values', () => {
    expect(interpreter.initialStates().map((state) => interpreter.record(state)['n'])).toEqual([0, 1])
    expect(interpreter.record(first(interpreter))).toEqual({
      n: 0,
      rec: { a: { x: 0 }, list: [1] },
      'node[0]': 0,
      'node[1]': 0,
      inbox: [],
      queue: [],
      seen: [],
    })
  })

  it('lists transitions in the order of the model, with arguments, process and effects', () => {
    const all = interpreter.transitions(first(interpreter))
    expect(all.map(({ action, args, process }) => [action, args, process])).toEqual([
      ['send', [0], 0],
      ['send', [1], 1],
      ['nothing', [], null],
    ])
    expect(all[0]?.effects).toEqual([
      { kind: 'send', slot: 4, operation: 'add', argument: { k: 0 } },
      { kind: 'send', slot: 5, operation: 'push', argument: 0 },
      { kind: 'send', slot: 6, operation: 'add', argument: 'sent' },
      { kind: 'write', slot: 2, before: 0, after: 1 },
    ])
    expect(all[2]).toMatchObject({ effects: [], after: first(interpreter) })
  })

  it('does not mutate the state passed to take()', () => {
    const before = first(interpreter)
    const copy = structuredClone(before)
    const sent = interpreter.take(before, { action: 'send', args: [1] })
    if ('refused' in sent) throw new Error(sent.refused)
    const received = interpreter.take(sent.after, { action: 'receive', args: [{ k: 1 }] })
    if ('refused' in received) throw new Error(received.refused)
    expect(before).toEqual(copy)
    expect(interpreter.record(sent.after)).toMatchObject({ inbox: [{ k: 1 }], rec: { a: { x: 0 } } })
    expect(interpreter.record(received.after)).toMatchObject({ inbox: [], queue: [], rec: { a: { x: 2 }, list: [1, 1] } })
    expect(received.effects.map(({ kind }) => kind)).toEqual(['take', 'take', 'write'])
  })

  it('provides independent, read-only views of several states', () => {
    const before = first(interpreter)
    const [sent] = interpreter.transitions(before)
    const [old, now] = [before, sent?.after ?? []].map((state) => interpreter.view(state)) as unknown as [Seen, Seen]
    expect([old.inbox.size, now.inbox.size, old.node[0], now.node[0]]).toEqual([0, 1, 0, 1])
    expect([...now.inbox]).toEqual([{ k: 0 }])
    expect(() => {
      now.rec.a.x = 7
    }).toThrow(TypeError)
    expect(() => {
      now.n = 7
    }).toThrow('only `then` may change the state')
  })

  it('returns the reason when a step is not possible', () => {
    const at = first(interpreter)
    expect(interpreter.take(at, { action: 'fly', args: [] })).toEqual({ refused: 'unknown action fly' })
    expect(interpreter.take(at, { action: 'send', args: [5] })).toMatchObject({ refused: expect.stringContaining('send') })
    expect(interpreter.take(at, { action: 'receive', args: [{ k: 0 }] })).toMatchObject({ refused: expect.stringContaining('receive') })
    expect(interpreter.take(at, { action: 'nothing', args: [1] })).toMatchObject({ refused: expect.stringContaining('nothing') })
  })

  it('evaluates state properties, step properties and the boundary', () => {
    const state = (x: number, list: number[], node: [number, number]): State => [0, { a: { x }, list }, ...node, [], [], []]
    expect(interpreter.checkState(state(2, [1], [1, 1]))).toEqual(
      [
        { property: 'small', kind: 'always', part: null, message: 'x is 2' },
        { property: 'both', kind: 'sometimes', part: null, message: '' },
      ].map((finding) => expect.objectContaining(finding.property === 'both' ? { property: 'both', kind: 'sometimes' } : finding)),
    )
    expect(interpreter.checkState(state(0, [1], [0, 0]))).toEqual([])
    expect(interpreter.checkStep(state(0, [1, 2], [0, 0]), state(0, [1, 2, 3], [0, 0]))).toEqual([
      { property: 'grows', kind: 'step', part: null, message: 'rec: does not hold: the list grows slowly' },
    ])
    expect(interpreter.checkStep(state(0, [1], [0, 0]), state(0, [1], [1, 0]))).toEqual([])
    const { inside } = simulation(program(interpreter.program.model, { properties: ['both'] }))
    expect([inside(state(2, [], [0, 0])), inside(state(3, [], [0, 0]))]).toEqual([true, false])
    // This state is outside too, but it violates a selected invariant.
    expect(interpreter.inside(state(3, [], [0, 0]))).toBe(true)
  })

  it('reports a deadlock unless done is true', () => {
    const stuck = defineModel({
      name: 'm',
      about: '',
      state: () => ({ n: cell(0) }),
      actions: () => ({}),
      properties: () => ({}),
      done: (s) => s.n === 1,
    })
    const of = simulation(program(stuck))
    expect(of.checkState([0]).map(({ property }) => property)).toEqual(['noDeadlock'])
    expect(of.checkState([1])).toEqual([])
  })

  it('names the action in errors from a throw, a write in a guard and non-plain data', () => {
    const wrong = (then: (s: { n: unknown }) => void, when: (s: { n: unknown }) => boolean): (() => unknown) => {
      const of = simulation(
        program(
          defineModel({
            name: 'm',
            about: '',
            state: () => ({ n: cell<unknown>(0) }),
            actions: (on) => ({ go: on.action({ when, then }) }),
            properties: () => ({}),
          }),
        ),
      )
      return () => of.transitions(first(of))
    }
    expect(
      wrong(
        () => {
          throw new Error('boom')
        },
        () => true,
      ),
    ).toThrow('action go of model m threw: boom')
    expect(
      wrong(
        () => {},
        (s) => {
          s.n = 1
          return true
        },
      ),
    ).toThrow(/when of action go of model m.*only `then` may change the state/)
    expect(
      wrong(
        (s) => {
          s.n = { a: new WeakMap() }
        },
        () => true,
      ),
    ).toThrow(/n.*action go.*\.a is an instance of WeakMap|action go.*n\.a is an instance of WeakMap/)
  })

  it('rejects a property that returns neither a boolean nor a string, as the engine does', () => {
    const wrong = defineModel({
      name: 'm',
      about: '',
      state: () => ({ n: cell(0) }),
      actions: () => ({}),
      properties: (on) => ({ p: on.always(() => undefined as unknown as boolean) }),
    })
    expect(() => check(wrong)).toThrow('property p')
    const of = simulation(program(wrong))
    expect(() => of.checkState(first(of))).toThrow('property p')
  })
})

describe('observe', () => {
  const of = simulation(program(model))
  const [at = []] = of.initialStates()

  it("returns the function's result and the distinct slots it read, in order", () => {
    const slot = (name: string): number => of.program.shape.slots.findIndex((flat) => flat.name === name)
    type Seen = { readonly n: number; readonly node: readonly number[]; readonly seen: { readonly size: number } }
    const { result, reads } = of.observe(at, 'it', (s) => {
      const { node, seen, ...rest } = s as unknown as Seen
      return [seen.size, node[1], seen.size, Object.keys(rest).length > 0]
    })
    expect(result).toEqual([0, 0, 0, true])
    expect(reads.filter((read) => [slot('seen'), slot('node[1]')].includes(read))).toEqual([slot('seen'), slot('node[1]')])
    expect(of.observe(at, 'it', () => 1)).toEqual({ result: 1, reads: [] })
    expect(of.observe(at, 'it', (s) => s['n']).reads).toEqual([slot('n')])
  })

  it('rejects a write and names the function in the error', () => {
    expect(() =>
      of.observe(at, 'the guard', (s) => {
        s['n'] = 5
      }),
    ).toThrow('the guard of model m: assigns n; only `then` may change the state')
  })
})

describe('object identity:', () => {
  const sharing = defineModel({
    name: 'm',
    about: '',
    state: () => ({ v: cell<{ a: { x: number }; b: { x: number } }>({ a: { x: 0 }, b: { x: 0 } }), step: cell(0) }),
    actions: (on) => ({
      share: on.action({
        when: (s) => s.step === 0,
        then: (s) => {
          s.step = 1
          const part = { x: 1 }
          s.v = { a: part, b: part }
        },
      }),
      change: on.action({
        when: (s) => s.step === 1,
        then: (s) => {
          s.step = 2
          s.v.a.x = 2
        },
      }),
    }),
    properties: (on) => ({ end: on.always((s) => s.step < 2 || JSON.stringify(s.v)) }),
  })

  it('in the engine, changing one of two aliases in a later step leaves the other unchanged', () => {
    expect(check(sharing).violations[0]?.message).toBe('{"a":{"x":2},"b":{"x":1}}')
  })

  it('in the interpreter, changing one of two aliases in a later step leaves the other unchanged', () => {
    const of = simulation(program(sharing))
    let at = first(of)
    for (const action of ['share', 'change']) {
      const taken = of.take(at, { action, args: [] })
      if ('refused' in taken) throw new Error(taken.refused)
      at = taken.after
    }
    expect(of.record(at)['v']).toEqual({ a: { x: 2 }, b: { x: 1 } })
  })

  it('an element of `over` is the part of the state that it came from, in engine and simulation alike', () => {
    const comparing = defineModel({
      name: 'm',
      about: '',
      state: () => ({ list: cell([{ x: 1 }, { x: 2 }]), found: cell(0) }),
      actions: (on) => ({
        find: on.action({
          over: (s) => s.list,
          when: (s, each) => s.list[0] === each,
          then: (s) => {
            s.found = 1
          },
        }),
      }),
      properties: () => ({}),
    })
    const of = simulation(program(comparing))
    expect(of.transitions(first(of)).map(({ args }) => args)).toEqual([[{ x: 1 }]])
    expect(check(comparing)).toMatchObject({ distinct: 2, generated: 3 })
  })
})

it('does not copy the parts of a plain field that a step leaves unchanged', () => {
  const shop: Model = defineModel({
    name: 'shop',
    about: '',
    state: () => ({ stock: ids(3).map((id) => ({ id, sold: 0 })) }),
    actions: (on) => ({ sell: on.action({ then: (s) => void (s.stock[0] as { sold: number }).sold++ }) }),
    properties: () => ({}),
  })
  const sim = simulation(program(shop))
  const sell = (state: State): State => sim.transitions(state)[0]?.after as State
  const findLast = ([stock]: State): unknown => (stock as readonly unknown[])[2]
  const once = sell(first(sim))
  expect(findLast(once)).toEqual({ id: 2, sold: 0 })
  expect(findLast(sell(once))).toBe(findLast(once))
})

/** Mistakes in models that are not type-checked. Each would otherwise be ignored silently or invert a result. */
import { describe, expect, it } from 'vitest'
import { check } from '../check.ts'
import { defineModel } from '../define-model.ts'
import type { Model } from './model.ts'
import { network } from './network.ts'
import { anyOf, type BagView, bag, bags, cell, cells, fifo, ids } from './slots.ts'

const base = {
  name: 'queue',
  about: '',
  state: () => ({
    served: cell(0),
    waiting: fifo<number>([1, 2]),
    seen: bags<number>(2),
    worker: cells(2, { at: 'rest' }),
    net: network({ nodes: 2 }),
  }),
  actions: (on: { action(spec: object): unknown }) => ({
    serve: on.action({
      when: (s: State) => s.served < 2,
      then: (s: State) => {
        s.served += 1
      },
    }),
  }),
  properties: (on: { always(sentence: string, check: unknown): unknown }) => ({
    few: on.always('few are served', (s: State) => s.served < 3),
  }),
}
/** Untyped, as in JavaScript. */
type State = ReturnType<typeof JSON.parse>
type On = State

const message = (changes: object): string => {
  try {
    return check(defineModel({ ...base, ...changes } as never) as Model).verdict
  } catch (error) {
    return (error as Error).message
  }
}
const property = (judge: (s: State) => unknown): object => ({ properties: (on: On) => ({ few: on.always('few are served', judge) }) })
const action = (spec: object): object => ({ actions: (on: On) => ({ serve: on.action({ then: () => {}, ...spec }) }) })

describe('an unknown name is rejected with a suggestion:', () => {
  it.each<[string, object, string]>([
    [
      'a slot that a property reads',
      property((s) => !(s.servd > 2)),
      'property few of model queue: unknown slot "servd"; did you mean "served"?',
    ],
    [
      'words where steps are fair or not',
      {
        fair: () => ({ luck: { strong: () => 'yes' } }),
        properties: (on: On) => ({ all: on.eventually('all', (s: State) => s.served === 2) }),
      },
      'fair steps luck of model queue: it returned a string; return true or false',
    ],
    ['how fair steps are', { fair: () => ({ luck: { storng: () => true } }) }, 'did you mean "strong"?'],
    ['a slot that a guard reads', action({ when: (s: State) => s.wating.length > 0 }), 'did you mean "waiting"?'],
    [
      'a slot that an effect assigns',
      action({
        then: (s: State) => {
          s.serves = 1
        },
      }),
      'action serve of model queue: unknown slot "serves"; did you mean "served"?',
    ],
    ['the size of a fifo', property((s) => !(s.waiting.size > 2)), 'unknown slot member "size"; expected one of front, length, '],
    ['a member of a bag', property((s) => !(s.seen[0].sise > 2)), 'unknown slot member "sise"; did you mean "size"?'],
    ['a member of a family, of the family', property((s) => !(s.seen.size > 2)), 'did you mean seen[i].size?'],
    ['a member of a network', property((s) => !(s.net.sice > 2)), 'did you mean "size"?'],
    [
      'an assignment to a slot that is not a cell',
      action({
        then: (s: State) => {
          s.waiting = []
        },
      }),
      'assigns waiting, which is not a cell',
    ],
    [
      'a member beyond the end of a family',
      action({
        then: (s: State) => {
          s.worker[2] = { at: 'work' }
        },
      }),
      'worker has no member 2',
    ],
  ])('%s', (_, changes, expected) => {
    expect(message(changes)).toContain(expected)
  })

  it('except for a slot that exists with another constant or bug', () => {
    const optional = (of: (c: { locks: number }, bug: (name: string) => boolean) => boolean): object => ({
      constants: { locks: 0 },
      bugs: { leak: '' },
      state: (c: { locks: number }, bug: (name: string) => boolean) => ({ served: cell(0), ...(of(c, bug) && { lock: cell(0) }) }),
      ...property((s) => s.lock === undefined),
    })
    expect(message(optional((c) => c.locks > 0))).toBe('holds')
    expect(message(optional((_, bug) => bug('leak')))).toBe('holds')
    expect(message(optional(() => false))).toContain('unknown slot "lock"')
  })
})

describe('an error caused by undefined or NaN names the missing field and suggests another:', () => {
  it.each<[string, object, string]>([
    ['a property', property((s) => s.worker[1].att), 'it returned undefined; return true, false or a failure message'],
    ['a guard', action({ when: (s: State) => s.worker[1].att }), '`when` returned undefined'],
    ['a judgement of numbers', property((s) => s.worker[1].att - 1), 'it returned NaN'],
    ['a member of nothing', property((s) => s.worker[1].att.length < 5), "Cannot read properties of undefined (reading 'length')"],
    [
      'what an effect assigns',
      action({
        then: (s: State) => {
          s.served += s.worker[1].att
        },
      }),
      'served is NaN',
    ],
  ])('%s', (_, changes, what) => {
    expect(message(changes)).toContain(what)
    expect(message(changes)).toMatch(/; worker\[1\] has no "att"; did you mean "at"\?$/)
  })

  it.each<[string, object, string]>([
    [
      'in a message',
      {
        actions: (on: On) => ({
          send: on.action({ when: (s: State) => s.net.size === 0, then: (s: State) => s.net.send(0, 1, { term: 1 }) }),
          receive: on.receive('net', {
            then: (s: State, _: number, message: State) => {
              s.served = message.trem
            },
          }),
        }),
      },
      'argument.message has no "trem"; did you mean "term"?',
    ],
    [
      'in an element',
      { ...property((s) => [...s.waiting][0].at.length), state: () => ({ served: cell(0), waiting: fifo([{ att: 1 }]) }) },
      'waiting.0 has no "at"; did you mean "att"?',
    ],
    [
      'beyond the end of a list',
      { ...property((s) => s.list[1].at), state: () => ({ ...base.state(), list: cell([{ at: 1 }]) }) },
      'list has no element 1, its length is 1',
    ],
  ])('%s', (_, changes, expected) => {
    expect(message(changes)).toContain(expected)
  })
})

describe('a misspelt field that silently reads as undefined', () => {
  const misspelt = (judge: (s: State) => unknown, worker: object = { at: 'rest', last: null }): readonly string[] =>
    check(
      defineModel({
        ...base,
        state: () => ({ ...base.state(), worker: cells(2, worker), posts: bag([{ kind: 'news' }]) }),
        ...property(judge),
      } as never) as Model,
    ).misspelt

  it('is reported in the result', () => {
    expect(misspelt((s) => !(s.worker[0].lasst > 3))).toEqual(['worker[0] has no "lasst"; did you mean "last"?'])
  })

  it('is reported when it appears in a where() pattern', () => {
    const asking = (pattern: object) => misspelt((s) => (s as unknown as { posts: BagView<object> }).posts.where(pattern).length === 0)
    expect(asking({ kid: 'vote' })).toEqual(['posts has no element with "kid"; did you mean "kind"?'])
    expect(asking({ kind: 'vote' })).toEqual([])
  })

  it('is not reported if it is optional or a map key', () => {
    expect(misspelt((s) => !(s.worker[0].holder > 3))).toEqual([])
    expect(misspelt((s) => !(s.worker[1].lost > 3), anyOf([{ last: 1 }, { last: 1, lost: 1 }]))).toEqual([])
    expect(misspelt((s) => !(s.worker[0][2] > 3), { 0: 1, 1: 1 })).toEqual([])
  })
})

describe('a return value of the wrong type is rejected:', () => {
  it.each<[string, object, string]>([
    [
      '`when`: a list, which is true even if it is empty',
      action({ when: (s: State) => [...s.waiting] }),
      '`when` returned an array; return true or false',
    ],
    ['`when`: a method that is not called', action({ when: (s: State) => s.seen[0].has }), '`when` returned a function'],
    ['`when`: an async function', action({ when: async () => false }), '`when` returned a promise'],
    ['`over`: no list', action({ over: (s: State) => s.served }), '`over` returned a number; it must return something iterable'],
    ['`over`: an async function', action({ over: async () => [1] }), '`over` returned a promise'],
    ['`done`: a number', { done: (s: State) => s.waiting.length }, '`done` returned a number'],
    ['`done`: an async function', { done: async () => true }, '`done` returned a promise'],
    ['`boundary`: a list', { boundary: (s: State) => [s.served] }, '`boundary` returned an array'],
    ['`initially`: nothing', { initially: () => {} }, '`initially` returned undefined'],
    ['a property: nothing', property(() => {}), 'returned undefined; return true, false or a failure message'],
    ['an async property', property(async () => Promise.reject(new Error('later'))), 'returned a promise'],
    [
      'an async property of executions',
      { properties: (on: On) => ({ p: on.eventually('it ends', async () => true) }) },
      'returned a promise',
    ],
  ])('%s', (_, changes, expected) => {
    expect(message(changes)).toContain(expected)
  })
})

describe('a part of a model with the wrong type is rejected:', () => {
  it.each<[string, object, string]>([
    ['a value for a guard', action({ when: false }), '`when` of an action is a boolean; it must be a function'],
    ['a list for `over`', action({ over: [1, 2] }), '`over` of an action is an array; it must be a function'],
    ['a number for `each`', action({ each: 2 }), '`each` of an action is a number; it must be a list, such as ids(3)'],
    ['a function that is not called for `each`', action({ each: ids }), '`each` of an action is a function'],
    [
      'cells without a number',
      { state: () => ({ served: cells(undefined as never, 0) }) },
      'expected a number of slots or ids, got undefined',
    ],
    ['a value for the boundary', { boundary: 3 }, '`boundary` of model queue is a number'],
    [
      'properties in a function body instead of a record',
      {
        properties: (on: On) => {
          on.always('few', () => false)
        },
      },
      'properties of model queue: it returned undefined; return a record, as in () => ({ ... })',
    ],
    ['a state that comes later', { state: async () => ({ served: cell(0) }) }, 'it returned a promise'],
    [
      'a step property without a check',
      { properties: (on: On) => ({ p: on.step('never falls', 'served') }) },
      'on.step needs a description, an optional slot name and a function',
    ],
    [
      'a part without a check',
      { properties: (on: On) => ({ p: on.always('both', { one: true }) }) },
      'on.always needs a description followed by a function',
    ],
  ])('%s', (_, changes, expected) => {
    expect(message(changes)).toContain(expected)
  })
})

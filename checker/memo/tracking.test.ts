/** Tests the exact reads and writes that one run records. A missing read can hide states, and a needless one loses cache hits. */
import { describe, expect, it, vi } from 'vitest'
import { defineModel } from '../define-model.ts'
import { Machine } from '../engine/machine.ts'
import { callOnce, outdatedText } from '../language/calls/call.ts'
import { primitiveCodec } from '../language/codecs.ts'
import { program } from '../language/program.ts'
import { bag, cell } from '../language/slots.ts'
import { isSameEffect, listChanges, type RecordedEffect } from './recorded-effect.ts'
import { Tracker } from './tracking.ts'

const createState = () => ({
  v: cell(0),
  w: cell(0),
  nextV: cell(0),
  nextW: cell(0),
  bag: bag(),
  other: bag(),
  hidden: { ...cell(0), isPrivate: true },
  coded: { ...cell(0), codec: primitiveCodec },
})
const instance = program(defineModel({ name: 'm', about: '', state: createState, actions: () => ({}), properties: () => ({}) }))
const [v, w, nextV, nextW, bagSlot, otherBag, hidden, coded] = [0, 1, 2, 3, 4, 5, 6, 7]

/** A value of any shape. */
type Data = ReturnType<typeof JSON.parse>

interface Setup {
  readonly coarse?: readonly number[]
  readonly isWatching?: boolean
  /** Whether `nextV` and `nextW` stand for `v` and `w` after a step. */
  readonly isStep?: boolean
}

/** Begins a run that may only read. A read is listed as the name of a whole slot, or as its kind and its path. */
function beginRun(given: Record<string, unknown> = {}, { coarse = [], isWatching, isStep }: Setup = {}) {
  const { values, memo } = new Machine(instance, { checkPurity: false, memoize: true })
  const tracker = isStep ? new Tracker(values, memo.projections, new Map(), nextV) : memo.tracker
  const initial = { v: 0, w: 0, nextV: 0, nextW: 0, bag: [], other: [], hidden: 0, coded: 0, ...given }
  const state = Int32Array.from(Object.values(initial), (value, slot) => values.intern(slot, value))
  const begin = (): void => tracker.begin(state, new Set(coarse), isWatching)
  begin()
  const describeRead = (projection: number): string => {
    const { slot, part } = memo.projections.partOf(projection)
    const path = [values.nameOf(slot), ...(part !== null && 'path' in part ? part.path : [])].join('.')
    return part === null ? path : `${part.kind} ${path}`
  }
  const decode = (pairs: RecordedEffect['writes']): object =>
    Object.fromEntries(pairs.map(([slot, id]) => [values.nameOf(slot), values.valueOf(slot, id)]))
  return {
    values,
    tracker,
    state,
    begin,
    get: (slot: number): Data => tracker.get(slot),
    listReads: (): string => tracker.reads.map(describeRead).join(', '),
    /** Finishes the effect. `changed` has the new value of each slot that its writes and operations change. */
    finish: () => {
      const effect = tracker.finish()
      return {
        writes: decode(effect.writes),
        operations: effect.operations.map(([slot, id]) => `${values.nameOf(slot)} ${values.operationAt(id).name}`),
        changed: decode(listChanges(effect, state, values)),
        altered: effect.altered,
      }
    },
  }
}

function beginEffect(given?: Record<string, unknown>, setup?: Setup): Run {
  const run = beginRun(given, setup)
  run.tracker.write()
  return run
}

type Run = ReturnType<typeof beginRun>

/** Lists the descriptions of missing members, without their suggestions. */
const listMissing = ({ missing }: Tracker): string[] => [...missing.values()].map(({ text }) => text.replace(/;.*/, ''))

const record = { n: 1, none: null, inner: { x: 1 }, list: [1, { y: 2 }] }
const failure = (code: string, text: string): unknown => expect.objectContaining({ code, message: expect.stringContaining(text) })

describe.each([
  ['a guard', beginRun],
  ['an effect', beginEffect],
])('the value of a cell in %s', (_, start) => {
  it.each<[string, (value: Data, tracker: Tracker) => unknown, unknown, string]>([
    ['a primitive', (value) => [value.n, value.none], [1, null], ', peek v.n, peek v.none'],
    ['a nested member', (value) => value.inner.x, 1, ', peek v.inner, peek v.inner.x'],
    ['a missing member', (value) => value.absent, undefined, ', peek v.absent'],
    ['the length of a record', (value) => value.length, undefined, ', peek v.length'],
    ['an inherited object', (value) => Reflect.get(value, '__proto__') === Object.prototype, true, ', peek v.__proto__'],
    ['the presence of a member', (value) => ['n' in value, 'absent' in value], [true, false], ', peek v.n, peek v.absent'],
    ['the keys', (value) => Reflect.ownKeys(value.inner), ['x'], ', peek v.inner, keys v.inner'],
    ['the bounds of a list', ({ list }) => [list.length, list[2], 1 in list, 2 in list], [2, undefined, true, false], ', peek v.list'],
    ['a list by a method', ({ list }) => list.at(0), 1, ', peek v.list, peek v.list.0'],
    ['all of a member', (value, { reveal }) => reveal(value.inner), { x: 1 }, ', peek v.inner, whole v.inner'],
  ])('records exactly a read of %s', (_, read, result, reads) => {
    const { get, tracker, listReads } = start({ v: record })
    expect([read(get(v), tracker), listReads()]).toEqual([result, `peek v${reads}`])
    expect(tracker.isTouched).toBe(false)
  })

  it('has one object for each path throughout a run', () => {
    const { get } = start({ v: record, w: record })
    const listParts = (slot: number): unknown[] => [get(slot), get(slot).inner, get(slot).list]
    expect(new Set([v, w, v, w].flatMap(listParts)).size).toBe(6)
  })

  it('is returned as it is if it is primitive', () => {
    const { get, listReads } = start({ v: null, w: 'text' })
    expect([get(v), get(w), listReads()]).toEqual([null, 'text', 'peek v, peek w'])
  })

  it('is read whole if its slot is coarse or hidden', () => {
    const { get, listReads } = start({ v: record, hidden: record }, { coarse: [v] })
    expect([get(v).inner.x, get(hidden).inner.x, listReads()]).toEqual([1, 1, 'v, peek hidden, hidden'])
  })

  it('is read whole and decoded once if it is not JSON', () => {
    const { get, tracker, listReads } = start({ v: new Map([[1, { x: 1 }]]) })
    const map = get(v)
    const inner = map.get(1)
    expect([inner, get(v) === map, listReads()]).toEqual([{ x: 1 }, true, 'peek v, v'])
    expect([tracker.locate(get(v)), tracker.holds(inner), tracker.holds({}), tracker.isTouched]).toMatchObject([
      { slot: v },
      true,
      false,
      true,
    ])
    expect(tracker.reveal(inner)).toEqual(inner)
    expect(tracker.reveal(inner)).not.toBe(inner)
  })

  it('is read whole and is a real object if the call clones', () => {
    const { get, listReads } = start({ v: record })
    expect([callOnce(() => structuredClone(get(v))), listReads()]).toEqual([record, 'peek v, v'])
  })

  it.each<[string, (value: Data, tracker: Tracker) => unknown]>([
    ['reading a member', (value) => value.n],
    ['reading a length', (value) => value.length],
    ['testing a member', (value) => 0 in value],
    ['listing the keys', (value) => Reflect.ownKeys(value)],
    ['revealing it', (value, { reveal }) => reveal(value)],
  ])('is outdated in the next run for %s', (_, use) => {
    const { get, tracker, begin } = start({ v: record })
    const kept = [get(v), get(v).list]
    begin()
    for (const value of kept) expect(() => use(value, tracker)).toThrow(failure('impure', outdatedText))
    expect(get(v).n).toBe(1)
  })

  it('reports the first read of each missing name, except for those that tools probe', () => {
    const { get, tracker } = start({ v: record })
    for (const name of ['n', 'x', 'then']) for (const owner of [get(v), get(v).inner]) Reflect.get(owner, name)
    expect(listMissing(tracker)).toEqual(['v.inner has no "n"', 'v has no "x"'])
  })
})

describe('a guard', () => {
  it.each<[string, (run: Run) => unknown]>([
    ['assigns v', ({ tracker }) => tracker.set(v, 1)],
    ['assigns coded', ({ tracker }) => tracker.decoded.set(coded, 1)],
    ['calls add on bag', ({ tracker }) => tracker.operate(bagSlot, 'add', 1)],
    ['changes v in place', ({ get }) => get(v).n++],
    ['changes w in place', ({ get }) => delete get(w).n],
  ])('is rejected if it %s, even after an effect', (text, write) => {
    const run = beginEffect({ v: record, w: record })
    run.begin()
    expect(() => write(run)).toThrow(failure('bad-operation', `${text}; only \`then\` may change the state`))
    expect(run.tracker.hasChangedConstant).toBe(false)
  })

  it('knows the position of the objects of cells, and of no others', () => {
    const { get, tracker } = beginRun({ w: record }, { isWatching: true })
    const [argument] = tracker.wrapArguments([record])
    expect([get(w).inner, argument, {}].map(tracker.locate)).toMatchObject([{ slot: w, path: ['inner'] }, undefined, undefined])
  })

  it('leaves the effect that follows it a draft instead of its reader', () => {
    const { get, tracker, finish } = beginRun({ v: { n: 1 } })
    get(v)
    tracker.write()
    get(v).n = 2
    expect(finish().changed).toEqual({ v: { n: 2 } })
  })

  it('copies the reader of another tracker, which records the reads', () => {
    const [own, other] = [beginRun(), beginRun({ v: { n: 1 } })]
    expect([own.tracker.reveal(other.get(v)), own.tracker.reveal({}), own.listReads()]).toEqual([{ n: 1 }, undefined, ''])
    expect(other.listReads()).toBe('peek v, keys v, peek v.n')
  })
})

describe('a change inside a cell', () => {
  const before = { a: 1, b: { x: 1 }, list: [1, 2] }

  it.each<[string, (value: Data) => unknown, object, string, boolean]>([
    ['assigns a member', (value) => (value.a = 2), { a: 2 }, '', false],
    ['reads what it has assigned', (value) => [Object.assign(value, { a: 2 }).a++, 'a' in value], { a: 3 }, '', false],
    ['increments a member', (value) => Object.assign(value, { c: 0 }).a++, { a: 2, c: 0 }, ', peek v.a', true],
    ['assigns the value that it has read', (value) => Object.assign(value, { a: value.a, c: 0 }), { c: 0 }, ', peek v.a', false],
    ['deletes a member', (value) => delete value.a, { a: undefined }, '', false],
    ['assigns a member named length', (value) => (value.length = 2), { length: 2 }, '', false],
    ['changes two objects', (value) => Object.assign(value, { a: ++value.b.x }), { a: 2, b: { x: 2 } }, ', peek v.b, peek v.b.x', true],
    [
      'replaces an object that it has changed',
      (value) => Object.assign(value, { b: [++value.b.x] }),
      { b: [2] },
      ', peek v.b, peek v.b.x',
      false,
    ],
    ['changes a new object', (value) => Object.assign(value, { b: { y: 1 } }).b.y++, { b: { y: 2 } }, '', false],
    ['assigns an element', (value) => (value.list[0] = 3), { list: [3, 2] }, ', peek v.list', false],
    ['appends an element', (value) => value.list.push(3), { list: [1, 2, 3] }, ', peek v.list', true],
    ['cuts off an assigned element', ({ list }) => Object.assign(list, { 1: 3, length: 1 }), { list: [1] }, ', peek v.list', true],
    ['copies an object', (value) => (value.a = value.b), { a: { x: 1 } }, ', peek v.b, whole v.b', false],
    [
      'moves an object and changes it',
      (value) => [Object.assign(value, { a: value.b }), delete value.b, Object.assign(value.a, { x: 2 })],
      { a: { x: 2 }, b: undefined },
      ', peek v.b, whole v.b',
      false,
    ],
  ])('is a patch if it %s', (_, change, after, reads, isEvident) => {
    const { get, tracker, finish, listReads } = beginEffect({ v: before })
    change(get(v))
    expect(finish()).toEqual({
      writes: {},
      operations: ['v patch'],
      changed: { v: { ...before, ...after } },
      altered: isEvident ? [v] : [],
    })
    expect([listReads(), tracker.isTouched]).toEqual([`peek v${reads}`, true])
  })

  it('lists only the length and the remaining elements of a list', () => {
    const { get, tracker, values } = beginEffect({ v: [1, 2, 3] })
    Object.assign(get(v), { 0: 4, 2: 5, length: 2 })
    expect(tracker.finish().operations.map(([, id]) => values.operationAt(id).given)).toEqual([
      [
        { path: [], length: 2 },
        { path: ['0'], set: values.terms.of(4) },
      ],
    ])
  })

  it('is dropped with an element that a shorter length cuts off', () => {
    const { get, tracker, values } = beginEffect({ v: [{ x: 1 }] })
    get(v)[0].x = 2
    get(v).length = 0
    expect(tracker.finish().operations.map(([, id]) => values.operationAt(id).given)).toEqual([[{ path: [], length: 0 }]])
  })

  it('has the same operation exactly if it makes the same changes to the same slot', () => {
    const { get, tracker, begin, values } = beginRun({ v: before, w: before })
    const operation = vi.spyOn(values, 'operation')
    const changes: (() => unknown)[] = [
      () => (get(v).a = 2),
      () => (get(w).a = 2),
      () => (get(v).a = 3),
      () => (get(v).b = 2),
      () => delete get(v).a,
      () => delete get(v).b,
      () => (get(v).list.length = 0),
      () => (get(v).list.length = 1),
    ]
    const ids = [...changes, ...changes].map((change) => {
      begin()
      tracker.write()
      change()
      return tracker.finish().operations[0]?.[1]
    })
    expect([ids, operation.mock.calls.length]).toEqual([[...changes.keys(), ...changes.keys()], changes.length])
  })

  it('belongs only to its own cell', () => {
    const { get, finish } = beginEffect({ v: { a: 1 }, w: { a: 1 } })
    get(v).a = get(w).a + 1
    expect(finish()).toEqual({ writes: {}, operations: ['v patch'], changed: { v: { a: 2 } }, altered: [] })
  })

  it('is a write if the cell was read whole', () => {
    const { get, finish } = beginEffect({ v: { a: 1 } }, { coarse: [v] })
    get(v).a = 2
    expect(finish()).toMatchObject({ writes: { v: { a: 2 } }, operations: [] })
  })

  it('is a write that reads the whole cell if it stores a value that is not JSON', () => {
    const { get, tracker, values, listReads } = beginEffect({ v: { a: 1, b: 1 } })
    get(v).a = new Set([1])
    expect(tracker.finish().writes).toEqual([[v, values.intern(v, { a: new Set([1]), b: 1 })]])
    expect(listReads()).toBe('peek v, v')
  })

  it('is visible when an ancestor is revealed, which copies only the changed objects', () => {
    const { get, tracker, values, state } = beginEffect({ v: record })
    get(v).list[1].y = 3
    expect(tracker.reveal(get(v))).toEqual({ ...record, list: [1, { y: 3 }] })
    expect(tracker.reveal(get(v).inner)).toBe((values.valueOf(v, state[v] as number) as Data).inner)
  })

  it('records a read of each draft that it has moved into a revealed one', () => {
    const { get, tracker, listReads } = beginEffect({ v: { a: 1 }, w: { b: 1 } })
    get(v).a = get(w)
    expect([tracker.reveal(get(v)), listReads()]).toEqual([{ a: { b: 1 } }, 'peek v, peek w, whole v, whole w'])
  })

  it('is rejected if it names a member of a list, or makes a cycle that is then sent', () => {
    const { get, tracker } = beginEffect({ v: record })
    expect(() => Object.assign(get(v).list, { name: 1 })).toThrow(failure('not-plain-data', 'assigns "name" of an array'))
    get(v).inner.x = get(v)
    expect(() => tracker.operate(bagSlot, 'add', get(v))).toThrow(failure('not-plain-data', 'a value contains itself'))
  })

  it('is rejected on a draft of an earlier run', () => {
    const { get, begin } = beginEffect({ v: record })
    const kept = get(v)
    begin()
    expect(() => Object.assign(kept, { n: 2 })).toThrow(failure('impure', outdatedText))
  })
})

describe('an assignment of a cell', () => {
  const assignments: [string, number, (run: Run, value: number) => void, (run: Run) => unknown][] = [
    ['a value', v, ({ tracker }, value) => tracker.set(v, value), ({ get }) => get(v)],
    ['a term', v, ({ tracker: { terms } }, value) => terms.set(v, terms.table.of(value)), ({ tracker }) => tracker.terms.get(v)],
    ['a decoded value', coded, ({ tracker }, value) => tracker.decoded.set(coded, value), ({ tracker }) => tracker.decoded.get(coded)],
  ]

  it.each(assignments)('to %s is left out only if the cell was read whole and keeps its value', (_, slot, assign, read) => {
    const countWrites = (value: number, isRead: boolean): number => {
      const run = beginEffect({}, { coarse: [v] })
      if (isRead) read(run)
      assign(run, value)
      expect([run.tracker.reads, run.tracker.isTouched]).toEqual([isRead ? [slot] : [], true])
      return run.tracker.finish().writes.length
    }
    expect([countWrites(0, false), countWrites(0, true), countWrites(1, false), countWrites(1, true)]).toEqual([1, 0, 1, 1])
  })

  it('is read back without a read of the state, and replaces the changes to its draft', () => {
    const { get, tracker, finish, listReads } = beginEffect({ v: record })
    get(v).n = 2
    tracker.set(v, null)
    tracker.set(w, 5)
    expect([get(v), get(w), finish()]).toMatchObject([null, 5, { writes: { v: null, w: 5 }, operations: [] }])
    expect(listReads()).toBe('peek v')
  })

  it('to the draft of another cell reads all of that', () => {
    const { get, tracker, finish, listReads } = beginEffect({ v: record })
    tracker.set(w, get(v))
    expect([finish().changed, listReads()]).toEqual([{ w: record }, 'peek v, whole v'])
  })

  it.each([false, true])('to a frozen argument gives the cell a copy that it may change (watching: %s)', (isWatching) => {
    const { get, tracker, finish, listReads } = beginEffect({}, { isWatching })
    tracker.set(v, tracker.wrapArguments([Object.freeze({ a: 1 })])[0])
    get(v).a++
    expect([finish().writes, listReads()]).toEqual([{ v: { a: 2 } }, ''])
  })

  it('to a frozen record reveals the drafts inside it', () => {
    const { get, tracker, listReads } = beginEffect({ w: { b: 1 } })
    tracker.set(v, Object.freeze({ a: get(w) }))
    expect([tracker.reveal(get(v)), listReads()]).toEqual([{ a: { b: 1 } }, 'peek w, whole w'])
  })

  it('to any other object keeps that object', () => {
    const { get, tracker } = beginEffect({ w: record })
    for (const value of [{}, Object.freeze(new Map()), get(w)]) {
      tracker.set(v, value)
      expect(get(v)).toBe(value)
    }
  })
})

describe('an effect', () => {
  it('holds its drafts and the objects that it has stored, and no others', () => {
    const { get, tracker } = beginEffect({ v: record })
    const [assigned, member] = [{}, {}]
    tracker.set(w, assigned)
    get(v).inner.x = member
    expect([get(v), assigned, member, {}].map((value) => tracker.holds(value))).toEqual([true, true, true, false])
  })

  it('loses its writes and objects but keeps its reads when it is rolled back', () => {
    const { get, tracker, finish, listReads } = beginEffect({ v: record, nextV: new Map() })
    const [assigned, member] = [{}, {}]
    get(v).n = member
    get(nextV).set(1, 1)
    tracker.set(w, assigned)
    tracker.decoded.set(coded, 1)
    tracker.operate(bagSlot, 'add', 1)
    tracker.rollBack()
    expect([tracker.isTouched, tracker.holds(assigned), tracker.holds(member)]).toEqual([false, false, false])
    expect([finish(), listReads()]).toEqual([{ writes: {}, operations: [], changed: {}, altered: [] }, 'peek v, peek nextV, nextV'])
  })

  it('reads the stored form of a cell as a whole, unless it only peeks at it', () => {
    const { tracker, values, listReads } = beginEffect({ v: 5, w: 6, coded: 7 })
    const results = [tracker.terms.peek?.(v), tracker.terms.get(w), tracker.decoded.get(coded)]
    expect([results, listReads()]).toEqual([[values.terms.of(5), values.terms.of(6), 7], 'w, coded'])
  })

  it('applies its operations in order, without a read', () => {
    const { tracker, finish, listReads } = beginEffect()
    tracker.operate(bagSlot, 'add', 1)
    tracker.operate(otherBag, 'add', 2)
    tracker.operate(bagSlot, 'remove', 1)
    expect(finish()).toEqual({ writes: {}, operations: ['bag add', 'other add', 'bag remove'], changed: { other: [2] }, altered: [] })
    expect([listReads(), tracker.isTouched]).toEqual(['', true])
    expect(() => tracker.operate(bagSlot, 'add', [undefined])).toThrow('bag.add(...)[0] is undefined')
  })
})

describe('a query', () => {
  it.each<[string, [slot: number, element: number][], number[], number, string]>([
    ['no operation precedes it', [], [], 1, 'query bag'],
    ['an operation concerns another element', [[bagSlot, 2]], [], 1, 'query bag'],
    ['an operation concerns another slot', [[otherBag, 1]], [], 1, 'query bag'],
    ['its slot is coarse', [], [bagSlot], 1, 'bag'],
    ['one of several operations affects it', [bagSlot, otherBag, bagSlot].map((slot, i) => [slot, i < 2 ? 1 : 2]), [], 2, 'bag'],
  ])('sees the earlier operations, and reads no more than it must, if %s', (_, added, coarse, count, reads) => {
    const { tracker, listReads } = beginEffect({ bag: [1] }, { coarse })
    for (const [slot, element] of added) tracker.operate(slot, 'add', element)
    expect([tracker.query(bagSlot, 'count', 1), listReads()]).toEqual([count, reads])
  })

  it('reports the fields of its pattern only if it is `where`', () => {
    const { tracker } = beginRun()
    tracker.query(bagSlot, 'has', { a: 1 })
    tracker.query(otherBag, 'where', { b: 1 })
    expect([...tracker.patterns]).toEqual([['b', otherBag]])
  })
})

describe('a watching run', () => {
  it('wraps each object once in a run, and no primitive or proxy', () => {
    const { get, tracker, begin, listReads } = beginRun({ v: record }, { isWatching: true })
    const given = [record, record, 1, null, get(v)]
    const wrapped: Data = tracker.wrapArguments(given)
    expect(given.map((argument, i) => argument === wrapped[i])).toEqual([false, false, true, true, true])
    expect([wrapped[0] === wrapped[1], wrapped[0].inner.x, listReads(), tracker.isWatching]).toEqual([true, 1, 'peek v', true])
    begin()
    expect((tracker.wrapArguments([record]) as Data)[0].n).toBe(1)
    expect(beginRun().tracker.wrapArguments(given)[0]).toBe(record)
  })

  it('names the argument or the collection that lacks a member', () => {
    const { tracker } = beginRun({ bag: [{}] }, { isWatching: true })
    const [[argument], [element]]: Data = [tracker.wrapArguments([{}]), tracker.query(bagSlot, 'members', null)]
    expect([argument.a, element.b]).toEqual([undefined, undefined])
    expect(listMissing(tracker)).toEqual(['argument has no "a"', 'bag.0 has no "b"'])
  })

  it('rejects a change of an argument, and remembers that of a frozen one until the next run', () => {
    const { tracker, begin } = beginRun({}, { isWatching: true })
    const hasChanged = tracker.wrapArguments([{}, Object.freeze({}), {}]).map((argument) => {
      expect(() => Object.assign(argument as object, { a: 1 })).toThrow(failure('bad-operation', 'changes an argument or an element'))
      return tracker.hasChangedConstant
    })
    begin()
    expect([...hasChanged, tracker.hasChangedConstant]).toEqual([false, true, true, false])
  })
})

describe('an object after a step', () => {
  const [one, other] = [{ x: 1 }, { x: 2 }]

  it.each<[string, object[], object[], number[]]>([
    ['it has kept its place', [one, one, other], [one, one, {}], [0, 1, -1]],
    ['it has moved', [one, other], [other, one], [1, 0]],
    ['it is a copy of one that has stayed', [other, one], [one, one], [-1, 1]],
    ['it is the first of two copies of one that has moved', [one, {}, {}], [other, one, one], [-1, 0, -1]],
  ])('is paired with the right object before it, if any, when %s', (_, before, after, origins) => {
    const { get, begin } = beginRun({ v: before, nextV: after }, { isStep: true })
    for (const order of [
      [v, nextV],
      [nextV, v],
    ]) {
      begin()
      const lists = new Map(order.map((slot) => [slot, [...get(slot)]]))
      expect(lists.get(nextV)?.map((element) => lists.get(v)?.indexOf(element))).toEqual(origins)
    }
  })

  it('needs no comparison until both sides have been read', () => {
    const { get, listReads } = beginRun({ v: one, w: one, nextV: one }, { isStep: true })
    expect([get(v) === get(w), listReads()]).toEqual([false, 'peek v, peek w'])
    expect([get(nextV) === get(v), listReads()]).toEqual([true, 'peek v, peek w, peek nextV, equals v, equals nextV'])
  })

  it('that is not JSON is the same only if its cell is unchanged', () => {
    const { get } = beginRun({ v: new Set([1]), w: new Set([1]), nextV: new Set([1]), nextW: new Set([2]) }, { isStep: true })
    expect([get(nextV) === get(v), get(nextW), get(w)]).toEqual([true, new Set([2]), new Set([1])])
  })
})

describe('two effects', () => {
  type Step = [slot: number, value: number]

  /** Compares the effects that assign each value to a cell or add it to a bag. */
  function compare(one: Step[], other: Step[]): [isIdentical: boolean, isSameOutcome: boolean, reads: string] {
    const { tracker, begin, listReads } = beginRun()
    const [first, second] = [one, other].map((steps) => {
      begin()
      tracker.write()
      for (const [slot, value] of steps)
        if (slot === bagSlot || slot === otherBag) tracker.operate(slot, 'add', value)
        else tracker.set(slot, value)
      return tracker.finish()
    }) as [RecordedEffect, RecordedEffect]
    return [isSameEffect(first, second), tracker.isSameOutcome(first, second), listReads()]
  }

  const [setV, setW, add, addOther] = [v, w, bagSlot, otherBag].map((slot) => [slot, 1]) as [Step, Step, Step, Step]

  it.each<[string, Step[], Step[], ReturnType<typeof compare>]>([
    ['the same steps', [setV, add], [setV, add], [true, true, '']],
    ['writes in another order', [setV, [w, 0]], [[w, 0], setV], [false, true, 'v, w']],
    ['operations in another order', [add, addOther], [addOther, add], [false, true, 'bag, other']],
    ['a further write that changes nothing', [], [[v, 0]], [false, true, 'v']],
    ['different values in their last write', [setV, setW], [setV, [w, 2]], [false, false, 'v, w']],
    ['different slots', [setV], [setW], [false, false, 'v']],
    ['a further operation', [setV], [setV, add], [false, false, 'v, bag']],
  ])('with %s are compared by their outcome, which reads the slots that they write', (_, one, other, expected) => {
    expect(compare(one, other)).toEqual(expected)
  })
})

/**
 * Compares ordinary code on the state with the same code on plain arrays, records and sets: for every kind of slot, in every kind of model function,
 * in the engine with and without its caches, and in the interpreter. The code runs inside `try`, so a rejection must also survive `catch`.
 */

import assert from 'node:assert'
import util from 'node:util'
import v8 from 'node:v8'
import { compileFunction } from 'node:vm'
import { enableMapSet, freeze, isDraftable, produce } from 'immer'
import _ from 'lodash'
import { isMatching, match, P } from 'ts-pattern'
import { describe, expect, it } from 'vitest'
import { isUserError } from '../core/errors.ts'
import {
  bag,
  bags,
  cell,
  cells,
  check,
  defineModel,
  fifo,
  fifos,
  type Model,
  monitor,
  network,
  program,
  set,
  sets,
  simulation,
} from './index.ts'
import { loadWithWrappers } from './language/calls/model-scope.ts'
import type { Slot } from './language/slots.ts'
import { anyReads, listReads, listWrites, recordReads, recordWrites, setReads, setWrites } from './testing/ordinary-code.ts'
import { referenceExplore } from './testing/reference.ts'
import { getSearchVerdict } from './testing/search-verdict.ts'

enableMapSet()

// biome-ignore lint/suspicious/noExplicitAny: the code under test is untyped text
type Untyped = any

interface Subject {
  readonly shape: 'list' | 'record' | 'set'
  /** The plain values that the slot has in consecutive states. */
  readonly values: readonly unknown[]
  readonly slot: (first: Untyped) => Slot<unknown, unknown>
  /** Finds the value in the slot. */
  readonly select?: (slot: Untyped) => unknown
  readonly put: (s: Untyped, value: Untyped) => void
  /** Matches the changes that this kind of slot may reject. `null`: the value is derived from the slot, so changes are not compared. */
  readonly rejects?: RegExp | null
}

const numbers = [[], [2], [1, 2, 2], [1, 2, 3]]
const triples = [
  [1, 1, 1],
  [1, 2, 1],
  [3, 2, 1],
]
const withIds = (lists: readonly (readonly number[])[]): object[][] => lists.map((list) => list.map((id) => ({ id, tags: [id] })))
const toSets = (lists: readonly (readonly unknown[])[]): Set<unknown>[] => lists.map((list) => new Set(list))
const records = [
  { id: 1, tags: [] },
  { id: 1, tags: [4] },
  { id: 2, tags: [4, 5] },
]
const assign = (s: Untyped, value: unknown): unknown => (s.x = value)
const assignEach = (s: Untyped, value: unknown[]): unknown => Object.assign(s.x, value)
const refill = (target: Untyped, value: Iterable<unknown>): void => {
  for (const old of [...target]) 'delete' in target ? target.delete(old) : 'remove' in target ? target.remove(old) : target.shift()
  for (const one of value) 'add' in target ? target.add(one) : target.push(one)
}
const whole = { put: (s: Untyped, value: Untyped) => refill(s.x, value) }
const second = { select: (x: Untyped) => x[1], put: (s: Untyped, value: Untyped) => refill(s.x[1], value) }
const resizing = /push|shift|pop|splice|length = 0|_\.(remove|pull)/
const beyondQueue = /pop|unshift|splice|reverse|sort|fill|copyWithin|\] = |= 0$|assign|Reflect.set\(x, 0, item\)$|define|one\.id|_\./
const distinct = [[], [2], [1, 2], [1, 2, 3]]

const subjects: Readonly<Record<string, Subject>> = {
  'a cell of numbers': { shape: 'list', values: numbers, slot: cell, put: assign },
  'a cell of records': { shape: 'list', values: withIds(numbers), slot: cell, put: assign },
  'a list nested in a family': {
    shape: 'list',
    values: withIds(numbers),
    slot: (list) => cells(2, { inner: { list } }),
    select: (x) => x[1].inner.list,
    put: (s, list) => Object.assign(s.x[1].inner, { list }),
  },
  'cells of numbers': { shape: 'list', values: triples, slot: (first) => cells(3, (i) => first[i]), put: assignEach, rejects: resizing },
  'cells of records': {
    shape: 'list',
    values: withIds(triples),
    slot: (first) => cells(3, (i) => first[i]),
    put: assignEach,
    rejects: resizing,
  },
  'a fifo of numbers': { shape: 'list', values: numbers, slot: fifo, ...whole, rejects: beyondQueue },
  'one of several fifos of records': { shape: 'list', values: withIds(numbers), slot: () => fifos(2), ...second, rejects: beyondQueue },
  'a bag of numbers': { shape: 'list', values: numbers, slot: bag, ...whole, rejects: /./ },
  'one of several bags of records': { shape: 'list', values: withIds(numbers), slot: () => bags(2), ...second, rejects: /./ },
  'the messages of a network': {
    shape: 'list',
    values: withIds([[], [2], [2, 2], [2, 2, 3]]),
    slot: () => network({ nodes: 2, order: 'fifo' }),
    select: (x) => x.pending(1).map(({ message }: Untyped) => message),
    put: (s, messages) => s.x.send(0, 1, messages.at(-1)),
    rejects: null,
  },
  'a cell with a record': { shape: 'record', values: records, slot: cell, put: assign },
  'a record in a family': {
    shape: 'record',
    values: records,
    slot: (first) => cells(2, first),
    select: (x) => x[1],
    put: (s, value) => (s.x[1] = value),
  },
  'a monitor': {
    shape: 'record',
    values: records,
    slot: (initial) =>
      monitor({
        name: 'last',
        initial,
        events: { note: (_old: Untyped, value: Untyped) => value },
        queries: { id: (value: Untyped) => value.id, tags: (value: Untyped) => value.tags },
      }),
    put: (s, value) => s.x.note(value),
    rejects: null,
  },
  'a set of numbers': { shape: 'set', values: toSets(distinct), slot: set, ...whole },
  'one of several sets of records': { shape: 'set', values: toSets(withIds(distinct)), slot: () => sets(2), ...second },
}

const capturedClone = await loadWithWrappers(async () => structuredClone)

const show = (value: unknown): string => util.inspect(value, { depth: null, breakLength: Number.POSITIVE_INFINITY })

/** Compiles code as a user's file, and returns a function that describes its result or its error. */
function compile(code: string, { values, select = (x) => x }: Subject): (s: Untyped) => string {
  const describe = (x: unknown): string => show(_.cloneDeep(x))
  const cache = new WeakMap<object, string>()
  let last: [unknown, string] | null = null
  const scope = {
    ...{ _, util, v8, assert, produce, freeze, isDraftable, match, isMatching, P, show },
    capturedClone,
    key: (one: Untyped) => one.id ?? one,
    memoized: _.memoize(describe),
    memoizedOnState: _.memoize((s: Untyped) => describe(select(s.x))),
    weaklyCached: (x: object) => cache.get(x) ?? cache.set(x, describe(x)).get(x),
    // As reselect does: compute again only if the input is another object.
    selector: (s: Untyped) => {
      if (last === null || last[0] !== s.x) last = [s.x, describe(select(s.x))]
      return last[1]
    },
  }
  const body = `'use strict'; return (s, x, copy, first, item) => { try { return show(${code}) } catch (error) { return error.name } }`
  const run = compileFunction(body, Object.keys(scope), { filename: '/models/user.js' })(...Object.values(scope))
  const hasRecords = show(values.at(-1)).includes('id')
  // `copy` equals the last value and `first` the second, so comparisons are true in one state and false in the others.
  return (s) => run(s, select(s.x), _.cloneDeep(values.at(-1)), _.cloneDeep(values[1]), hasRecords ? { id: 9, tags: [] } : 9)
}

function plainResults(code: string, subject: Subject): { result: string; after: unknown }[] {
  const run = compile(code, { ...subject, select: (x) => x })
  return subject.values.map((value) => {
    const s = { x: structuredClone(value) }
    return { result: run(s), after: s.x }
  })
}

/** A model that steps through the subject's values. `extend` adds actions, properties and other parts. */
function modelOf(subject: Subject, extend: (on: Untyped) => object, parts: object): Model {
  const { values, slot, put } = subject
  return defineModel({
    name: 'subject',
    about: '',
    state: () => ({ phase: cell(0), out: cell(''), x: slot(structuredClone(values[0])) }),
    actions: (on) => ({
      next: on.action({
        when: (s) => s.out === '' && s.phase < values.length - 1,
        then: (s) => void put(s, structuredClone(values[++s.phase])),
      }),
      ...extend(on),
    }),
    properties: () => ({}),
    ...parts,
  })
}

const explorers: Readonly<Record<string, (model: Model) => boolean>> = {
  cached: (model) => getSearchVerdict(check(model, { checkPurity: false })) === 'holds',
  uncached: (model) => getSearchVerdict(check(model, { checkPurity: false, memoize: false })) === 'holds',
  interpreted: (model) => Object.keys(referenceExplore(program(model)).found).length === 0,
}

const abstract = defineModel({ name: 'still', about: '', state: () => ({ n: cell(0) }), actions: () => ({}), properties: () => ({}) })

function expectPlainRead(code: string, subject: Subject): void {
  const expected = plainResults(code, subject).map(({ result }) => result)
  for (const [explorer, holds] of Object.entries(explorers)) {
    const run = compile(code, subject)
    const seen: Record<string, Set<string>> = {}
    // These functions do not read `phase`, so a read that the cache has missed shows as a missing result.
    const note = (place: string) => (s: Untyped) => {
      const result = run(s)
      // An attempt that is repeated with a native set does not count.
      if (result !== 'Error') seen[place] = (seen[place] ?? new Set()).add(result)
      return true
    }
    const model = modelOf(
      subject,
      (on) => ({
        guard: on.action({ when: (s: Untyped) => !note('guard')(s), then: () => {} }),
        over: on.action({ over: (s: Untyped) => (note('over')(s) ? [] : [0]), then: () => {} }),
      }),
      {
        initially: note('initially'),
        boundary: note('boundary'),
        done: note('done'),
        refines: { model: abstract, view: (s: Untyped) => ({ n: note('view')(s) ? 0 : 1 }) },
        properties: (on: Untyped) => ({
          state: on.always((s: Untyped) => run(s) === expected[s.phase] || run(s)),
          invariant: on.always(note('invariant')),
          step: on.step('', (before: Untyped, after: Untyped) => note('step')(before) && note('step')(after)),
          ...(explorer === 'cached' && { live: on.eventually('', note('liveness')) }),
        }),
      },
    )
    const isHolding = holds(model)
    const withEffect = modelOf(subject, (on) => ({ effect: on.action({ then: (s: Untyped) => void note('effect')(s) }) }), {})
    holds(withEffect)
    const all = new Set(expected)
    expect(seen, explorer).toEqual({
      ...Object.fromEntries(['guard', 'over', 'effect', 'boundary', 'view', 'invariant', 'step'].map((place) => [place, all])),
      ...(explorer === 'cached' && { liveness: seen['liveness']?.size === 1 ? new Set(expected.slice(0, 1)) : all }),
      initially: new Set(expected.slice(0, 1)),
      done: new Set(expected.slice(-1)),
    })
    expect(isHolding, explorer).toBe(true)
    // The purity check runs functions with other proxies, and must not reject them.
    if (explorer === 'cached') expect(check(withEffect).violations).toEqual([])
  }
}

function expectPlainWrite(code: string, subject: Subject): void {
  const { select = (x) => x, rejects } = subject
  const normal = (x: unknown): string =>
    JSON.stringify(x instanceof Set ? [...x] : x, (_name, one) =>
      _.isPlainObject(one) ? Object.fromEntries(Object.entries(one).sort()) : one,
    )
  const expected = plainResults(code, subject).map(({ result, after }, phase) => `${phase} ${result} ${normal(after)}`)
  const run = compile(code, subject)
  const model = modelOf(
    subject,
    (on) => ({ change: on.action({ when: (s: Untyped) => s.out === '', then: (s: Untyped) => (s.out = run(s)) }) }),
    {
      properties: (on: Untyped) => ({ end: on.always((s: Untyped) => s.out === '' || `${s.phase} ${s.out} ${normal(select(s.x))}`) }),
    },
  )
  try {
    for (const memoize of [true, false])
      expect(check(model, { memoize, maxViolations: 99 }).violations.map(({ message }) => message)).toEqual(expected)
  } catch (error) {
    if (!isUserError(error) || !rejects?.test(code)) throw error
    expect(error.message).toMatch(/^\/models\/user\.js:1:\d+: action change of model subject: .*; \w/)
    return
  }
  const { checkState } = simulation(program(model))
  const states = [...referenceExplore(program(model)).states.values()]
  expect(states.flatMap(checkState).map(({ message }) => message)).toEqual(expected)
}

const reads = { list: listReads, record: recordReads, set: setReads }
const writes = { list: listWrites, record: recordWrites, set: setWrites }

describe.each(Object.entries(subjects))('%s', (_name, subject) => {
  it.each([...anyReads, ...reads[subject.shape]])('reads as plain data: %s', (code) => expectPlainRead(code, subject))
  if (subject.rejects !== null)
    it.each(writes[subject.shape])('changes as plain data, or names the line: %s', (code) => expectPlainWrite(code, subject))
})

it.each([
  ['Array', Array.prototype, [...listReads, ...listWrites]],
  ['Set', Set.prototype, [...setReads, ...setWrites]],
])('the tables call every method of %s', (_name, prototype, table) => {
  const newerThanNode20 = /^(union|intersection|difference|symmetricDifference|isSubsetOf|isSupersetOf|isDisjointFrom)$/
  const text = [...anyReads, ...table].join()
  expect(Object.getOwnPropertyNames(prototype).filter((name) => !text.includes(`x.${name}`) && !newerThanNode20.test(name))).toEqual([])
})

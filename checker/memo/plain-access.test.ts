import { types } from 'node:util'
import { compileFunction } from 'node:vm'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { canonicalKey, type Json } from '../../core/json.ts'
import { bag, cell, check, defineModel, type Model } from '../index.ts'
import { copyAcrossStep } from '../language/plain/plain-copies.ts'
import { withSettings } from '../settings.ts'
import { noTerm, TermTable } from '../values/terms.ts'
import { StepCopier } from './step-copier.ts'
import { TermCopier } from './term-copier.ts'

// Few names and leaves, so that values often have equal parts.
const { value: small } = fc.letrec<{ value: Json }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(0, 1, 'a', null),
    fc.array(tie('value'), { maxLength: 3 }),
    fc
      .array(fc.tuple(fc.constantFrom('b', 'a', '10', '2', '0', '"', '__proto__', 'constructor'), tie('value')), { maxLength: 3 })
      .map((entries) => Object.fromEntries(entries)),
  ),
}))
const list = fc.array(small, { maxLength: 3 })

function objectsIn(value: unknown): object[] {
  return typeof value === 'object' && value !== null ? [value, ...Object.values(value).flatMap(objectsIn)] : []
}

describe('plain values and terms', () => {
  it('gives a value the same term whichever term it is compared with', () => {
    const terms = new TermTable()
    fc.assert(
      fc.property(small, small, (value, other) => {
        const term = terms.ofSimilar(value, terms.of(other))
        expect(canonicalKey(terms.value(term))).toBe(canonicalKey(value))
        expect([terms.ofSimilar(value, term), terms.ofSimilar(value, noTerm), terms.of(value)]).toEqual([term, term, term])
      }),
      { numRuns: 500 },
    )
  })

  it('gives no term to a value that is not plain data', () => {
    const terms = new TermTable()
    const circular: unknown[] = []
    circular.push(circular)
    const invalid = [undefined, Number.NaN, new Map(), new Array(1), Object.assign([], { a: 1 }), { [Symbol()]: 1 }, circular]
    for (const value of [...invalid, Object.create({ a: 1 })]) expect(terms.ofSimilar({ value }, terms.of({ value: [] }))).toBe(noTerm)
  })

  it('copies a term into a mutable tree, before and after its shapes are compiled', () => {
    const terms = new TermTable()
    const copier = new TermCopier(terms)
    fc.assert(
      fc.property(list, (value) => {
        const term = terms.of(value)
        for (const repeats of [1, 110]) {
          for (let i = 1; i < repeats; i++) copier.copy(term)
          copier.created = []
          const copy = copier.copy(term)
          expect(JSON.stringify(copy)).toBe(JSON.stringify(JSON.parse(canonicalKey(value))))
          expect(new Set(objectsIn(copy)).size).toBe(objectsIn(value).length)
          expect(copier.created.filter(Object.isExtensible).length).toBe(objectsIn(value).length)
        }
      }),
    )
  })

  it('shares the same objects across a step as the interpreter', () => {
    const terms = new TermTable()
    const copier = new TermCopier(terms)
    const steps = new StepCopier(terms, copier)
    const sharing = (before: unknown, after: unknown): number[] => objectsIn(after).map((part) => objectsIn(before).indexOf(part))
    // JavaScript enumerates "2" before "10", unlike a term, so the two could pair different duplicates.
    const withoutIndexes = list.filter((value) => !JSON.stringify(value).includes('"10"'))
    fc.assert(
      fc.property(withoutIndexes, withoutIndexes, (one, other) => {
        const [from, to] = [terms.of(one), terms.of([...other, ...one.toReversed()])]
        const before = copier.copy(from)
        steps.begin()
        steps.displace(before, from, to)
        const after = steps.copy(before, from, to)
        const [[oldValue], [newValue]] = copyAcrossStep([terms.value(from)], [terms.value(to)])
        expect(JSON.stringify(after)).toBe(JSON.stringify(newValue))
        expect(sharing(before, after)).toEqual(sharing(oldValue, newValue))
      }),
      { numRuns: 300 },
    )
  })
})

// biome-ignore lint/suspicious/noExplicitAny: the code under test is untyped text
type Untyped = any

describe('a direct call', () => {
  const frozen = Object.freeze({ n: 5, list: Object.freeze([1]) })
  /** Compiles the body of a function in sloppy mode. */
  const compile = (body: string): Untyped =>
    compileFunction(`return (s, x) => { ${body} }`, ['frozen'], { filename: '/models/user.js' })(frozen)

  function modelOf(action: object, properties: (on: Untyped) => object = () => ({})): Model {
    return defineModel({
      name: 'subject',
      about: '',
      state: () => ({ a: cell({ n: 0, list: [{ id: 1 }, { id: 2 }] }), b: cell<unknown>(null), sent: bag() }),
      actions: (on: Untyped) => ({ step: on.action({ when: (s: Untyped) => s.b === null, then: () => {}, ...action }) }),
      properties: (on: Untyped) => ({ end: on.always((s: Untyped) => s.b === null || JSON.stringify(s)), ...properties(on) }),
    })
  }

  function outcomeOf(model: Model, tier: 'cached' | 'direct'): string[] {
    try {
      return check(model, withSettings({ tier }, { checkPurity: false, maxViolations: 9 })).violations.map(({ message }) => message)
    } catch (error) {
      return [(error as Error).message]
    }
  }

  it('receives cells without proxies', () => {
    const seen = new Set<boolean>()
    const note = (s: Untyped): boolean => seen.add(types.isProxy(s.a)).size > 0
    outcomeOf(modelOf({ when: note, then: note }), 'direct')
    // The trace of the violation is built with the tracker.
    expect([...seen][0]).toBe(false)
  })

  it.each([
    ['s.a.n = 1', /changes a in place/],
    ['s.a.list.reverse()', /changes a in place/],
    ['s.a.list.pop()', /changes a in place/],
    ['delete s.a.n', /changes a in place/],
    ['s.a.list[1].more = 1', /changes a in place/],
    ['Reflect.set(s.a, "n", 1)', /changes a in place/],
    ['s.b = 1', /assigns b/],
    ['s.sent.add(1)', /calls add on sent/],
    ['s.c', /unknown slot "c"/],
  ])('reports the mistake of a guard with its line: %s', (code, message) => {
    const model = modelOf({ when: compile(`${code}; return false`) })
    expect(outcomeOf(model, 'direct')).toEqual([expect.stringMatching(message)])
    expect(outcomeOf(model, 'direct')).toEqual(outcomeOf(model, 'cached'))
  })

  it.each([
    ['s.b = s.a; s.b.n++', /"a":\{"list".*"n":1\},"b":\{.*"n":1\}/],
    ['s.b = frozen; s.b.list.push(2)', /"b":\{"list":\[1,2\],"n":5\}/],
    ['s.b = 1; s.sent.add(s.a.list[0]); s.a.list[0].id = 7', /"id":7.*"sent":\[\{"id":1\}\]/],
    ['s.a.z = 1; s.a.c = 2; s.b = Object.keys(s.a).join()', /"b":"list,n,z,c"/],
    ['s.sent.add({ id: 1 }); s.b = s.sent.count(s.a.list[0])', /"b":1/],
    ['s.b = 1; s.a.list[null] = 1', /assigns "null" of an array/],
    ['s.b = 1; s.a.list[3] = 1', /,null,1\]/],
    ['s.b = new WeakMap()', /b is an instance of WeakMap/],
    ['s.b = 1; s.a.self = s.a', /contains itself/],
  ])('gives the same outcome as the cache for the effect %s', (code, outcome) => {
    const model = modelOf({ then: compile(code) })
    expect(outcomeOf(model, 'direct')).toEqual([expect.stringMatching(outcome)])
    expect(outcomeOf(model, 'direct')).toEqual(outcomeOf(model, 'cached'))
  })

  it('passes an argument that is part of a cell as that part', () => {
    const model = modelOf({ over: (s: Untyped) => s.a.list.slice(1), then: compile('x.id = 9; s.b = s.a.list.indexOf(x)') })
    expect(outcomeOf(model, 'direct')).toEqual([expect.stringMatching(/\{"id":1\},\{"id":9\}.*"b":1/)])
  })

  it('reports a step property that changes the state after the step', () => {
    const model = modelOf({ then: compile('s.a.n = 1') }, (on) => ({ bad: on.step('', compile('x.a.n = 2; return true')) }))
    expect(outcomeOf(model, 'direct')).toEqual([expect.stringMatching(/changes a after the step in place/)])
  })

  it('gives an unchanged cell new objects in another state', () => {
    const first = new WeakMap<object, unknown>()
    const isFresh = (s: Untyped): boolean => (first.has(s.a) ? first : first.set(s.a, s.sent.size)).get(s.a) === s.sent.size
    const add = { when: (s: Untyped) => s.sent.size < 3, then: (s: Untyped) => s.sent.add(1) }
    const model = modelOf(add, (on) => ({ fresh: on.always(isFresh) }))
    expect(outcomeOf(model, 'direct')).toEqual([])
  })
})

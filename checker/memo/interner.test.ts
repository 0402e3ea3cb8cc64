import fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { canonicalKey, type Json } from '../../core/json.ts'
import { TermTable } from '../values/terms.ts'
import { CollectionInterner, DecodedInterner, PlainInterner, TermInterner } from './interner.ts'
import { TermPatch } from './patches.ts'

const value = fc.jsonValue({ maxDepth: 2 }).map((each) => each as Json)

describe('an interner', () => {
  it('assigns IDs in order of first appearance, and the same ID to equal values', () => {
    fc.assert(
      fc.property(fc.array(value), (values) => {
        const interner = new PlainInterner()
        const keys = new Map<string, number>()
        for (const each of values) {
          const key = canonicalKey(each)
          if (!keys.has(key)) keys.set(key, keys.size)
          expect(interner.idOf(each)).toBe(keys.get(key))
        }
        expect(interner.size).toBe(keys.size)
        for (const [key, id] of keys) expect(canonicalKey(interner.value(id))).toBe(key)
      }),
    )
  })

  it('returns the first of equal values, frozen', () => {
    const interner = new PlainInterner()
    const first = { a: 1, b: [2] }
    interner.idOf(first)
    interner.idOf({ b: [2], a: 1 })
    expect(interner.value(0)).toBe(first)
    expect(Object.isFrozen(first.b)).toBe(true)
  })

  it('recognizes an object that it has retained without inspecting it again', () => {
    const interner = new PlainInterner()
    const reveal = vi.fn(() => undefined)
    interner.idOf(0)
    const retained = interner.value(interner.idOf({ a: [1] }))
    expect([interner.idOf(retained, 'n', reveal), reveal.mock.calls]).toEqual([1, []])
  })

  it('assigns no ID to a value that it rejects', () => {
    const interner = new PlainInterner()
    expect(() => interner.idOf([1, undefined], 'n')).toThrow('n[1] is undefined')
    expect(() => interner.idOf([undefined])).toThrow('value[0] is undefined')
    expect(interner.size).toBe(0)
    expect(interner.idOf(null)).toBe(0)
  })
})

it('CollectionInterner assigns the same IDs as PlainInterner and returns frozen lists', () => {
  // More than ten elements, so that the IDs 1 and 2 could be confused with 12.
  const element = fc.oneof(fc.nat(12), fc.constantFrom('1', '1,2', null, [], [1], { a: 1, b: 2 }, { b: 2, a: 1 }))
  fc.assert(
    fc.property(fc.array(fc.array(element, { maxLength: 2 }), { minLength: 100, maxLength: 200 }), (lists) => {
      const [collections, plain] = [new CollectionInterner(new PlainInterner()), new PlainInterner()]
      expect(lists.map((list) => collections.idOf(list))).toEqual(lists.map((list) => plain.idOf(list)))
      const values = Array.from({ length: collections.size }, (_, id) => collections.value(id))
      expect(JSON.stringify(values)).toBe(JSON.stringify(plain.values))
      expect(values.flatMap((list) => [list, ...(list as Json[])]).every(Object.isFrozen)).toBe(true)
    }),
  )
})

it('gives decoded values dense IDs, and encodes them again', () => {
  const terms = new TermTable()
  const interner = new DecodedInterner({ decode: Number, encode: String }, terms)
  expect([interner.idOf('7'), interner.idOfDecoded(8), interner.idOfDecoded(7), interner.idOfDecoded(-0)]).toEqual([0, 1, 0, 2])
  expect([interner.value(0), interner.termOf(1), interner.values, interner.size]).toEqual(['7', terms.of('8'), [7, 8, 0], 3])
})

it('gives a value of a cell the same ID as data, as a term, by derivation and by a patch', () => {
  const terms = new TermTable()
  const interner = new TermInterner(terms, 'slot')
  expect([interner.idOf({ a: 1 }), interner.idOf({ a: 2 }), interner.idOfDerived({ b: [3] }, 0, 'n'), interner.size]).toEqual([0, 1, 2, 3])
  const patch = new TermPatch(terms, [{ path: ['a'], set: terms.of(2) }])
  expect([interner.idOfTerm(terms.of({ a: 2 })), interner.idOfDerived({ a: 2 }, 0, 'n'), interner.patched(0, patch)]).toEqual([1, 1, 1])
  expect([interner.value(2), interner.termOf(2)]).toEqual([{ b: [3] }, terms.of({ b: [3] })])
  expect(() => interner.idOfDerived({ a: new WeakMap() }, 0, 'n')).toThrow('n.a is')
})

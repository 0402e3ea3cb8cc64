import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { canonicalKey, type Json } from '../../core/json.ts'
import { TermTable } from '../values/terms.ts'
import { CollectionInterner, DecodedInterner, PlainInterner } from './interner.ts'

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

  it('assigns no ID to a value that it rejects', () => {
    const interner = new PlainInterner()
    expect(() => interner.idOf([1, undefined], 'n')).toThrow('n[1] is undefined')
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
  const interner = new DecodedInterner({ decode: Number, encode: String }, new TermTable())
  expect([interner.idOf('7'), interner.idOfDecoded(8), interner.idOfDecoded(7)]).toEqual([0, 1, 0])
  expect([interner.value(0), interner.value(1)]).toEqual(['7', '8'])
})

import fc from 'fast-check'
import { expect, it } from 'vitest'
import { cells, check, defineModel } from '../index.ts'
import { familyMethods } from './family-methods.ts'

/** What a method gives or throws, and which members it has read, in their order. */
function called(isQuick: boolean, values: readonly unknown[], name: string, args: (log: unknown[]) => unknown[]): unknown {
  const log: unknown[] = []
  const readers = values.map((value, index) => () => {
    log.push(index)
    return value
  })
  const family = Object.create(isQuick ? familyMethods(readers) : Array.prototype, { length: { value: values.length } })
  for (const [index, get] of readers.entries()) Object.defineProperty(family, index, { get })
  try {
    return { result: family[name](...args(log)), log }
  } catch (error) {
    return { error: `${error}`, log }
  }
}

const value = fc.constantFrom(0, -0, 1, Number.NaN, 'a', null, undefined)

it.each(['every', 'some', 'findIndex', 'map'])('%s reads and gives what that of arrays does', (name) => {
  fc.assert(
    fc.property(fc.array(value), value, (values, wanted) => {
      const visiting = (log: unknown[]) => [
        function (this: unknown, member: unknown, index: number, family: unknown[]) {
          log.push([this, member, index, family.length])
          return member !== wanted
        },
        'self',
      ]
      for (const args of [visiting, () => [wanted]]) expect(called(true, values, name, args)).toEqual(called(false, values, name, args))
    }),
  )
})

it.each(['indexOf', 'includes'])('%s reads and gives what that of arrays does', (name) => {
  fc.assert(
    fc.property(fc.array(value), value, fc.option(fc.integer({ min: -5, max: 5 }), { nil: undefined, freq: 2 }), (values, ...args) => {
      expect(called(true, values, name, () => args)).toEqual(called(false, values, name, () => args))
    }),
  )
})

it('counts the members of which something is true', () => {
  const test = (member: number, index: number) => member > index
  expect(called(true, [3, 0, 5], 'count', () => [test])).toEqual({ result: 2, log: [0, 1, 2] })
})

it('gives the members of a family of families as an index does', () => {
  const grid = defineModel({
    name: 'grid',
    about: 'Two rows of cells',
    state: () => ({ rows: { ...cells(2, [0]), members: [cells(2, 0), cells(2, 1)] } }),
    actions: (on) => ({ wait: on.action({ then: () => {} }) }),
    properties: (is) => ({ same: is.always((s) => s.rows.every((row, index) => row === s.rows[index])) }),
  })
  expect(check(grid).verdict).toBe('holds')
})

import { expect, it } from 'vitest'
import { cell, defineModel, type Json, program, simulation } from '../../checker/index.ts'
import { diff } from './diff.ts'
import { listVisibleSlots } from './internal-state.ts'
import { literal } from './literal.ts'
import { expandReferences, removeTags } from './tagged-values.ts'
import { textOf } from './words.ts'

/** Returns a field `x` as it is stored, and as it is drawn. */
function encode(create: () => unknown): { stored: Json; drawn: Json } {
  const instance = program(
    defineModel({ name: 'm', about: '', state: () => ({ x: create() }), actions: () => ({}), properties: () => ({}) }),
  )
  const [state = []] = simulation(instance).initialStates()
  return { stored: state[0] as Json, drawn: listVisibleSlots(instance, state)[0]?.value as Json }
}

class Ring {
  next: Ring = this
}

it.each<[string, () => unknown]>([
  ['[undefined, "undefined", -Infinity, 3n]', () => [undefined, 'undefined', Number.NEGATIVE_INFINITY, 3n]],
  ['Date(1970-01-01T00:00:00.005Z)', () => new Date(5)],
  ['Map {a → Set {1}}', () => cell(new Map([['a', new Set([1])]]))],
  ['{b: [1], "~set": [], a: 0}', () => ({ b: Object.freeze([1]), '~set': [], a: 0 })],
  ['{"~map": 1}', () => cell({ '~map': 1 })],
  ['Ring {next: <same as x>}', () => new Ring()],
])('formats %s', (text, create) => expect(literal(encode(create).drawn)).toBe(text))

it.each<[object, string[]]>([
  [{ second: 2, first: 1 }, ['x (key order): [first, second] → [second, first]']],
  [{ second: 5, third: 3 }, ['x[first]: 1 → null', 'x[second]: 2 → 5', 'x[third]: null → 3']],
])('lists the changes of a map that becomes %j', (entries, expected) => {
  const encodeMap = (record: object): Json => encode(() => new Map(Object.entries(record))).drawn
  const changes = diff(encodeMap({ first: 1, second: 2 }), encodeMap(entries), 'x')
  expect(changes.map(({ path, before, after }) => `${path}: ${textOf(before)} → ${textOf(after)}`)).toEqual(expected)
})

it('copies shared objects, but not around a cycle', () => {
  const { stored } = encode(() => new Array(2).fill(new Ring()))
  expect(removeTags(expandReferences(stored, [stored]))).toEqual([{ next: null }, { next: null }])
})

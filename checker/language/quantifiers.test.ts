import { expect, it } from 'vitest'
import { bag, cells, check, defineModel, everyOf } from '../index.ts'

it('everyOf returns the message of the first failing element, which every() treats as true', () => {
  const model = defineModel({
    name: 'ages',
    about: '',
    state: () => ({ age: cells(3, (i) => 10 * i), jobs: bag<string>() }),
    actions: () => ({}),
    properties: (on) => ({
      young: on.always((s) => everyOf(s.age, (age, i) => age < 10 || `${i} is ${age}`)),
      hidden: on.always((s) => s.age.every((age, i) => age < 10 || `${i} is ${age}`)),
      small: on.always((s) => everyOf(s.age, (age) => age < 30)),
      plain: on.always('all are older', (s) => everyOf(s.age, (age) => age > 0)),
      none: on.always((s) => everyOf(s.jobs, () => false)),
    }),
  })
  const { properties } = check(model, { maxViolations: 9 })
  const messages = Object.fromEntries(Object.entries(properties).map(([name, { message }]) => [name, message]))
  expect(messages).toEqual({ young: '1 is 10', hidden: null, small: null, plain: 'does not hold: all are older', none: null })
})

import { expect, it } from 'vitest'
import { check, defineModel, type Json, processes } from '../index.ts'

it('refuses a local of a process that nests without bound', () => {
  const model = defineModel({
    name: 'list',
    about: 'A process prepends to a linked list',
    state: () => ({ p: processes(1, { list: null as Json }) }),
    actions: (on) => ({
      ...on.steps('p', {
        push(_, me) {
          me.list = { next: me.list }
          return 'push'
        },
      }),
    }),
    properties: (on) => ({ exists: on.always('the list exists', (s) => s.p[0]?.list !== undefined) }),
  })
  expect(() => check(model, { maxStates: 1000 })).toThrow(/\bp\b.* is nested more than 500 levels deep/)
})

/** Very long traces must not overflow the call stack. */
import { expect, it } from 'vitest'
import { cell, check, defineModel } from '../index.ts'

it.each(['bfs', 'dfs'] as const)('%s builds a counterexample of 100,001 steps', (strategy) => {
  const end = 100_001
  const counter = defineModel({
    name: 'counter',
    about: '',
    state: () => ({ n: cell(0) }),
    actions: (on) => ({
      count: on.action({
        when: (s) => s.n < end,
        then: (s) => {
          s.n += 1
        },
      }),
    }),
    properties: (on) => ({ few: on.always((s) => s.n < end) }),
  })
  expect(check(counter, { strategy }).violations[0]?.trace.steps).toHaveLength(end)
})

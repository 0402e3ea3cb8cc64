import { check } from 'counterpoint'
import { expect, it } from 'vitest'
import model from './model.ts'

it('shows stale results if it accepts any answer', () => {
  const [violation] = check(model, { bugs: ['any-answer'] }).violations
  expect(violation?.trace.steps.map(({ action, args }) => `${action} ${args}`)).toEqual(['type cat', 'type car', 'answer cat'])
})

it('shows only current results after the fix', () => {
  expect(check(model)).toMatchObject({ verdict: 'holds', warnings: [] })
})

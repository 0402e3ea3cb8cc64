import { assertHolds } from 'counterpoint/assert'
import { expect, it } from 'vitest'
import model from './model.ts'

it('shows stale results if it accepts any answer', () => {
  expect(() => assertHolds(model, { bugs: ['any-answer'] })).toThrow(/type\W+cat.*type\W+car.*answer\W+cat/s)
})

it('shows only current results after the fix', () => {
  assertHolds(model, { failOnWarning: true })
})

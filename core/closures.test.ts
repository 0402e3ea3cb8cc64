import { expect, it } from 'vitest'
import { readVariables } from './closures.ts'

it('reads the variables around a function, although one is not yet initialized', () => {
  const early = [1]
  const read = () => [early, late]
  const variables = readVariables(read)
  const late = [2]
  expect([variables.early, variables.late]).toEqual([[1], undefined])
})

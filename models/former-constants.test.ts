import { expect, it } from 'vitest'
import { program } from '../checker/index.ts'
import { migrateConstants, toFormerConstants } from './former-constants.ts'
import { stores } from './stores/stores.ts'
import { transactions } from './transactions/transactions.ts'

it.each([stores, transactions])('the stored constants of $name get their current names and values', (model) => {
  const { constants } = program(model)
  const former = toFormerConstants(model.name, constants)
  expect(former).not.toEqual(constants)
  expect(migrateConstants(model.name, former, true)).toEqual(constants)
  for (const isBundled of [true, false]) expect(migrateConstants(model.name, { ...former, ...constants }, isBundled)).toEqual(constants)
})

it("a user's model keeps a constant that a bundled model of the same name has renamed", () => {
  expect(migrateConstants('stores', { clients: 2 }, false)).toEqual({ clients: 2 })
})

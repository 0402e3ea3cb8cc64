/** Uses `toSatisfy` with a level. It must pass with every supported version of Vitest, and compile from version 3. */
import 'counterpoint/vitest'
import { recorder } from 'counterpoint/histories'
import { register } from 'counterpoint/properties'
import { expect, test } from 'vitest'

test('toSatisfy accepts a level or a predicate', async () => {
  const record = recorder()
  const client = record.client()
  await client.call('write', 1, () => null)
  await client.call('read', null, () => 1)
  expect(record).toSatisfy('sequential', register)
  expect(1).toSatisfy((value) => value === 1)
})

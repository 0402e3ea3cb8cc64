import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { program } from '../../checker/index.ts'
import { models, raft } from '../../models/index.ts'
import { isSameDefinition } from './identity.ts'

const released: Record<string, string> = JSON.parse(
  readFileSync(new URL('../../released/0.4.0/model-digests.json', import.meta.url), 'utf8'),
)

it.each(models)('continues a checkpoint of $name from 0.4.0, because new instances follow the released ones', (model) => {
  expect(isSameDefinition(program(model), released[model.name] as string)).toBe(true)
})

it('restarts a checkpoint if the declared count of a released instance has changed', () => {
  const instances = raft.instances.map((instance, i) => (i === 0 ? { ...instance, distinct: 1 } : instance))
  expect(isSameDefinition(program({ ...raft, instances }), released['raft'] as string)).toBe(false)
})

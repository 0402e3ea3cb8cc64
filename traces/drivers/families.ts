import { badOption } from '../../core/errors.ts'
import { cacheFamily } from './chubby/cache.ts'
import { cellFamily } from './chubby/cell.ts'
import { lockFamily } from './chubby/lock.ts'
import { clusterModelName } from './cluster.ts'
import { dynamoFamily } from './dynamo/family.ts'
import type { ProtocolFamily } from './family.ts'
import { raftFamily } from './raft/family.ts'

export const families: readonly ProtocolFamily[] = [raftFamily, dynamoFamily, lockFamily, cacheFamily, cellFamily]

/**
 * Returns the family of a bundled model, or of a model of real nodes.
 * @throws UserError `bad-option` if there is none
 */
export function familyOf(model: string): ProtocolFamily {
  const family = families.find(({ name, models }) => models.includes(model) || clusterModelName(name) === model)
  if (family !== undefined) return family
  const supported = families.flatMap(({ models }) => models).join(', ')
  throw badOption(
    `node drivers support the models ${supported}, not ${model}; for other models, use an implementation driver with fuzz or replay`,
  )
}

import { expect, it } from 'vitest'
import { check, type Model } from '../../checker/index.ts'
import { getSearchVerdict } from '../../checker/testing/search-verdict.ts'
import { stores } from './stores.ts'

/** Counts the settings by CAP class during a partition: C if linearizable, A if every server still serves, and '' if neither. */
function countCapClasses(model: Model): Record<string, number> {
  const counts: Record<string, number> = {}
  const holds = (constants: object, property: string): boolean =>
    getSearchVerdict(check(model, { constants: { ...constants, fault: 'cut' }, properties: [property] })) === 'holds'
  for (const replication of ['async', 'both', 'sync'])
    for (const failover of ['none', 'alone', 'elected', 'fenced', 'peers'])
      for (const reads of ['leader', 'any', 'quorum'])
        for (const sloppyQuorum of [false, true]) {
          const setting = { replication, failover, reads, sloppyQuorum }
          const isConsistent = holds({ ...setting, workload: 'write-two-reads' }, 'linearizable')
          const isAvailable = holds({ ...setting, workload: 'write' }, 'available')
          const capClass = `${isConsistent ? 'C' : ''}${isAvailable ? 'A' : ''}`
          counts[capClass] = (counts[capClass] ?? 0) + 1
        }
  return counts
}

it('no setting is both consistent and available during a partition (the CAP theorem)', () => {
  expect(countCapClasses(stores)).toEqual({ '': 67, C: 10, A: 13 })
})

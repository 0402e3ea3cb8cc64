import { checkCluster } from 'counterpoint/cluster'
import { expect, test } from 'vitest'
import cluster from './comments-cluster.mjs'

const timeout = 600_000

test('a user misses her own comment', { timeout }, async ({ signal }) => {
  const consistency = { ...cluster.consistency, levels: ['read-your-writes'] as const }
  await expect(checkCluster({ ...cluster, consistency, signal })).rejects.toThrow(/replica-\d lacked commit/)
})

test('a failover loses a comment', { timeout }, async ({ signal }) => {
  const consistency = { ...cluster.consistency, levels: ['no-lost-writes'] as const }
  await expect(checkCluster({ ...cluster, consistency, faults: ['failover'], signal })).rejects.toThrow(/lost \d+ acknowledged commit/)
})

import { checkCluster } from 'counterpoint/cluster'
import { expect, test } from 'vitest'
import { defineDeployment } from './deployment.ts'

test('a deployment loses a record if the service flushes before it has closed', { timeout: 600_000 }, async ({ signal }) => {
  await expect(checkCluster({ ...defineDeployment(false), runs: 400, signal })).rejects.toThrow(/noRecordLost is violated.*SIGTERM/s)
})

test('a deployment loses no record if the service flushes last', { timeout: 600_000 }, async ({ signal }) => {
  expect(await checkCluster({ ...defineDeployment(true), runs: 400, signal })).toMatchObject({ untested: [], warnings: [] })
})

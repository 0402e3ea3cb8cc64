import { checkCluster } from 'counterpoint/cluster'
import { growOnlySet } from 'counterpoint/histories'
import { expect, test } from 'vitest'
import { Replica } from './replica.ts'

function checkReplicas(resendsAfterRestart: boolean, signal: AbortSignal) {
  return checkCluster({
    start: (context) => new Replica(context, { resendsAfterRestart }),
    calls: { add: (node, uniqueValue) => node.add(uniqueValue), read: (node) => node.items() },
    consistency: { spec: growOnlySet, levels: ['eventual'] },
    runs: 200,
    signal,
  })
}

test('replicas diverge if a restart forgets what to resend', { timeout: 60_000 }, async ({ signal }) => {
  await expect(checkReplicas(false, signal)).rejects.toThrow(/eventual is violated: lost write.*It takes 1 call and 1 fault/s)
})

test('replicas converge if they resend after a restart', { timeout: 60_000 }, async ({ signal }) => {
  expect(await checkReplicas(true, signal)).toMatchObject({ untested: [], warnings: [] })
})

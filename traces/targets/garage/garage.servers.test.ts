/** Replays traces of stale reads and siblings on Garage. */
import { delimiter, dirname } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { dynamo } from '../../../models/index.ts'
import { GarageCluster } from '../../../servers/garage/garage-cluster.ts'
import { garageProgram } from '../../../servers/garage/garage-node.ts'
import { addedProgram, addedRemedy } from '../../../servers/testing/added-servers.ts'
import { fuzz } from '../../fuzz/fuzz.ts'
import { openInSandbox } from '../../replay/target.ts'
import { repeats } from '../../replay/testing/repeats.ts'
import { checkAndReplay } from '../../replay/testing/replay-command.ts'
import { GarageAdapter } from './garage-adapter.ts'
import { garageTarget } from './garage-target.ts'

const program = garageProgram() ?? addedProgram('garage', 'garage')

describe.skipIf(program === null)(`Garage${program === null ? ` (skipped: ${addedRemedy})` : ''}`, { repeats }, () => {
  beforeAll(() => void vi.stubEnv('PATH', [process.env['PATH'], dirname(program ?? '')].join(delimiter)))
  afterAll(() => void vi.unstubAllEnvs())

  const asInTrace = 'as in the trace'
  const ownWrite = 'nodes=2 N=2 R=1 W=1 writes=2 context=true readers=0 check=sessions --property readYourWrites'

  it.concurrent.each([
    ['R=1 check=freshness', 'degraded', /^reproduced: regular violated: 1 acknowledged, client 1 read null$/],
    ['R=1 check=freshness', 'consistent', /^prevented: client 1: read from \d: error 503: no quorum of 2$/],
    [ownWrite, 'dangerous', /^reproduced: read-your-writes violated/],
    [ownWrite, 'consistent', /^prevented: client 0: write 1 to \d: error 503: no quorum of 2$/],
    ['reads=2', asInTrace, /^reproduced: linearizable violated: .* client 1 read 1, client 1 read null$/],
    ['reads=2', 'last writer wins', /^inconclusive: an S3 write first reads 2 replicas/],
    ['--bug siblings-dropped', 'last writer wins', /^reproduced: durability violated: acknowledged write 1 is lost/],
    ['--bug siblings-dropped', asInTrace, /^prevented: .* observed 1 and 2, but the model predicts 2$/],
    ['--bug clock-without-dot', asInTrace, /^prevented: .* observed 1 and 2, but the model predicts 2$/],
    ['--bug clock-truncated', asInTrace, /^prevented: .* observed 2, but the model predicts 1 and 2$/],
  ])('replays %s at the level %s', async (check, level, expected) => {
    expect(await checkAndReplay(`dynamo ${check}`, '--on', 'garage', '--level', level)).toMatch(expected)
  })

  it.concurrent('reports no result once anti-entropy has run', async ({ expect, onTestFinished }) => {
    const { adapter, close } = await openInSandbox('garage', {}, async (resources) => {
      const cluster = await GarageCluster.start(resources, { program: program ?? '', replicas: 2, mode: 'dangerous' })
      await cluster.runOn([0], async (node) => {
        const response = await node.request('s3', 'key', { body: '1', context: null })
        // Garage updates its Merkle tree in the background, so the first round may find nothing to send.
        const repair = (): Promise<unknown> => node.callAdmin('LaunchRepairOperation?node=self', { repairType: 'tables' })
        await expect.poll(() => repair().then(() => cluster.hasRunAntiEntropy())).toBe(true)
        return response
      })
      return { adapter: new GarageAdapter(cluster, 's3', 'dangerous'), where: '' }
    })
    onTestFinished(close)
    const argument = { write: null, replicas: [1], isPending: false }
    await expect(adapter.step({ kind: 'operation', actor: 'client', operation: 'read', argument })).rejects.toThrow('anti-entropy')
    expect(await adapter.reset?.()).toBe(false)
  })

  it.concurrent('returns the siblings that the model predicts on random walks', async () => {
    const { verdict, runs } = await fuzz(dynamo, garageTarget, { runs: 3, constants: { versions: 'vector', writers: 2, context: true } })
    expect([verdict, runs.prevented]).toEqual(['conforms', 0])
    expect(runs.conforming).toBeGreaterThan(0)
  })
})

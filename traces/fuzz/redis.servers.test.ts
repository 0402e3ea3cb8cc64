/** Fuzzes the Redis targets with random walks. */
import { describe, expect, it } from 'vitest'
import { chubby, dynamo } from '../../models/index.ts'
import { targetNamed } from '../targets/targets.ts'
import { fuzz } from './fuzz.ts'

const missing = targetNamed('redis-quorum').missing()

describe.skipIf(missing !== null)(`walks on Redis${missing === null ? '' : ` (skipped: ${missing})`}`, () => {
  it('conform to the dynamo model on the quorum coordinator', async () => {
    const { verdict, actions } = await fuzz(dynamo, targetNamed('redis-quorum'), { runs: 5, steps: 12, constants: { reads: 2 } })
    expect(verdict).toBe('conforms')
    expect(actions['receive']).toBeGreaterThan(0)
  })

  it('are prevented if the coordinator uses a larger read quorum than the model', async () => {
    const constants = { reads: 2, R: 1, W: 1 }
    const { runs } = await fuzz(dynamo, targetNamed('redis-quorum'), { runs: 10, steps: 12, constants, level: 'R + W > N' })
    expect(runs.prevented).toBeGreaterThan(0)
  })

  it('conform to the chubby model on a Redis lock', async () => {
    const options = { runs: 5, steps: 20, constants: { isHeld: true, instantDelivery: true } }
    const { verdict, actions } = await fuzz(chubby, targetNamed('redis-lock'), options)
    expect(verdict).toBe('conforms')
    expect(actions['arrive']).toBeGreaterThan(0)
  })
})

/** Replays traces of late lock holders on Consul. */
import { delimiter, dirname } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { chubby } from '../../../models/index.ts'
import { consulProgram } from '../../../servers/consul/consul-server.ts'
import { addedProgram, addedRemedy } from '../../../servers/testing/added-servers.ts'
import { fuzz } from '../../fuzz/fuzz.ts'
import { repeats } from '../../replay/testing/repeats.ts'
import { checkAndReplay } from '../../replay/testing/replay-command.ts'
import { consulTarget } from './consul-target.ts'

const program = consulProgram() ?? addedProgram('consul', 'consul')

describe.skipIf(program === null)(`Consul${program === null ? ` (skipped: ${addedRemedy})` : ''}`, { repeats }, () => {
  beforeAll(() => void vi.stubEnv('PATH', [process.env['PATH'], dirname(program ?? '')].join(delimiter)))
  afterAll(() => void vi.unstubAllEnvs())

  const lateUse = /^reproduced: fenced-lock violated: .* holder 2, then by client 0 as holder 1$/
  const fenced = /^prevented: client 0: use the resource: error FENCED: the session of sequencer 1 /
  const shortDelay = 'lease=2 resource=trusts latency=4 lockDelay=1 instantDelivery=true deaths=1 isHeld=true'

  it.each([
    ['--bug no-lock-delay', 'unfenced', lateUse],
    ['--bug no-lock-delay', 'lock delay', /^prevented: client 1: acquire the lock: waits for the lock delay$/],
    ['--bug no-lock-delay', 'fenced', fenced],
    ['--bug no-sequencer-check', 'unfenced', lateUse],
    ['--bug no-sequencer-check', 'lock delay', lateUse],
    ['--bug no-sequencer-check', 'fenced', fenced],
    [shortDelay, 'lock delay', lateUse],
  ])('replays %s at the level %s', async (check, level, expected) => {
    expect(await checkAndReplay(`chubby ${check} --property ordered`, '--on', 'consul', '--level', level)).toMatch(expected)
  })

  it.each(consulTarget.levels)('has two holders at the level %s if a client measures its lease from the reply', async (level) => {
    const result = await checkAndReplay('chubby --bug lease-from-receipt --property exclusive', '--on', 'consul', '--level', level)
    expect(result).toMatch(/^reproduced: mutex violated/)
  })

  it('conforms on random walks of the model', async () => {
    const { verdict, runs, actions } = await fuzz(chubby, consulTarget, {
      runs: 10,
      steps: 30,
      constants: { isHeld: true, instantDelivery: true },
    })
    expect([verdict, runs.conforming]).toEqual(['conforms', 10])
    expect(actions['release']).toBeGreaterThan(0)
  })
})

import { inspect } from 'node:util'
import fc from 'fast-check'
import { beforeEach, expect, it, vi } from 'vitest'
import { linearizable } from '../api/fast-check.ts'
import { checkRaces, controlled } from '../api/races.ts'
import { register } from '../properties/index.ts'
import { formatRequest } from '../servers/redis/redis-commands.ts'
import { raceOf } from './testing/outcomes.ts'

const secret = 'Zxqw+Lmvb=Nprs+Tuvk'
const send = controlled(async (_body: unknown) => {}, 'send')

beforeEach(() => {
  vi.stubEnv('BILLING_API_KEY', secret)
  return () => vi.unstubAllEnvs()
})

/** Expects that a value shows not even the start of the secret when it is printed. */
function expectNoSecret(value: unknown): void {
  expect(inspect(value, { depth: 9, maxStringLength: null })).not.toContain(secret.slice(0, 4))
}

it.each([0, 190, 280])('reports a race without a secret that follows %i characters of an argument, and replays it', async (length) => {
  async function bill(account: { count: number }): Promise<void> {
    const { count } = account
    await send('x'.repeat(length) + secret)
    account.count = count + 1
  }
  const check = ({ count }: { count: number }) => expect({ count, secret }).toEqual({ count: 2, secret })
  const options = { setup: () => ({ count: 0 }), calls: { a: bill, b: bill }, check }
  const error = await raceOf(checkRaces(options))
  expectNoSecret(error)
  expect((await raceOf(checkRaces({ ...options, replay: error.replay }))).schedules).toBe(1)
})

it('keeps a secret out of the gaps and the summary of a pass', async () => {
  const call = () => send(null).then(() => ({ status: 401, key: secret }))
  const result = await checkRaces({ setup: () => {}, calls: { a: call, b: call }, accept: ['nothing-ran'] })
  expect(result.summary).toContain('<BILLING_API_KEY>')
  expectNoSecret(result)
})

it('redacts an error of setup, and keeps its class', async () => {
  const setup = () => Promise.reject(new RangeError(`bad key ${secret}`))
  const error = await checkRaces({ setup, calls: { send } }).catch((thrown) => thrown)
  expect(error).toEqual(new RangeError('bad key <BILLING_API_KEY>'))
  expectNoSecret(error)
})

it('keeps a secret out of the findings of operations', { tags: 'slow' }, async () => {
  async function pay(account: { isBusy: boolean }): Promise<void> {
    if (account.isBusy) throw new Error(`${secret} is in use`)
    account.isBusy = true
    await send(secret)
    account.isBusy = false
  }
  const error = await raceOf(checkRaces({ setup: () => ({ isBusy: false }), operations: { pay }, schedules: 50 }))
  expect(error.findings[0]?.name).toContain('"* is in use"')
  expectNoSecret(error)
})

it('keeps a secret out of the failure of a fast-check property', async () => {
  const read = () => send(secret).then(() => Promise.reject(new Error(secret)))
  const property = linearizable(register, { commands: { read: fc.constant(null) }, system: () => ({ read }) })
  const { errorInstance } = await fc.check(property, { seed: 1, numRuns: 1 })
  expect(String(errorInstance)).toContain('<BILLING_API_KEY>')
  expectNoSecret(errorInstance)
})

it('redacts an argument of a Redis command before it cuts it', () => {
  expectNoSecret(formatRequest({ name: 'set', args: ['k', 'x'.repeat(70) + secret] }))
})

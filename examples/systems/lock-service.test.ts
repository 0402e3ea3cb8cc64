import { setTimeout as sleep } from 'node:timers/promises'
import { defineSystem } from 'counterpoint/drivers'
import { expect, it } from 'vitest'
import { LockService, leaseMs } from './lock-service.ts'

const connect = (checksRelease: boolean) =>
  defineSystem({
    model: 'chubby',
    guarantee: 'fencing',
    start: () => new LockService(checksRelease),
    acquire: (service) => service.tryLock(),
    release: (service, _client, token) => service.unlock(token),
    use: (service, _client, token) => service.write(token),
    // Time is virtual, so this returns at once.
    expire: () => sleep(leaseMs),
    restart: null,
  })

it("lets an expired holder free its successor's lock if a release is not checked", async () => {
  await expect(connect(false).assert()).rejects.toThrow(/✗ late-release/)
})

it('prevents every known anomaly if a release checks its token', { timeout: 60_000 }, () => connect(true).assert())

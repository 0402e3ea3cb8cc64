import { setTimeout as sleep } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { SystemSpec } from './contract.ts'
import { defineSystem, type SystemCheckOptions } from './define-system.ts'
import type { AnomalyResult } from './system-check.ts'
import { connectLock } from './testing/locks.ts'
import { connectPrimaryBackup, connectQuorum, connectSiblings } from './testing/replica-sets.ts'
import { connectStore, createLockingStore, createOptimisticStore, type TestTransaction } from './testing/stores.ts'

const lock = connectLock()
const store = connectStore(createOptimisticStore)
const random = 'random-schedules'
const check = (spec: object, options: SystemCheckOptions) => defineSystem(spec as SystemSpec).check(options)

async function checkOne(spec: object, only: string, options: SystemCheckOptions = {}): Promise<AnomalyResult> {
  return (await check(spec, { only, ...options })).anomalies[0] as AnomalyResult
}

/** Returns a lock whose `acquire` first calls `hook` for client C, which takes part in no control. */
function interceptC(base: typeof lock, hook: () => unknown): typeof lock {
  return {
    ...base,
    acquire: async (state, client) => {
      if (client === 'C') await hook()
      return base.acquire(state, client)
    },
  }
}

function crash(): never {
  throw new TypeError('crash at postgres://user:secret@localhost')
}

describe('the verdict of an anomaly', () => {
  it('is "reproduced" at the first schedule that shows it, whose run is kept', async () => {
    const result = await check(
      { ...connectLock('no fencing'), name: 'locker' },
      { only: 'late-write', guarantee: [' Mutual_Exclusion ', 'fencing'] },
    )
    const reason = 'fencing violated: the resource was used by B as holder 2, then by A as holder 1'
    expect(result).toMatchObject({ name: 'locker', guarantees: ['mutual-exclusion', 'fencing'], verdict: 'violated' })
    expect(result.anomalies).toEqual([
      {
        name: 'late-write',
        verdict: 'reproduced',
        isForbidden: true,
        reason,
        schedules: 1,
        run: expect.anything(),
        replay: expect.any(String),
        commands: [],
      },
    ])
    const run = result.anomalies[0]?.run
    const finding = { violated: true, text: reason }
    expect(run).toMatchObject({ target: 'locker', scenario: 'late-write', verdict: 'reproduced', reason, at: null, finding })
    expect([run?.steps.length, run?.history.length]).toEqual([5, 10])
    expect(run?.seconds).toSatisfy((seconds: number) => seconds > 0 && seconds < 1)
  })

  it('is "prevented" after every schedule, or as many as the limit allows', async () => {
    const prevented = await checkOne(lock, 'late-write')
    const reason = 'fencing holds; A: use: error refused: returned false'
    expect(prevented).toMatchObject({ verdict: 'prevented', isForbidden: true, reason, schedules: 6 })
    expect(prevented.run).toMatchObject({ target: 'the system', verdict: 'prevented', at: 4, finding: { violated: false, text: reason } })
    expect(await checkOne(lock, 'late-write', { schedules: 2 })).toMatchObject({ schedules: 2 })
  })

  it('says how the first schedule was prevented', async () => {
    const schedules = 1
    expect(await checkOne(store, 'aborted-read', { schedules })).toMatchObject({ reason: 'read-committed holds', run: { at: null } })
    expect(await checkOne(connectStore(createLockingStore), 'lost-update', { schedules })).toMatchObject({
      reason: expect.stringContaining('holds; "T1: write x := 1" and "T2: write x := 2" still waited'),
    })
  })

  it('is not forbidden if the claim allows it, whether it is reproduced, prevented or skipped', async () => {
    const options = { only: 'late-write', guarantee: 'mutual-exclusion' }
    expect(await check(connectLock('no fencing'), options)).toMatchObject({
      verdict: 'holds',
      anomalies: [{ verdict: 'reproduced', isForbidden: false, schedules: 6, run: { steps: { length: 5 } } }],
    })
    expect((await check(lock, options)).anomalies).toMatchObject([{ verdict: 'prevented', isForbidden: false }])
    expect((await check(lock, { ...options, skip: 'late-write' })).anomalies).toEqual([
      { name: 'late-write', verdict: 'skipped', reason: 'on request', isForbidden: false, schedules: 0, run: null },
    ])
  })

  it.each<readonly [string, object, string]>([
    ['phantom', store, 'scan'],
    ['dirty-delete', store, 'delete'],
    ['delete-undone', { ...connectQuorum(), cut: undefined, heal: undefined }, 'delete'],
    ['late-renewal', lock, 'renew'],
    ['waiter-expired', lock, 'expireWaiter'],
  ])('is "skipped" for %s without an optional operation', async (only, spec, hook) => {
    expect(await checkOne({ ...spec, [hook]: undefined }, only)).toMatchObject({
      verdict: 'skipped',
      reason: `the system has no "${hook}"`,
    })
  })

  it.each<readonly [string, object, string]>([
    ['grant-forgotten', lock, 'restart'],
    ['lost-in-restart', connectQuorum(), 'restart'],
    ['lost-in-failover', connectPrimaryBackup(), 'failover'],
  ])('is "not-run" for %s without a fault, unless its hook is null', async (only, spec, hook) => {
    expect(await checkOne({ ...spec, [hook]: undefined }, only)).toMatchObject({
      verdict: 'not-run',
      reason: expect.stringMatching(`^step [23] needs "${hook}" in the adapter; if that cannot happen, set ${hook}: null$`),
    })
    expect(await checkOne({ ...spec, [hook]: null }, only)).toMatchObject({ verdict: 'skipped' })
  })

  it('is "not-run" under fencing without "use", which cannot be null', async () => {
    expect(await checkOne({ ...lock, use: undefined }, 'late-write')).toMatchObject({
      verdict: 'not-run',
      reason: 'step 4 needs "use" in the adapter',
    })
  })

  it('rests on the remaining schedules if a hook is null, but not if it is missing', async () => {
    expect(await checkOne({ ...lock, restart: null }, 'token-reused')).toMatchObject({ verdict: 'prevented', schedules: 1 })
    expect(await checkOne({ ...lock, restart: undefined }, 'token-reused')).toMatchObject({ verdict: 'not-run', schedules: 1 })
  })

  it('is "not-run" if a schedule fails, unless another reproduces it', async () => {
    const failed = await checkOne(interceptC(lock, crash), 'late-write')
    expect(failed).toMatchObject({ verdict: 'not-run', schedules: 6, run: { verdict: 'inconclusive', finding: null, at: null } })
    expect(failed.reason).toMatch(/^"C: acquire" threw TypeError: crash(?!.*secret)/)
    expect(await checkOne(interceptC(connectLock('tokens compared as text'), crash), 'late-write')).toMatchObject({ verdict: 'reproduced' })
  })

  it('is "not-run", and no aborted read, if a commit takes effect and then loses its connection', async () => {
    const commit = async (tx: TestTransaction): Promise<void> => {
      await tx.commit()
      // No control writes y. Other transactions read this write before the error arrives.
      if ((await tx.get('y')) === 1)
        await sleep(60_000).then(() => Promise.reject(Object.assign(new Error('reset'), { code: 'ECONNRESET' })))
    }
    const result = await checkOne({ ...store, commit }, 'observed-vanishes', { schedules: 1 })
    expect(result).toMatchObject({ verdict: 'not-run', reason: expect.stringContaining('"T1: commit" threw Error: reset') })
    expect(result.run?.history).toContainEqual(expect.objectContaining({ process: 'T1', type: 'info' }))
  })

  it('does not blame the adapter of a replica set that refuses to read a missing key', async () => {
    const base = connectQuorum()
    const read: typeof base.read = (...args) => base.read(...args) ?? Promise.reject(new Error('not found'))
    expect(await checkOne({ ...base, read }, 'replication-lag', { schedules: 1 })).toMatchObject({ verdict: 'prevented' })
  })

  it('depends only on the hooks that its schedules use, while random schedules need them all', async () => {
    const { anomalies } = await check({ ...lock, renew: () => false }, { only: ['double-grant', 'late-renewal', random] })
    expect(anomalies.map(({ verdict }) => verdict)).toEqual(['prevented', 'not-run', 'not-run'])
    expect(anomalies[2]).toMatchObject({ reason: anomalies[1]?.reason, run: { steps: { length: 3 } } })
  })

  it('rests on six schedules by default if they take real time, and on none after a failure', async () => {
    const worker = new Worker('', { eval: true })
    onTestFinished(async () => void (await worker.terminate()))
    const useThread: typeof lock = {
      blockedAfterMs: 5,
      ...lock,
      expire: null,
      release: (...args) => Promise.resolve(worker.postMessage(0)).then(() => lock.release(...args)),
    }
    const { anomalies, text } = await check(useThread, { only: ['handover-race', random] })
    expect(text).toMatch(/not tested: Operations were not interrupted .*worker\s+thread/s)
    expect(anomalies.map(({ verdict, schedules }) => `${verdict} ${schedules}`)).toEqual(['prevented 6', 'prevented 6'])
    expect(await checkOne(interceptC(useThread, crash), 'handover-race')).toMatchObject({ verdict: 'not-run', schedules: 1 })
  })

  it('is "not-run" once the check is interrupted', async () => {
    const controller = new AbortController()
    const spec = interceptC(lock, () => controller.abort())
    const { verdict, anomalies } = await check(spec, { only: ['late-write', 'token-reused'], signal: controller.signal })
    const interrupted = { verdict: 'not-run', reason: 'the run was interrupted' }
    expect([verdict, anomalies]).toMatchObject([
      'inconclusive',
      [
        { ...interrupted, schedules: 3 },
        { ...interrupted, schedules: 0 },
      ],
    ])
  })
})

describe('a violation of the claim in the schedule of another anomaly', () => {
  /** Its snapshots hide the dirty reads that `circular-flow` looks for, but that schedule is also a write skew. */
  const skewed = connectStore(() => createOptimisticStore('reads unchecked'))
  const schedules = 3

  it('is reported there with its first run, and ends the search', async () => {
    const { verdict, anomalies } = await check(skewed, { only: ['circular-flow', random], schedules })
    expect(verdict).toBe('violated')
    expect(anomalies).toMatchObject([
      { verdict: 'reproduced', isForbidden: true, violatedClaim: 'strict-serializable', schedules: 1 },
      { verdict: 'skipped', reason: 'the claim is already violated' },
    ])
  })

  it('is left to the anomaly that accounts for it', async () => {
    const { anomalies } = await check(skewed, { only: ['circular-flow', 'write-skew'], schedules })
    expect(anomalies.map(({ verdict }) => verdict)).toEqual(['prevented', 'reproduced'])
  })

  it('is excused by skipping a forbidden anomaly that accounts for it, but by no other', async () => {
    const judge = async (skip: readonly string[]) => (await check(skewed, { only: 'circular-flow', skip, schedules })).verdict
    expect(await judge(['write-skew', 'lost-update'])).toBe('holds')
    expect(await judge(['lost-update'])).toBe('violated')
    const lagging = { ...connectPrimaryBackup('async'), guarantee: 'no-lost-writes' }
    expect(await check(lagging, { only: 'session-forgotten', skip: 'read-inversion' })).toMatchObject({ verdict: 'violated' })
  })

  it('is not excused if the schedule shows its own anomaly', async () => {
    expect(await checkOne(skewed, 'write-skew', { skip: 'read-only-anomaly' })).toMatchObject({ verdict: 'reproduced', isForbidden: true })
  })
})

describe('random schedules', () => {
  it('run as many as the limit allows, the same in every check', async () => {
    const listClients = async (schedules: number): Promise<string> => {
      let clients = ''
      const acquire: typeof lock.acquire = (state, client) => {
        clients += client
        return lock.acquire(state, client)
      }
      expect(await checkOne({ ...lock, acquire }, random, { schedules })).toMatchObject({
        verdict: 'prevented',
        reason: 'no schedule violated fencing',
        schedules,
        run: null,
      })
      return clients
    }
    const [few, more] = [await listClients(2), await listClients(3)]
    expect([more.startsWith(few), more.length > few.length]).toEqual([true, true])
  })

  it('are shrunk to the steps that a violation needs', async () => {
    const { reason, run } = await checkOne(connectLock('owner in memory'), random)
    expect(reason).toContain('hold the lock at once')
    expect(run?.steps.map(({ planned }) => planned.step)).toMatchObject(
      ['acquire', 'restart', 'acquire'].map((operation) => ({ operation })),
    )
  })

  it('are skipped on request, or once the claim is violated', async () => {
    expect(await checkOne(lock, random, { skip: random })).toMatchObject({ verdict: 'skipped', reason: 'on request' })
    const { anomalies } = await check(connectLock('no fencing'), { only: ['double-grant', 'late-write', random] })
    expect(anomalies[2]).toMatchObject({ name: random, verdict: 'skipped', reason: 'the claim is already violated' })
  })

  it('still run after an anomaly that the claim allows', async () => {
    const { anomalies } = await check(connectLock('no fencing'), {
      only: ['late-write', random],
      guarantee: 'mutual-exclusion',
      schedules: 1,
    })
    expect(anomalies.map(({ verdict }) => verdict)).toEqual(['reproduced', 'prevented'])
  })

  it('stop at a schedule that fails', async () => {
    expect(await checkOne(interceptC(lock, crash), random)).toMatchObject({
      verdict: 'not-run',
      reason: expect.stringContaining('"C: acquire" threw'),
    })
  })

  it('delete keys only if reads return no siblings', async () => {
    const countDeletions = async (base: ReturnType<typeof connectQuorum>): Promise<number> => {
      let deletions = 0
      const spec: typeof base = { ...base, delete: (...args) => ++deletions && base.delete?.(...args) }
      await checkOne(spec, random, { schedules: 10 })
      return deletions
    }
    // One deletion is that of the control.
    expect(await countDeletions(connectSiblings())).toBe(1)
    expect(await countDeletions(connectQuorum())).toBeGreaterThan(1)
  })
})

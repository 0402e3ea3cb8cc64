import { AsyncLocalStorage } from 'node:async_hooks'
import { stat } from 'node:fs/promises'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import type { LockSpec, SystemSpec } from './contract.ts'
import { defineSystem, type SystemCheckOptions } from './define-system.ts'
import { connectLock } from './testing/locks.ts'
import { connectMessagingQuorum } from './testing/messaging-quorum.ts'
import { connectPrimaryBackup, connectQuorum, connectSiblings } from './testing/replica-sets.ts'
import {
  connectStore,
  createLaggingStore,
  createLockingStore,
  createOptimisticStore,
  type TestStore,
  type TestTransaction,
} from './testing/stores.ts'

/** Requires a system to violate its claim by the selected anomaly itself, and not just by another in the same schedules. */
async function expectViolation<Instance, Handle>(spec: SystemSpec<Instance, Handle>, options: SystemCheckOptions): Promise<void> {
  const { verdict, text, anomalies } = await defineSystem(spec).check(options)
  expect([verdict, anomalies[0]?.violatedClaim], text).toEqual(['violated', undefined])
}

/** Returns the anomalies that were reproduced, although the claim holds. */
async function expectPass<Instance, Handle>(spec: SystemSpec<Instance, Handle>, options: SystemCheckOptions = {}): Promise<string[]> {
  const { verdict, text, anomalies } = await defineSystem(spec).check({ schedules: effort(32), ...options })
  expect(verdict, text).toBe('holds')
  return anomalies.filter((anomaly) => anomaly.verdict === 'reproduced').map(({ name }) => name)
}

describe('the catalogue of transactions', () => {
  it.each(['deadlocks', 'timeout', 'no wait', 'global mutex'])('passes a locking store: %s', async (variant) => {
    const schedules = effort(variant === 'deadlocks' ? 32 : 12)
    expect(
      await expectPass(
        connectStore(() => createLockingStore(variant)),
        { schedules },
      ),
    ).toEqual([])
  })

  it.each<readonly [string, () => unknown]>([
    ['nothing', () => {}],
    ['immediates', () => setImmediate()],
    ['timers', () => sleep(300)],
    ['files', () => stat(import.meta.dirname)],
  ])('tells an atomic commit from a racy one if operations wait for %s', async (awaited, pause) => {
    await expectPass(
      connectStore(() => createOptimisticStore('', pause)),
      { schedules: 8, ...(awaited !== 'timers' && { only: 'lost-update' }) },
    )
    await expectViolation(
      connectStore(() => createOptimisticStore('commit not atomic', pause)),
      { only: 'lost-update' },
    )
  })

  it.each([
    ['reads unchecked', 'write-skew'],
    ['reads unchecked', 'read-only-anomaly'],
    ['absent keys untracked', 'write-skew'],
    ['ranges untracked', 'phantom-constraint'],
    ['last commit only', 'lost-update'],
    ['deletes unchecked', 'lost-delete'],
    ['own writes unseen', 'own-write-missed'],
    ['whole snapshot written', 'dirty-write'],
    ['read committed', 'double-insert'],
  ])('finds "%s" in an optimistic store as %s', (bug, only) =>
    expectViolation(
      connectStore(() => createOptimisticStore(bug)),
      { only },
    ),
  )

  it.each([
    ['no locks', 'dirty-write', 'read-uncommitted'],
    ['no read locks', 'aborted-read', 'read-committed'],
    ['no read locks', 'intermediate-read', 'read-committed'],
    ['no read locks', 'circular-flow', 'read-committed'],
    ['no read locks', 'dirty-delete', 'read-committed'],
    ['no read locks', 'observed-vanishes', 'monotonic-atomic-view'],
    ['undo overwritten', 'aborted-read', 'read-committed'],
    ['upgrade unchecked', 'lost-update', 'serializable'],
    ['wakes all', 'lost-update', 'serializable'],
  ])('finds "%s" in a locking store as %s', (bug, only, guarantee) =>
    expectViolation(
      connectStore(() => createLockingStore(bug)),
      { only, guarantee },
    ),
  )

  it('reproduces the anomalies that a weaker level allows, and passes', async () => {
    const listAllowed = (variant: string, guarantee: string) =>
      expectPass(
        connectStore(() => createOptimisticStore(variant)),
        { guarantee },
      )
    expect(await listAllowed('reads unchecked', 'snapshot-isolation')).toEqual(['write-skew', 'read-only-anomaly', 'phantom-constraint'])
    expect(await listAllowed('ranges untracked', 'repeatable-read')).toEqual(['phantom-constraint'])
    expect(await listAllowed('read committed', 'READ COMMITTED')).toEqual(
      expect.arrayContaining(['fuzzy-read', 'read-skew', 'lost-update', 'long-fork', 'phantom']),
    )
    expect(
      await expectPass(
        connectStore(() => createLockingStore('no read locks')),
        { guarantee: 'read-uncommitted' },
      ),
    ).toContain('aborted-read')
  })

  it('allows stale snapshots unless the level is strict or strong', async () => {
    const spec = connectStore(createLaggingStore)
    const only = 'stale-snapshot'
    for (const guarantee of ['strict-serializable', 'strong-snapshot-isolation']) await expectViolation(spec, { only, guarantee })
    expect(await expectPass(spec, { only, guarantee: 'serializable' })).toEqual([only])
  })

  it('allows phantoms at repeatable read', async () => {
    expect(
      await expectPass(
        connectStore(() => createLockingStore('no range locks')),
        { guarantee: 'repeatable-read' },
      ),
    ).toContain('phantom')
  })

  it('drives callback transactions that retry and use an AsyncLocalStorage', async () => {
    const current = new AsyncLocalStorage<TestTransaction>()
    const connect = (start: () => TestStore): SystemSpec<TestStore, void> => ({
      model: 'transactions',
      guarantee: 'serializable',
      start,
      transaction: async (begin, body) => {
        for (;;) {
          const transaction = await begin()
          try {
            await current.run(transaction, body)
            return await transaction.commit()
          } catch (error) {
            transaction.rollback()
            if ((error as Error).message !== 'conflict') throw new Error('rolled back', { cause: error })
          }
        }
      },
      read: (_, key) => current.getStore()?.get(key),
      write: (_, key, value) => current.getStore()?.put(key, value),
    })
    for (const start of [createOptimisticStore, () => createLockingStore('global mutex'), () => createLockingStore('no wait')])
      await expectPass(connect(start), { only: ['aborted-read', 'lost-update', 'write-skew', 'random-schedules'], schedules: 12 })
    await expectViolation(
      connect(() => createOptimisticStore('reads unchecked')),
      { only: 'write-skew' },
    )
    current.disable()
  })
})

describe('the catalogue of locks', () => {
  it.each(['null', 'undefined', 'throws', 'polls', 'slow', 'string', 'bigint'])('passes a correct lock: %s', async (variant) => {
    expect(await expectPass(connectLock(variant))).toEqual([])
  })

  it.each([
    ['failure unlocks', 'double-grant'],
    ['check then set', 'acquire-race'],
    ['takeover not atomic', 'takeover-race'],
    ['release unchecked', 'late-release'],
    ['release not atomic', 'late-release'],
    ['timer not cancelled', 'late-release'],
    ['renewal unchecked', 'late-renewal'],
    ['owner in memory', 'grant-forgotten'],
    ['no fencing', 'late-write'],
    ['tokens compared as text', 'late-write'],
    ['counter in memory', 'token-reused'],
    ['counter has a TTL', 'token-reused'],
  ])('finds "%s" as %s', (bug, only) => expectViolation(connectLock(bug), { only }))

  it('passes a correct lock if expire sleeps for much longer than the lease', async () => {
    for (const delayMs of [15_000, 50_000, 3_600_000]) await expectPass({ ...connectLock('polls'), expire: () => sleep(delayMs) })
  })

  it('passes a lock that forgets its holder, but stays down for a whole lease', async () => {
    const forgetful = connectLock('owner in memory')
    const delayed: typeof forgetful = { ...forgetful, restart: (lock) => sleep(10_000, forgetful.restart?.(lock)) }
    await expectPass(delayed)
  })

  it('allows late writes if the lock claims only mutual exclusion', async () => {
    expect(await expectPass(connectLock('no fencing'), { guarantee: 'mutual-exclusion' })).toContain('late-write')
  })

  it('finds a waiter that is granted the lock after its lease has expired', async () => {
    const connect = (checksLease: boolean): SystemSpec<Set<string>, boolean> => ({
      model: 'chubby',
      guarantee: 'mutual-exclusion',
      start: () => new Set(),
      acquire: async (queue, client) => {
        const ahead = new Set(queue)
        queue.add(client)
        while ([...ahead].some((other) => queue.has(other))) await sleep(10)
        return queue.has(client) || !checksLease
      },
      release: (queue, client) => queue.delete(client),
      expireWaiter: (queue, client) => queue.delete(client),
    })
    await expectPass(connect(true), { only: 'waiter-expired' })
    await expectViolation(connect(false), { only: 'waiter-expired' })
  })

  it('finds a waiter that frees the lock when it gives up', async () => {
    const connect = (freesLock: boolean): SystemSpec<{ isHeld: boolean }, boolean> => ({
      model: 'chubby',
      guarantee: 'mutual-exclusion',
      start: () => ({ isHeld: false }),
      acquire: async (mutex) => {
        if (mutex.isHeld) await sleep(5000)
        const isGranted = !mutex.isHeld
        mutex.isHeld = isGranted || !freesLock
        return isGranted
      },
      release: (mutex) => Object.assign(mutex, { isHeld: false }),
      expire: null,
    })
    await expectPass(connect(false), { only: 'waiter-timeout' })
    await expectViolation(connect(true), { only: 'waiter-timeout' })
  })

  it('checks a queueing mutex without tokens', async () => {
    const connect = (rechecks: boolean): SystemSpec<{ isHeld: boolean; waiters: (() => void)[] }, void> => ({
      model: 'chubby',
      guarantee: 'mutual-exclusion',
      start: () => ({ isHeld: false, waiters: [] }),
      acquire: async (mutex) => {
        while (mutex.isHeld) {
          await new Promise<void>((resolve) => mutex.waiters.push(resolve))
          if (!rechecks) break
        }
        mutex.isHeld = true
      },
      release: (mutex) => {
        mutex.isHeld = false
        mutex.waiters.shift()?.()
      },
      expire: null,
      restart: null,
    })
    await expectPass(connect(true))
    await expectViolation(connect(false), { only: 'handover-race' })

    const barged = connect(false) as LockSpec<unknown, unknown>
    const system = defineSystem({ ...barged, release: (...args) => Promise.resolve().then(() => barged.release(...args)) })
    const { text, anomalies } = await system.check({ only: 'handover-race' })
    expect(text).toContain('in the same tick')
    expect(await system.check({ replay: anomalies[0]?.replay as string })).toMatchObject({ verdict: 'violated' })
  })
})

describe('the catalogue of replication', () => {
  it.each([2, 3, 5])('passes a linearizable system of %i nodes', async (nodes) => {
    expect(await expectPass({ ...connectPrimaryBackup(), nodes })).toEqual([])
  })

  it.each([
    [['replicas refuse'], ['linearizable']],
    [
      ['async', 'tokens'],
      ['read-your-writes', 'monotonic-reads', 'convergence'],
    ],
    [['local reads'], ['eventual', 'monotonic-writes', 'writes-follow-reads']],
    [
      ['async', 'local reads'],
      ['convergence', 'monotonic-writes', 'writes-follow-reads'],
    ],
  ])('passes %j, which claims %j', async (variants, guarantee) => {
    await expectPass(connectPrimaryBackup(...variants), { guarantee })
  })

  it.each([
    [['async', 'local reads'], 'replication-lag', 'regular'],
    [['local reads'], 'own-write-missed', 'read-your-writes'],
    [['tokens', 'reads keep token'], 'backward-read', 'monotonic-reads'],
    [['tokens'], 'stale-read', 'regular'],
    [['deposed reads'], 'deposed-read', 'linearizable'],
    [['async'], 'lost-in-failover', 'no-lost-writes'],
    [['async', 'deposed writes'], 'split-brain', 'no-lost-writes'],
    [['async'], 'session-forgotten', 'read-your-writes'],
    [['async'], 'read-rolled-back', 'monotonic-reads'],
    [['promotes any'], 'laggard-promoted', 'no-lost-writes'],
    [['async', 'local reads', 'no truncation'], 'divergent-rejoin', 'convergence'],
  ])('finds %j as %s', (variants, only, guarantee) => expectViolation(connectPrimaryBackup(...variants), { only, guarantee }))
})

describe('the catalogue of dynamo', () => {
  it.each([
    ['write-back', 'linearizable'],
    ['no write-back', 'regular'],
    ['one replica', 'eventual'],
  ])('passes a store with %s, which claims %s', async (variant, guarantee) => {
    await expectPass(connectQuorum(variant), { guarantee })
  })

  it.each([
    ['no write-back', 'read-inversion', 'linearizable'],
    ['one replica', 'stale-read', 'regular'],
    ['one replica', 'writes-reordered', 'monotonic-writes'],
    ['one replica', 'effect-before-cause', 'writes-follow-reads'],
    ['ties', 'conflict-unresolved', 'convergence'],
    ['last message wins', 'missed-update', 'convergence'],
    ['versions compared as text', 'old-value-wins', 'no-lost-writes'],
    ['no tombstones', 'delete-undone', 'eventual'],
    ['in memory', 'lost-in-restart', 'eventual'],
  ])('finds "%s" as %s', (variant, only, guarantee) => expectViolation(connectQuorum(variant), { only, guarantee }))

  it.each([true, false])('checks a store whose requests wait for messages that cut links hold back (pumped: %s)', async (isPumped) => {
    await expectPass(connectMessagingQuorum({ isPumped, writesBack: true }), { schedules: 5 })
    await expectPass(connectMessagingQuorum({ isPumped, writesBack: false }), { schedules: 5, guarantee: ['regular', 'eventual'] })
    await expectViolation(connectMessagingQuorum({ isPumped, writesBack: true, quorum: 1 }), { only: 'stale-read' })
  })

  it('finds replicas that apply simultaneous writes in different orders', async () => {
    const connect = (isAtomic: boolean): SystemSpec<(number | null)[]> => ({
      model: 'dynamo',
      guarantee: 'convergence',
      start: () => [null, null, null],
      read: (values, node) => values[node],
      write: async (values, node, _, value) => {
        values[node] = value
        if (!isAtomic) await sleep(1)
        for (const other of values.keys()) if (other !== node) values[other] = value
      },
    })
    await expectPass(connect(true), { only: 'write-race' })
    await expectViolation(connect(false), { only: 'write-race' })
  })

  it('requires a store with siblings to keep concurrent writes', async () => {
    await expectPass(connectSiblings())
    const { anomalies } = await defineSystem(connectSiblings('context ignored')).check({ only: 'write-race' })
    expect(anomalies[0]?.reason).toContain('acknowledged write 1 is lost')
  })
})

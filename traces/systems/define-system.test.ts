import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { describe, expect, it, vi } from 'vitest'
import { check, type Model } from '../../checker/index.ts'
import { clock } from '../../core/clock.ts'
import { chubby, dynamo, replication, transactions } from '../../models/index.ts'
import type { TraceDocument } from '../document/format.ts'
import { type Replay, replay } from '../document/replay.ts'
import type { SystemSpec } from './contract.ts'
import { defineSystem } from './define-system.ts'
import { connectLock } from './testing/locks.ts'
import { connectPrimaryBackup, connectQuorum } from './testing/replica-sets.ts'
import { connectStore, createLockingStore, createOptimisticStore, type TestTransaction } from './testing/stores.ts'

// The starter models import the package by its name, which only the test runner can resolve.
const loadStarter = async (protocol: string): Promise<Model> => (await import(`../../examples/protocols/${protocol}-model.ts`)).default
const myChubby = await loadStarter('chubby')
const myDynamo = await loadStarter('dynamo')
const myReplication = await loadStarter('replication')
const myTransactions = await loadStarter('transactions')

const store = connectStore(createOptimisticStore)
const skewed = connectStore(() => createOptimisticStore('reads unchecked'))
const lock = { ...connectLock(), expireWaiter: () => {} }
const refuse = () => Promise.reject(new Error('busy'))
const reset = Object.assign(new Error('reset'), { code: 'ECONNRESET' })
const define = (spec: object) => defineSystem(spec as SystemSpec)

function shareInstance(spec: { start(nodes: number): unknown }): object {
  const instance = spec.start(3)
  return { ...spec, start: () => instance }
}

describe('a broken adapter', () => {
  it.each<readonly [string, object, RegExp]>([
    [
      'throws a TypeError',
      { ...store, isRefusal: () => true, read: (tx: { load(): void }) => tx.load() },
      /TypeError: tx.load is not a function \(.*define-system.test.ts/,
    ],
    ['aborts every commit', { ...store, commit: refuse }, /even without contention, "setup: commit" failed/],
    ['drops its writes', { ...store, write: () => {} }, /returned null after 100 was written/],
    ['returns rows', { ...store, read: () => ({ value: 1 }) }, /returned \{ value: 1 \}; return the number/],
    ['never answers', { ...store, blockedAfterMs: 1, read: () => new Promise(() => {}) }, /never returned/],
    ['misuses a timer', { ...store, read: () => setTimeout(undefined as never) }, /define-system.test.ts/],
    ['reuses a store', shareInstance(store), /not empty/],
    ['reuses a lock', shareInstance(lock), /not empty/],
    ['reuses a replica set', shareInstance(connectQuorum()), /not empty/],
    ['cannot start', { ...store, start: refuse }, /start threw Error: busy/],
    ['cannot stop', { ...store, stop: refuse }, /stop threw Error: busy/],
    ['never grants the lock', { ...lock, acquire: () => null }, /"A: acquire" failed/],
    ['never releases the lock', { ...lock, release: () => {} }, /"B: acquire" failed/],
    ['frees the lock only by expiry', { ...lock, ...connectLock('polls'), release: () => {} }, /"release" did not free/],
    ['refuses every write', { ...connectQuorum(), write: refuse }, /write x := 1 at node 0" failed/],
    ['refuses every read', { ...connectPrimaryBackup(), read: refuse }, /read x at node 0" failed/],
  ])('prevents nothing if it %s', async (_, spec, reason) => {
    const { verdict, anomalies } = await define(spec).check()
    expect(verdict).toBe('inconclusive')
    expect(new Set(anomalies.map((anomaly) => anomaly.verdict))).toEqual(new Set(['not-run']))
    expect(anomalies[0]?.reason).toMatch(reason)
  })

  it.each<readonly [string, object, RegExp]>([
    ['lost-update', { ...store, isRefusal: () => false }, /"T2: commit" threw Error: conflict/],
    ['lost-update', { ...store, commit: (tx: TestTransaction) => tx.commit().catch(() => Promise.reject(reset)) }, /threw Error: reset/],
    ['late-release', { ...lock, expire: undefined }, /step 2 needs "expire"/],
    ['late-release', { ...lock, expire: () => {} }, /"expire" did not end the lease/],
    ['stale-read', { ...connectQuorum(), cut: () => {} }, /"cut" did not stop/],
    ['stale-read', { ...connectPrimaryBackup(), cut: () => {} }, /"cut" did not stop/],
    ['stale-read', { ...connectPrimaryBackup('async', 'local reads'), cut: () => {}, failover: null }, /"cut" did not stop/],
    ['late-write', { ...lock, use: () => false }, /"A: use" failed/],
    ['split-brain', { ...connectPrimaryBackup(), failover: refuse }, /"fail over to node 2" failed/],
    ['stale-read', { ...connectQuorum(), cut: undefined, heal: undefined }, /step 1 needs "cut" and "heal"/],
  ])('fails the assertion if %s cannot be run', async (only, spec, reason) => {
    await expect(define(spec).assert({ only, schedules: 1 })).rejects.toThrow(reason)
  })

  it.each<readonly [object, string]>([
    [{ ...store, model: 'raft' }, '"model" must be one of'],
    [{ ...store, comit: refuse }, 'commit'],
    [{ ...store, rollback: undefined }, '"rollback" must be a function'],
    [{ ...store, transaction: refuse }, '"transaction" replaces'],
    [{ ...store, guarantee: 'serialisable' }, 'serializable'],
    [{ ...lock, guarantee: [] }, 'claims no guarantee'],
    [{ ...connectQuorum(), heal: undefined }, '"heal" must be a function'],
  ])('is rejected if it is inconsistent (%#)', (spec, message) => {
    expect(() => define(spec)).toThrow(message)
  })
})

describe('a check', () => {
  it('passes without the anomalies that are excluded, unless none is left', async () => {
    await define(connectLock('counter in memory')).assert({ skip: 'token-reused', schedules: 20 })
    await define({ ...lock, restart: null }).assert({ schedules: 20 })
    await expect(define({ ...lock, restart: null }).assert({ only: 'grant-forgotten' })).rejects.toThrow('nothing was run')
    await expect(define(lock).check({ skip: 'late-wirte' })).rejects.toThrow('late-write')
    expect(await define(lock).check({ signal: AbortSignal.abort() })).toMatchObject({ verdict: 'inconclusive' })
  })

  it('asks for no hook that the claim does not need', async () => {
    const { text } = await define({ ...lock, use: undefined }).check({ guarantee: 'mutual-exclusion', only: 'late-write' })
    expect(text).toContain('skipped: the claim allows it')
  })

  it('names the violated claim beside an anomaly that the claim does not list', async () => {
    const { text } = await define(connectPrimaryBackup('async')).check({ guarantee: 'no-lost-writes', only: 'session-forgotten' })
    expect(text).toContain('its schedule violates no-lost-writes')
  })

  it.each([false, { ok: false }, { success: false }])('takes a commit that returns %j for an abort', async (result) => {
    const system = defineSystem({ ...store, commit: (tx) => tx.commit().catch(() => result) })
    expect(await system.check({ only: 'lost-update', schedules: 1 })).toMatchObject({ verdict: 'holds' })
  })

  it('does not report a skipped anomaly under another name', { tags: 'slow' }, async () => {
    const { verdict, text } = await define(skewed).check({ skip: ['write-skew', 'read-only-anomaly', 'phantom-constraint'], schedules: 8 })
    expect(verdict, text).toBe('holds')
  })

  it('calls the methods of a class, whose lease outlasts a pause of the process', async () => {
    class Adapter {
      readonly model = 'chubby'
      readonly guarantee = 'mutual-exclusion'
      until = 0
      start() {
        this.until = 0
      }
      acquire() {
        const resumeAt = clock.wall() + 30
        while (clock.wall() < resumeAt);
        if (Date.now() < this.until) return false
        this.until = Date.now() + 25
        return true
      }
      release() {
        this.until = 0
      }
    }
    expect(await defineSystem(new Adapter()).check({ only: 'double-grant' })).toMatchObject({ verdict: 'holds' })
  })

  it('runs beside another check and under fake timers, and restores the globals', async () => {
    vi.useFakeTimers()
    try {
      const before = [setTimeout, Date]
      const results = await Promise.all([define(connectLock('polls')).check({ schedules: 20 }), define(connectLock('no fencing')).check()])
      expect(results.map(({ verdict }) => verdict)).toEqual(['holds', 'violated'])
      expect([setTimeout, Date]).toEqual(before)
    } finally {
      vi.useRealTimers()
    }
  })

  it('waits for replies from a socket', { tags: 'slow' }, async () => {
    const server = createServer((peer) => peer.on('data', (data) => setTimeout(() => peer.write(data), 3))).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
    const ping = () => {
      socket.write('.')
      return once(socket, 'data')
    }
    const checkRemote = (bug: string) =>
      define({ ...connectStore(() => createOptimisticStore(bug, ping)), blockedAfterMs: 60_000 }).check({
        only: 'write-skew',
        schedules: 1,
      })
    try {
      expect([(await checkRemote('')).verdict, (await checkRemote('reads unchecked')).verdict]).toEqual(['holds', 'violated'])
    } finally {
      socket.destroy()
      server.close()
    }
  })
})

describe('a trace', { tags: 'slow' }, () => {
  type Constants = Readonly<Record<string, string | number>>
  function findTrace(model: Model, property: string, source: string | Constants): Replay {
    const options = typeof source === 'string' ? { bugs: [source], constants: model.bugs[source]?.constants ?? {} } : { constants: source }
    return replay(model, check(model, { ...options, properties: [property] }).violations[0]?.trace as TraceDocument)
  }
  const snapshots = { control: 'snapshot-first-committer-wins', check: 'serializable' }
  const lockingStore = (variant: string) => connectStore(() => createLockingStore(variant))
  const [primary, quorum] = [connectPrimaryBackup(), connectQuorum()]

  it.each<readonly [string, string | Constants, Model, object, object]>([
    ['isolated', { ...snapshots, workload: 'write-skew' }, transactions, skewed, store],
    ['isolated', { ...snapshots, workload: 'phantom-constraint' }, transactions, skewed, lockingStore('global mutex')],
    ['isolated', 'upgrade-without-conflict-check', transactions, lockingStore('upgrade unchecked'), lockingStore('timeout')],
    ['isolated', snapshots, myTransactions, skewed, store],
    ['ordered', 'no-sequencer-check', chubby, connectLock('no fencing'), lock],
    ['ordered', 'no-sequencer-check', myChubby, connectLock('no fencing'), lock],
    ['durable', 'acknowledged-before-replicated', replication, connectPrimaryBackup('async'), primary],
    ['durable', 'promotes-the-last', replication, connectPrimaryBackup('promotes any'), primary],
    ['durable', 'promotes-the-last', myReplication, connectPrimaryBackup('promotes any'), primary],
    ['readYourWrites', 'token-dropped-on-failover', replication, connectPrimaryBackup('async'), primary],
    ['convergence', 'ties-unbroken', dynamo, connectQuorum('ties'), quorum],
    ['durability', 'buffered-writes', dynamo, connectQuorum('in memory'), quorum],
    ['linearizable', { reads: 2 }, dynamo, connectQuorum('no write-back'), quorum],
    ['freshReads', { R: 1, W: 1 }, myDynamo, connectQuorum('one replica'), quorum],
  ])('of %s with %j is reproduced on the bug and prevented on its fix (%#)', async (property, source, model, faulty, fixed) => {
    const trace = findTrace(model, property, source)
    const [before, after] = [await define(faulty).check({ trace }), await define(fixed).check({ trace })]
    expect(before.verdict, before.text).toBe('violated')
    expect(after.verdict, after.text).toBe('holds')
  })

  it('can be reproduced, but not prevented, if one message overtakes another', async () => {
    const trace = findTrace(dynamo, 'convergence', 'last-message-wins')
    expect(await define(connectQuorum('last message wins')).check({ trace })).toMatchObject({ verdict: 'violated' })
    await expect(define(quorum).assert({ trace })).rejects.toThrow('not run: the trace has a message that another overtakes')
  })

  it('is not prevented if it depends on clock skew', async () => {
    const trace = findTrace(dynamo, 'durability', {
      nodes: 2,
      N: 2,
      R: 1,
      W: 1,
      versions: 'lww',
      writes: 2,
      readers: 0,
      skew: 2,
      check: 'durability',
    })
    await expect(define(quorum).assert({ trace })).rejects.toThrow('not run: the trace has clock skew')
  })

  it('is not run without a hook that it needs, and is rejected by another kind of system', async () => {
    const { trace } = findTrace(chubby, 'ordered', 'no-sequencer-check')
    await expect(define({ ...lock, expire: null }).assert({ trace })).rejects.toThrow(/step \d+ needs "expire"/)
    await expect(define(store).check({ trace })).rejects.toThrow('this is a trace of chubby')
  })
})

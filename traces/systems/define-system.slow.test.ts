import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { check, type Model } from '../../checker/index.ts'
import { clock } from '../../core/clock.ts'
import { chubby, dynamo, replication, transactions } from '../../models/index.ts'
import { type TraceDocument, writeTrace } from '../document/format.ts'
import { type Replay, replay } from '../document/replay.ts'
import { type NamedStep, pathOf } from '../testing/paths.ts'
import type { SystemSpec } from './contract.ts'
import { defineSystem } from './define-system.ts'
import { connectLock } from './testing/locks.ts'
import { connectPrimaryBackup, connectQuorum } from './testing/replica-sets.ts'
import { loadStarter } from './testing/starters.ts'
import { connectStore, createAbortingStore, createLockingStore, createOptimisticStore, type TestTransaction } from './testing/stores.ts'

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

const acquireOrBlock: typeof lock.acquire = async (...args) => (await lock.acquire(...args)) ?? new Promise<never>(() => {})

function shareInstance(spec: { start(nodes: number): unknown }): object {
  const instance = spec.start(3)
  return { ...spec, start: () => instance }
}

describe('a broken adapter', () => {
  it.each<readonly [string, object, RegExp]>([
    [
      'throws a TypeError',
      { ...store, isRefusal: () => true, read: (tx: { load(): void }) => tx.load() },
      /TypeError: tx.load is not a function \(.*define-system.slow.test.ts/,
    ],
    ['aborts every commit', { ...store, commit: refuse }, /even without contention, "setup: commit" failed/],
    ['drops its writes', { ...store, write: () => {} }, /returned null after 100 was written/],
    ['returns rows', { ...store, read: () => ({ value: 1 }) }, /returned \{ value: 1 \}; return the number/],
    ['never answers', { ...store, blockedAfterMs: 1, read: () => new Promise(() => {}) }, /never returned/],
    ['misuses a timer', { ...store, read: () => setTimeout(undefined as never) }, /define-system.slow.test.ts/],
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
    ['drops the writes of a replica set', { ...connectQuorum(), write: () => {} }, /returned null after 1 was written/],
    [
      'never answers a write',
      { ...connectQuorum(), blockedAfterMs: 1, write: () => new Promise(() => {}) },
      /write x := 1 at node 0" never returned/,
    ],
    ['reuses a lock that blocks', { ...shareInstance(lock), blockedAfterMs: 1, acquire: acquireOrBlock }, /not empty/],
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
    ['phantom', { ...store, scan: async (tx: TestTransaction) => (await tx.scan()).slice(0, 1) }, /missed a row/],
    ['lost-delete', { ...store, delete: refuse }, /"T1: delete x" failed with error Error: busy/],
    ['late-renewal', { ...lock, renew: refuse }, /"A: renew" failed/],
    ['grant-forgotten', { ...lock, restart: refuse }, /even without contention, restart threw/],
    ['late-release', { ...lock, expire: refuse }, /even without contention, expire threw/],
    ['delete-undone', { ...connectQuorum(), delete: refuse }, /"A: delete x at node 0" failed/],
    ['lost-in-restart', { ...connectQuorum(), restart: refuse }, /even without contention, restart threw/],
    ['stale-read', { ...connectQuorum(), heal: () => {} }, /even without contention, "A: write x := 1 at node 0" failed/],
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
    [{ ...connectQuorum(), cut: null }, '"cut" must be a function'],
    [{ ...connectQuorum(), failover: refuse }, 'failover'],
    [{ ...connectQuorum(), nodes: 1 }, '"nodes" must be an integer of at least 2'],
    [{ ...connectQuorum(), nodes: 2.5 }, '"nodes" must be an integer'],
    [{ ...store, nodes: 3 }, 'nodes'],
    [{ ...store, blockedAfterMs: 0 }, '"blockedAfterMs" must be an integer of at least 1'],
    [{ ...store, scan: null }, '"scan" must be a function'],
    [{ ...lock, restart: true }, 'defineSystem: "restart" must be a function'],
    [{ ...lock, guarantee: undefined }, 'set "guarantee" to one of mutual-exclusion, fencing'],
    [{ ...lock, guarantee: ['fencing', 'fair'] }, 'unknown guarantee "fair"'],
    [{ ...lock, model: ['chubby'] }, 'transactions, replication, dynamo, chubby'],
  ])('is rejected if it is inconsistent (%#)', (spec, message) => {
    expect(() => define(spec)).toThrow(message)
  })

  it.each([
    [store, 'start read write begin commit rollback'],
    [connectPrimaryBackup(), 'start read write'],
    [connectQuorum(), 'start read write'],
    [lock, 'start acquire release'],
  ])('is rejected only without a required function (%#)', (spec, required) => {
    for (const name of required.split(' ')) expect(() => define({ ...spec, [name]: undefined })).toThrow(`"${name}" must be a function`)
    const fields = Object.entries(spec).filter(([name]) => ['model', 'guarantee', ...required.split(' ')].includes(name))
    expect(define(Object.fromEntries(fields)).model).toBe(spec.model)
  })

  it('is rejected if it is no object', () => {
    expect(() => define(undefined as never)).toThrow('"model" must be one of')
  })

  it('is not offered the strong isolation levels', () => {
    expect(() => define({ ...store, guarantee: [] })).toThrow(/^(?!.*strong-).*snapshot-isolation/)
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

  it.each<readonly [object, string]>([
    [{ schedules: 0 }, '"schedules" must be an integer of at least 1'],
    [{ skips: 'late-write' }, 'skips'],
    [{ only: ['late-write', 'late'] }, 'unknown anomaly "late"'],
    [{ guarantee: 'serializable' }, 'unknown guarantee "serializable"'],
    [{ trace: 'trace.json', only: 'late' }, 'unknown anomaly "late"'],
    [{ trace: 'trace.json', replay: 's1.' }, '"replay" applies to the catalogue'],
  ])('rejects the options %j', async (options, message) => {
    await expect(define(lock).check(options)).rejects.toMatchObject({ code: 'bad-option', message: expect.stringContaining(message) })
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

  it('does not report a skipped anomaly under another name', async () => {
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

  it('waits for replies from a socket', async () => {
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

describe('a handwritten trace', () => {
  const snapshots = { control: 'snapshot-first-committer-wins', check: 'serializable' }
  /** Returns a write skew, given the step in which a transaction reads or writes a key. */
  const listSteps = (access: (kind: string, t: number, key: string) => NamedStep): NamedStep[] => [
    ...[0, 1].map((t): NamedStep => ['begin', t]),
    ...[access('read', 0, 'x'), access('read', 1, 'y'), access('write', 0, 'y'), access('write', 1, 'x')],
    ...[0, 1].map((t): NamedStep => ['commit', t]),
  ]
  const trace = pathOf(
    transactions,
    { property: 'isolated', constants: { ...snapshots, workload: 'write-skew' } },
    listSteps((...step) => step),
  )
  const ownTrace = pathOf(
    myTransactions,
    { property: 'isolated', constants: snapshots },
    listSteps((kind, t, key) => ['execute', t, { kind, key }]),
  )

  it('is reproduced if the run violates its property, even one that the system does not claim', async () => {
    const { anomalies, verdict } = await define(skewed).check({ trace, guarantee: 'read-committed' })
    expect([verdict, anomalies]).toMatchObject([
      'violated',
      [{ name: 'isolated of transactions', verdict: 'reproduced', isForbidden: true, run: { foundBy: 'trace' } }],
    ])
    expect(anomalies[0]).not.toHaveProperty('violatedClaim')
  })

  it('is reproduced if the run violates only the claim', async () => {
    const weak = { ...trace, constants: { ...trace.constants, check: 'read-committed' } }
    expect((await define(skewed).check({ trace: weak })).anomalies).toMatchObject([
      { verdict: 'reproduced', violatedClaim: 'strict-serializable', run: { otherProperty: 'strict-serializable' } },
    ])
  })

  it('is prevented at the step that the system refuses', async () => {
    const { anomalies } = await define(store).check({ trace, only: 'write-skew', schedules: 2 })
    const reason =
      "the run satisfies the claim of strict-serializable and the trace's property, serializable; T2: commit: error Error: conflict; a search of 2 schedules found no violation of serializable"
    expect(anomalies).toMatchObject([{ verdict: 'prevented', reason, schedules: 3, run: { reason } }])
    expect(anomalies[0]?.run).not.toHaveProperty('foundBy')
    const { at, steps = [] } = anomalies[0]?.run ?? {}
    expect(steps[at ?? -1]?.planned).toMatchObject({ text: 'T2: commit', of: 8 })
  })

  it.each([
    ['serializable', /write-skew$/],
    ['strict-serializable', /; serializable is the trace's property, which the claim of strict-serializable implies$/],
    ['read-committed', /; serializable is the trace's property, which the system does not claim$/],
  ])('says how its violated property relates to a claim of %s', async (guarantee, reason) => {
    expect((await define(skewed).check({ trace, guarantee })).anomalies[0]?.reason).toMatch(reason)
  })

  it('names the steps that it omits after a refusal', async () => {
    const { anomalies } = await define(connectStore(() => createLockingStore('no wait'))).check({ trace, only: [] })
    expect(anomalies[0]?.reason).toMatch(/error Error: locked; the run omitted step \d \(T\d: commit\)$/)
  })

  it('counts the search in its duration', async () => {
    const measure = async (schedules: number): Promise<number> =>
      (await define(store).check({ trace, only: 'random-schedules', schedules })).anomalies[0]?.run?.seconds ?? 0
    expect(await measure(50)).toBeGreaterThan(2 * (await measure(1)))
  })

  it('is read from a file', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'counterpoint-system-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const file = join(folder, 'trace.json')
    await expect(define(skewed).check({ trace: file })).rejects.toMatchObject({ code: 'bad-file', message: expect.stringContaining(file) })
    writeFileSync(file, '{}')
    await expect(define(skewed).check({ trace: file })).rejects.toMatchObject({ code: 'bad-trace' })
    writeFileSync(file, writeTrace(trace))
    for (const source of [file, pathToFileURL(file)])
      expect(await define(skewed).check({ trace: source })).toMatchObject({ verdict: 'violated' })
  })

  it('of a starter model must be replayed in that model first', async () => {
    await expect(define(skewed).check({ trace: ownTrace })).rejects.toThrow('import that model')
    const replayed = replay(myTransactions, ownTrace)
    expect(await define(skewed).check({ trace: replayed })).toMatchObject({ verdict: 'violated' })
    await define(store).assert({ trace: replayed, schedules: 1 })
    await define(store).assert({ trace: { ...replayed, trace: { ...ownTrace, model: 'enemy-chubby' } }, schedules: 1 })
  })

  it.each(['my-chubby', 'raft', 'my-raft', 'raft-membership'])('of %s is rejected by a store', async (model) => {
    await expect(define(store).check({ trace: { ...trace, model } })).rejects.toThrow(
      `replays traces of transactions, but this is a trace of ${model}`,
    )
  })

  it.each<Partial<TraceDocument>>([{ kind: 'path' }, { kind: 'sometimes' }, { loop: 0 }])('is rejected if it has %j', async (changes) => {
    const replayed = { ...replay(transactions, trace), trace: { ...trace, ...changes } }
    await expect(define(store).check({ trace: replayed })).rejects.toThrow('cannot observe a violation of isolated')
  })

  it('is not run if the adapter lacks a hook, even one that it has set to null', async () => {
    const steps: NamedStep[] = [['masterReceives', 2, { from: 0, message: { kind: 'acquire' } }], ['tick'], ['tick'], ['endSession', 0]]
    const expiry = replay(myChubby, pathOf(myChubby, { property: 'ordered' }, steps))
    const reason = 'step 4 needs "expire" in the adapter'
    for (const expire of [null, undefined]) {
      const { anomalies } = await define({ ...lock, expire }).check({ trace: expiry })
      expect(anomalies).toMatchObject([
        { verdict: 'not-run', reason, run: { verdict: 'inconclusive', reason, steps: [], history: [], seconds: 0 } },
      ])
    }
  })
})

describe('a counterexample', () => {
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
    ['ordered', 'no-sequencer-check', chubby, connectLock('no fencing'), lock],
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
    const [before, after] = [await define(faulty).check({ trace }), await define(fixed).check({ trace, schedules: 5 })]
    expect(before.verdict, before.text).toBe('violated')
    expect(after.verdict, after.text).toBe('holds')
  })

  describe('whose own schedules pass', () => {
    const forgetful = connectQuorum('no tombstones')
    /** Refuses the trace's deletion, which reaches only one node. */
    const deleteAtMajority: typeof forgetful.delete = (cluster, node, ...rest) => {
      cluster.requireMajority(node)
      return forgetful.delete?.(cluster, node, ...rest)
    }
    const writeSkew = (): Replay => findTrace(transactions, 'isolated', { ...snapshots, workload: 'write-skew' })

    it.each<readonly [string, string | Constants, Model, object]>([
      ['isolated', { ...snapshots, workload: 'write-skew' }, transactions, connectStore(() => createOptimisticStore('ranges untracked'))],
      ['ordered', 'no-sequencer-check', chubby, connectLock('counter in memory')],
      ['durable', 'acknowledged-before-replicated', replication, connectPrimaryBackup('promotes any')],
      ['noResurrection', 'no-tombstones', dynamo, { ...forgetful, nodes: 3, delete: deleteAtMajority }],
    ])('of %s with %j is reproduced by the search', async (property, source, model, faulty) => {
      const trace = findTrace(model, property, source)
      expect((await define(faulty).check({ trace, only: [] })).verdict).toBe('holds')
      const { anomalies, text } = await define(faulty).check({ trace })
      const name = `${property} of ${model.name}`
      expect(anomalies).toMatchObject([{ name, verdict: 'reproduced', run: { scenario: name, foundBy: 'search' } }])
      expect(text).toMatch(/the\s+search\s+found\s+this\s+in/)
    })

    it('is searched only for its own property, whose replay string needs no claim', async () => {
      const phantoms = define({ ...connectStore(() => createOptimisticStore('ranges untracked')), guarantee: 'read-committed' })
      const { replay: saved = '' } = (await phantoms.check({ trace: writeSkew() })).anomalies[0] ?? {}
      expect((await phantoms.check({ replay: saved })).verdict).toBe('violated')
      const { trace } = writeSkew()
      const weak = { ...trace, constants: { ...trace.constants, check: 'read-committed' } }
      await define(connectStore(() => createOptimisticStore('ranges untracked'))).assert({ trace: weak, schedules: 10 })
    })

    it('is inconclusive if the search is interrupted, or the adapter fails in it', async () => {
      const controller = new AbortController()
      const onProgress = (text: string) => text.startsWith('dirty-write') && controller.abort()
      const stopped = await define(store).check({ trace: writeSkew(), signal: controller.signal, onProgress })
      expect(stopped.anomalies).toMatchObject([{ verdict: 'not-run', run: { verdict: 'inconclusive' } }])
      const broken = await define({ ...store, scan: () => 7 }).check({ trace: writeSkew() })
      expect([broken.verdict, broken.anomalies[0]?.reason]).toEqual([
        'inconclusive',
        expect.stringContaining('the search failed in phantom'),
      ])
    })

    it('is prevented if the adapter lacks a hook that only the search needs, and the reason says so', async () => {
      const trace = findTrace(chubby, 'ordered', 'no-sequencer-check')
      const { verdict, anomalies } = await define({ ...lock, restart: undefined }).check({ trace, schedules: 5 })
      expect([verdict, anomalies[0]?.reason]).toEqual([
        'holds',
        expect.stringContaining('the adapter lacks a function for grant-forgotten'),
      ])
    })
  })

  it('with a lock timeout is reproduced by its own schedule, however long the wait', async () => {
    const trace = findTrace(transactions, 'isolated', 'timeout-aborts-statement-only')
    const { anomalies, text } = await define(lockingStore('timeout ignored')).check({ trace })
    expect(anomalies).toMatchObject([{ verdict: 'reproduced', run: { foundBy: 'trace' } }])
    expect(text).toContain('time passes while T2 waits')
    for (const variant of ['timeout', '']) await define(lockingStore(variant)).assert({ trace, schedules: 2 })
  })

  describe('whose transaction goes on after a lock timeout', () => {
    const trace = findTrace(transactions, 'isolated', 'timeout-aborts-statement-only')
    const aborting = (...variant: Parameters<typeof createAbortingStore>) => connectStore(() => createAbortingStore(...variant))
    const only = 'write-after-abort'

    it('is reproduced, as in the catalogue, if a later write outlasts the refused commit', async () => {
      const system = define(aborting('autocommitted', 'refused'))
      const { anomalies, warnings } = await system.check({ trace })
      expect([anomalies, warnings]).toMatchObject([[{ verdict: 'reproduced', run: { foundBy: 'trace' } }], []])
      const { replay: saved = '' } = (await system.check({ only })).anomalies[0] ?? {}
      expect((await system.check({ replay: saved })).verdict).toBe('violated')
      await define(aborting('refused', 'refused')).assert({ replay: saved })
    })

    it('is reproduced if the store discards the earlier statements, and commits the later ones one by one', async () => {
      const { anomalies } = await define(aborting('autocommitted', 'ignored')).check({ only })
      expect(anomalies).toMatchObject([{ verdict: 'reproduced', reason: expect.stringContaining('fractured-read') }])
    })

    const isRefusal = (error: unknown): boolean => (error as Error).message === 'lock timeout'
    it.each<readonly [string, object, string | null]>([
      ['refuses the rest', aborting('refused', 'refused'), null],
      ['rejects the rest with errors that are no refusals', { ...aborting('refused', 'refused'), isRefusal }, null],
      ['takes the commit for a rollback', aborting('refused', 'ignored'), null],
      ['rolls back only the statement', lockingStore('timeout'), 'T2: write x := 2'],
    ])('is prevented after all its steps if the store %s', async (_, spec, kept) => {
      const { anomalies, warnings } = await define(spec).check({ trace, only })
      expect(anomalies).toMatchObject([
        { verdict: 'prevented', reason: expect.stringMatching(/then gets error Error: lock timeout; a search/) },
      ])
      expect(anomalies[0]?.run?.steps.map(({ planned }) => planned.text)).toContain('T2: commit')
      expect(warnings).toEqual(kept === null ? [] : [expect.stringContaining(`but kept "${kept}"`)])
      expect(await define(spec).check({ only })).toMatchObject({ verdict: 'holds', warnings: [] })
    })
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
})

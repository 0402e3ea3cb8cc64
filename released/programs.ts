/** The tests whose replay strings each release records. They must keep their names and operations. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { type ClusterOptions, checkCluster } from '../api/cluster.ts'
import { defineSystem, readTrace, replayOnTarget } from '../api/drivers.ts'
import { abortSignal, checkRaces, controlled, fallible, uniqueNumber } from '../api/races.ts'
import type { Model } from '../checker/index.ts'
import { protocols } from '../cluster/testing/protocols.ts'
import { chubby, dynamo, raft, replication } from '../models/index.ts'
import { createSchema, defineOptions, type RaceProgram } from '../races/programs/testing/program.ts'
import { racePrograms } from '../races/programs/testing/programs.ts'
import { describeLeaseService, describeQuorumStore, describeReplicaSet } from '../traces/steering/testing/protocol-clusters.ts'
import { describeRaftObjects, describeRaftPrograms } from '../traces/steering/testing/raft-clusters.ts'

/** A test that runs in memory. */
export interface FailingProgram {
  readonly name: string
  /** Rejects with an error that has a `replay` string, and searches for one unless it is given. */
  readonly check: (options: { readonly replay?: string }) => Promise<unknown>
  /** Matches the error's message. */
  readonly symptom: RegExp
}

const clusterPrograms = Object.entries(protocols).flatMap(([name, { bugs, create }]) =>
  Object.entries(bugs).map(
    ([bug, property]): FailingProgram => ({
      name: `cluster ${name} ${bug}`,
      check: (options) => checkCluster({ ...create(bug), timeMs: 3_600_000, quiet: true, ...options }),
      symptom: new RegExp(property),
    }),
  ),
)

/** Covers the timing of sockets, `fetch` and files, on which the replay strings of programs depend. */
const ledgerService: FailingProgram = {
  name: 'cluster programs ledger',
  check: (options) =>
    checkCluster({
      programs: { ledger: { entry: './fixtures/ledger.mjs' }, client: {} },
      calls: { add: async (_, entry) => (await fetch(`http://ledger:3000/${entry}`)).status },
      runs: 1000,
      quiet: true,
      ...options,
    }),
  symptom: /ledger throws SyntaxError/,
}

/** Covers the fault `stop`, the reuse of process IDs and the files of Unix sockets. */
const supervisedService: FailingProgram = {
  name: 'cluster programs daemon',
  check: (options) => checkCluster({ programs: { daemon: { entry: './fixtures/daemon.mjs' } }, runs: 1000, quiet: true, ...options }),
  symptom: /daemon throws Error: already running/,
}

const sendMail = controlled(async () => {}, 'sendMail', { effect: true })
const markAsSent = controlled(async () => {}, 'markAsSent')

/** A retry or a duplicate of the call sends its mail twice. */
const faultPrograms = (['crash', 'lostReply', 'duplicate'] as const).map(
  (fault): FailingProgram => ({
    name: `races ${fault}`,
    check: (options) =>
      checkRaces({ setup: () => {}, calls: { notify: () => sendMail().then(() => markAsSent()) }, faults: { [fault]: true }, ...options }),
    symptom: /sendMail sent 2 times/,
  }),
)

const roundTrip = controlled(async () => {}, 'roundTrip')

async function appendTimestamp(times: number[]): Promise<void> {
  await roundTrip()
  const time = Date.now()
  await roundTrip()
  times.push(time)
}

/** Fails only if a later step reads a later time, so its replay string has the mark `@`. */
const movingTime: FailingProgram = {
  name: 'races moving time',
  check: (options) =>
    checkRaces({
      setup: (): number[] => [],
      calls: { ann: appendTimestamp, bob: appendTimestamp },
      check: ([first = 0, second = 0]) => assert(first <= second, 'the log is out of order'),
      ...options,
    }),
  symptom: /the log is out of order/,
}

interface Outbox {
  pending: number
  sent: number
}

function startRelay(): Outbox {
  const outbox = { pending: 0, sent: 0 }
  setInterval(async () => {
    await roundTrip()
    outbox.sent += outbox.pending
    outbox.pending = 0
  }, 5000)
  return outbox
}

async function enqueueOnce(outbox: Outbox): Promise<void> {
  if (outbox.pending > 0) return
  await roundTrip()
  outbox.pending++
}

/** Fails only if a background timer fires after the calls, so its replay string has the mark `*`. */
const backgroundRounds: FailingProgram = {
  name: 'races background rounds',
  check: (options) =>
    checkRaces({
      setup: startRelay,
      calls: { ann: enqueueOnce, bob: enqueueOnce },
      check: ({ sent }) => assert(sent <= 1, 'the message was sent twice'),
      ...options,
    }),
  symptom: /the message was sent twice/,
}

/** A lock whose release checks the holder and removes it in separate commands. */
const twoStepLock = defineSystem({
  model: 'chubby',
  guarantee: 'mutual-exclusion',
  start: (): { holder: string | null } => ({ holder: null }),
  acquire: (lock, client) => {
    lock.holder ??= client
    return lock.holder === client
  },
  release: async (lock, client) => {
    if (lock.holder !== client) return
    await roundTrip()
    lock.holder = null
  },
  expire: (lock) => {
    lock.holder = null
  },
  restart: null,
})

/** Covers the replay string of a system whose operation is interrupted. */
const interruptedRelease: FailingProgram = {
  name: 'systems late release',
  async check(options) {
    const { anomalies, text } = await twoStepLock.check(options.replay === undefined ? { only: 'late-release' } : options)
    throw Object.assign(new Error(text), { replay: anomalies[0]?.replay })
  },
  symptom: /late-release/,
}

interface Room {
  inside: number
  most: number
  readonly waiters: (() => void)[]
}

/** Enters a room that is meant for one caller. A woken waiter does not check again whether it is free. */
async function enterRoom(room: Room): Promise<void> {
  if (room.inside > 0) await new Promise<void>((wake) => room.waiters.push(wake))
  room.most = Math.max(room.most, ++room.inside)
  await roundTrip()
  room.inside--
  room.waiters.shift()?.()
}

/** Fails only if a call starts within the tick of another step, so its replay string has a capital letter. */
const sameTickStart: FailingProgram = {
  name: 'races same-tick start',
  check: (options) =>
    checkRaces({
      setup: (): Room => ({ inside: 0, most: 0, waiters: [] }),
      calls: { ann: enterRoom, bob: enterRoom, cid: enterRoom },
      check: ({ most }) => assert(most === 1, 'two callers were inside'),
      ...options,
    }),
  symptom: /two callers were inside/,
}

const load = fallible(async () => 0, 'load')

/** Covers the arguments and the parallel clients in a replay string of operations. */
const lateLoad: FailingProgram = {
  name: 'operations late load',
  check: (options) =>
    checkRaces({
      setup: () => new Map<string, number>(),
      operations: {
        get: [['a', 'b'], async (cache, key) => cache.get(key) ?? cache.set(key, await load()).get(key)],
        set: [['a', 'b'], uniqueNumber, (cache, key, value) => void cache.set(key, value)],
      },
      ...options,
    }),
  symptom: /get \| set/,
}

/** Covers an injected failure in a replay string of operations. */
const cachedFailure: FailingProgram = {
  name: 'operations cached failure',
  check: (options) =>
    checkRaces({ setup: (): { value?: Promise<number> } => ({}), operations: { get: (cache) => (cache.value ??= load()) }, ...options }),
  symptom: /when load fails/,
}

async function useSlot(pool: { used: number }, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted()
  pool.used++
  await roundTrip()
  signal.throwIfAborted()
  pool.used--
}

/** Covers an abort in a replay string of operations. */
const leakOnAbort: FailingProgram = {
  name: 'operations leak on abort',
  check: (options) =>
    checkRaces({ setup: () => ({ used: 0 }), operations: { use: [abortSignal, useSlot] }, observe: ({ used }) => used, ...options }),
  symptom: /abort/,
}

const storeWithoutTombstones = { ...describeQuorumStore('no-tombstones'), settleMs: 3000 }
const raftTrace = '0.4.0/traces/raft.vote-not-persisted.json'
const steeredRuns: Readonly<Record<string, readonly [model: Model, traceFile: string, nodes: object, symptom: RegExp]>> = {
  objects: [raft, raftTrace, describeRaftObjects('vote-not-persisted'), /electionSafety/],
  programs: [raft, raftTrace, describeRaftPrograms('tcp', 'vote-not-persisted'), /electionSafety/],
  quorums: [dynamo, '0.5.0/traces/dynamo.no-tombstones.json', storeWithoutTombstones, /eventual/],
  replicas: [replication, '0.5.0/traces/replication.fencing-assumed.json', describeReplicaSet('fencing-assumed'), /eventual/],
  leases: [chubby, '0.5.0/traces/chubby.lease-from-receipt.json', describeLeaseService('lease-from-receipt'), /exclusive/],
}

/** These cover the replay strings of steered runs, which hold a schedule instead of timed steps. */
const steeredClusters = Object.entries(steeredRuns).map(
  ([kind, [model, file, nodes, symptom]]): FailingProgram => ({
    name: `cluster steered ${kind}`,
    async check(options) {
      // Each kind of nodes has its own overload, and none accepts their union.
      const cluster = nodes as ClusterOptions<unknown>
      if (options.replay !== undefined) return checkCluster({ ...cluster, quiet: true, ...options })
      const trace = readTrace(readFileSync(new URL(file, import.meta.url), 'utf8'), file)
      const { reason, replay } = await replayOnTarget(model, trace, cluster)
      throw Object.assign(new Error(reason), { replay })
    },
    symptom,
  }),
)

/** Covers the generated calls and the final reads of the option `consistency`. */
const inconsistentStore: FailingProgram = {
  name: 'cluster consistency',
  check: (options) => checkCluster({ ...storeWithoutTombstones, timeMs: 3_600_000, quiet: true, ...options }),
  symptom: /eventual/,
}

export const failingPrograms: readonly FailingProgram[] = [
  ...clusterPrograms,
  ledgerService,
  supervisedService,
  ...faultPrograms,
  movingTime,
  backgroundRounds,
  interruptedRelease,
  sameTickStart,
  lateLoad,
  cachedFailure,
  leakOnAbort,
  ...steeredClusters,
  inconsistentStore,
]

/** Fails only if the commit of a schema change is a step, so its replay string has the mark `%`. Only its racy variant exists. */
const schemaChange: RaceProgram = {
  name: 'schema change',
  servers: ['postgres'],
  symptom: /duplicate key/,
  async open(_, urls) {
    const pool = await createSchema(urls.postgres, 'migration', '')
    const migrate = async (): Promise<void> => void (await pool.query('create table if not exists users (id serial primary key)'))
    const options = defineOptions({ setup: () => pool.query('drop table if exists users'), calls: { ann: migrate, bob: migrate } })
    return { options, close: () => pool.end() }
  },
}

/** The race tests that may need servers. */
export const serverPrograms: readonly RaceProgram[] = [...racePrograms, schemaChange]

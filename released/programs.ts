/** In-memory tests whose replay strings each release records. They must keep their names and operations. */
import assert from 'node:assert/strict'
import { checkCluster } from '../api/cluster.ts'
import { defineSystem } from '../api/drivers.ts'
import { checkRaces, controlled } from '../api/races.ts'
import { protocols } from '../cluster/testing/protocols.ts'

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

export const failingPrograms: readonly FailingProgram[] = [
  ...clusterPrograms,
  ledgerService,
  supervisedService,
  ...faultPrograms,
  movingTime,
  backgroundRounds,
  interruptedRelease,
]

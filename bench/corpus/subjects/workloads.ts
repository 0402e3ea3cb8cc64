/** Publicly reported bugs that show in a recorded history, or in a walk of a model. */
import { defineModel, type Model, network } from 'counterpoint'
import { implementation } from 'counterpoint/drivers'
import { counter, keyValue, log } from 'counterpoint/histories'
import type { Spec } from 'counterpoint/properties'
import type { ConformanceSubject, Draw, HistorySubject, TransactionSubject } from '../workload-cases.ts'

const steps = 60
const clients = 3
const keys = Array.from({ length: 10 }, (_, key) => key)

/** Sends a request up to twice. Each attempt may lose the request or its response. */
function sendWithRetry(draw: Draw, handle: () => void): void {
  for (let attempt = 0; attempt < 2; attempt++) {
    const lost = ['request', 'response'][draw(8)]
    if (lost !== 'request') handle()
    if (lost === undefined) return
  }
  throw new Error('timeout')
}

/**
 * An increment whose response is lost counts again when it is retried.
 * https://github.com/serg-io/dynamodb-atomic-counter/issues/4
 */
const retriedIncrement: HistorySubject = {
  name: 'retried increment',
  spec: counter as unknown as Spec,
  level: 'eventual',
  symptom: /wrong final state/,
  async run(isFixed, draw, update) {
    const applied = new Set<number>()
    let total = 0
    for (let request = 0; request < steps; request++) {
      const add = (): void => {
        if (!(isFixed && applied.has(request))) total++
        applied.add(request)
      }
      await update(draw(clients), 'add', 1, () => sendWithRetry(draw, add))
    }
    return () => total
  },
}

/**
 * A broker ignores its producers' sequence numbers, so a retry appends a second copy.
 * https://github.com/f-rustrated/EastGuard/issues/182
 */
const retriedAppend: HistorySubject = {
  name: 'retried append',
  spec: log as unknown as Spec,
  level: 'eventual',
  symptom: /duplicate element/,
  async run(isFixed, draw, update) {
    const entries: number[] = []
    const latest = new Map<number, number>()
    for (let sequence = 0; sequence < steps; sequence++) {
      const producer = draw(clients)
      const append = (): void => {
        if (!(isFixed && latest.get(producer) === sequence)) entries.push(sequence)
        latest.set(producer, sequence)
      }
      await update(producer, 'append', sequence, () => sendWithRetry(draw, append))
    }
    return () => [...entries]
  },
}

interface Version {
  readonly time: number
  /** Null in a tombstone. */
  readonly value: string | null
}

function keepNewer(store: Map<number, Version>, key: number, version: Version): void {
  if (version.time > (store.get(key)?.time ?? -1)) store.set(key, version)
}

const asKeyValue = { spec: keyValue as unknown as Spec, symptom: /lost write/, keys }

/**
 * Tombstones are purged before a repair, which then restores a row from the replica that missed its deletion.
 * https://github.com/scylladb/scylladb/issues/15243
 */
const purgedTombstone: HistorySubject = {
  name: 'tombstone purged before repair',
  ...asKeyValue,
  level: 'eventual',
  async run(isFixed, draw, update) {
    const replicas = Array.from({ length: clients }, () => new Map<number, Version>())
    const purge = (): void => {
      for (const replica of replicas) for (const [key, { value }] of replica) if (value === null) replica.delete(key)
    }
    for (let time = 0; time < steps; time++) {
      const key = draw(keys.length)
      const value = draw(2) === 0 ? null : `v${time}`
      // Half of the writes miss one replica.
      const offline = replicas[draw(2 * replicas.length)]
      const write = (): void => {
        for (const replica of replicas) if (replica !== offline) keepNewer(replica, key, { time, value })
      }
      await update(draw(clients), value === null ? 'delete' : 'put', value, write, key)
    }
    if (!isFixed) purge()
    for (const from of replicas) for (const to of replicas) for (const [key, version] of from) keepNewer(to, key, version)
    purge()
    return (client, key) => replicas[client]?.get(key)?.value ?? null
  },
}

/**
 * Two writes of one node get the same timestamp, and the second is acknowledged but not stored.
 * https://github.com/RoseWrightdev/oryx/issues/103
 */
const tiedTimestamps: HistorySubject = {
  name: 'two writes in one clock tick',
  ...asKeyValue,
  level: 'no-lost-writes',
  async run(isFixed, draw, update) {
    const store = new Map<number, Version>()
    let clock = 0
    let time = 0
    for (const [burst, key] of [...keys, ...keys, ...keys].entries()) {
      const client = draw(clients)
      clock += 10
      for (let write = draw(2); write < 2; write++) {
        clock += draw(2)
        time = isFixed ? Math.max(clock, time + 1) : clock
        const value = `v${burst}.${write}`
        await update(client, 'put', value, () => keepNewer(store, key, { time, value }), key)
      }
    }
    return (_client, key) => store.get(key)?.value ?? null
  },
}

/**
 * A commit validates the rows that a scan returned instead of its range, and so overlooks concurrent inserts.
 * https://github.com/al8n/skipdb/issues/10
 */
const untrackedRange: TransactionSubject = {
  name: 'untracked range scan',
  symptom: /phantom/,
  run(isFixed, draw, record) {
    type Row = readonly [key: number, value: number]
    const width = 100
    const rows: Row[] = []
    const begin = (client: number, step: number): (() => void) => {
      const transaction = record.begin(client)
      const snapshot = rows.length
      const from = draw(2) * width
      const isInRange = ([key]: Row): boolean => key >= from && key < from + width
      const found = rows.filter(isInRange)
      const wasReturned = ([key]: Row): boolean => found.some(([other]) => other === key)
      const row: Row = [draw(2) * width + step, found.length]
      transaction.scan(['key', ['and', ['>=', from], ['<', from + width]]], found)
      transaction.write(...row)
      return () => {
        if (rows.slice(snapshot).some(isFixed ? isInRange : wasReturned)) return transaction.abort()
        rows.push(row)
        transaction.commit()
      }
    }
    const open = new Map<number, () => void>()
    for (let step = 0; step < steps; step++) {
      const client = draw(clients)
      open.get(client)?.()
      if (!open.delete(client)) open.set(client, begin(client, step))
    }
    for (const finish of open.values()) finish()
  },
}

const replies = { PUBLISH: 'PUBREC', PUBREC: 'PUBREL', PUBREL: 'PUBCOMP' } as const
type Packet = keyof typeof replies | 'PUBCOMP'

const exactlyOnce: Model = defineModel({
  name: 'exactly-once',
  about: 'Broker 0 delivers MQTT messages to client 1, which may reboot once',
  state: () => ({ isSending: false, isHeld: false, hasRebooted: false, net: network<Packet>({ nodes: 2, order: 'fifo' }) }),
  actions: (on) => ({
    publish: on.action({
      when: (s) => !s.isSending,
      then: (s) => {
        s.isSending = true
        s.net.send(0, 1, 'PUBLISH')
      },
    }),
    reboot: on.action({
      when: (s) => !s.hasRebooted,
      then: (s) => {
        s.hasRebooted = true
        s.isHeld = false
      },
    }),
    receive: on.receive('net', {
      then: (s, to, packet, from) => {
        if (to === 1) s.isHeld = packet === 'PUBLISH'
        if (packet === 'PUBCOMP') s.isSending = false
        else s.net.send(to, from, replies[packet])
      },
    }),
  }),
  properties: (on) => ({ released: on.always('a packet ID is held only during a delivery', (s) => s.isSending || !s.isHeld) }),
})

class UnsentError extends Error {}

/**
 * An MQTT client that forgot a packet ID in a reboot does not answer its PUBREL, so the delivery never ends.
 * https://github.com/FreeRTOS/coreMQTT/pull/379
 */
const unansweredRelease: ConformanceSubject = {
  name: 'unanswered PUBREL',
  model: exactlyOnce,
  symptom: /PUBCOMP was not sent/,
  connect: (isFixed) =>
    implementation<{ readonly wire: Set<Packet>; isHeld: boolean }, { readonly isHeld: boolean }>({
      name: 'MQTT session',
      model: exactlyOnce,
      start: () => ({ wire: new Set<Packet>(), isHeld: false }),
      actions: {
        publish: ({ wire }) => {
          wire.add('PUBLISH')
        },
        reboot: (session) => {
          session.isHeld = false
        },
        receive: (session, _channel: unknown, { message }: { readonly message: Packet }) => {
          if (!session.wire.delete(message)) throw new UnsentError(`${message} was not sent`)
          if (message === 'PUBREL' && !session.isHeld && !isFixed) return
          if (message === 'PUBLISH' || message === 'PUBREL') session.isHeld = message === 'PUBLISH'
          if (message !== 'PUBCOMP') session.wire.add(replies[message])
        },
      },
      isRefusal: (error) => error instanceof UnsentError,
      see: { real: ({ isHeld }) => isHeld, model: ({ isHeld }) => isHeld },
    }),
}

export const workloads: readonly (HistorySubject | TransactionSubject | ConformanceSubject)[] = [
  retriedIncrement,
  retriedAppend,
  purgedTombstone,
  tiedTimestamps,
  untrackedRange,
  unansweredRelease,
]

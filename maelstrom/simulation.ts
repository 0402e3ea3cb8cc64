/**
 * One run of a workload, in which this process plays the network, the services and the clients. A run has four phases:
 *
 * 1. Setup: each node receives `init` and the workload's setup message.
 * 2. Schedule: a scheduler chooses each step.
 * 3. Recovery: the network heals, and the remaining messages are delivered in order.
 * 4. Final reads, on every node, if the workload has any.
 */
import type { HistoryEvent, Value } from '../properties/index.ts'
import type { SimulatedClient } from './clients.ts'
import { type LogEntry, SimulatedCluster, type SimulatedClusterOptions } from './cluster.ts'
import { type Body, bodyJson, bodyText, type Message, NodeFault } from './message.ts'
import type { MessageInFlight } from './network.ts'
import type { DeliveryScheduler, SchedulerView, ScheduleStep, TakenStep } from './schedule.ts'
import { createTopologyRequest, type Topology } from './topology.ts'
import type { ClientRequest } from './workloads/workload.ts'

/** The options of one run. The nodes are killed when it ends. */
export interface SimulationOptions extends SimulatedClusterOptions {
  readonly clients: number
  /** The operations available to the scheduler, assigned to the clients round-robin. */
  readonly operations: readonly ClientRequest[]
  /** The number of operations to complete; all of them by default. The rest replace those that are refused. */
  readonly wanted?: number
  /** Disables ending recovery early when the nodes only repeat messages. Schedules of versions 1 and 2 require this. */
  readonly waitsLong?: boolean
  /** The topology to offer after `init`, if the workload has one. */
  readonly topology?: Topology | undefined
  readonly signal?: AbortSignal
}

/**
 * The record of one run.
 * @hidden
 */
export interface SimulationRecord {
  /** The steps that the scheduler chose. */
  readonly steps: readonly ScheduleStep[]
  /** The scheduler's steps, with the information that shrinking needs. */
  readonly taken: readonly TakenStep[]
  /** Every step after setup, including recovery and the final reads. */
  readonly log: readonly LogEntry[]
  readonly history: readonly HistoryEvent<Value>[]
  /** The node that each client process sends its requests to. */
  readonly nodeOf: ReadonlyMap<string, string>
  /** The index in `history` at which the final reads begin, or infinity if the run ended before them. */
  readonly finalFrom: number
  /** Whether all nodes acknowledged the setup messages. */
  readonly isSetUp: boolean
  /** The node fault that ended the run early, if any. */
  readonly fault: NodeFault | null
  readonly interrupted: boolean
  /** The number of partitions that dropped a message. */
  readonly effectivePartitions?: number
  /** The number of operations that ended in each error, by error text. */
  readonly errors: ReadonlyMap<string, number>
}

/** The timeout for a setup message, in milliseconds. It is longer with real clocks, because many nodes start concurrently. */
const setupTimeoutMs = { virtual: 15_000, real: 30_000 } as const
/** The time without a finished operation after which a schedule ends, so that a leaderless cluster cannot run forever. */
const idleTimeoutMs = { virtual: Number.POSITIVE_INFINITY, real: 12_000 } as const
/** The length of recovery in milliseconds, as in Maelstrom. Many programs gossip only every 5 s. */
const recoveryTimeoutMs = 10_000
/** The minimum time advance during recovery, in milliseconds. */
const recoveryStepMs = { virtual: 500, real: 50 } as const
/** The number of rounds that deliver only messages seen before, after which recovery may end early. */
const maxRepetitions = 8
/** The maximum number of deliveries without advancing time, in case the nodes never stop sending. */
const maxDeliveries = 3000
/** The retry policy of final readers that make no progress. A node may fetch data only after it has been asked for it. */
const finalRetries = { count: 5, pauseMs: 1000 } as const

/** Returns a key for a message that ignores its message IDs. */
function contentKey({ src, dest, body: { msg_id: _, in_reply_to: __, ...body } }: Message): string {
  return `${src} ${dest} ${bodyJson(body)}`
}

export async function simulate(options: SimulationOptions, scheduler: DeliveryScheduler): Promise<SimulationRecord> {
  const run = new NodeSimulation(options)
  return run.run(scheduler)
}

class NodeSimulation {
  readonly #options: SimulationOptions
  readonly #cluster: SimulatedCluster
  /** The keys of the messages delivered during recovery. */
  readonly #seenMessages = new Set<string>()

  constructor(options: SimulationOptions) {
    this.#options = options
    this.#cluster = new SimulatedCluster(options)
  }

  async run(scheduler: DeliveryScheduler): Promise<SimulationRecord> {
    let fault: NodeFault | null = null
    let isSetUp = false
    let finalFrom = Number.POSITIVE_INFINITY
    const { signal, clock } = this.#options
    // Kill the nodes on abort, so that a busy node cannot delay it.
    const stop = (): void => void this.#kill()
    signal?.addEventListener('abort', stop)
    try {
      await this.#initialize()
      isSetUp = true
      for (let [done, since] = [0, this.#cluster.now]; !this.#isInterrupted && this.#cluster.now < since + idleTimeoutMs[clock]; ) {
        const step = scheduler.next(this.#view())
        if (step === null) break
        await this.#cluster.take(step)
        if (this.#cluster.clients.done > done) [done, since] = [this.#cluster.clients.done, this.#cluster.now]
      }
      this.#cluster.isClosing = true
      await this.#healAndRecover()
      finalFrom = this.#cluster.clients.history.length
      await this.#runFinalReads(finalFrom)
    } catch (error) {
      if (!(error instanceof NodeFault)) throw error
      if (!this.#isInterrupted) fault = error
    } finally {
      signal?.removeEventListener('abort', stop)
      await this.#kill()
    }
    return {
      steps: this.#cluster.log.flatMap(({ step, isClosing }) => (isClosing ? [] : [step])),
      taken: this.#cluster.log.filter(({ isClosing }) => !isClosing),
      log: this.#cluster.log,
      history: this.#cluster.clients.history,
      nodeOf: this.#cluster.clients.nodeOf,
      finalFrom,
      isSetUp,
      fault,
      interrupted: this.#isInterrupted,
      effectivePartitions: this.#cluster.network.effectivePartitions,
      errors: this.#cluster.clients.errors,
    }
  }

  async #kill(): Promise<void> {
    await Promise.all(this.#cluster.nodes.map((node) => node.kill()))
  }

  get #isInterrupted(): boolean {
    return this.#options.signal?.aborted === true
  }

  /** Initializes the nodes and creates the clients. These steps are not part of the schedule. */
  async #initialize(): Promise<void> {
    const { topology, clients } = this.#options
    const names = this.#cluster.names
    await this.#setUp(names.map((node) => ({ node, body: { type: 'init', node_id: node, node_ids: [...names] } })))
    if (topology !== undefined) await this.#setUp(names.map((node) => ({ node, body: createTopologyRequest(names, topology) })))
    for (let i = 0; i < clients; i++) this.#cluster.clients.add(`c${i + 1}`, names[i % names.length] as string)
    this.#cluster.log.length = 0
  }

  /** Sends all requests before delivering any, so that no node receives a peer's message before its own `init`. */
  async #setUp(requests: readonly { readonly node: string; readonly body: Body }[]): Promise<void> {
    const sent = requests.map(({ node, body }) => ({ node, type: body.type, request: this.#cluster.sendControlRequest(node, body) }))
    for (const { node, type, request } of sent) await this.#awaitAcknowledgement(node, String(type), request)
  }

  async #awaitAcknowledgement(node: string, type: string, request: number): Promise<void> {
    const until = this.#cluster.now + setupTimeoutMs[this.#options.clock]
    for (;;) {
      await this.#deliverAll()
      const reply = this.#cluster.replyTo(request)
      if (reply?.type === `${type}_ok`) return
      if (reply !== undefined)
        throw new NodeFault(node, 'bad-answer', `${node} replied to ${type} with ${bodyText(reply)}, expected ${type}_ok`)
      if (this.#cluster.now >= until) throw new NodeFault(node, 'bad-answer', `${node} did not reply to ${type}`)
      await this.#cluster.advance(100)
    }
  }

  #view(): SchedulerView {
    const clients = this.#cluster.clients.all
    const idle = clients.filter(({ open }) => open === null)
    const open = clients.length - idle.length
    const { done } = this.#cluster.clients
    const isEnough = done + open >= (this.#options.wanted ?? Number.POSITIVE_INFINITY)
    const nodes = this.#cluster.names
    return {
      nodes,
      idle: idle.map((client) => ({
        client: client.name,
        operation: isEnough ? null : this.#nextOperation(client),
        refusals: client.refusals,
      })),
      open,
      done,
      pool: this.#cluster.network.pool,
      isParted: this.#cluster.network.isParted,
      nowMs: this.#cluster.now,
      timer: this.#nextTimer(),
      nodeTimer: this.#cluster.nodeTimer,
      picks: ({ src, dest }) => this.#cluster.services.get(dest)?.picks(src) ?? 1,
      isNode: (name) => nodes.includes(name),
      isClient: (name) => this.#cluster.clients.find(name) !== undefined,
    }
  }

  #nextOperation(client: SimulatedClient): ClientRequest | null {
    const { operations, clients } = this.#options
    return operations[client.requests * clients + this.#cluster.clients.all.indexOf(client)] ?? null
  }

  /** Returns the milliseconds until the next node timer or client timeout. With real clocks, returns a fixed polling interval. */
  #nextTimer(): number | null {
    if (!this.#cluster.isVirtual) return recoveryStepMs.real
    const waits = this.#cluster.clients.all.flatMap(({ open }) =>
      open === null ? [] : [Math.max(1, Math.ceil(open.until - this.#cluster.now))],
    )
    const next = this.#cluster.nodeTimer
    if (next !== null) waits.push(next)
    if (waits.length === 0) return null
    return Math.min(...waits)
  }

  /** Delivers the messages in flight in send order, holding back those between nodes until the receiver is initialized. */
  async #deliverAll(): Promise<void> {
    if (!this.#cluster.isVirtual) this.#cluster.collect()
    for (let i = 0; i < maxDeliveries && !this.#isInterrupted; i++) {
      const isEarly = ({ src, dest }: MessageInFlight): boolean =>
        [src, dest].every((name) => this.#cluster.names.includes(name)) && !this.#cluster.ready.has(dest)
      const first = this.#cluster.network.pool.find((sent) => !isEarly(sent))
      if (first === undefined) return
      if (this.#cluster.isClosing) this.#seenMessages.add(contentKey(first))
      const pick = this.#cluster.isClosing ? (this.#cluster.services.get(first.dest)?.recoveryPick(first.src) ?? 0) : 0
      await this.#cluster.take({ do: 'deliver', message: first.id, ...(pick > 0 && { pick }) })
    }
  }

  /** Heals the network and runs the recovery phase. */
  async #healAndRecover(): Promise<void> {
    const { final } = this.#options.workload
    if (this.#cluster.network.isParted) await this.#cluster.take({ do: 'heal' })
    await this.#recover(() => final.length > 0 || this.#cluster.clients.all.some(({ open }) => open !== null))
  }

  async #recover(needsTime: () => boolean): Promise<void> {
    const stepMs = recoveryStepMs[this.#options.clock]
    const { workload, waitsLong = false } = this.#options
    const mayBeShort = workload.final.length === 0 && !waitsLong
    const until = this.#cluster.now + recoveryTimeoutMs
    let repetitions = 0
    for (;;) {
      const [arrived, seenBefore] = [this.#cluster.log.length, this.#seenMessages.size]
      await this.#deliverAll()
      if (this.#seenMessages.size > seenBefore) repetitions = 0
      else if (this.#cluster.log.length > arrived) repetitions++
      if (mayBeShort && repetitions > maxRepetitions) return
      const timer = this.#cluster.isVirtual ? this.#nextTimer() : stepMs
      if (!needsTime() || timer === null || this.#cluster.now >= until || this.#isInterrupted) return
      await this.#cluster.take({ do: 'advance', ms: Math.max(timer, stepMs) })
    }
  }

  async #runFinalReads(finalFrom: number): Promise<void> {
    const { workload } = this.#options
    if (workload.final.length === 0) return
    const readers = this.#cluster.names.map((node, i) => this.#cluster.clients.add(`c${this.#options.clients + i + 1}`, node))
    for (const reader of readers) for (const operation of workload.final) await this.#invokeAndWait(reader, operation)
    await this.#continueFinalReads(readers, finalFrom)
  }

  /** Repeats a read on every node until the workload has read enough, or the readers stop making progress. */
  async #continueFinalReads(readers: readonly SimulatedClient[], finalFrom: number): Promise<void> {
    const { history, nodeOf } = this.#cluster.clients
    const showSessions = (): string => readers.map(({ session }) => [...session].join()).join(';')
    let retries = 0
    // A correct node has fewer items to return than the history has events, but a faulty one may invent them forever.
    for (let advancesLeft = history.length; advancesLeft > 0 && !this.#isInterrupted; ) {
      const operation = this.#options.workload.continueFinal?.({ history, nodeOf, finalFrom }) ?? null
      if (operation === null) return
      const before = showSessions()
      for (const reader of readers) await this.#invokeAndWait(reader, operation)
      if (showSessions() !== before) [retries, advancesLeft] = [0, advancesLeft - 1]
      else if (retries++ === finalRetries.count) return
      else await this.#pause(finalRetries.pauseMs)
    }
  }

  async #pause(ms: number): Promise<void> {
    const until = this.#cluster.now + ms
    await this.#recover(() => this.#cluster.now < until)
  }

  async #invokeAndWait(reader: SimulatedClient, operation: ClientRequest): Promise<void> {
    if (this.#isInterrupted || reader.open !== null) return
    await this.#cluster.take({ do: 'invoke', client: reader.name, ...operation })
    await this.#recover(() => reader.open !== null)
  }
}

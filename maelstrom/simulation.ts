/**
 * One run of a workload on nodes, with us as the network, the services and the clients: a scheduler decides step by step what happens.
 * When it has had enough, the network heals, everything on its way arrives in order, and where the workload wants it every node is read.
 */
import type { HistoryEvent, Value } from '../properties/index.ts'
import type { SimulatedClient } from './clients.ts'
import { type ClusterOptions, type LogEntry, SimulatedCluster } from './cluster.ts'
import { type Body, bodyJson, bodyText, type Message, NodeFault } from './message.ts'
import type { MessageInFlight } from './network.ts'
import type { DeliveryScheduler, SchedulerView, ScheduleStep, TakenStep } from './schedule.ts'
import type { ClientRequest } from './workloads/workload.ts'

/** The nodes are killed at the end. */
export interface SimulationOptions extends ClusterOptions {
  readonly clients: number
  /** What clients do, if the scheduler lets them; dealt out one after the other. */
  readonly operations: readonly ClientRequest[]
  /** How many of these clients want to be done with; all of them by default. The others replace those that are refused. */
  readonly wanted?: number
  /** Waits for all answers at the end, although nodes only repeat themselves, as schedules of versions 1 and 2 do. */
  readonly waitsLong?: boolean
  readonly signal?: AbortSignal
}

export interface Simulated {
  /** What the scheduler has decided. */
  readonly steps: readonly ScheduleStep[]
  /** The same, with what it stands for in similar runs. */
  readonly taken: readonly TakenStep[]
  /** The messages that moved, of the whole run. */
  readonly log: readonly LogEntry[]
  readonly history: readonly HistoryEvent<Value>[]
  readonly nodeOf: ReadonlyMap<string, string>
  readonly finalFrom: number
  /** Whether all nodes have said that they are there. */
  readonly isSetUp: boolean
  /** Why it ended early. */
  readonly fault: NodeFault | null
  readonly interrupted: boolean
  /** Of operations that ended in an error, by its text. */
  readonly errors: ReadonlyMap<string, number>
}

/** How long a node gets to say that it is there; many start at once where they have clocks of their own. */
const startingMax = { virtual: 15_000, real: 30_000 } as const
/** How long a schedule goes on without an operation that is done, so that nodes which have no leader do not take forever. */
const idleMax = { virtual: Number.POSITIVE_INFINITY, real: 12_000 } as const
/** How long everything gets to arrive after the network has healed, as in Maelstrom: many nodes tell others what they know every 5 s. */
const recoveryMax = 10_000
/** How much of it passes at once. */
const recoveryStep = { virtual: 500, real: 50 } as const
/** Times in a row that clients wait for nodes which only repeat themselves. */
const repetitionsMax = 8
/** Messages that arrive without time passing before nodes are taken to talk forever. */
const pumpMax = 3000

/** A message without its numbers. */
function contentOf({ src, dest, body: { msg_id: _, in_reply_to: __, ...body } }: Message): string {
  return `${src} ${dest} ${bodyJson(body)}`
}

export async function simulate(options: SimulationOptions, scheduler: DeliveryScheduler): Promise<Simulated> {
  const run = new NodeSimulation(options)
  return run.run(scheduler)
}

class NodeSimulation {
  readonly #options: SimulationOptions
  readonly #cluster: SimulatedCluster
  /** Of messages that arrived at the end: what they said. */
  readonly #said = new Set<string>()

  constructor(options: SimulationOptions) {
    this.#options = options
    this.#cluster = new SimulatedCluster(options)
  }

  async run(scheduler: DeliveryScheduler): Promise<Simulated> {
    let fault: NodeFault | null = null
    let isSetUp = false
    let finalFrom = Number.POSITIVE_INFINITY
    const { signal, clock } = this.#options
    // Whatever a node is doing, it does not do it for longer than it may.
    const stop = (): void => void this.#kill()
    signal?.addEventListener('abort', stop)
    try {
      await this.#begin()
      isSetUp = true
      for (let [done, since] = [0, this.#cluster.now]; !this.#isInterrupted && this.#cluster.now < since + idleMax[clock]; ) {
        const step = scheduler.next(this.#view())
        if (step === null) break
        await this.#cluster.take(step)
        if (this.#cluster.clients.done > done) [done, since] = [this.#cluster.clients.done, this.#cluster.now]
      }
      this.#cluster.isClosing = true
      await this.#close()
      finalFrom = this.#cluster.clients.history.length
      await this.#readAll()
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
      errors: this.#cluster.clients.errors,
    }
  }

  async #kill(): Promise<void> {
    await Promise.all(this.#cluster.nodes.map((node) => node.kill()))
  }

  get #isInterrupted(): boolean {
    return this.#options.signal?.aborted === true
  }

  /** Tells each node who it is; the schedule begins after that. */
  async #begin(): Promise<void> {
    const { workload, clients } = this.#options
    const names = this.#cluster.names
    await this.#setUp(names.map((node) => ({ node, body: { type: 'init', node_id: node, node_ids: [...names] } })))
    const { setup } = workload
    if (setup !== undefined) await this.#setUp(names.map((node) => ({ node, body: setup(node, names) })))
    for (let i = 0; i < clients; i++) this.#cluster.clients.add(`c${i + 1}`, names[i % names.length] as string)
    this.#cluster.log.length = 0
  }

  /** Sends all requests before anything else arrives: no node hears from another one before its own `init`. */
  async #setUp(requests: readonly { readonly node: string; readonly body: Body }[]): Promise<void> {
    const sent = requests.map(({ node, body }) => ({ node, type: body.type, request: this.#cluster.ask(node, body) }))
    for (const { node, type, request } of sent) await this.#acknowledged(node, String(type), request)
  }

  async #acknowledged(node: string, type: string, request: number): Promise<void> {
    const until = this.#cluster.now + startingMax[this.#options.clock]
    for (;;) {
      await this.#pump()
      const reply = this.#cluster.replyTo(request)
      if (reply?.type === `${type}_ok`) return
      if (reply !== undefined)
        throw new NodeFault(node, 'bad-answer', `${node} answered ${type} with ${bodyText(reply)}, expected ${type}_ok`)
      if (this.#cluster.now >= until) throw new NodeFault(node, 'bad-answer', `${node} did not answer ${type}`)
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

  /** Of nodes and of clients that wait; where nodes have clocks of their own, a while. */
  #nextTimer(): number | null {
    if (!this.#cluster.isVirtual) return recoveryStep.real
    const waits = this.#cluster.clients.all.flatMap(({ open }) =>
      open === null ? [] : [Math.max(1, Math.ceil(open.until - this.#cluster.now))],
    )
    const next = this.#cluster.nodeTimer
    if (next !== null) waits.push(next)
    if (waits.length === 0) return null
    return Math.min(...waits)
  }

  /** Lets everything arrive, in the order in which it was sent. */
  async #pump(): Promise<void> {
    if (!this.#cluster.isVirtual) this.#cluster.collect()
    for (let i = 0; i < pumpMax && !this.#isInterrupted; i++) {
      const isEarly = ({ src, dest }: MessageInFlight): boolean =>
        [src, dest].every((name) => this.#cluster.names.includes(name)) && !this.#cluster.ready.has(dest)
      const first = this.#cluster.network.pool.find((sent) => !isEarly(sent))
      if (first === undefined) return
      if (this.#cluster.isClosing) this.#said.add(contentOf(first))
      const pick = this.#cluster.isClosing ? (this.#cluster.services.get(first.dest)?.settling(first.src) ?? 0) : 0
      await this.#cluster.take({ do: 'deliver', message: first.id, ...(pick > 0 && { pick }) })
    }
  }

  /** Heals the network and lets time pass until nothing is left to happen. */
  async #close(): Promise<void> {
    const { final } = this.#options.workload
    if (this.#cluster.network.isParted) await this.#cluster.take({ do: 'heal' })
    await this.#recover(() => final.length > 0 || this.#cluster.clients.all.some(({ open }) => open !== null))
  }

  async #recover(needsTime: () => boolean): Promise<void> {
    const most = recoveryStep[this.#options.clock]
    const { workload, waitsLong = false } = this.#options
    const mayBeShort = workload.final.length === 0 && !waitsLong
    const until = this.#cluster.now + recoveryMax
    let repetitions = 0
    for (;;) {
      const [arrived, said] = [this.#cluster.log.length, this.#said.size]
      await this.#pump()
      if (this.#said.size > said) repetitions = 0
      else if (this.#cluster.log.length > arrived) repetitions++
      if (mayBeShort && repetitions > repetitionsMax) return
      const timer = this.#cluster.isVirtual ? this.#nextTimer() : most
      if (!needsTime() || timer === null || this.#cluster.now >= until || this.#isInterrupted) return
      await this.#cluster.take({ do: 'advance', ms: Math.max(timer, most) })
    }
  }

  async #readAll(): Promise<void> {
    const { workload } = this.#options
    if (workload.final.length === 0) return
    const readers = this.#cluster.names.map((node, i) => this.#cluster.clients.add(`c${this.#options.clients + i + 1}`, node))
    for (const reader of readers) {
      for (const operation of workload.final) {
        if (this.#isInterrupted || reader.open !== null) continue
        await this.#cluster.take({ do: 'invoke', client: reader.name, ...operation })
        await this.#recover(() => reader.open !== null)
      }
    }
  }
}

/** A simulated cluster of nodes, clients, services and a network. It executes the steps of a schedule and logs them. */
import type { Value } from '../properties/index.ts'
import { ClientPool } from './clients.ts'
import type { MessageTypes } from './faults.ts'
import { type Body, bodyJson, type Message, NodeFault, readMessage, requireFields, truncate } from './message.ts'
import { type MessageInFlight, Network } from './network.ts'
import type { NodeProgram, SimulatedNode } from './node-process.ts'
import { countNewer, type ScheduleStep, type TakenStep } from './schedule.ts'
import { startServices } from './services.ts'
import type { Workload } from './workloads/workload.ts'

export interface LogEntry extends TakenStep {
  readonly message: Message | null
  /** Whether the step belongs to the recovery phase rather than to the schedule. */
  readonly isClosing: boolean
}

export interface SimulatedClusterOptions {
  readonly workload: Workload
  /** Newly started nodes that have not received any message. */
  readonly nodes: readonly SimulatedNode[]
  readonly clock: NodeProgram['clock']
  /** Collects the types of the messages between nodes. */
  readonly messageTypes?: MessageTypes
}

export class SimulatedCluster {
  readonly nodes: readonly SimulatedNode[]
  readonly clients: ClientPool
  readonly network: Network = new Network()
  readonly services: ReturnType<typeof startServices> = startServices()
  readonly isVirtual: boolean
  readonly log: LogEntry[] = []
  /** Whether the schedule has ended and the recovery phase has begun. */
  isClosing = false
  /** The nodes that have answered `init`. Some programs handle messages concurrently, and would not know their ID before that. */
  readonly ready: Set<string> = new Set()
  /** The milliseconds until each node's next timer. */
  readonly #timers = new Map<string, number | null>()
  /** The `msg_id`s that each sender has used. Any node may reply to them, not only the addressee. */
  readonly #requestIds = new Map<string, Set<Value>>()
  /** The replies to `sendControlRequest`, by request ID. */
  readonly #replies = new Map<Value, Body>()
  readonly #messageTypes: MessageTypes | undefined
  readonly #started = performance.now()
  #virtualTime = 0
  #chain = ''
  #chains = 0
  #cause = 0
  #isFirstOfChain = true
  #lastMessageId = 0

  constructor({ workload, nodes, clock, messageTypes }: SimulatedClusterOptions) {
    this.#messageTypes = messageTypes
    this.nodes = nodes
    this.clients = new ClientPool(workload)
    this.isVirtual = clock === 'virtual'
  }

  get names(): readonly string[] {
    return this.nodes.map(({ id }) => id)
  }

  /** The time since the start, in milliseconds. */
  get now(): number {
    return this.isVirtual ? this.#virtualTime : performance.now() - this.#started
  }

  /** The milliseconds until the earliest timer of any node, or null if none is known. */
  get nodeTimer(): number | null {
    const timers = [...this.#timers.values()].filter((ms) => ms !== null)
    return timers.length === 0 ? null : Math.min(...timers)
  }

  /** Sends a setup request, such as `init`, from the control client `c0`. Returns its `msg_id`. */
  sendControlRequest(node: string, body: Body): number {
    const request = ++this.#lastMessageId
    this.#send({ src: 'c0', dest: node, body: { ...body, msg_id: request } })
    return request
  }

  replyTo(request: number): Body | undefined {
    return this.#replies.get(request)
  }

  async take(step: ScheduleStep): Promise<void> {
    this.#beginChain(step)
    const message = 'message' in step ? (this.network.pool.find(({ id }) => id === step.message) ?? null) : null
    const newer = message === null ? 0 : countNewer(message, this.network.pool)
    this.log.push({ step, newer, cause: this.#cause, message, isClosing: this.isClosing })
    switch (step.do) {
      case 'invoke': {
        const { client, f, value, key } = step
        const caller = this.clients.find(client)
        if (caller === undefined) break
        const body = this.clients.invoke(caller, { f, value, ...(key === undefined ? {} : { key }) }, this.now)
        this.#send({ src: caller.name, dest: caller.node, body })
        break
      }
      case 'deliver':
        if (message !== null) await this.#deliver(message, step.pick ?? 0)
        break
      case 'drop':
        this.network.take(step.message)
        break
      case 'duplicate':
        this.network.duplicate(step.message)
        break
      case 'partition':
        this.network.partition(step.groups)
        break
      case 'heal':
        this.network.heal()
        break
      case 'advance':
        await this.advance(step.ms)
    }
  }

  /**
   * Sets the chain and cause for the messages that the step sends. The first continues the step's PCT chain, and the others start new ones.
   */
  #beginChain(step: ScheduleStep): void {
    const message = 'message' in step ? this.network.pool.find(({ id }) => id === step.message) : undefined
    this.#chain = message?.chain ?? (step.do === 'invoke' ? step.client : 'time')
    this.#isFirstOfChain = step.do !== 'advance'
    this.#cause = message?.cause ?? this.log.length
  }

  #send(message: Message): void {
    const { src, body } = message
    if (body.msg_id !== undefined) this.#requestIds.set(src, (this.#requestIds.get(src) ?? new Set()).add(body.msg_id))
    const chain = this.#isFirstOfChain ? this.#chain : `${this.#chain}.${++this.#chains}`
    this.#isFirstOfChain = false
    this.network.post(message, chain, this.#cause)
  }

  async #deliver({ id }: MessageInFlight, pick: number): Promise<void> {
    const sent = this.network.take(id)
    if (sent === null) return
    const { src, dest, body } = sent
    const node = this.nodes.find((candidate) => candidate.id === dest)
    if (node !== undefined) {
      const { next } = await node.send(bodyJson({ src, dest, body: body as Value }))
      this.#timers.set(node.id, next)
      this.collect()
      return
    }
    const service = this.services.get(dest)
    if (service !== undefined) {
      // A node can use a service's name as `src`. Without this check, two services would reply to each other forever.
      if (this.services.has(src)) return
      const reply = service.apply(src, body, pick)
      const ids = body.msg_id === undefined ? {} : { in_reply_to: body.msg_id }
      this.#send({ src: dest, dest: src, body: { ...reply, msg_id: ++this.#lastMessageId, ...ids } })
      return
    }
    if (dest === 'c0') this.#replies.set(body.in_reply_to ?? null, body)
    else this.clients.handleReply(src, dest, body)
  }

  async advance(ms: number): Promise<void> {
    if (this.isVirtual) {
      const rests = await Promise.all(this.nodes.map((node) => node.advance(ms)))
      for (const [i, { next }] of rests.entries()) this.#timers.set(this.names[i] as string, next)
      this.#virtualTime += ms
    } else {
      await Promise.race(this.nodes.map((node) => node.advance(ms)))
    }
    this.collect()
    this.clients.expire(this.now)
  }

  /** Validates the messages that the nodes have written, and posts them to the network. */
  collect(): void {
    for (const node of this.nodes) {
      for (const line of node.takeLines()) {
        const message = readMessage(node.id, line)
        this.#validateMessage(node.id, message, line)
        if (message.dest === 'c0') this.ready.add(node.id)
        const { type } = message.body
        if (this.names.includes(message.dest) && typeof type === 'string')
          this.#messageTypes?.[this.isClosing ? 'recovery' : 'schedule'].add(type)
        this.#send(message)
      }
      const fault = node.fault()
      if (fault !== null) throw fault
    }
  }

  /**
   * Checks a message against the protocol.
   * @param node the node that wrote it. This may differ from `src`, because nodes may forward messages.
   */
  #validateMessage(node: string, message: Message, line: string): void {
    const { src, dest, body } = message
    if (!this.#exists(src))
      throw new NodeFault(node, 'unknown-sender', `${node} sent a message with the unknown src ${src}: ${truncate(line)}`)
    if (!this.#exists(dest))
      throw new NodeFault(node, 'unknown-receiver', `${node} sent a message to ${dest}, which does not exist: ${truncate(line)}`)
    if (this.names.includes(dest)) return
    if (this.services.has(dest)) {
      requireFields(node, message, 'service', line)
      return
    }
    requireFields(node, message, 'client', line)
    const request = body.in_reply_to ?? null
    if (this.#requestIds.get(dest)?.has(request)) return
    throw new NodeFault(node, 'unasked', `${node} replied to message ${request} from ${dest}, which ${dest} never sent: ${truncate(line)}`)
  }

  #exists(name: string): boolean {
    return name === 'c0' || this.names.includes(name) || this.services.has(name) || this.clients.find(name) !== undefined
  }
}

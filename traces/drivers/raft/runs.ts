/**
 * Random runs of a Raft driver's cluster near a trace. The policy is the one that steers simulated nodes. Each of its operations becomes
 * steps of the cluster's model, and one that the model does not allow is skipped, so every run is an ordinary trace.
 */
import { ids, type Json } from '../../../checker/index.ts'
import type { OrderedChannel } from '../../../cluster/engine/network.ts'
import type { HeldMessage } from '../../../cluster/engine/steering.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { sameJson } from '../../../core/json.ts'
import type { RandomStream } from '../../../core/random-stream.ts'
import type { TraceDocument } from '../../document/format.ts'
import { planRaftScript } from '../../steering/raft-phases.ts'
import { type RaftCluster, steerRaft } from '../../steering/raft-policy.ts'
import type { Guide } from '../guide.ts'
import type { ClusterRun, RunPolicy } from '../nearby/cluster-run.ts'
import type { NodeGreeting } from '../protocol.ts'
import type { SentEnvelope } from '../simulation/live-cluster.ts'
import { ample } from '../simulation/preset.ts'
import { isLeading, type RaftNodeState } from './node-state.ts'

/** The most writes that a run adds to those of the trace. Every reply contains the node's log, so long logs are slow. */
const spareWrites = 4
/** The most deliveries after a leadership transfer, and the most writes to disk after one step. They stop nodes that never become quiet. */
const maxRepeats = 100

export function createRaftPolicy({ constants }: Guide, trace: TraceDocument, greeting: NodeGreeting): RunPolicy {
  const script = planRaftScript(trace)
  const isFifo = greeting.network === 'fifo'
  return {
    constants: {
      ...constants,
      elections: ample,
      heartbeats: ample,
      restarts: ample,
      timers: ample,
      writes: greeting.requests.includes('write') ? Number(constants['writes']) + spareWrites : 0,
      // On an unordered network, a message that is never delivered is as good as lost. A transfer need not complete after a loss.
      drops: isFifo && constants['transfers'] === 0 ? ample : 0,
      duplicates: isFifo ? 0 : ample,
    },
    runs: 300,
    steer: async (run, random) => {
      const cluster = new DriverCluster(run, greeting, random)
      const missed = await steerRaft(cluster, script, random)
      return (missed === null || cluster.hasSettledTransfer) && !cluster.hasSkippedRequest
    },
  }
}

interface DriverMessage extends HeldMessage {
  readonly content: SentEnvelope['envelope']
}

class DriverCluster implements RaftCluster {
  readonly servers: readonly number[]
  readonly faults: readonly string[]
  readonly requests: readonly string[]
  readonly reorders: boolean
  /** Whether a request of the trace was not enabled, as a compaction is not if the node does not offer that timer. */
  hasSkippedRequest = false
  /** Whether all messages of a leadership transfer have arrived, which leaves none for the trace's later steps. */
  hasSettledTransfer = false
  readonly #run: ClusterRun
  readonly #random: RandomStream
  readonly #isFifo: boolean
  /** The probability that a node's own timers fire before it gets a request for its vote. They are typically leases. */
  readonly #expiry: number
  /** The probability that a write to disk is still incomplete after the step that began it. */
  readonly #diskLag: number
  /** The messages in the model's network, oldest first. */
  #inFlight: DriverMessage[] = []
  /** The messages that the policy has dropped. The model can lose only the first of a channel, so they stay until they are in the way. */
  readonly #lost: Set<HeldMessage> = new Set()
  readonly #channels: Map<string, OrderedChannel> = new Map()

  constructor(run: ClusterRun, { network, requests }: NodeGreeting, random: RandomStream) {
    const { nodes, program } = run.state
    const budgets = { crash: 'restarts', drop: 'drops', duplicate: 'duplicates' }
    this.servers = ids(nodes.length)
    this.faults = Object.entries(budgets).flatMap(([fault, budget]) => (program.constants[budget] ? [fault] : []))
    this.requests = requests
    this.reorders = random.chance(0.5)
    this.#run = run
    this.#random = random
    this.#isFifo = network === 'fifo'
    this.#expiry = random.pick([0, 0.5, 1, 1])
    this.#diskLag = random.pick([0, 0, 0, 0.3])
    this.#collect()
  }

  get pending(): readonly HeldMessage[] {
    return this.#inFlight.filter((message) => !this.#lost.has(message))
  }

  stateOf(node: number): RaftNodeState {
    return this.#run.state.nodes[node] as unknown as RaftNodeState
  }

  async deliver(message: HeldMessage, { keeps = false, overlaps = false } = {}): Promise<HeldMessage[]> {
    const position = this.#inFlight.indexOf(message as DriverMessage)
    const isDue = (other: HeldMessage, at: number): boolean =>
      at === position || (this.#isFifo && at < position && other.channel === message.channel)
    const sent: HeldMessage[] = []
    for (const due of this.#inFlight.filter(isDue)) {
      const isKept = keeps && this.#transfer('duplicate', due)
      // The copy is the same message to the policy.
      if (isKept) this.#run.state.sent.length = 0
      else this.#inFlight = this.#inFlight.filter((other) => other !== due)
      if (this.#lost.has(due) && this.#transfer('drop', due)) continue
      if (!overlaps && /^(request|pre)Vote$/.test(kindOf(due)) && this.#random.chance(this.#expiry)) this.#take('timer', due.to)
      this.#transfer('receive', due)
      sent.push(...(overlaps ? this.#collect() : this.#finishStep(due.to)))
    }
    return sent
  }

  async drop(message: HeldMessage): Promise<HeldMessage[]> {
    this.#lost.add(message)
    return []
  }

  async advance(node: number): Promise<HeldMessage[]> {
    const timers = isLeading(this.stateOf(node)) ? ['heartbeat', 'election', 'timer'] : ['election', 'heartbeat', 'timer']
    timers.some((timer) => this.#take(timer, node))
    return this.#finishStep(node)
  }

  async restart(node: number): Promise<HeldMessage[]> {
    this.#take('restart', node)
    return this.#finishStep(node)
  }

  async request(node: number, name: string, value?: Json): Promise<HeldMessage[]> {
    if (!this.#take(name, node, value) && name !== 'write') this.hasSkippedRequest = true
    const sent = this.#finishStep(node)
    if (name !== 'transfer' || this.#random.chance(0.3)) return sent
    // `transferCompletes` is checked once all messages have been delivered, and only if nothing else has happened.
    for (let left = maxRepeats; left > 0 && this.pending.length > 0; left--) await this.deliver(this.#random.pick(this.pending))
    this.hasSettledTransfer = this.pending.length === 0
    return []
  }

  /** Takes an action with the given argument, or with any. Returns false if it is not enabled. */
  #take(action: string, each: Json, value?: Json): boolean {
    const enabled = this.#run.state.listArguments(action, each).filter((args) => value === undefined || sameJson(args[1], value))
    if (enabled.length === 0 || this.#run.isOver) return false
    this.#run.take(action, this.#random.pick(enabled))
    return true
  }

  #transfer(action: string, { from, to, content }: DriverMessage): boolean {
    return this.#take(action, this.#isFifo ? [to, from] : to, content)
  }

  /** Lets a node's writes to disk complete, and returns the new messages. */
  #finishStep(node: number): HeldMessage[] {
    for (let left = maxRepeats; left > 0 && !this.#random.chance(this.#diskLag) && this.#take('disk', node); left--);
    return this.#collect()
  }

  #collect(): HeldMessage[] {
    const { sent, steps } = this.#run.state
    const messages = sent.splice(0).map(({ to, envelope }, index): DriverMessage => {
      const { from } = envelope
      const channel = this.#isFifo
        ? getOrMake(this.#channels, `${from} ${to}`, () => ({ lastArrivalMs: 0, retransmits: false }))
        : undefined
      return { from, to, sentIn: steps.length, index, content: envelope, segments: [], channel }
    })
    this.#inFlight.push(...messages)
    return messages
  }
}

function kindOf({ content }: DriverMessage): string {
  return (content.message as { readonly kind: string }).kind
}

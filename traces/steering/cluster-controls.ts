/** Moves messages and time among nodes whose protocol is unknown, within the faults that their options allow. */
import { ids } from '../../checker/index.ts'
import type { CallHistory } from '../../cluster/call-history.ts'
import type { HeldMessage, Steering } from '../../cluster/engine/steering.ts'
import { sortBy } from '../../core/collections.ts'
import type { RandomStream } from '../../core/random-stream.ts'
import type { Opening } from './first-primary.ts'
import type { Script } from './protocol-phases.ts'

/** The started nodes of a run. */
export interface SteeredCluster {
  readonly steering: Steering
  /** The faults that the options allow. */
  readonly faults: readonly string[]
  /** The nodes that get each call of a script, and the name of that call in the options. */
  readonly callers: ReadonlyMap<string, readonly number[]>
  readonly names: ReadonlyMap<string, string>
  /** The way to a first primary, if the script needs one and the nodes have one. */
  readonly opening: Opening | undefined
  readonly history: CallHistory
}

/** The most messages that one exchange delivers, and the most timers that fire while time passes once. Both end endless activity. */
const maxExchangeLength = 24
const defaultMaxTimers = 30
/** The range of a lease or a deadline that no timer reveals. */
const deadlinesMs = [200, 60_000] as const

/** Lists the clients for which the model has no node. The nodes that get reads and writes are such if the others can play the servers. */
export function findOutsiders({ callers, steering }: Pick<SteeredCluster, 'callers' | 'steering'>, script: Script): number[] {
  if (script.clientCall !== undefined) return []
  const nodes = ids(steering.simulator.plan.nodes)
  const users = nodes.filter((node) => ['read', 'write'].some((name) => callers.get(name)?.includes(node)))
  const areClients = nodes.length - users.length >= script.nodes && !(script.hasPrimary && users.includes(0))
  return nodes.filter((node) => steering.simulator.roles?.[node]?.isClient || (areClients && users.includes(node)))
}

export class ClusterControls {
  /** The nodes whose timers no longer fire. */
  readonly stalled: Set<number> = new Set()
  readonly #cluster: SteeredCluster
  readonly #steering: Steering
  readonly #random: RandomStream
  readonly #nodes: readonly number[]

  constructor(cluster: SteeredCluster, random: RandomStream) {
    this.#cluster = cluster
    this.#steering = cluster.steering
    this.#random = random
    this.#nodes = ids(cluster.steering.simulator.plan.nodes)
  }

  /** Delivers the messages among some nodes, and those that follow from them. */
  async flush(nodes: readonly number[], matches: (message: HeldMessage) => boolean = () => true): Promise<void> {
    for (let left = maxExchangeLength; left > 0; left--) {
      const next = this.#steering.pending.find((message) => nodes.includes(message.from) && nodes.includes(message.to) && matches(message))
      if (next === undefined) return
      await this.#steering.deliver(next)
    }
  }

  async drop(message: HeldMessage): Promise<void> {
    if (this.allows('drop', message.from) && this.allows('drop', message.to) && this.#steering.pending.includes(message))
      await this.#steering.drop(message)
  }

  /** Lets time pass until one of `senders` sends a message to one of `receivers`. */
  awaitMessage(senders: readonly number[], receivers: readonly number[]): Promise<void> {
    const isAwaited = ({ from, to }: HeldMessage): boolean => senders.includes(from) && receivers.includes(to)
    return this.passTime(Number.POSITIVE_INFINITY, senders, (sent) => sent.some(isAwaited))
  }

  /**
   * Lets up to `ms` pass, while the timers of `active` fire in order. Those of other nodes are late, if the options allow a pause.
   * @param afterTimer receives the messages that a timer has sent, and returns `true` to stop
   */
  async passTime(
    ms: number,
    active: readonly number[],
    afterTimer?: (sent: readonly HeldMessage[]) => unknown,
    maxTimers: number = defaultMaxTimers,
  ): Promise<void> {
    const steering = this.#steering
    const { simulator } = steering
    const endMs = simulator.nowMs + ms
    const running = this.#nodes.filter((node) => (active.includes(node) && !this.stalled.has(node)) || !this.allows('pause', node))
    const dueOf = (node: number): number => steering.peekTimer(node)?.dueMs ?? Number.POSITIVE_INFINITY
    for (let left = maxTimers; left > 0; left--) {
      if (!this.#cluster.faults.includes('delay')) await this.flush(this.#nodes)
      const [node] = sortBy(running, dueOf)
      if (node === undefined || dueOf(node) >= endMs) {
        if (Number.isFinite(endMs) && endMs > simulator.nowMs) await steering.wait(Math.ceil(endMs - simulator.nowMs))
        return
      }
      const sent = await steering.advance(node, 1)
      if ((await afterTimer?.(sent)) === true) return
    }
  }

  /** Draws a duration near one of the nodes' timers, or near a deadline that they may compare with their clocks. */
  drawDuration(): number {
    const random = this.#random
    const timersMs = Object.values(this.#steering.simulator.timersMs)
    if (timersMs.length === 0 || random.chance(0.2)) return random.logUniform(...deadlinesMs)
    return Math.ceil(random.pick(timersMs) * random.pick([0.6, 1.1, 1.1, 2.1, 3.1]))
  }

  allows(fault: 'drop' | 'pause', node: number): boolean {
    return this.#cluster.faults.includes(fault) && !this.#steering.simulator.isSpared(node, fault)
  }
}

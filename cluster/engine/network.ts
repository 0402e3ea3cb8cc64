/** Decides when each message arrives, and whether it is lost or duplicated, from the network faults that are active. */

import { RandomStream } from '../../core/random-stream.ts'
import type { ClusterFaultKind, ClusterPlan, PlannedFault } from './plan.ts'

/** Times are multiples of 1/16 ms, so that their sums are exact and messages can be reordered within a millisecond. */
const ticksPerMs = 16

/** One direction of an ordered connection. Its messages are never duplicated. */
export interface OrderedChannel {
  lastArrivalMs: number
  /** Whether a partition holds messages back, as TCP's retransmissions do, instead of losing them. */
  readonly retransmits: boolean
  /** Whether it carries the commits of a primary to a replica. It loses nothing, since a broken stream resumes where it has ended. */
  readonly isReplication?: boolean
}

export interface MessageFate {
  arrivalMs: number
  duplicateMs: number | null
  lostTo: ClusterFaultKind | null
  /** Whether any fault affected the message. */
  isDisturbed: boolean
}

/** Returns whether a kind of fault affects neither a node nor its links. */
type SparedTest = (node: number, kind: ClusterFaultKind) => boolean

export class LinkFaults {
  /** The faults in progress, each with its actual node and start time. */
  readonly active: Set<PlannedFault> = new Set()
  readonly #plan: ClusterPlan
  readonly #isSpared: SparedTest
  readonly #onEffect: (fault: PlannedFault) => void
  /** The time of the last message on each link, and the random stream for the messages of that instant. */
  readonly #links: { readonly sentMs: number; readonly random: RandomStream }[] = []

  /** @param onEffect called whenever a fault affects a message */
  constructor(plan: ClusterPlan, isSpared: SparedTest, onEffect: (fault: PlannedFault) => void) {
    this.#plan = plan
    this.#isSpared = isSpared
    this.#onEffect = onEffect
  }

  /** @param mayVanish whether the message belongs to a connection that can die silently */
  decide(from: number, to: number, nowMs: number, channel: OrderedChannel | undefined, mayVanish: boolean): MessageFate {
    // The links of properties are fast and reliable.
    if (from < 0 || to < 0) return { arrivalMs: nowMs + 1 / ticksPerMs, duplicateMs: null, lostTo: null, isDisturbed: false }
    const random = this.#streamOf(from * this.#plan.nodes + to, nowMs)
    const arrivalMs = nowMs + drawDelay(this.#plan.latencyMs, random)
    const fate: MessageFate = { arrivalMs, duplicateMs: null, lostTo: null, isDisturbed: false }
    for (const fault of this.active) {
      const { kind, amountMs } = fault
      const isExempt =
        (from === to && kind !== 'delay') || (kind === 'duplicate' && channel !== undefined) || (kind === 'halfOpen' && !mayVanish)
      const isOtherKind = channel?.isReplication ? kind === 'drop' : kind === 'lag'
      if (isExempt || isOtherKind || this.#isSpared(from, kind) || this.#isSpared(to, kind)) continue
      if (!affectsLink(fault, from, to, this.#plan.nodes) || !random.chance(fault.rate)) continue
      if (kind === 'delay') fate.arrivalMs += drawDelay(amountMs, random)
      else if (kind === 'lag') fate.arrivalMs += Math.min(amountMs, fault.atMs + fault.durationMs - nowMs)
      else if (kind === 'duplicate') fate.duplicateMs = nowMs + drawDelay(random.pick([this.#plan.latencyMs, amountMs]), random)
      else if (kind === 'partition' && channel?.retransmits) fate.arrivalMs += fault.atMs + fault.durationMs - nowMs
      else fate.lostTo = kind
      // The sender retransmits in vain, and is reset only when the path works again.
      if (kind === 'halfOpen') fate.arrivalMs += fault.atMs + fault.durationMs - nowMs
      fate.isDisturbed = true
      this.#onEffect(fault)
    }
    if (fate.lostTo !== null) fate.duplicateMs = null
    if (channel !== undefined) fate.arrivalMs = channel.lastArrivalMs = Math.max(fate.arrivalMs, channel.lastArrivalMs)
    return fate
  }

  #streamOf(link: number, sentMs: number): RandomStream {
    const last = this.#links[link]
    if (last?.sentMs === sentMs) return last.random
    const random = new RandomStream(this.#plan.seed, link, sentMs * ticksPerMs)
    this.#links[link] = { sentMs, random }
    return random
  }
}

function drawDelay(maxMs: number, random: RandomStream): number {
  return (1 + random.below(maxMs * ticksPerMs)) / ticksPerMs
}

function affectsLink(fault: PlannedFault, from: number, to: number, nodes: number): boolean {
  if (fault.links === 'all') return true
  const [source, target] = [sideOf(fault, from, nodes), sideOf(fault, to, nodes)]
  return source === 'near'
    ? target === 'far' && fault.direction !== 'in'
    : source === 'far' && target === 'near' && fault.direction !== 'out'
}

/** A fault affects the links between its near side, which contains its node, and its far side. */
export function sideOf({ node, links, offset }: PlannedFault, other: number, nodes: number): 'near' | 'far' | null {
  const distance = (other - node + nodes) % nodes
  if (distance <= (links === 'split' ? offset : 0)) return 'near'
  return links !== 'peer' || distance === offset ? 'far' : null
}

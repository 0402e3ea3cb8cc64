/**
 * Turns the events of a simulated run into steps of a cluster model. An event that the model does not allow is skipped, so every run is an
 * ordinary trace, which can be minimized, saved, replayed and explored.
 */
import type { Finding, Json, Program } from '../../../checker/index.ts'
import type { OrderedChannel } from '../../../cluster/engine/network.ts'
import type { PlannedCall } from '../../../cluster/engine/plan.ts'
import type { ClusterSimulator, ClusterWorkload, Incarnation } from '../../../cluster/engine/simulator.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { sameJson } from '../../../core/json.ts'
import { RandomStream } from '../../../core/random-stream.ts'
import type { NodeDriver } from '../node-driver.ts'
import { LiveCluster, type SentEnvelope } from './live-cluster.ts'
import type { PresetCluster, SimulationPreset } from './preset.ts'

export class PresetWorkload implements ClusterWorkload, PresetCluster {
  readonly simulator: ClusterSimulator
  readonly driver: NodeDriver
  readonly state: LiveCluster
  readonly nodes: readonly number[]
  finding: Omit<Finding, 'message'> | null = null
  readonly #preset: SimulationPreset
  readonly #mustStop: () => boolean
  readonly #incarnations: Incarnation[] = []
  readonly #channels: Map<string, OrderedChannel> = new Map()
  /** The nodes for which the completion of a disk write is scheduled. */
  readonly #writing: Set<Incarnation> = new Set()
  #lastSendMs = Number.NEGATIVE_INFINITY

  /** @param mustStop ends the run with the pseudo-property `limit`, since one run of a slow driver can outlast a time limit */
  constructor(preset: SimulationPreset, driver: NodeDriver, program: Program, simulator: ClusterSimulator, mustStop: () => boolean) {
    this.simulator = simulator
    this.driver = driver
    this.state = new LiveCluster(program)
    this.nodes = [...new Array(simulator.plan.nodes).keys()]
    this.#preset = preset
    this.#mustStop = mustStop
  }

  get isBusy(): boolean {
    return this.simulator.nowMs < this.#lastSendMs + this.simulator.plan.latencyMs
  }

  listLiveCells(): Json[] {
    return this.state.nodes.filter((_, node) => this.#incarnations[node]?.isAlive)
  }

  start(node: Incarnation): void {
    this.#incarnations[node.id] = node
    if (node.restarts > 0) for (const action of this.#preset.restarts) this.take(action, node.id)
    else if (node.id === this.nodes.length - 1) this.#finishStep(this.nodes)
  }

  call({ id }: Incarnation, { name }: PlannedCall): void {
    if (this.#preset.call === undefined) this.takeAnywhere(name, id)
    else this.#preset.call(this, name, id)
  }

  execute(_: Incarnation, event: () => void): void {
    if (this.#mustStop()) this.simulator.fail({ property: 'limit', message: '' })
    else event()
  }

  checkRecovery(): [] {
    if (this.#preset.finish !== undefined) this.takeAnywhere(this.#preset.finish, this.simulator.plan.seed % this.nodes.length)
    return []
  }

  take(action: string, node: number): boolean {
    const enabled = this.#incarnations[node]?.isAlive && this.finding === null ? this.state.listArguments(action, node) : []
    if (enabled.length === 0) return false
    const { plan, nowMs } = this.simulator
    this.state.take(action, new RandomStream(plan.seed, action === this.#preset.finish ? 0 : nowMs).pick(enabled))
    this.#finishStep([node])
    return true
  }

  takeAnywhere(action: string, node: number): boolean {
    return this.nodes.some((offset) => this.take(action, (node + offset) % this.nodes.length))
  }

  /** Checks the properties, sends the step's messages, and lets the disk writes of the acting nodes complete. */
  #finishStep(actors: readonly number[]): void {
    this.finding ??= this.state.findViolation()
    if (this.finding !== null) this.simulator.fail({ property: this.finding.property, message: '' })
    for (const sent of this.state.sent.splice(0)) this.#transmit(sent)
    for (const id of actors) {
      const node = this.#incarnations[id] as Incarnation
      if (this.#writing.has(node) || this.state.listArguments('disk', id).length === 0) continue
      this.#writing.add(node)
      // In every other run, a disk can be slower than several round trips.
      const { seed, latencyMs } = this.simulator.plan
      const delayMs = 1 + node.random.below(seed % 2 === 0 ? latencyMs / 2 : 10 * latencyMs)
      node.schedule(delayMs, '', () => this.#writing.delete(node) && this.take('disk', id))
    }
  }

  #transmit({ to, envelope }: SentEnvelope): void {
    const { from } = envelope
    const isFifo = this.driver.greeting.network === 'fifo'
    const channel = isFifo ? getOrMake(this.#channels, `${from} ${to}`, () => ({ lastArrivalMs: 0, retransmits: false })) : undefined
    const handle = (action: string): boolean => {
      const args = this.state.listArguments(action, isFifo ? [to, from] : to).find(([, other]) => sameJson(other as Json, envelope))
      if (args === undefined || this.finding !== null) return false
      this.state.take(action, args)
      // The simulator has already scheduled the arrival of a duplicate.
      if (action === 'duplicate') this.state.sent.length = 0
      else this.#finishStep(action === 'receive' ? [to] : [])
      return true
    }
    const lose = (): boolean => handle('drop') || handle('receive')
    const deliver = this.#incarnations[from]?.beginEffect() ? () => handle('receive') : lose
    this.#lastSendMs = this.simulator.nowMs
    if (this.simulator.transmit({ from, to, content: null, channel, deliver, lose })) handle('duplicate')
  }
}

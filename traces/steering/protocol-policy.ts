/**
 * Makes one random run of real nodes near a script. It knows neither their protocol, nor their timers, nor the format of their messages.
 *
 * The shortest counterexample has fewer nodes, smaller quorums and fewer round trips than a real cluster, and counts time in ticks. So each
 * run draws its own style, as in swarm testing (Groce et al., ISSTA 2012): who plays which node, how long a tick is, and how readily
 * messages arrive that the trace lacks.
 *
 * Real nodes may also be unable to serve a call as the trace does, as when a coordinator always counts its own reply. So a loose run keeps
 * the order of the calls, faults and timeouts, but draws the node of each call and the peers that answer it.
 */
import { ids } from '../../checker/index.ts'
import type { HeldMessage, Steering } from '../../cluster/engine/steering.ts'
import { sortBy } from '../../core/collections.ts'
import type { RandomStream } from '../../core/random-stream.ts'
import { ClusterControls, findOutsiders, type SteeredCluster } from './cluster-controls.ts'
import { settle } from './first-primary.ts'
import type { Phase, Script } from './protocol-phases.ts'

/** Takes the phases of a script, and then lets the nodes run freely until they have recovered. */
export function steerScript(cluster: SteeredCluster, script: Script, random: RandomStream, isLoose: boolean): Promise<void> {
  return new ScriptPolicy(cluster, script, random, isLoose).run()
}

class ScriptPolicy {
  readonly #cluster: SteeredCluster
  readonly #steering: Steering
  readonly #controls: ClusterControls
  readonly #script: Script
  readonly #random: RandomStream
  readonly #nodes: readonly number[]
  /**
   * The nodes that play each node of the model, followed by any that play none. The first of a group gets its calls, and the messages within
   * a group arrive at once.
   */
  readonly #groups: number[][]
  /** The clients for which the model has no node. Their messages arrive at once. */
  readonly #outsiders: readonly number[]
  /** The probability of each departure from the trace, such as a further call, message or timeout. */
  readonly #noise: number
  /** The probability that a delivery goes on until the two nodes have nothing more to say. */
  readonly #eagerness: number
  /** The probability that a random node answers a call at once, as a larger quorum requires. */
  readonly #help: number
  /** In a loose run, the number of round trips after which a call's further messages stay in flight. Otherwise it is 0. */
  readonly #roundTrips: number
  #tickMs: number | undefined

  constructor(cluster: SteeredCluster, script: Script, random: RandomStream, isLoose: boolean) {
    this.#cluster = cluster
    this.#steering = cluster.steering
    this.#controls = new ClusterControls(cluster, random)
    this.#script = script
    this.#random = random
    this.#nodes = ids(cluster.steering.simulator.plan.nodes)
    this.#outsiders = findOutsiders(cluster, script)
    this.#groups = this.#assignGroups()
    this.#noise = random.pick([0, 0.1, 0.3])
    this.#eagerness = random.pick([0, 0.5, 1])
    this.#help = random.pick([0, 0, 0.5, 1])
    this.#roundTrips = isLoose ? random.pick([1, 1, 2, 3]) : 0
  }

  async run(): Promise<void> {
    const [steering, random] = [this.#steering, this.#random]
    const { settleMs = 0 } = this.#cluster.opening ?? {}
    if (settleMs > 0) await settle(steering, settleMs)
    // The trace begins with nodes that know each other, and that may have been running for a while.
    if (random.chance(0.3))
      await this.#controls.passTime(this.#controls.drawDuration(), this.#nodes, () => this.#controls.flush(this.#nodes))
    if (random.chance(0.8)) await this.#controls.flush(this.#nodes)
    for (const phase of this.#varyPhases()) {
      await this.#perform(phase)
      for (const group of this.#groups) await this.#controls.flush(group)
      await this.#controls.flush(this.#nodes, ({ from, to }) => this.#outsiders.includes(from) || this.#outsiders.includes(to))
      if (!random.chance(this.#noise)) continue
      if (steering.pending.length > 0 && random.chance(0.6)) await steering.deliver(random.pick(steering.pending))
      else await this.#controls.passTime(this.#controls.drawDuration(), [random.pick(this.#nodes)])
    }
    const lossRate = random.pick([0, 0, 0.5, 1])
    for (const message of steering.pending.toReversed())
      if (random.chance(lossRate)) await this.#controls.drop(message)
      else if (random.chance(this.#noise) && steering.pending.includes(message)) await steering.deliver(message)
    if (random.chance(0.5)) for (const node of this.#cluster.callers.get('read') ?? []) await this.#call([node], 'read')
    await steering.release()
  }

  /** A violation in the model's state may become visible to clients only through a further call, or a later write may hide it. */
  #varyPhases(): Phase[] {
    const random = this.#random
    const { phases } = this.#script
    const calls = phases.filter((phase) => phase.kind === 'call')
    const added = ids(calls.length === 0 ? 0 : random.pick([0, 0, 1, 2])).map(() => random.pick(calls))
    const kept = phases.filter(() => !random.chance(this.#noise / 2))
    const move = (phase: Phase): Phase =>
      phase.kind !== 'call' || random.chance(0.5) ? phase : { ...phase, node: random.below(this.#groups.length) }
    return [...(this.#roundTrips === 0 ? kept : kept.filter(({ kind }) => kind !== 'deliver').map(move)), ...added.map(move)]
  }

  #assignGroups(): number[][] {
    const { nodes, clientCall } = this.#script
    const ranks = this.#nodes.map(() => this.#random.next())
    const shuffled = sortBy(this.#nodes, (node) => ranks[node])
    if (clientCall !== undefined) {
      const callers = this.#cluster.callers.get(clientCall) ?? shuffled
      const clients = shuffled.filter((node) => callers.includes(node)).slice(0, nodes - 1)
      const others = this.#nodes.filter((node) => !clients.includes(node))
      return [...ids(nodes - 1).map((i) => clients.slice(i, i + 1)), sortBy(others, (node) => callers.includes(node))]
    }
    const isServer = (node: number): boolean => !this.#outsiders.includes(node)
    const servers = sortBy(shuffled.filter(isServer), (node) => node !== this.#cluster.opening?.primary)
    const groups = servers.slice(0, nodes).map((node) => [node])
    for (const node of servers.slice(nodes))
      if (this.#random.chance(0.7)) this.#random.pick(groups).push(node)
      else groups.push([node])
    return groups
  }

  async #perform(phase: Phase): Promise<void> {
    const [steering, random] = [this.#steering, this.#random]
    if (phase.kind === 'tick') {
      this.#tickMs ??= this.#controls.drawDuration()
      const step = steering.steps.length
      await this.#controls.passTime(this.#tickMs, random.chance(0.5) ? this.#nodes : [])
      // The models omit most renewals of a lease, and delay only their replies.
      const master = this.#script.clientCall === undefined ? [] : (this.#groups.at(-1) as number[])
      return this.#controls.flush(this.#nodes, ({ to, sentIn }) => master.includes(to) && sentIn > step)
    }
    const group = this.#groups[phase.node] ?? []
    const peers = ('peers' in phase ? phase.peers : 'peer' in phase ? [phase.peer] : []).flatMap((peer) => this.#groups[peer] ?? [])
    const listMessages = (): HeldMessage[] => steering.pending.filter(({ from, to }) => group.includes(from) && peers.includes(to))
    switch (phase.kind) {
      case 'call':
        return this.#call(group, phase.name, phase.client)
      case 'deliver':
      case 'drop': {
        const message = random.chance(0.7) ? listMessages().at(-1) : random.pick(listMessages())
        if (message === undefined) return
        if (phase.kind === 'drop') return this.#controls.drop(message)
        await steering.deliver(message)
        const step = steering.steps.length
        if (random.chance(this.#eagerness)) await this.#controls.flush([...group, ...peers], ({ sentIn }) => sentIn >= step)
        return
      }
      case 'exchange':
        if (peers.some((peer) => !group.includes(peer)) && (listMessages().length === 0 || random.chance(0.3)))
          await this.#controls.awaitMessage(group, peers)
        return this.#controls.flush([...group, ...peers])
      case 'takeover': {
        const voters = [...peers, ...this.#groups.slice(this.#script.nodes).flat()]
        const candidate = group.slice(0, 1)
        // Nodes that fail over by themselves ignore the call, and wait for a timeout.
        const hasAsked = steering.pending.some(({ from, to }) => candidate.includes(from) && voters.includes(to))
        if (!hasAsked || random.chance(0.3)) await this.#controls.awaitMessage(candidate, this.#nodes)
        return this.#controls.flush([...group, ...voters])
      }
      case 'timeout':
        return random.chance(0.8) ? this.#controls.passTime(this.#controls.drawDuration(), group) : undefined
      case 'stall':
        for (const node of group) this.#controls.stalled.add(node)
        return
      default:
        for (const node of group) await steering[phase.kind](node)
    }
  }

  /** Makes a call on a group's first node if that gets the call, and otherwise on a client, whose messages then arrive at once. */
  async #call(group: readonly number[], name: string, client = 0): Promise<void> {
    const callers = this.#cluster.callers.get(name)
    if (callers === undefined) return this.#controls.awaitMessage(group, this.#nodes)
    const node = group.find((one) => callers.includes(one)) ?? (callers[client % callers.length] as number)
    // Steered messages take no time, but a call must not get the same timestamp as one that it has heard of.
    const { steps } = this.#steering
    if (steps.findLast(({ kind }) => kind === 'deliver' || kind === 'wait')?.kind === 'deliver') await this.#steering.wait(1)
    const sentIn = steps.length + 1
    await this.#steering.call(node, this.#cluster.names.get(name) ?? name)
    const isNew = (message: HeldMessage): boolean => message.sentIn >= sentIn
    if (!group.includes(node))
      await this.#controls.flush(this.#nodes, (message) => isNew(message) && [message.from, message.to].includes(node))
    if (this.#roundTrips > 0) await this.#answer([node, ...group], isNew)
    else if (this.#random.chance(this.#help)) await this.#controls.flush([node, ...group, this.#random.pick(this.#nodes)], isNew)
  }

  /** Lets some of the nodes that a call has contacted answer it: a single one, or as many as a majority needs. */
  async #answer(callers: readonly number[], isNew: (message: HeldMessage) => boolean): Promise<void> {
    const [steering, random] = [this.#steering, this.#random]
    await this.#controls.flush(callers, isNew)
    const contacted = new Set(steering.pending.filter(isNew).map(({ to }) => to))
    const ranks = this.#nodes.map(() => random.next())
    const peers = sortBy([...contacted], (node) => ranks[node]).slice(0, random.pick([1, Math.ceil(contacted.size / 2)]))
    const nodes = [...callers, ...peers]
    for (let hop = 0; hop < 2 * this.#roundTrips; hop++)
      for (const message of steering.pending.filter((one) => isNew(one) && nodes.includes(one.from) && nodes.includes(one.to)))
        if (steering.pending.includes(message)) await steering.deliver(message)
  }
}

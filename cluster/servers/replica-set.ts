/**
 * The nodes of one relay: a primary, and its replicas if it has any.
 *
 * Each commit travels to each replica as a message on an ordered channel, so partitions, delays and pauses hold it back as the fault `lag`
 * does. When the primary stops, the set decides which commits survive.
 */
import type { Relay, RelayCommit, RelayReplica, RelayRequest } from '../../servers/relay/relay.ts'
import type { LoggedCommit, LoggedExchange } from '../engine/log.ts'
import type { OrderedChannel } from '../engine/network.ts'
import type { Incarnation } from '../engine/simulator.ts'
import type { RunOutside } from '../node-host.ts'
import { type ServerGroup, ServerNode } from './server-node.ts'

interface Commit extends LoggedCommit {
  /** The time from which it survives a loss of power. */
  readonly syncedMs: number
}

/** The commits that survive a crash: all, those that are synced, or also those that a replica has, since only synced ones are sent. */
export type Durability = 'all' | 'synced' | 'replicated'

interface Replica {
  readonly node: ServerNode
  readonly relay: RelayReplica
  readonly channel: OrderedChannel
  /** Whether the replica was down when a commit arrived. */
  hasMissed: boolean
}

export class ReplicaSet implements ServerGroup {
  readonly relay: Relay
  readonly exchanges: WeakMap<RelayRequest, LoggedExchange> = new WeakMap()
  /** The primary, and then the replicas. */
  readonly nodes: readonly ServerNode[]
  readonly #primary: ServerNode
  readonly #replicas: readonly Replica[]
  readonly #durability: Durability
  /** The commits since `#basePosition`. */
  #commits: Commit[] = []
  /** The position at the beginning of the run, or after the latest loss. */
  #basePosition = 0
  /** The nodes that have crashed in the current event. */
  readonly #stopped: ServerNode[] = []

  /** @param ids the node IDs of the primary and of `relay.replicas` */
  constructor(relay: Relay, [primary, ...ids]: readonly [number, ...number[]], durability: Durability) {
    this.relay = relay
    this.#durability = durability
    this.#primary = new ServerNode(primary, relay, this)
    this.#replicas = relay.replicas.map((replica, i) => ({
      node: new ServerNode(ids[i] as number, replica, this),
      relay: replica,
      channel: { lastArrivalMs: 0, retransmits: true, isReplication: true },
      hasMissed: false,
    }))
    this.nodes = [this.#primary, ...this.#replicas.map(({ node }) => node)]
  }

  get port(): number {
    return this.relay.port
  }

  /** @param dateMs the date at which the run begins */
  async beginRun(seed: number, dateMs: number): Promise<void> {
    for (const node of this.nodes) node.life = undefined
    for (const replica of this.#replicas) [replica.channel.lastArrivalMs, replica.hasMissed] = [0, false]
    this.#commits = []
    this.#basePosition = this.#stopped.length = 0
    await this.relay.reset(seed)
    await this.#observe(dateMs)
  }

  /** Returns the node as properties see it, or `undefined` if it is not of this set. */
  start(life: Incarnation, runOutside: RunOutside): ServerNode['view'] | undefined {
    const node = this.nodes.find(({ id }) => id === life.id)
    if (node === undefined) return undefined
    node.start(life, runOutside)
    life.onStop(() => this.#stopped.push(node))
    return node.view
  }

  /** Returns a promise if a node has crashed, or if the passing of time may have changed a state. */
  finishEvent(): Promise<void> | undefined {
    return this.#stopped.length > 0 ? this.#stopNodes() : this.refresh()
  }

  refresh(): Promise<void> | undefined {
    return this.nodes.some(({ relay, dateMs }) => dateMs !== undefined && relay.isObservationStale(dateMs)) ? this.#observe() : undefined
  }

  publish(current: ServerNode | undefined): void {
    for (const commit of this.relay.takeCommits()) this.#addCommit(commit)
    for (const replica of this.#replicas) {
      if (!replica.hasMissed || !replica.node.life?.isAlive || !this.#primary.life?.isAlive) continue
      replica.hasMissed = false
      const latest = this.#commits.at(-1)
      if (latest !== undefined) this.#send(latest.position, replica)
    }
    for (const node of this.nodes)
      if (node === current) node.flush()
      else if (node.hasReplies) node.life?.schedule(0, 'ends a wait', () => node.flush())
  }

  noteRequest({ id, simulator }: Incarnation, client: number, exchange: LoggedExchange): void {
    const replica = this.#replicas.find(({ node }) => node.id === id)
    const lacked = replica === undefined ? [] : this.#listCommitsAfter(replica.relay.position)
    if (lacked.length > 0 && client >= 0) simulator.log?.staleReads.push({ atMs: simulator.nowMs, replica: id, exchange, lacked })
  }

  /** @param startMs the date for the nodes that have not started */
  async #observe(startMs?: number): Promise<void> {
    for (const { relay, view, dateMs = startMs } of this.nodes)
      if (dateMs !== undefined && relay.isObservationStale(dateMs)) view.state = await relay.observe(dateMs)
  }

  #listCommitsAfter(position: number): Commit[] {
    return this.#commits.slice(this.#commits.findLastIndex((commit) => commit.position <= position) + 1)
  }

  #addCommit({ position, requests, syncDelayMs }: RelayCommit): void {
    const { nowMs } = (this.#primary.life as Incarnation).simulator
    const exchanges = requests.flatMap((request) => this.exchanges.get(request) ?? [])
    const last = exchanges.at(-1)
    if (last !== undefined) last.committedMs ??= nowMs
    this.#commits.push({ position, atMs: nowMs, exchanges, syncedMs: nowMs + syncDelayMs })
    for (const replica of this.#replicas) this.#send(position, replica)
  }

  #send(position: number, replica: Replica): void {
    const { node, relay, channel } = replica
    ;(this.#primary.life as Incarnation).simulator.transmit({
      from: this.#primary.id,
      to: node.id,
      content: { commit: position },
      channel,
      deliver: () => node.run(() => relay.apply(position)),
      isVoid: () => position <= this.#basePosition,
      lose: () => {
        replica.hasMissed ||= position > this.#basePosition
      },
    })
  }

  async #stopNodes(): Promise<void> {
    for (const node of this.#stopped.splice(0)) {
      await node.relay.stop()
      this.publish(undefined)
      if (node === this.#primary) await this.#loseCommits(node.life as Incarnation)
    }
    await this.refresh()
  }

  async #loseCommits({ id, simulator, successor }: Incarnation): Promise<void> {
    const position = Math.max(this.#basePosition, this.#findSurvivingPosition(successor, simulator.nowMs))
    const lost = this.#listCommitsAfter(position)
    if (lost.length === 0) return
    simulator.log?.losses.push({ atMs: simulator.nowMs, primary: id, successor, lost })
    this.#basePosition = await this.relay.rewind(position)
    this.#commits = []
    this.publish(undefined)
  }

  /** Returns the latest position that survives the end of the primary's life. */
  #findSurvivingPosition(successor: number | undefined, nowMs: number): number {
    const promoted = this.#replicas.find(({ node }) => node.id === successor)?.relay
    if (promoted !== undefined) return promoted.getReceivedPosition?.() ?? promoted.position
    const synced = this.#commits.findLast(({ syncedMs }) => this.#durability === 'all' || syncedMs <= nowMs)
    return Math.max(
      synced?.position ?? 0,
      ...(this.#durability === 'replicated' ? this.relay.replicas : []).map(({ position }) => position),
    )
  }
}

/**
 * Names the decisive event of a script, and forces it on real nodes.
 *
 * A trace's **decisive event** is the situation in which faulty nodes go wrong, such as a grant that arrives after its lease. Random runs
 * near the trace may never bring it about, and then say nothing about the bug. A forced run cuts off some nodes, and lets the others work
 * until the outcomes of their calls show that the event has occurred. It knows no more of the protocol than the other runs do.
 */
import { ids } from '../../checker/index.ts'
import type { CallRecord } from '../../cluster/call-history.ts'
import type { HeldMessage, Steering } from '../../cluster/engine/steering.ts'
import { sortBy } from '../../core/collections.ts'
import type { RandomStream } from '../../core/random-stream.ts'
import type { TraceDocument } from '../document/format.ts'
import { ClusterControls, findOutsiders, type SteeredCluster } from './cluster-controls.ts'
import { settle } from './first-primary.ts'
import type { Script } from './protocol-phases.ts'

export interface DecisiveEvent {
  /** The event, as a clause. */
  readonly text: string
  /** Resolves with whether the event has occurred. */
  force(run: ForcedRun): Promise<boolean>
}

export function findDecisiveEvent({ model, property, bugs }: TraceDocument, { phases }: Script): DecisiveEvent {
  const has = (kind: string): boolean => phases.some((phase) => (phase.kind === 'call' ? phase.name : phase.kind) === kind)
  if (model.startsWith('chubby')) {
    const isLate = bugs.includes('lease-from-receipt') || bugs.includes('late-fill') || property === 'exclusive'
    const [first, second] = model === 'chubby-cache' ? ['read', 'write'] : ['acquire', 'acquire']
    const text = `${isLate ? 'the reply to a node is delayed' : 'a node is cut off'} after its ${first}, and another node's ${second} follows`
    return { text, force: (run) => supersedeHolder(run, first, second, isLate, has('crash')) }
  }
  if (has('failover')) return { text: 'another node accepts a write after the primary was cut off', force: replacePrimary }
  if (has('crash') && !has('drop')) return { text: 'nodes crash after a write is acknowledged', force: crashAfterWrite }
  if (has('read') && !['durability', 'noResurrection', 'convergence'].includes(property))
    return { text: 'a read avoids the node that has taken a write', force: readElsewhere }
  const update = has('delete') ? 'delete' : 'write'
  return { text: `a ${update} is acknowledged while a node has missed an update`, force: (run) => missUpdate(run, update) }
}

/**
 * Makes one forced run, and then lets the nodes recover. Resolves with whether the event has occurred.
 * @param attempt the number of earlier forced runs
 */
export async function forceEvent(
  event: DecisiveEvent,
  cluster: SteeredCluster,
  script: Script,
  random: RandomStream,
  attempt: number,
): Promise<boolean> {
  const run = new ForcedRun(cluster, script, random, attempt)
  await settle(cluster.steering, cluster.opening?.settleMs ?? 0)
  const hasOccurred = await event.force(run)
  await cluster.steering.release()
  return hasOccurred
}

/** A node obtains a lease or a value to cache, and is cut off. Another node supersedes it, and the first acts on what it believes. */
async function supersedeHolder(run: ForcedRun, first: string, second: string, isLate: boolean, hasCrash: boolean): Promise<boolean> {
  const { controls, nodes, random, steering } = run
  const [holder = 0] = run.listCallers(first)
  const rest = nodes.filter((node) => node !== holder)
  const rival = run.listCallers(second).find((node) => node !== holder) ?? rest[0] ?? holder
  const isReply = ({ to }: HeldMessage): boolean => to === holder
  const request = await run.begin(holder, first)
  // The late reply may also be that of a second round trip, or of a renewal.
  if (!isLate || run.varies(0.3)) await run.finish(request, nodes)
  else if (run.varies(0.25)) await run.deliverHops(nodes, 2)
  if (isLate && !steering.pending.some(({ from }) => from === holder)) await controls.awaitMessage([holder], rest)
  if (isLate) await controls.flush(nodes, (message) => !isReply(message))
  const isHeld = isLate ? steering.pending.some(isReply) : request === undefined || hasSucceeded(request)
  if (!isLate && run.has('use')) await run.begin(holder, 'use')
  if (hasCrash) for (const node of rest) await steering.restart(node)

  let stepMs = controls.drawDuration()
  if (isLate && run.varies(0.5)) {
    // A node that counts its lease from the reply overlaps with its successor for the length of the delay. The rival must try within it.
    await run.runAlone(rest, stepMs)
    await controls.flush(nodes, isReply)
    stepMs *= 0.7
  }
  let isSuperseded = false
  for (let tries = 0; tries < 2 * steadyTries && !isSuperseded && !steering.simulator.isOver; tries++) {
    const call = await run.begin(rival, second)
    isSuperseded = await run.finish(call, rest, longMs)
    if (!isSuperseded) await run.runAlone(rest, stepMs * 2 ** Math.max(0, tries - steadyTries))
    // Nodes that campaign by themselves show no outcome, and a master may block a write for as long as a cache does not answer.
    isSuperseded ||= second === 'write' ? call !== undefined && tries === steadyTries : !run.has(second) && tries === steadyTries
  }
  for (const name of ['use', 'write']) if (run.has(name) && name !== second) await run.complete(rival, name, rest)
  if (run.has('read')) await run.begin(holder, 'read')
  await controls.flush(nodes)
  for (const name of ['read', 'use', 'release', 'acquire']) if (run.has(name) && random.chance(0.7)) await run.complete(holder, name, nodes)
  return isHeld && isSuperseded
}

/** The primary takes a write that few replicas get, if any, and is cut off. A replica that lacks the write tries to take over. */
async function replacePrimary(run: ForcedRun): Promise<boolean> {
  const { controls, nodes, random, steering } = run
  const [primary = 0, successor = 0] = run.servers
  const rest = nodes.filter((node) => node !== primary)
  if (run.varies(0.5)) await run.complete(primary, 'write', nodes)
  if (random.chance(0.5)) await run.completeWithFew(primary, 'write', successor)
  else await run.begin(primary, 'write')
  await run.dropAll()
  // A write would hide the loss of an earlier one, so some runs only read.
  const probe = run.has('read') && run.varies(0.5) ? 'read' : 'write'
  let heir: number | undefined
  for (let round = 0; round < failoverRounds && heir === undefined; round++) {
    const candidate = run.servers[1 + (round % (run.servers.length - 1))] ?? successor
    await run.begin(candidate, 'failover')
    if (!steering.pending.some(({ from }) => from === candidate)) await controls.awaitMessage([candidate], rest)
    await run.runAlone(rest, round === 0 ? 0 : controls.drawDuration() * 6 ** round)
    if (await run.complete(candidate, probe, rest)) heir = candidate
  }
  const stale = random.pick(['read', 'write', 'neither'])
  if (run.has(stale)) await run.begin(primary, stale)
  await controls.flush(nodes, ({ to }) => to === primary)
  await run.runAlone(nodes, controls.drawDuration())
  if (run.has('read')) for (const node of run.servers) await run.complete(node, 'read', nodes)
  if (heir !== undefined) return probe === 'write'
  // Two nodes, or synchronous replication to all, need the old primary back. A node that merely forwards a write needs more steps.
  const countSteps = async (node: number): Promise<number> => {
    const start = steering.steps.length
    return (await run.complete(node, 'write', nodes)) ? steering.steps.length - start : Number.POSITIVE_INFINITY
  }
  const counts: number[] = []
  for (const node of run.servers.slice(1)) counts.push(await countSteps(node))
  const fewest = Math.min(...counts)
  return Number.isFinite(fewest) && fewest <= (await countSteps(primary))
}

async function crashAfterWrite(run: ForcedRun): Promise<boolean> {
  const isAcknowledged = await run.completeWithFew(run.servers[0] ?? 0, 'write')
  await run.dropAll()
  for (const node of run.servers) await run.steering.restart(node)
  return isAcknowledged
}

/** A write, which may be unfinished, is read at its node and then as far from there as the quorums allow. */
async function readElsewhere(run: ForcedRun): Promise<boolean> {
  const [writer = 0, reader = 0] = run.servers
  let isWritten = false
  if (run.varies(0.7)) {
    await run.begin(writer, 'write')
    await run.deliverHops([writer, ...run.servers.slice(2), ...run.clients], run.random.below(5))
  } else isWritten = await run.completeWithFew(writer, 'write', reader)
  const isRead = await run.completeWithFew(writer, 'read', reader)
  await run.completeWithFew(reader, 'read', writer)
  return isWritten || isRead
}

/** A node misses one of two updates, and so gets the older one last, or rejoins with it after a long time. */
async function missUpdate(run: ForcedRun, update: string): Promise<boolean> {
  const { controls, nodes, random } = run
  const [writer = 0, victim = 0] = run.servers
  const isOvertaken = random.chance(update === 'write' ? 0.8 : 0.3)
  if (!isOvertaken) await run.complete(writer, 'write', nodes)
  else if (run.varies(0.2)) await run.begin(writer, 'write')
  else await run.completeWithFew(writer, 'write', victim)
  // Hints and anti-entropy send the old value on a timer.
  if (isOvertaken && random.chance(0.5)) await controls.awaitMessage([writer], [victim])
  if (!isOvertaken) await controls.flush(nodes)
  const updater = isOvertaken && !run.hasPrimary && run.varies(0.5) ? victim : writer
  const isAcknowledged = await run.completeWithFew(updater, update, isOvertaken ? run.servers[2] : victim)
  if (!isOvertaken) {
    await run.dropAll()
    await run.runAlone(
      nodes.filter((node) => node !== victim),
      update === 'delete' ? random.logUniform(longMs / 16, longMs) : controls.drawDuration(),
    )
    await run.dropAll()
  }
  await controls.flush(nodes, ({ to }) => to === victim)
  if (run.has('read')) await run.completeWithFew(victim, 'read', writer)
  return isAcknowledged
}

/** The longest time for which a call is awaited, or a tombstone left to be collected. */
const longMs = 64_000
/** The most timers that fire while some nodes run alone. */
const maxTimers = 200
/** The number of tries for a lease at even intervals. As many follow at intervals that double, so that they outlast any lease. */
const steadyTries = 12
/** Each round may add a write with an unknown outcome, of which a history allows few. */
const failoverRounds = 4

function hasSucceeded(call: CallRecord | undefined): boolean {
  return call?.outcome === 'ok' && !call.isRefused && call.result !== false
}

class ForcedRun {
  readonly steering: Steering
  readonly controls: ClusterControls
  readonly random: RandomStream
  /** All nodes, in this run's random order, but with any primary first. */
  readonly nodes: readonly number[]
  /** The nodes that the model lacks, which make the calls on behalf of the servers. */
  readonly clients: readonly number[]
  readonly servers: readonly number[]
  readonly hasPrimary: boolean
  readonly #cluster: SteeredCluster
  readonly #isPlain: boolean
  /** The number of the step that began the latest call. */
  #calledIn = 0

  constructor(cluster: SteeredCluster, script: Script, random: RandomStream, attempt: number) {
    const ranks = ids(cluster.steering.simulator.plan.nodes).map(() => random.next())
    this.steering = cluster.steering
    this.controls = new ClusterControls(cluster, random)
    this.random = random
    this.nodes = sortBy(ids(ranks.length), (node) => (node === cluster.opening?.primary ? -1 : ranks[node]))
    this.clients = findOutsiders(cluster, script)
    this.servers = this.nodes.filter((node) => !this.clients.includes(node))
    this.hasPrimary = cluster.opening !== undefined
    this.#cluster = cluster
    this.#isPlain = attempt % 4 === 0
  }

  /** Draws whether to take a variation, which may miss the event. Every fourth run takes none, so that a few runs suffice to reach it. */
  varies(probability: number): boolean {
    return !this.#isPlain && this.random.chance(probability)
  }

  has(name: string): boolean {
    return this.#cluster.callers.has(name)
  }

  /** Lists the nodes that get a call, or all if the options lack it. */
  listCallers(name: string): number[] {
    return this.nodes.filter((node) => this.#cluster.callers.get(name)?.includes(node) ?? true)
  }

  /** Begins a call on a node, or on a client if the node does not get it. Resolves with `undefined` if the call cannot be made. */
  async begin(node: number, name: string): Promise<CallRecord | undefined> {
    const { history, names } = this.#cluster
    if (!this.has(name)) return undefined
    const callers = this.listCallers(name)
    const count = history.records.size
    // Steered messages take no time, but a call must not get the same timestamp as an earlier one.
    await this.steering.wait(1)
    this.#calledIn = this.steering.steps.length + 1
    await this.steering.call(callers.includes(node) ? node : (callers[node % callers.length] as number), names.get(name) as string)
    return [...history.records.values()][count]
  }

  /** Delivers the messages among `side` since the latest call began, until that has ended. Resolves with whether it has succeeded. */
  async finish(call: CallRecord | undefined, side: readonly number[], waitMs = 0): Promise<boolean> {
    if (call === undefined) return false
    const isOver = (): boolean => call.describeEnd !== undefined
    const nodes = [...side, call.node]
    const deliver = async (): Promise<boolean> => {
      await this.controls.flush(nodes, ({ sentIn }) => sentIn >= this.#calledIn && !isOver())
      return isOver()
    }
    if (!(await deliver()) && waitMs > 0) await this.#passTime(nodes, waitMs, deliver)
    return hasSucceeded(call)
  }

  async complete(node: number, name: string, side: readonly number[]): Promise<boolean> {
    return this.finish(await this.begin(node, name), side, longMs)
  }

  /** Completes a call with the help of as few servers as it needs, and of `avoided` only if the others do not suffice. */
  async completeWithFew(node: number, name: string, avoided?: number): Promise<boolean> {
    const call = await this.begin(node, name)
    const helpers = sortBy(this.servers, (other) => (other === node ? 0 : other === avoided ? 2 : 1))
    for (const count of ids(helpers.length - 1)) await this.finish(call, helpers.slice(0, count + 1))
    // Some nodes replicate only on a timer.
    if (helpers.length > 2 && this.varies(0.5)) await this.finish(call, helpers.slice(0, -1), longMs)
    return this.finish(call, this.nodes, longMs)
  }

  /** Delivers the messages in flight among `side`, and those that follow from them, for a number of hops. */
  async deliverHops(side: readonly number[], hops: number): Promise<void> {
    for (let left = hops; left > 0; left--) {
      const step = this.steering.steps.length
      await this.controls.flush(side, ({ sentIn }) => sentIn <= step)
    }
  }

  /** Lets `side` run for some time, without hearing from the other nodes. */
  async runAlone(side: readonly number[], ms: number): Promise<void> {
    await this.controls.flush(side)
    await this.#passTime(side, ms, () => this.controls.flush(side))
  }

  async dropAll(): Promise<void> {
    for (const message of this.steering.pending.toReversed()) await this.controls.drop(message)
  }

  /** The messages that leave `side` meanwhile are lost, so that they do not pile up. So are the earlier ones, if none may be delayed. */
  async #passTime(side: readonly number[], ms: number, afterTimer: () => Promise<unknown>): Promise<void> {
    const { controls, steering } = this
    const start = this.#cluster.faults.includes('delay') ? steering.steps.length : 0
    const dropOthers = async (): Promise<void> => {
      for (const message of steering.pending.toReversed())
        if (message.sentIn > start && !(side.includes(message.from) && side.includes(message.to))) await controls.drop(message)
    }
    await dropOthers()
    const step = async (): Promise<unknown> => {
      const result = await afterTimer()
      await dropOthers()
      return result
    }
    await controls.passTime(ms, side, step, maxTimers)
  }
}

/**
 * Takes the phases of a `replication` trace on programs that use a database with replicas. Commits reach a replica only when the trace says so,
 * or when a call cannot end without them. The application chooses the server for each request, so the runs differ in which replica plays which.
 */
import type { CallRecord } from '../../cluster/call-history.ts'
import { type HeldMessage, isCommit, type Steering } from '../../cluster/engine/steering.ts'
import { sortBy } from '../../core/collections.ts'
import type { RandomStream } from '../../core/random-stream.ts'
import { equal } from '../../core/value.ts'
import type { SteeredCluster } from './cluster-controls.ts'
import { settle } from './first-primary.ts'
import type { MissedStep } from './nearby-search.ts'
import type { ReplicaPhase, ReplicaScript } from './replica-phases.ts'

/** The times for which a run lets a call wait before a replica gets a commit. The longest outlasts any fixed sleep that a program may try. */
const patiencesMs = [0, 5000, 120_000] as const
/** The most messages and timers within that time, since a call may poll a replica. */
const maxPatientSteps = 200
/** The most commits that one call gets singly, before all of them flow. Background work may commit for ever. */
const maxAwaitedCommits = 8
/** The most calls that are made to get one with the trace's key. */
const maxKeyTries = 8

/**
 * Takes the phases, and then lets the nodes run freely until they have recovered.
 * @param replicas the replicas of one database
 */
export function steerReplicas(
  cluster: SteeredCluster,
  script: ReplicaScript,
  replicas: readonly number[],
  random: RandomStream,
): Promise<MissedStep | 'followed'> {
  return new ReplicaPolicy(cluster, script, replicas, random).run()
}

class ReplicaPolicy {
  readonly #cluster: SteeredCluster
  readonly #steering: Steering
  readonly #script: ReplicaScript
  readonly #random: RandomStream
  /** The real replicas, in the order of the script's. */
  readonly #replicas: readonly number[]
  readonly #patienceMs: number
  /** The call of each write so far, and the number of the steered step that began it. */
  readonly #writes: Map<number, { readonly call: CallRecord; readonly begunIn: number }> = new Map()

  constructor(cluster: SteeredCluster, script: ReplicaScript, replicas: readonly number[], random: RandomStream) {
    const ranks = new Map(replicas.map((node) => [node, random.next()]))
    this.#cluster = cluster
    this.#steering = cluster.steering
    this.#script = script
    this.#random = random
    this.#replicas = sortBy(replicas, (node) => ranks.get(node))
    this.#patienceMs = random.pick(patiencesMs)
  }

  async run(): Promise<MissedStep | 'followed'> {
    const { phases } = this.#script
    let missed: MissedStep | undefined
    await settle(this.#steering, this.#random.pick([0, 5000]))
    for (const phase of phases) {
      const { step } = phase
      const problem = await this.#perform(phase)
      if (problem !== undefined) missed ??= { step, describe: () => `No run took step ${step} of the trace, because ${problem}` }
    }
    // The model sees a lost write in its state, but clients need a read.
    if (phases.some(({ kind }) => kind === 'failover'))
      for (const client of this.#cluster.callers.get('read')?.keys() ?? []) await this.#perform({ step: 0, kind: 'read', client })
    await this.#steering.release()
    return missed ?? 'followed'
  }

  /** Resolves with the reason if the nodes have not taken the phase. */
  async #perform(phase: ReplicaPhase): Promise<string | undefined> {
    const steering = this.#steering
    if (phase.kind === 'apply') {
      const later = [...this.#writes.values()][[...this.#writes.keys()].indexOf(phase.write) + 1]
      const replica = this.#findReplica(phase.replica)
      const isDue = ({ to, sentIn }: HeldMessage): boolean => to === replica && sentIn < (later?.begunIn ?? Number.POSITIVE_INFINITY)
      const last = steering.pending.filter(isCommit).findLast(isDue)
      if (last !== undefined) await steering.deliver(last)
    } else if (phase.kind === 'failover') await steering.failOver(this.#findReplica(phase.replica) ?? (this.#replicas[0] as number))
    else if (phase.kind === 'answer') {
      const { call } = this.#writes.get(phase.write) ?? {}
      return call && this.#finish(call)
    } else {
      // A program may read the primary for a fixed time after each write.
      if (phase.kind === 'read' && this.#random.chance(0.5)) await this.#runLagging(this.#patienceMs)
      const begunIn = steering.steps.length + 1
      const call = await this.#begin(phase.kind, phase.client)
      if (typeof call === 'string') return call
      if (phase.kind === 'read') return this.#finish(call)
      this.#writes.set(phase.write, { call, begunIn })
    }
    await this.#runLagging(0)
    return undefined
  }

  /** Returns the counterpart of a server, unless the trace never observes that as a replica. */
  #findReplica(server: number): number | undefined {
    return this.#replicas[this.#script.replicas.indexOf(server) % this.#replicas.length]
  }

  /** Begins a call, or returns why it cannot. The model has one object, so a call with another key than the first write's is repeated. */
  async #begin(role: string, client: number): Promise<CallRecord | string> {
    const { callers, names, history } = this.#cluster
    const [nodes = [], name] = [callers.get(role), names.get(role)]
    if (name === undefined) return `the options lack the call ${role}`
    const node = nodes[client % nodes.length] as number
    const [first] = this.#writes.values()
    for (let tries = 0; tries < maxKeyTries; tries++) {
      const count = history.records.size
      await this.#steering.wait(1)
      await this.#steering.call(node, name)
      const call = [...history.records.values()][count]
      if (call === undefined) return `${this.#steering.simulator.nameOf(node)} took no call`
      if (first === undefined || equal(call.key ?? null, first.call.key ?? null)) return call
      await this.#runLagging(0)
    }
    return `no ${name} had the key of the first write; let calls.${name}.key return only a few keys`
  }

  /** Runs a call to its end, with as few commits at the replicas as it waits for. Resolves with the reason if it has not succeeded. */
  async #finish(call: CallRecord): Promise<string | undefined> {
    const steering = this.#steering
    const isOver = (): boolean => call.describeEnd !== undefined || steering.simulator.isOver
    for (let left = maxAwaitedCommits; left > 0 && !isOver(); left--) {
      await this.#runLagging(this.#patienceMs, isOver)
      const commits = steering.pending.filter(isCommit)
      if (isOver() || commits.length === 0) break
      const { to } = this.#random.pick(commits)
      await steering.deliver(commits.find((commit) => commit.to === to) as HeldMessage)
    }
    if (!isOver()) await settle(steering, patiencesMs[2], isOver)
    return call.outcome === 'ok' && !call.isRefused ? undefined : `${call.text} ${call.describeEnd?.() ?? 'does not return'}`
  }

  /** Lets up to `ms` pass, while every message but the commits arrives at once. */
  async #runLagging(ms: number, isDone?: () => boolean): Promise<void> {
    await settle(this.#steering, ms, isDone, { isHeld: isCommit, ...(ms > 0 && { maxSteps: maxPatientSteps }) })
  }
}

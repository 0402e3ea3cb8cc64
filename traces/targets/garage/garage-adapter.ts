/** Reads and writes one key of a Garage cluster: an S3 object, for which the last writer wins, or a K2V item, which keeps siblings. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ConsistencyMode } from '../../../servers/garage/consistency-modes.ts'
import type { GarageCluster } from '../../../servers/garage/garage-cluster.ts'
import type { GarageApi } from '../../../servers/garage/garage-node.ts'
import { done, type OperationResult, type StepResult } from '../../../servers/operation-result.ts'
import { withVersion } from '../../../servers/versions.ts'
import type { Adapter, Capability, RealStep } from '../../replay/adapter.ts'
import { auditor } from '../../replay/quorum/check-siblings.ts'
import { auditQuorum, type GarageRequest, noQuorumCode } from './garage-plan.ts'

export class GarageAdapter implements Adapter {
  readonly name: string
  readonly capabilities: ReadonlySet<Capability> = new Set<Capability>(['operation'])
  readonly #cluster: GarageCluster
  readonly #api: GarageApi
  /** The causality token of each client's last read. */
  readonly #contexts = new Map<string, string | null>()
  #runs = 0

  constructor(cluster: GarageCluster, api: GarageApi, mode: ConsistencyMode) {
    const { N, R, W } = cluster.quorums
    this.name = `${withVersion('Garage', cluster.version)}, ${api.toUpperCase()}, ${mode}, N=${N} R=${R} W=${W}`
    this.#cluster = cluster
    this.#api = api
  }

  async setup(): Promise<void> {}

  async step(step: RealStep): Promise<StepResult> {
    if (step.kind !== 'operation') throw new Error(`Garage does not support steps of kind ${step.kind}`)
    const outcome = await this.#execute(step.actor, step.argument as GarageRequest)
    if (await this.#cluster.hasRunAntiEntropy()) throw new Error("Garage's periodic anti-entropy interfered with the run; repeat it")
    return { outcome, completed: [] }
  }

  async reset(): Promise<boolean> {
    this.#runs += 1
    this.#contexts.clear()
    return !(await this.#cluster.hasRunAntiEntropy())
  }

  async teardown(): Promise<void> {}

  async #execute(client: string, { write, replicas: planned, isPending }: GarageRequest): Promise<OperationResult> {
    const { quorums } = this.#cluster
    // The audit is not part of the trace, so a larger read quorum must not make it fail.
    const replicas = client === auditor ? auditQuorum(planned[0] ?? 0, quorums) : planned
    if (this.#api === 's3' && write !== null) {
      if (isPending && replicas.length < quorums.R)
        throw new Error(
          `an S3 write first reads ${quorums.R} replicas, so it cannot be confined to one; replay a trace with versions=vector at the default level`,
        )
      // Timestamps are in milliseconds, and ties are broken at random.
      await sleep(2)
    }
    const content = write === null ? undefined : { body: String(write), context: this.#contexts.get(client) ?? null }
    const { status, body, context } = await this.#cluster.runOn(replicas, (node) => node.request(this.#api, `key${this.#runs}`, content))
    const quorum = write === null ? quorums.R : quorums.W
    // With enough replicas in reach, the same error would come from a broken connection and say nothing about the trace.
    if (replicas.length < quorum && body.includes(`Could not reach quorum of ${quorum}`))
      return { kind: 'error', code: noQuorumCode, message: `no quorum of ${quorum}`, definite: write === null }
    const isAbsent = body.includes('NoSuchKey')
    if (status >= 300 && !isAbsent) throw new Error(`Garage: ${status} ${body}`)
    if (write !== null) return done
    this.#contexts.set(client, context)
    if (isAbsent) return { kind: 'ok', value: [] }
    const values = this.#api === 's3' ? [body] : (JSON.parse(body) as readonly string[]).map(atob)
    return { kind: 'ok', value: values.map(Number).sort((a, b) => a - b) }
  }
}

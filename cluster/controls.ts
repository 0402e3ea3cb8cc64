/**
 * Compares a run of programs with *controls*, which are runs of the same calls without faults. Only a control can tell a call that a fault
 * has blocked from one that waits by design, work that a deployment has stranded from work that always takes long, and a call that
 * misses its own write from one that always throws.
 */
import { uniqBy } from '../core/collections.ts'
import { type CallChoice, type CallOrFault, type ClusterPlan, type PlannedCall, type PlannedFault, plainFault } from './engine/plan.ts'
import type { ClusterSimulator } from './engine/simulator.ts'
import { callsSettle, nameBlockedCall } from './final-calls.ts'
import type { ExecutionMode, PlanRunner } from './plan-runner.ts'
import type { UserWorkload } from './user-workload.ts'

/** Recovery from a deployment may take `factor` times as long as the whole control, and `marginMs` more, which a short lease needs. */
const deployments = { factor: 1.5, marginMs: 120_000 } as const

/**
 * A call has not waited for a replica if it throws within `marginMs` of the time that it takes to return. Messages alone can make a replica
 * late, so the control has several `seeds`. Each call is examined in at most `attempts` runs.
 */
const lags = { marginMs: 20, seeds: 4, attempts: 3, durationMs: 65_000 } as const

export class Controls {
  /** The calls that need not settle, each with whether that is only because `accept` says so. */
  readonly blockingCalls: Map<string, boolean> = new Map()
  /** The final calls that can also go on throwing without faults. */
  readonly #refusingCalls: Set<string> = new Set()
  /** The number of times that each call has been examined because it threw while a replica lagged. */
  readonly #lagAttempts: Map<string, number> = new Map()
  readonly #runner: PlanRunner
  readonly #calls: readonly CallChoice[]

  constructor(runner: PlanRunner, calls: readonly CallChoice[]) {
    this.#runner = runner
    this.#calls = runner.test.host.roles === undefined ? [] : calls
  }

  /** Returns the plan with each call on each of its nodes as a final call, if the nodes are programs. */
  addFinalCalls(plan: ClusterPlan): ClusterPlan {
    const finalCalls = this.#calls.flatMap(({ name, nodes }) => [...new Set(nodes)].map((node) => ({ name, node })))
    return finalCalls.length === 0 ? plan : this.#markBlocking({ ...plan, finalCalls })
  }

  /**
   * Makes the run of a plan. It is made again with less demand on a final call that proves to block or throw by design, and with more on one
   * that throws until the programs are restarted.
   */
  async run(plan: ClusterPlan, mode: ExecutionMode): Promise<UserWorkload> {
    const run = await this.#runner.run(plan, mode)
    const name = findBlockedCall(run)
    if (name === undefined) {
      const wedged = await this.#findWedgedCall(run)
      return wedged === undefined ? run : this.run(requireReturn(plan, wedged, true), mode)
    }
    const isByDesign = await this.#blocksWithoutFaults(plan, name)
    if (!isByDesign && !this.#runner.test.options.accept?.includes(nameBlockedCall(name))) return run
    if (isByDesign && run.finalCalls?.throwing.has(name)) this.#refusingCalls.add(name)
    else this.blockingCalls.set(name, !isByDesign)
    return this.run(this.#markBlocking(requireReturn(plan, name, undefined)), mode)
  }

  /** Returns further runs with the findings that only a control can show. Those need a run with a single kind of fault. */
  async listFindings({ simulator, history }: UserWorkload): Promise<UserWorkload[]> {
    const faults = [...simulator.effectiveSteps].filter((step) => step.kind !== 'call')
    const runs: (UserWorkload | undefined)[] = []
    if (simulator.isOver || faults.length === 0) return []
    if (faults.every(({ kind }) => kind === 'stop')) runs.push(await this.#findSlowDeployment(simulator))
    if (faults.every(({ kind }) => kind === 'lag'))
      for (const [call, { error }] of history.records)
        if (error !== undefined) runs.push(await this.#findMissedWrite(simulator.plan, call, faults))
    return runs.filter((run) => run !== undefined)
  }

  /**
   * Makes a call alone, so that a replica can lack only the call's own writes. If it returns without lag, but with lag reads such a replica and
   * throws without having waited, this returns a run that has that as a finding.
   */
  async #findMissedWrite(
    plan: ClusterPlan,
    { name, node, atMs, value }: PlannedCall,
    faults: readonly PlannedFault[],
  ): Promise<UserWorkload | undefined> {
    const attempts = this.#lagAttempts.get(name) ?? 0
    if (attempts === lags.attempts) return undefined
    this.#lagAttempts.set(name, attempts + 1)
    const call = { kind: 'call', name, node, atMs: Math.min(atMs, lags.durationMs), value } as const
    const held = { ...plainFault, kind: 'lag', atMs: call.atMs, durationMs: lags.durationMs, amountMs: lags.durationMs } as const
    for (let seed = plan.seed; seed < plan.seed + lags.seeds; seed++) {
      const alone = { seed, nodes: plan.nodes, latencyMs: 1, quietMs: plan.quietMs, steps: [call] }
      const { events } = (await this.#runner.run(alone, { trustsSlack: true })).history
      const [invocation, end] = events.filter(({ process }) => process === value)
      if (invocation === undefined || end?.type !== 'ok') continue
      const steps = [...uniqBy(faults, (fault) => fault.node).map((fault) => ({ ...held, node: fault.node })), call]
      const throwLimitMs = Math.ceil((Number(end.time) - Number(invocation.time)) / 1e6) + lags.marginMs
      const run = await this.#runner.run({ ...alone, steps, throwLimitMs }, { keepsLog: true, omitsSources: true, trustsSlack: true })
      return run.simulator.log?.staleReads.length ? run : undefined
    }
    return undefined
  }

  /** If a run has recovered from its deployments far later than its control, returns a run that has that as a finding. */
  async #findSlowDeployment(simulator: ClusterSimulator): Promise<UserWorkload | undefined> {
    const waitedMs = simulator.recovery.longestMs.unlimited
    if (waitedMs <= deployments.marginMs) return undefined
    const control = (await this.#runner.run(keepSteps(simulator.plan, isCall), {})).simulator
    const deploymentLimitMs = Math.ceil(deployments.factor * control.nowMs) + deployments.marginMs
    if (control.isOver || waitedMs <= deploymentLimitMs) return undefined
    return this.#runner.run({ ...keepSteps(simulator.plan, (step) => isCall(step) || step.kind === 'stop'), deploymentLimitMs }, {})
  }

  /**
   * Returns a final call that has gone on throwing, and that returns if the programs are restarted before its last attempt. Any other may be
   * refusing because of the stored data, as a withdrawal does after a lost deposit.
   */
  async #findWedgedCall({ simulator, finalCalls }: UserWorkload): Promise<string | undefined> {
    const { replayPlan: plan, roles = [], effectiveSteps, isOver, notes } = simulator
    for (const [name, atMs] of isOver ? [] : (finalCalls?.throwing ?? [])) {
      if ([...effectiveSteps].every(isCall)) this.#refusingCalls.add(name)
      if (this.#refusingCalls.has(name) || this.blockingCalls.has(name)) continue
      const restart = { ...plainFault, kind: 'crash', atMs, durationMs: 1, isUnannounced: true } as const
      const restarts = roles.flatMap(({ isServer, isClient }, node): PlannedFault[] => (isServer || isClient ? [] : [{ ...restart, node }]))
      const restarted = await this.#runner.run({ ...plan, steps: [...plan.steps, ...restarts] }, { trustsSlack: true })
      if (!restarted.simulator.isOver && !restarted.finalCalls?.throwing.has(name)) return name
      notes.add(`In some runs, ${name} still threw on every node after the cluster had recovered, and after a restart too.`)
    }
    return undefined
  }

  /** The second control lacks the other calls too. A call that waits for one of them is not at fault if a fault has lost that. */
  async #blocksWithoutFaults(plan: ClusterPlan, name: string): Promise<boolean> {
    const finalCalls = (plan.finalCalls ?? []).map((call) => ({ ...call, mayBlock: call.name !== name }))
    const isNamed = (step: CallOrFault): boolean => step.kind === 'call' && step.name === name
    const controls = [
      { ...keepSteps(plan, isCall), finalCalls },
      { ...keepSteps(plan, isNamed), finalCalls: finalCalls.filter(({ mayBlock }) => !mayBlock) },
    ]
    for (const control of controls) if (findBlockedCall(await this.#runner.run(control, {})) === name) return true
    return false
  }

  #markBlocking(plan: ClusterPlan): ClusterPlan {
    return { ...plan, finalCalls: plan.finalCalls?.map((call) => (this.blockingCalls.has(call.name) ? { ...call, mayBlock: true } : call)) }
  }
}

function findBlockedCall({ simulator, finalCalls }: UserWorkload): string | undefined {
  return simulator.violation?.property === callsSettle ? finalCalls?.pending?.name : undefined
}

function requireReturn(plan: ClusterPlan, name: string, mustReturn: true | undefined): ClusterPlan {
  return { ...plan, finalCalls: plan.finalCalls?.map((call) => (call.name === name ? { ...call, mustReturn } : call)) }
}

function isCall({ kind }: CallOrFault): boolean {
  return kind === 'call'
}

function keepSteps(plan: ClusterPlan, isKept: (step: CallOrFault) => boolean): ClusterPlan {
  return { ...plan, steps: plan.steps.filter(isKept), slackLimitsMs: undefined }
}

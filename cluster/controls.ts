/**
 * Compares a run of programs with *controls*, which are runs of the same calls without faults. Only a control can tell a call that a fault
 * has blocked from one that waits by design, and work that a deployment has stranded from work that always takes long.
 */
import type { CallChoice, CallOrFault, ClusterPlan } from './engine/plan.ts'
import { callsSettle, nameBlockedCall } from './final-calls.ts'
import type { ExecutionMode, PlanRunner } from './plan-runner.ts'
import type { UserWorkload } from './user-workload.ts'

/** Recovery from a deployment may take `factor` times as long as the whole control, and `marginMs` more, which a short lease needs. */
const deployments = { factor: 1.5, marginMs: 120_000 } as const

export class Controls {
  /** The calls that need not settle, each with whether that is only because `accept` says so. */
  readonly blockingCalls: Map<string, boolean> = new Map()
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

  /** Makes the run of a plan, and again without waiting for a final call that proves to block by design. */
  async run(plan: ClusterPlan, mode: ExecutionMode): Promise<UserWorkload> {
    const run = await this.#runner.run(plan, mode)
    const name = findBlockedCall(run)
    if (name === undefined) return run
    const isByDesign = await this.#blocksWithoutFaults(plan, name)
    if (!isByDesign && !this.#runner.test.options.accept?.includes(nameBlockedCall(name))) return run
    this.blockingCalls.set(name, !isByDesign)
    return this.run(this.#markBlocking(plan), mode)
  }

  /** If only deployments have disturbed a run and it has recovered far later than its control, returns a run that has that as a finding. */
  async findSlowDeployment({ simulator }: UserWorkload): Promise<UserWorkload | undefined> {
    const kinds = new Set([...simulator.effectiveSteps].map(({ kind }) => kind))
    kinds.delete('call')
    const waitedMs = simulator.recovery.longestMs.unlimited
    if (simulator.isOver || kinds.size !== 1 || !kinds.has('stop') || waitedMs <= deployments.marginMs) return undefined
    const control = (await this.#runner.run(keepSteps(simulator.plan, isCall), {})).simulator
    const deploymentLimitMs = Math.ceil(deployments.factor * control.nowMs) + deployments.marginMs
    if (control.isOver || waitedMs <= deploymentLimitMs) return undefined
    return this.#runner.run({ ...keepSteps(simulator.plan, (step) => isCall(step) || step.kind === 'stop'), deploymentLimitMs }, {})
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

function isCall({ kind }: CallOrFault): boolean {
  return kind === 'call'
}

function keepSteps(plan: ClusterPlan, isKept: (step: CallOrFault) => boolean): ClusterPlan {
  return { ...plan, steps: plan.steps.filter(isKept), slackLimitsMs: undefined }
}

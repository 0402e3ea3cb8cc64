/**
 * Decides what follows when a program exits, as systemd or Kubernetes does: a restart, the end of a job that has succeeded, or a violation.
 *
 * Exiting is a correct reaction to a missing dependency, so only a crash loop that no fault explains violates `noFailure`.
 */
import { type CallOrFault, endOf } from './plan.ts'
import type { ClusterSimulator, Incarnation } from './simulator.ts'

export interface ProgramExit {
  /** The exit status, or the name of the signal that has killed the program. */
  readonly status: number | string
  /** Whether the program has received any signal. */
  readonly wasSignalled: boolean
  /** The time until the restart, if the fault `stop` has caused the exit. */
  readonly downtimeMs: number | undefined
  /** An error whose stack shows the call of `process.exit`. */
  readonly cause: unknown
}

interface ExitRecord {
  /** The number of restarts since a call was last made while the node was running. It determines the backoff. */
  retries: number
  /** The number of consecutive exits that no fault explains. */
  unexplained: number
}

/** The delay before a restart grows, so that five restarts give a slow dependency more than 30 s to start. */
const backoff = { firstMs: 100, factor: 4, maxMs: 30_000 } as const
/** The ordinary ends of a shutdown. By convention, a program may exit with 128 plus the number of the signal. */
const cleanStatuses: readonly ProgramExit['status'][] = [0, 'SIGINT', 130, 'SIGTERM', 143]
const maxUnexplainedExits = 5
/** A fault explains exits for this long after its end, since it may have left a lease or a timeout behind. */
const aftermathMs = 60_000

export function describeExit(status: ProgramExit['status']): string {
  return typeof status === 'number' ? `exits with status ${status}` : `is killed by ${status}`
}

/** Returns the last time at which a fault can disturb a node. A delayed message may arrive long after its fault has ended. */
function findLastInfluence(step: CallOrFault): number {
  if (step.kind === 'call') return Number.NEGATIVE_INFINITY
  return endOf(step) + (step.kind === 'delay' ? step.amountMs : 0)
}

/** The supervisor of all programs of one run. */
export class Supervisor {
  readonly #simulator: ClusterSimulator
  /** The earlier exits of each node, indexed by its ID. */
  readonly #records: readonly ExitRecord[]
  /** The last time at which a program was stopped on purpose. For the other programs, that is a fault. */
  #lastStopMs: number = Number.NEGATIVE_INFINITY

  constructor(simulator: ClusterSimulator) {
    this.#simulator = simulator
    this.#records = Array.from({ length: simulator.plan.nodes }, () => ({ retries: 0, unexplained: 0 }))
  }

  /** Ends the life of a node that has exited. */
  handleExit(node: Incarnation, { status, wasSignalled, downtimeMs, cause }: ProgramExit): void {
    const simulator = this.#simulator
    const { nowMs } = simulator
    const text = describeExit(status)
    if (status === 0 && !wasSignalled) {
      simulator.endProcess(node, text, null)
      return
    }
    const phase = node.isStopping && typeof status === 'number' ? ' while it shuts down' : ''
    if (!cleanStatuses.includes(status)) simulator.notes.add(`In some runs, ${simulator.roles?.[node.id]?.program} ${text}${phase}.`)
    const steps = [...simulator.effectiveSteps]
    const followsCall = steps.some(({ kind, atMs }) => kind === 'call' && atMs >= node.startMs)
    if (downtimeMs !== undefined || (wasSignalled && followsCall)) {
      this.#lastStopMs = nowMs
      simulator.endProcess(node, text, downtimeMs ?? backoff.firstMs)
      return
    }
    const record = this.#records[node.id] as ExitRecord
    const lastFaultMs = Math.max(this.#lastStopMs, ...steps.map(findLastInfluence))
    record.unexplained = nowMs > lastFaultMs + aftermathMs ? record.unexplained + 1 : 0
    if (record.unexplained > maxUnexplainedExits) {
      const message = `${simulator.nameOf(node.id)} ${text} again and again, although no fault is active`
      simulator.fail({ property: 'noFailure', message, cause })
    }
    // A call that has merely coincided with a failing start must not shorten the wait for a dependency.
    if (followsCall && nowMs - node.startMs >= backoff.firstMs) record.retries = 0
    const delayMs = Math.min(backoff.firstMs * backoff.factor ** record.retries++, backoff.maxMs)
    simulator.endProcess(node, text, delayMs)
    // A program that exits some time after each start has recovered only once it has outlived its previous life.
    simulator.recovery.postponeUntil(nowMs + delayMs + (nowMs - node.startMs))
  }
}

/** One run of a cluster model near a trace. A policy chooses the steps, and the run checks the properties after each. */
import type { Finding, Json, Program } from '../../../checker/index.ts'
import type { RandomStream } from '../../../core/random-stream.ts'
import type { Guide } from '../guide.ts'
import { LiveCluster } from '../simulation/live-cluster.ts'

/** How a protocol family makes random runs near one trace. */
export interface RunPolicy {
  /** The constants of the cluster: those of the guide, with larger budgets for the steps that a run adds to the trace. */
  readonly constants: Guide['constants']
  /** The number of runs by default. */
  readonly runs: number
  /** Takes the steps of one run, and returns whether it reached the trace's decisive step. All choices must come from `random`. */
  readonly steer: (run: ClusterRun, random: RandomStream) => boolean | Promise<boolean>
}

/** A violation, with the number of the run's steps that lead to it. */
export interface RunFinding extends Omit<Finding, 'message'> {
  readonly length: number
}

export class ClusterRun {
  readonly state: LiveCluster
  /** The first violation of a wanted property, which ends the run. */
  wanted: RunFinding | null = null
  /** The first violation of any other property. The run goes on, because a weaker invariant often fails on the way to the wanted one. */
  other: RunFinding | null = null
  readonly #isWanted: (property: string) => boolean
  readonly #visit: (state: LiveCluster) => boolean
  #isStopped = false

  /** @param visit is called in each state, and returns whether the search may go on */
  constructor(program: Program, isWanted: (property: string) => boolean, visit: (state: LiveCluster) => boolean) {
    this.state = new LiveCluster(program)
    this.#isWanted = isWanted
    this.#visit = visit
    this.#checkState()
  }

  /** Whether the run has found a wanted violation, or the search has reached a limit. `take` then does nothing. */
  get isOver(): boolean {
    return this.wanted !== null || this.#isStopped
  }

  /** @param args arguments with which the action is enabled */
  take(action: string, args: readonly Json[]): void {
    if (this.isOver) return
    this.state.take(action, args)
    this.#checkState()
  }

  #checkState(): void {
    const find = (isChecked: (property: string) => boolean): RunFinding | null => {
      const finding = this.state.findViolation(isChecked)
      return finding && { ...finding, length: this.state.steps.length }
    }
    this.wanted = find(this.#isWanted)
    this.other ??= find((property) => !this.#isWanted(property))
    this.#isStopped = !this.#visit(this.state)
  }
}

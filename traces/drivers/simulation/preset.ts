/** How a protocol family runs on the cluster simulator. Its model's actions are the calls, and its model's properties are checked. */
import type { Json, Program } from '../../../checker/index.ts'
import type { RandomStream } from '../../../core/random-stream.ts'
import type { NodeGreeting } from '../protocol.ts'

/** The facts from which a family chooses the budgets of a default check. */
export interface CheckContext {
  readonly greeting: NodeGreeting
  /** The name of the bundled model. */
  readonly model: string
  /** The constants of the main search, including the defaults. */
  readonly constants: Program['constants']
  /** The constants that the user has set. */
  readonly given: Program['constants']
}

/** The cluster of one run, as a preset's calls see it. */
export interface PresetCluster {
  readonly nodes: readonly number[]
  /** Whether a message was sent so recently that it may still be on its way. */
  readonly isBusy: boolean
  /** Returns the cells of the nodes that are running. */
  listLiveCells(): Json[]
  /** Takes an action on a node, with any arguments that are enabled. Returns false if there are none. */
  take(action: string, node: number): boolean
  /** Takes an action on the first node, counting from `node`, on which it is enabled. */
  takeAnywhere(action: string, node: number): boolean
}

export type Budgets = Readonly<Record<string, number | boolean>>

export interface SimulationPreset {
  /** The number of runs by default. */
  readonly runs: number
  /** The constants that describe the cluster. If the user sets any other, the check is only the bounded search that they asked for. */
  readonly configuration: readonly string[]
  /** Cluster sizes, from which each run picks one unless the user has set a constant that they contain. */
  readonly sizes: readonly Readonly<Record<string, number>>[]
  /** Returns the budgets of one run, which is numbered from 0. Every correct implementation must satisfy the properties under them. */
  readonly drawBudgets: (context: CheckContext, random: RandomStream, run: number) => Budgets
  /** Returns the budgets of the swarm walks on one cluster, which is numbered from 0. Defaults to `drawBudgets`. */
  readonly drawWalkBudgets?: (context: CheckContext, random: RandomStream, cluster: number) => Budgets
  /** Maps each action to its possible relative frequencies. Each run picks one of them. */
  readonly weights: Readonly<Record<string, readonly number[]>>
  /** Makes a planned call. Defaults to `takeAnywhere`. */
  readonly call?: (cluster: PresetCluster, action: string, node: number) => void
  /** The actions with which nodes come back after a crash. At most one applies to each node. */
  readonly restarts: readonly string[]
  /** The action that ends each run. */
  readonly finish?: string
}

/** A budget that no run uses up. */
export const ample = 99

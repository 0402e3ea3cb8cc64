/** The interface between `checkCluster` and a kind of node: objects or programs in this process, drivers or Maelstrom programs. */
import type { Patches } from '../runtime/patches.ts'
import type { Incarnation, NodeRole } from './engine/simulator.ts'
import type { ClusterNodeContext } from './options.ts'

/**
 * Does real work for a node, such as an exchange with its process, while virtual time stands still. `apply` then runs as the node, within
 * the same event. Both are skipped if the node crashes first. If `work` throws, the whole check is rejected.
 */
export type RunOutside = <T>(work: () => T | Promise<T>, apply: (result: T) => void) => void

export interface NodeHost {
  readonly defaultRuns: number
  /** The order that the nodes assume, unless the user overrides it. */
  readonly network?: 'unordered' | 'fifo'
  /** By node ID, if the nodes are programs. */
  readonly roles?: readonly NodeRole[]
  /** Whether starts that are not exact reuse evaluated packages. */
  readonly sharesPackages?: boolean
  /** Adds the host's patches to those of the sandbox, before the first run. */
  install?(patches: Patches): void
  /**
   * Returns the object that calls and properties receive, or a promise of it.
   * @param isExact whether the node must reuse nothing of earlier starts
   */
  start(context: ClusterNodeContext, node: Incarnation, runOutside: RunOutside, isExact: boolean): unknown
  /** The default of the option `inspect`. */
  inspect?(node: unknown): unknown
  /** Returns complete sentences about the host's options that had no effect, and about what it could not simulate. */
  listWarnings?(): string[]
  endRun?(): Promise<void>
  close?(): Promise<void>
}

/** The rejection of a request to a node's process, which states whether the request may have had an effect. */
export class RequestError extends Error {
  readonly outcome: 'fail' | 'info'

  constructor(message: string, outcome: 'fail' | 'info') {
    super(message)
    this.outcome = outcome
  }
}

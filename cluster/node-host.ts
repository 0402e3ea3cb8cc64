/** The interface between `checkCluster` and a kind of node: objects or programs in this process, drivers or Maelstrom programs. */
import type { Gap } from '../core/gaps.ts'
import type { Patches } from '../runtime/patches.ts'
import type { ClusterSimulator, Incarnation, NodeRole } from './engine/simulator.ts'
import type { ClusterFiles } from './files/cluster-files.ts'
import type { ClusterNodeContext } from './options.ts'

/**
 * Does real work for a node, such as an exchange with its process, while virtual time stands still. `apply` then runs as the node, within
 * the same event. Both are skipped if the node crashes first. If `work` throws, the whole check is rejected.
 */
export type RunOutside = <T>(work: () => T | Promise<T>, apply: (result: T) => void) => void

/** The simulated files of a host's nodes, in each run. */
export interface HostFiles {
  /** Returns the third argument of properties: the files of each node, by its host name. */
  createViews(simulator: ClusterSimulator): Readonly<Record<string, ClusterFiles>>
  hasStoredData(simulator: ClusterSimulator): boolean
}

/** The properties of a protocol, such as Raft, which follow the state of each node through a run. */
export interface ProtocolMonitor {
  /** Maps each property to the reason why it is untested if no run exercises it, or to `null` if it then goes unmentioned. */
  readonly properties: Readonly<Record<string, string | null>>
  createRun(simulator: ClusterSimulator): MonitoredRun
}

export interface MonitoredRun {
  /** The properties that the states so far could have violated. */
  readonly exercised: ReadonlySet<string>
  /**
   * Reads a node's state after one of its events, and reports violations to the simulator.
   * @throws UserError if the state is malformed
   */
  observe(node: Incarnation, instance: unknown): void
}

export interface NodeHost {
  readonly defaultRuns: number
  /** The order that the nodes assume, unless the user overrides it. */
  readonly network?: 'unordered' | 'fifo'
  /** The role of each node, indexed by its ID, if the nodes are programs. */
  readonly roles?: readonly NodeRole[]
  readonly files?: HostFiles
  readonly monitor?: ProtocolMonitor
  /** Whether starts that are not exact reuse evaluated packages. */
  readonly sharesPackages?: boolean
  /**
   * Finds a shared package whose state makes a run differ from its exact execution, if there is one, and stops sharing it.
   * @param differs executes that run again, or returns `undefined` to give up
   */
  findStatefulPackage?(differs: () => Promise<boolean | undefined>): Promise<string | undefined>
  /** Adds the host's patches to those of the sandbox, before the first run. */
  install?(patches: Patches): void
  /**
   * Returns the object that calls and properties receive, or a promise of it.
   * @param isExact whether the node must reuse nothing of earlier starts
   */
  start(context: ClusterNodeContext, node: Incarnation, runOutside: RunOutside, isExact: boolean): unknown
  /** Returns the ID of the node whose code is on the stack, if any. */
  findCaller?(): number | undefined
  /** The default of the option `inspect`. */
  inspect?(node: unknown): unknown
  /** Returns the gaps for what the host could not simulate. */
  listGaps?(): Gap[]
  /** Returns complete sentences about work of the nodes whose timing the runs have not controlled. */
  listUntested?(): string[]
  /** Returns warnings about the host's options that have had no effect so far. A later run may disprove them. */
  listUnusedOptions?(): string[]
  /** Returns the warnings that no later run can disprove. */
  listWarnings?(): string[]
  /** Returns a promise if the event has started real work, for which the next event must wait. */
  finishEvent?(): Promise<unknown> | undefined
  /** Prepares a run, before any of its nodes starts. */
  beginRun?(simulator: ClusterSimulator): Promise<void>
  endRun?(): Promise<void>
  /** Called before a search concludes or reports a violation. It may add to `listWarnings`. */
  reviewCheck?(): Promise<void>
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

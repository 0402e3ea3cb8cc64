/** The options and the result of `checkCluster`. */

import type { SharedCheckResult } from '../core/caveats.ts'
import { acceptRule, rejectingSignalRule, type SharedCheckOptions, sharedOptionRules } from '../core/check-options.ts'
import { badOption } from '../core/errors.ts'
import { suggest } from '../core/names.ts'
import { booleanRule, countRule, functionRule, type OptionRule, type OptionRules, stringRule, validateOptions } from '../core/options.ts'
import { formatValue } from '../core/text/format-value.ts'
import type { Value } from '../core/value.ts'
import type { RecorderOptions } from '../histories/recording/recorder.ts'
import type { HistoryEvent } from '../properties/history.ts'
import { isSpec, type Spec } from '../properties/spec.ts'
import { stepNumberRule } from '../runtime/breakpoint.ts'
import { type CallSummary, type ClusterConsistency, validateConsistency } from './consistency-options.ts'
import type { ClusterDisk, Untyped } from './disk.ts'
import { replicaFaults, selectableFaults } from './engine/plan.ts'
import type { RunSample } from './engine/sample.ts'
import type { ClusterFiles } from './files/cluster-files.ts'
import { type ClusterModelOptions, validateModelOptions } from './model-options.ts'
import { type ClusterProgram, entryRule, listRoles, validatePrograms } from './programs/options.ts'

/** The identity, network and storage of a node, passed to each `start`. */
export interface ClusterNodeContext {
  /** The node's number, from 0. */
  readonly id: number
  /** The IDs of the other nodes. */
  readonly peers: number[]
  /** Sends a copy of a message to a node, which may be this one. */
  readonly send: (to: number, message: unknown) => void
  /** Adds a handler for the node's messages. Messages wait until there is one. */
  readonly onMessage: (handler: (message: Untyped, from: number) => unknown) => void
  /** The node's storage, which survives crashes. */
  readonly disk: ClusterDisk
}

/** A client call with further settings. `unique` is a positive integer that no other call of the run gets. */
export interface ClusterCall<Node, Selection = readonly number[]> {
  /** Makes the call on a node, with the results of `value` and `key`. */
  readonly run: (node: Node, value: Untyped, key: Untyped) => unknown
  /** The nodes that get this call: their IDs, or the names of programs or hosts. Defaults to the programs without an entry, or else to all. */
  readonly nodes?: Selection
  /** Returns the call's argument, which defaults to `unique`. It may use `Math.random`. */
  readonly value?: (unique: number) => Value
  /** Returns the key of the object that the call uses, if there are several independent ones. */
  readonly key?: (unique: number) => Value
}

/**
 * The invocation or completion of a call. Both have the call's unique number as their `process`. The `clientProcess` of an
 * invocation is its node's ID, or the host name of a program.
 */
export interface CallEvent extends HistoryEvent<Untyped> {
  readonly node: number
}

/** Receives the nodes that are up. Returns `true` if it holds; otherwise returns `false` or an explanation, or throws. */
export type ClusterProperty<Node, Result> = (nodes: Node[], history: readonly CallEvent[]) => Result

/** A condition of `eventually` with its own time limit. */
export interface BoundedCondition<Condition> {
  readonly holds: Condition
  /** The virtual time after the last call and fault within which the condition must come true. It replaces every other limit. */
  readonly withinMs: number
}

/** The conditions of `eventually`, by their names. */
export type Conditions<Condition> = Readonly<Record<string, Condition | BoundedCondition<Condition>>>

/** The state of a Raft node, as the option `raft` shows it. */
export interface RaftState {
  /** `follower`, `precandidate`, `candidate`, `leader` or `learner`, in any letter case. */
  readonly role: string
  readonly term: number
  /** The node that has this node's vote in `term`, or `null`. Without it, `voteStays` is not checked. */
  readonly vote?: unknown
  /** Each entry as `[term, value]`, including no-ops. */
  readonly log: readonly (readonly unknown[])[]
  /** The number of entries that precede `log`, because a snapshot has replaced them; 0 by default. */
  readonly compacted?: number
  /** The number of committed entries, which is the commit index if the first entry has the index 1. */
  readonly committed: number
  /** A leader's match index for each peer, in a fixed order. Without it, `matchGrows` is not checked. */
  readonly match?: readonly (number | null)[]
  /** A leader's next index for each peer, in the same order. Without it, `nextBeyondMatch` is not checked. */
  readonly next?: readonly (number | null)[]
}

/** The options for every kind of node. */
export interface SharedClusterOptions<Node> extends Pick<RecorderOptions, 'errors'>, SharedCheckOptions, ClusterModelOptions<Node[]> {
  /** The number of nodes, from 1 to 64; 3 by default. */
  readonly nodes?: number
  /** The client operations. A call that throws, or whose node crashes, has an unknown outcome. */
  readonly calls?: Readonly<Record<string, ((node: Node, uniqueValue: number) => unknown) | ClusterCall<Node>>>
  /** Invariants, which are checked after every event. */
  readonly always?: Readonly<Record<string, ClusterProperty<Node, boolean | string>>>
  /** Conditions that must come true after the last call and fault. */
  readonly eventually?: Conditions<ClusterProperty<Node, boolean | string | Promise<boolean | string>>>
  /** The specification and the consistency levels of the calls, as in `{ spec: growOnlySet, levels: ['eventual'] }`. */
  readonly consistency?: ClusterConsistency
  /** The short form of `consistency` with this specification and the level `linearizable`. */
  readonly linearizable?: Spec<Untyped>
  /** Shows a node's Raft state, or returns `null` while it has none. The safety properties of Raft are then checked after every event. */
  readonly raft?: (node: Node) => RaftState | null | undefined
  /** The properties of `raft` that are not checked, so that they hide no others. */
  readonly skipProperties?: readonly string[]
  /**
   * The names of the gaps and findings that do not fail the check, and the native databases through which nodes may change real files, such
   * as `lmdb`. `noFailure` stands for every uncaught error of a program.
   */
  readonly accept?: readonly string[]
  /** The kinds of fault to inject. Defaults to all that the network allows, but `halfOpen` and `stop` only for programs, and never `failover`. Replicas always `lag`. */
  readonly faults?: readonly (typeof selectableFaults | typeof replicaFaults)[number][]
  /** With `fifo`, the messages that one node sends to another are never reordered or duplicated. They can still be lost. */
  readonly network?: 'unordered' | 'fifo'
  /**
   * The number of runs. By default 5,000: fewer if they reach 10 million events or the nodes are processes, and up to 15,000 while they
   * stay below 1.5 million events. Unless this or `timeMs` is given, the search also stops after 30 seconds, or within
   * 50 if it needs them for its trials or for 100 runs. Trials count as runs.
   */
  readonly runs?: number
  /** Selects the sample of runs; 1 by default. */
  readonly seed?: number
  /** The `replay` string of an error. That run is executed first, in the calling process. If it no longer fails, the whole search runs, with a warning. */
  readonly replay?: string
  /** With `replay`, the number of a step in the error's diagram or the HTML report, just before which the run stops in the debugger. A debugger must be attached. */
  readonly breakAt?: number
  /**
   * The virtual time in which calls and faults begin. By default it varies between runs, from 100 ms to 40 times the longest timer, and in
   * a few runs up to two minutes if that is longer.
   */
  readonly durationMs?: number
  /** The virtual time within which `eventually` must come true. By default at least a minute and 40 times the longest timer, or 40 days with a database. */
  readonly settleMs?: number
  /** The maximum latency of a message without faults. By default 10 ms, or a tenth of the longest timer if that is less. */
  readonly latencyMs?: number
  /**
   * The number of events at which a run ends; 200,000 by default. If `eventually` has been false for a minute by then, it
   * is violated.
   */
  readonly maxEvents?: number
  /** Called before each run, to reset any state that is kept outside the nodes. */
  readonly beforeRun?: () => unknown
  /** Returns the part of a node's state to show in diagrams. */
  readonly inspect?: (node: Node) => unknown
  /** The path of the HTML report to write for a violation. */
  readonly html?: string
  /** Suppresses the progress, and the summary that a pass prints. */
  readonly quiet?: boolean
}

/** The options for nodes that a function creates. They share the variables of their modules. */
export interface ClusterOptions<Node> extends SharedClusterOptions<NoInfer<Node>> {
  /** Creates a node. It is called again, with the same disk, after each crash. */
  readonly start: (context: ClusterNodeContext) => Node | Promise<Node>
  /** Called once, before all runs. Import a library here if it saves `Date.now`, timers or `crypto` functions, or let `start` name a module. */
  readonly load?: () => unknown
  /** Adds a fault that sets a node's `Date` up to this far ahead or behind for a while. */
  readonly clockSkewMs?: number
  /** Lets a crash lose the writes that no `disk.sync()` has followed, lose or tear a program's unsynced changes to files, and lose a database's unsynced commits. */
  readonly loseUnsyncedWrites?: boolean
}

/** The options for nodes that load their own copies of a module, and again after each crash. */
export interface ClusterModuleOptions<Node = Untyped> extends Omit<ClusterOptions<Node>, 'start'> {
  /**
   * The module, relative to the test file or else to the working directory. Its default export is a class or a function that gets a
   * `ClusterNodeContext`, and creates the node.
   */
  readonly start: string | URL
}

/** The nodes that are up, as the exports of their entries. A program's name selects its own, as in `nodes.orders`. */
export type ProgramNodes<Name extends string> = Untyped[] & Readonly<Record<Name, Untyped[]>>

/** The files of every node, by its host name, as in `files.payments` or `files['orders-0']`. */
export type ProgramFiles<Name extends string> = Readonly<Record<Name, ClusterFiles> & Record<string, ClusterFiles>>

/** Returns `true` if it holds; otherwise returns `false` or an explanation, or throws. */
export type ProgramProperty<Name extends string, Result> = (
  nodes: ProgramNodes<Name>,
  history: readonly CallEvent[],
  files: ProgramFiles<Name>,
) => Result

/** The name of a program or a host, or a list of names and IDs. */
export type NodeSelection = string | readonly (string | number)[]

/** The options for nodes that are Node.js programs. */
export interface ClusterProgramOptions<Name extends string = string>
  extends Omit<ClusterOptions<Untyped>, 'start' | 'load' | 'nodes' | 'network' | 'calls' | 'always' | 'eventually' | 'see'>,
    Pick<ClusterModelOptions<ProgramNodes<NoInfer<Name>>>, 'see'> {
  /** The programs, by their host names. */
  readonly programs: Readonly<Record<Name, ClusterProgram>>
  /** The client operations. A call that throws, or whose node crashes, has an unknown outcome. */
  readonly calls?: Readonly<Record<string, ((node: Untyped, uniqueValue: number) => unknown) | ClusterCall<Untyped, NodeSelection>>>
  /** Invariants, which are checked after every event. */
  readonly always?: Readonly<Record<string, ProgramProperty<NoInfer<Name>, boolean | string>>>
  /** Conditions that must come true after the last call and fault. They may use `fetch`. */
  readonly eventually?: Conditions<ProgramProperty<NoInfer<Name>, boolean | string | Promise<boolean | string>>>
}

/** The coverage of a check that has found no violation. */
export interface ClusterResult extends Readonly<RunSample>, SharedCheckResult {
  /**
   * The properties for which nothing that they read from the nodes or the history was seen to change, such as `oneLeader` if no node ever
   * leads; also a consistency level if any history was too hard to decide. Nothing is known about them.
   */
  readonly untested: readonly string[]
  /** The names of the findings that have occurred, and that `accept` allows. */
  readonly accepted: readonly string[]
}

export type AnyClusterOptions = Partial<
  Omit<ClusterOptions<unknown>, 'calls' | 'start'> & Pick<ClusterProgramOptions, 'programs' | 'calls'>
> & {
  readonly start?: ClusterOptions<unknown>['start'] | ClusterModuleOptions['start']
}

const maxNodes = 64
const isRecord = (value: unknown): value is object => typeof value === 'object' && value !== null && !Array.isArray(value)
const isFunction = functionRule.fits
const namesRule: OptionRule = { expected: 'a list of names', fits: (value) => Array.isArray(value) && value.every(stringRule.fits) }
const propertiesRule: OptionRule = {
  expected: 'an object of named functions',
  fits: (value) => isRecord(value) && Object.values(value).every(isFunction),
}

const rules: OptionRules<AnyClusterOptions> & { readonly driver: true; readonly maelstrom: true } = {
  driver: true,
  maelstrom: true,
  programs: { expected: 'an object of named programs', fits: isRecord },
  start: { expected: 'the path of a module, or a function', fits: (value) => isFunction(value) || entryRule.fits(value) },
  load: functionRule,
  clockSkewMs: countRule,
  loseUnsyncedWrites: booleanRule,
  nodes: { expected: `an integer from 1 to ${maxNodes}`, fits: (value) => countRule.fits(value) && Number(value) <= maxNodes },
  calls: {
    expected: 'an object of named functions, or of objects with a function run',
    fits: (value) => isRecord(value) && Object.values(value).every((call) => isFunction(call?.run ?? call)),
  },
  always: propertiesRule,
  eventually: {
    expected: 'an object of named functions, or of objects with a function holds',
    fits: (value) => isRecord(value) && Object.values(value).every((condition) => isFunction(condition?.holds ?? condition)),
  },
  consistency: { expected: 'an object with spec and levels', fits: isRecord },
  linearizable: { expected: 'a specification, such as register from counterpoint/properties', fits: isSpec },
  raft: functionRule,
  skipProperties: namesRule,
  errors: functionRule,
  faults: namesRule,
  network: { expected: '"unordered" or "fifo"', fits: (value) => value === 'unordered' || value === 'fifo' },
  runs: countRule,
  seed: { expected: 'an integer', fits: Number.isSafeInteger },
  replay: stringRule,
  breakAt: stepNumberRule,
  actions: { expected: 'an object of named actions', fits: isRecord },
  see: { expected: 'an object with the functions real and model', fits: isRecord },
  durationMs: countRule,
  settleMs: countRule,
  latencyMs: countRule,
  maxEvents: countRule,
  ...sharedOptionRules,
  accept: acceptRule,
  signal: rejectingSignalRule,
  beforeRun: functionRule,
  inspect: functionRule,
  html: stringRule,
  quiet: booleanRule,
}

/** @throws UserError `bad-option` */
export function validateClusterOptions(options: AnyClusterOptions): void {
  const fail = (problem: string): never => {
    throw badOption(`checkCluster: ${problem}`)
  }
  validateOptions('checkCluster', options, rules)
  const { programs, calls = {}, faults, loseUnsyncedWrites } = options
  if (programs !== undefined) validatePrograms(programs, maxNodes)
  if (programs !== undefined && options.nodes !== undefined) fail('nodes does not apply to programs; give each program a count')
  const known = [...selectableFaults, ...replicaFaults]
  const hasReplica = Object.values(programs ?? {}).some(({ replicaOf }) => replicaOf !== undefined)
  for (const fault of faults ?? []) {
    if (!known.includes(fault))
      fail(`unknown fault "${fault}"${/skew|clock/i.test(fault) ? '; set clockSkewMs instead' : suggest(fault, known)}`)
    if (!hasReplica && replicaFaults.some((kind) => kind === fault))
      fail(`the fault "${fault}" needs a replica; add a program such as replica: { replicaOf: 'db' }`)
  }
  if (programs === undefined && faults?.includes('stop')) fail('the fault "stop" sends SIGTERM, which only programs can receive; remove it')
  if (options.skipProperties !== undefined && options.raft === undefined) fail('skipProperties applies only to raft; remove it')
  if (loseUnsyncedWrites && faults?.includes('crash') === false) fail('loseUnsyncedWrites needs crashes; add "crash" to faults')
  for (const name of programs ? (['load', 'network'] as const) : (['load', 'clockSkewMs', 'loseUnsyncedWrites'] as const))
    if (options.start === undefined && options[name] !== undefined) fail(`${name} applies only to nodes that start creates; remove it`)
  for (const [name, call] of Object.entries(calls)) {
    if (typeof call === 'function') continue
    validateOptions(`checkCluster: calls.${name}`, call, { run: true, nodes: true, value: true, key: true })
    selectNodes(options, name, call.nodes)
    for (const field of ['value', 'key'] as const)
      if (call[field] !== undefined && !isFunction(call[field])) fail(`calls.${name}.${field} must be a function of the unique number`)
  }
  for (const [name, condition] of Object.entries(options.eventually ?? {})) {
    if (typeof condition === 'function') continue
    validateOptions('checkCluster', condition, { holds: true, withinMs: countRule }, badOption, `eventually.${name}`)
    if (condition.withinMs === undefined) fail(`eventually.${name} lacks withinMs; add it, or give the function alone`)
  }
  if (options.breakAt !== undefined && options.replay === undefined)
    fail('breakAt needs the replay string of a failure; add that, or remove breakAt')
  validateModelOptions('checkCluster', options, Object.keys(calls), listRoles(options.programs ?? {}))
  validateConsistency(options, summarizeCalls(options))
}

type AnyProperty = ClusterProperty<unknown, unknown>

export function listConditions({ eventually = {} }: AnyClusterOptions): { name: string; holds: AnyProperty; withinMs?: number }[] {
  return Object.entries(eventually).map(([name, given]) => ({ name, ...(typeof given === 'function' ? { holds: given } : given) }))
}

/** Returns the functions of `always` and `eventually`, by their names. */
export function listProperties(options: AnyClusterOptions): Record<string, AnyProperty> {
  return { ...options.always, ...Object.fromEntries(listConditions(options).map(({ name, holds }) => [name, holds])) }
}

/** @throws UserError `bad-option` */
export function summarizeCalls(options: AnyClusterOptions): CallSummary[] {
  return Object.entries(options.calls ?? {}).map(([name, call]) => {
    const { nodes, key } = typeof call === 'function' ? { nodes: undefined, key: undefined } : call
    return { name, nodes: selectNodes(options, name, nodes), hasKey: key !== undefined }
  })
}

/**
 * Returns the IDs of the nodes that get a call.
 * @throws UserError `bad-option`
 */
export function selectNodes({ programs, nodes = 3 }: AnyClusterOptions, call: string, selection: NodeSelection | undefined): number[] {
  const roles = listRoles(programs ?? {})
  const all = [...new Array(roles.length || nodes).keys()]
  if (selection === undefined) {
    const clients = roles.flatMap(({ isClient }, id) => (isClient ? [id] : []))
    return clients.length > 0 ? clients : all.filter((id) => !roles[id]?.isServer)
  }
  const list: unknown = typeof selection === 'string' ? [selection] : selection
  const listNames = (id: number): unknown[] => (roles[id] === undefined ? [id] : [id, roles[id].program, roles[id].host])
  const groups = Array.isArray(list) ? list.map((name) => all.filter((id) => listNames(id).includes(name))) : []
  if (groups.length > 0 && groups.every((ids) => ids.length > 0)) return groups.flat()
  const expected = programs ? `name programs (${Object.keys(programs).join(', ')}) or their hosts` : `list IDs from 0 to ${nodes - 1}`
  throw badOption(`checkCluster: calls.${call}.nodes must ${expected}, not ${formatValue(selection)}`)
}

/** Returns the warning of a replay about options that it cannot use, if there are any. */
export function warnOfUnusedOptions(names: readonly string[]): string[] {
  return names.length === 0 ? [] : [`These options apply only to checkCluster, and had no effect: ${names.join(', ')}.`]
}

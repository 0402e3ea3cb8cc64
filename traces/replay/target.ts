/** The `Target` interface for systems that traces can be replayed on, and helpers for implementing it. */
import { randomBytes } from 'node:crypto'
import { UserError } from '../../checker/index.ts'
import type { OptionRules } from '../../core/options.ts'
import { type ServerResources, ServerSandbox } from '../../servers/server-sandbox.ts'
import type { Replay } from '../document/replay.ts'
import type { Adapter } from './adapter.ts'
import type { Scenario } from './scenario.ts'

/** The settings with which a target is opened. */
export interface TargetOptions {
  /** One of the target's `levels`. Defaults to the first. */
  readonly level?: string
  /** The URL of an existing server, on which only objects created for the run are modified. By default, a private server is started. */
  readonly url?: string
  /** Whether to leave the run's data in place afterwards. */
  readonly keep?: boolean
}

export const targetOptionNames: OptionRules<TargetOptions> = { level: true, url: true, keep: true }

/** An opened target. Call `close` to release its servers. */
export interface OpenTarget {
  readonly adapter: Adapter
  /** A description of where the run's data is stored, for use with `keep`. */
  readonly where: string
  /** Options that have no effect, and server settings that may affect the result, as complete sentences. */
  readonly warnings?: readonly string[]
  readonly close: () => Promise<void>
}

/**
 * A real system that traces can be replayed on. `plan` translates a trace into a scenario, and `open` provides the adapter that executes
 * it.
 */
export interface Target {
  /** The name that `--on` and `targetNamed` accept. */
  readonly name: string
  /** A description of the system, for listings. */
  readonly about: string
  /** The models whose traces it can replay. */
  readonly models: readonly string[]
  /** The names of its isolation or consistency configurations. The first is the default. */
  readonly levels: readonly string[]
  /** Whether the target runs in this process and uses no server. */
  readonly isInProcess?: true
  /** Whether an existing server can be used for at least some traces. This affects only the hints in errors. */
  readonly acceptsUrl?: true
  /** True if the target exposes no results or state, so that only errors can be detected. */
  readonly isSilent?: boolean
  /**
   * Whether the target is compared only with the model, and has no client history. Its `plan` then accepts the results of `adaptTrace`.
   * @hidden
   */
  readonly isImplementation?: true
  /** Returns installation instructions, or null if the target is installed. */
  readonly missing: () => string | null
  /** Translates a replayed trace into the system's operations. */
  readonly plan: (replay: Replay) => Scenario
  /** Starts or connects to the system. */
  readonly open: (options: TargetOptions, scenario: Scenario, replayed: Replay) => Promise<OpenTarget>
}

/** The reason for the inconclusive verdict on a silent target. */
export const silentTargetReason = 'no step failed, but no values were compared; add "see" to the implementation, or "returns" to an action'

/** Plans a trace on a target. A `path` trace has no violation, so only conformance is checked. A silent target is always inconclusive. */
export function scenarioOf(target: Target, replayed: Replay): Scenario {
  const planned = target.plan(replayed)
  const scenario = replayed.trace.kind === 'path' ? { ...planned, name: `conformance of ${replayed.trace.model}`, judge: null } : planned
  return target.isSilent ? { ...scenario, judge: () => ({ violated: false, isOpen: true, text: silentTargetReason }) } : scenario
}

/**
 * Opens a target that runs in this process.
 *
 * @throws UserError `bad-option` if `url` or `keep` is set
 */
export function openInProcess(name: string, options: TargetOptions, make: () => Adapter): OpenTarget {
  rejectServerOptions(name, options)
  return { adapter: make(), where: 'this process', close: async () => {} }
}

/** @throws UserError `bad-option` if `url` or `keep` is set for a target that runs in this process */
export function rejectServerOptions(name: string, { url, keep }: TargetOptions): void {
  const flag = url !== undefined ? '--target' : keep ? '--keep' : null
  if (flag !== null) throw new UserError('bad-option', `${name} runs in this process; remove ${flag}`)
}

/**
 * Rejects the option `url` for a target that needs a private server.
 * @throws UserError `bad-option` with the reason `why` if `url` is set
 */
export function requirePrivate({ url }: TargetOptions, why: string): void {
  if (url !== undefined) throw new UserError('bad-option', `${why}; remove --target`)
}

/**
 * Rejects `keep` for a target whose private servers lose their data on exit.
 *
 * @throws UserError `bad-option` if `keep` is set without `url`
 */
export function rejectKeepOption(name: string, { url, keep }: TargetOptions): void {
  if (keep && url === undefined)
    throw new UserError('bad-option', `the data of private ${name} servers is deleted when they stop; remove --keep`)
}

export type TargetSetup = Omit<OpenTarget, 'close'>

/**
 * Opens a target that may start private servers. Its sandbox and registered resources are closed when the target is closed, or if `make`
 * throws.
 */
export async function openInSandbox(
  name: string,
  { keep = false }: TargetOptions,
  make: (making: ServerResources) => Promise<TargetSetup>,
): Promise<OpenTarget> {
  const sandboxes: ServerSandbox[] = []
  const sandbox = (): ServerSandbox => {
    const [first = new ServerSandbox(name)] = sandboxes
    sandboxes[0] = first
    return first
  }
  const others: { close(): Promise<void> }[] = []
  const closeLater = <T extends { close(): Promise<void> }>(what: T): T => {
    others.push(what)
    return what
  }
  const close = async (): Promise<void> => {
    for (const one of sandboxes) await one.close({ keep })
    for (const one of others) await one.close()
  }
  try {
    const { adapter, where, warnings = [] } = await make({ sandbox, name: `counterpoint_${randomBytes(6).toString('hex')}`, closeLater })
    return { adapter, where: [where, ...sandboxes.map(({ folder }) => folder)].join(' in '), warnings, close }
  } catch (error) {
    await close()
    throw error
  }
}

/**
 * Resolves the level for a target whose levels depend on the model. Defaults to the first of `levels`.
 *
 * @throws UserError `bad-option` if the requested level is not one of `levels`
 */
export function levelFor<Level extends string>(model: string, levels: readonly [Level, ...Level[]], { level }: TargetOptions): Level {
  const found = level === undefined ? levels[0] : levels.find((one) => one === level)
  if (found === undefined)
    throw new UserError('bad-option', `--level ${level} does not apply to traces of ${model}; expected one of ${levels.join(', ')}`)
  return found
}

/** The options that select a real system. `--on` names a built-in target, or a user's file that default-exports one. */

import { existsSync, statSync } from 'node:fs'
import { resolve } from 'node:path'
import { describeCluster } from '../../api/clusters/description.ts'
import { type GivenOptions, isClusterOptions } from '../../api/clusters/host.ts'
import { UserError } from '../../core/errors.ts'
import { redactUrl, splitAtSecretVariables } from '../../core/redact.ts'
import { requirePosix } from '../../io/posix.ts'
import { isTarget } from '../../traces/fuzz/implementation.ts'
import type { Target, TargetOptions } from '../../traces/replay/target.ts'
import type { ClusterDescription } from '../../traces/steering/cluster-target.ts'
import type { DefinedSystem } from '../../traces/systems/define-system.ts'
import { targetNamed, targets } from '../../traces/targets/targets.ts'
import { type ExportKind, loadDefaultExport, looksLikeFile } from '../loading/default-export.ts'
import { type OptionTable, optionGroup, text } from '../options.ts'

export interface TargetChoice {
  readonly on?: string
  readonly level?: string
  readonly target?: string
}

const option = optionGroup('On a real system:')

export const targetChoiceOptions: OptionTable<TargetChoice> = {
  on: option(
    '--on <target>',
    `system to run on: ${targets.map(({ name }) => name).join(', ')}, or a module that default-exports an adapter or the options of checkCluster`,
    text,
  ),
  level: option('--level <level>', "target configuration, such as the isolation level 'repeatable read'", text),
  target: option(
    '--target <url>',
    'URL of a running server; the run modifies only objects that it creates (default: start a private server)',
    // A printed command refers to a password from the environment by its variable.
    { type: 'string', format: (url) => (splitAtSecretVariables(url).length > 1 ? url : redactUrl(url)) },
  ),
}

export function toTargetOptions({ level, target: url, keep }: TargetChoice & { readonly keep?: boolean }): TargetOptions {
  return { ...(level !== undefined && { level }), ...(url !== undefined && { url }), ...(keep !== undefined && { keep }) }
}

/**
 * Returns a bundled target by its name, or the target, system or cluster that a file exports.
 * @throws UserError if the target is unknown or not installed, or does not support the level
 */
export async function loadTarget(name: string, options: TargetOptions, cwd: string): Promise<Target | DefinedSystem | ClusterDescription> {
  if (isOtherProgram(name, cwd))
    throw new UserError(
      'bad-option',
      `--on ${name}: not a built-in target or a JavaScript or TypeScript file; for a program in another language, give the command that starts it with --driver (docs/reference/drivers.md)`,
    )
  const target = looksLikeFile(name) ? await loadDefaultExport(name, cwd, targetKind) : targetNamed(name, options)
  if (isClusterOptions(target)) return describeCluster(name, target, [resolve(cwd, name)])
  if (isSystem(target)) {
    if (options.url === undefined && !options.keep) return target
    throw new UserError('bad-option', `${name} starts and stops its own system; remove ${options.keep ? '--keep' : '--target'}`)
  }
  // Check the platform first: on an unsupported one, advice to install the server would not help.
  if (!looksLikeFile(name) && !target.isInProcess && options.url === undefined)
    requirePosix(
      `--on ${target.name}: a private server`,
      target.acceptsUrl ? 'connect to a server with --target, or run it in WSL' : undefined,
    )
  const missing = options.url === undefined ? target.missing() : null
  if (missing === null) return target
  const remedy = target.acceptsUrl ? ', or connect to a server with --target' : ''
  throw new UserError('bad-option', `--on ${target.name}: not installed; ${missing}${remedy}`)
}

/** Tests whether `--on` names a file in another language, such as `driver.py` or a binary, or a command with arguments. */
function isOtherProgram(name: string, cwd: string): boolean {
  if (targets.some((target) => target.name === name)) return false
  const isFile = existsSync(resolve(cwd, name)) && statSync(resolve(cwd, name)).isFile()
  return /\.[cm]?[jt]s$/.test(name) ? !isFile && /^\w+ /.test(name) : isFile || /\s|\.[a-z]+$/.test(name)
}

/** Tests structurally for the result of `defineSystem`, which may come from another copy of this package. */
export function isSystem(value: unknown): value is DefinedSystem {
  const { model, check } = (value ?? {}) as Partial<DefinedSystem>
  return typeof model === 'string' && typeof check === 'function'
}

export function isCluster(value: Target | DefinedSystem | ClusterDescription): value is ClusterDescription {
  return 'createHost' in value
}

const targetKind: ExportKind<Target | DefinedSystem | GivenOptions> = {
  is: (value) => isTarget(value) || isSystem(value) || isClusterOptions(value),
  noun: 'implementation',
  factory: 'implementation',
}

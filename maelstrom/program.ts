/** Determines how to start the program under test, and whether it can use the virtual clock. */

import { closeSync, existsSync, lstatSync, openSync, readSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, extname, join, resolve } from 'node:path'
import { UserError } from '../checker/index.ts'
import { shellQuote } from '../core/text/shell-quote.ts'
import { findProgram } from '../io/programs.ts'
import type { NodeProgram } from './node-process.ts'

/** The clock modes. `auto` selects the virtual clock for Node.js programs and the real one otherwise. */
export const clocks = ['auto', 'virtual', 'real'] as const
export type Clock = (typeof clocks)[number]

export interface NodeProgramOptions {
  /** A JavaScript file or any executable. */
  readonly bin: string
  readonly args?: readonly string[]
  readonly folder: string
  readonly clock?: Clock
}

/**
 * Resolves the options to a command line and a clock mode.
 * @throws UserError `bad-option` if the program is not found or not executable
 */
export function resolveProgram({ bin, args = [], folder: requestedFolder, clock = 'auto' }: NodeProgramOptions): NodeProgram {
  const folder = existsSync(requestedFolder) ? realpathSync(requestedFolder) : requestedFolder
  const file = isFile(resolve(folder, bin)) ? realFile(folder, bin) : null
  if (file !== null && ['.js', '.mjs', '.cjs'].includes(extname(bin)))
    return { command: process.execPath, args: [file, ...args], source: file, folder, clock: clock === 'auto' ? 'virtual' : clock }
  const found = file ?? findProgram(bin)
  if (found === null) throw new UserError('bad-option', `--bin ${shellQuote(bin)}: file not found; pass a JavaScript file or an executable`)
  if (!isExecutable(found)) throw new UserError('bad-option', `--bin ${shellQuote(bin)}: not executable; run chmod +x on it`)
  const interpreter = interpreterOf(found)
  const isOfNode = interpreter.some((word) => /\bnode\b/.test(word))
  const common = { folder, clock: clock === 'auto' ? (isOfNode ? 'virtual' : 'real') : clock } as const
  const [command] = interpreter
  // Invoke the interpreter directly, so that the script also runs if its copy is on a noexec file system.
  if (file !== null && command !== undefined && !lstatSync(file).isSymbolicLink())
    return { ...common, command, args: [...interpreter.slice(1), file, ...args], source: file }
  // For an installed program (a symlink or a command in PATH), treat the first argument that is a file as the source.
  const at = args.findIndex((arg) => isFile(resolve(folder, arg)))
  if (at < 0) return { ...common, command: found, args }
  const source = realFile(folder, args[at] as string)
  return { ...common, command: found, args: args.with(at, source), source }
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true
}

/** Resolves a path and the symlinks in its directory, which is where the program looks for its imports. */
function realFile(folder: string, path: string): string {
  const file = resolve(folder, path)
  return join(realpathSync(dirname(file)), basename(file))
}

function isExecutable(file: string): boolean {
  return (statSync(file).mode & 0o111) !== 0
}

/** Returns the interpreter and argument of a script's shebang line, or an empty list if there is none. */
function interpreterOf(file: string): readonly string[] {
  const start = Buffer.alloc(200)
  const opened = openSync(file, 'r')
  try {
    readSync(opened, start, 0, start.length, 0)
  } finally {
    closeSync(opened)
  }
  const [, command = '', argument = ''] = /^#! *(\S+)[ \t]*(.*)/.exec(start.toString('utf8')) ?? []
  return [command, argument.trim()].filter((word) => word !== '')
}

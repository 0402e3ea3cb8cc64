/** The program under test: how it is started, and whether its clock can be ours. */
import { closeSync, existsSync, lstatSync, openSync, readSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, extname, join, resolve } from 'node:path'
import { UserError } from '../checker/index.ts'
import { findProgram } from '../io/programs.ts'
import type { NodeProgram } from './node-process.ts'

/** Whose clock nodes go by; `auto`: ours where the program is one of Node. */
export const clocks = ['auto', 'virtual', 'real'] as const
export type Clock = (typeof clocks)[number]

export interface NodeProgramOptions {
  /** A file of JavaScript, or a program that can be executed. */
  readonly bin: string
  readonly args?: readonly string[]
  readonly folder: string
  readonly clock?: Clock
}

/** @throws UserError `bad-option` for what is not there, or cannot be run */
export function programOf({ bin, args = [], folder: given, clock = 'auto' }: NodeProgramOptions): NodeProgram {
  const folder = existsSync(given) ? realpathSync(given) : given
  const file = isFile(resolve(folder, bin)) ? realFile(folder, bin) : null
  if (file !== null && ['.js', '.mjs', '.cjs'].includes(extname(bin)))
    return { command: process.execPath, args: [file, ...args], source: file, folder, clock: clock === 'auto' ? 'virtual' : clock }
  const found = file ?? findProgram(bin)
  if (found === null) throw new UserError('bad-option', `--bin ${bin}: file not found; give a JavaScript file or a program`)
  if (!isExecutable(found)) throw new UserError('bad-option', `--bin ${bin}: not executable; run chmod +x on it`)
  const interpreter = interpreterOf(found)
  const isOfNode = interpreter.some((word) => /\bnode\b/.test(word))
  const common = { folder, clock: clock === 'auto' ? (isOfNode ? 'virtual' : 'real') : clock } as const
  const [command] = interpreter
  // As the system does it, but also where copies of files cannot be executed.
  if (file !== null && command !== undefined && !lstatSync(file).isSymbolicLink())
    return { ...common, command, args: [...interpreter.slice(1), file, ...args], source: file }
  // Programs that are installed, as links or in the PATH, run what their first file says.
  const at = args.findIndex((arg) => isFile(resolve(folder, arg)))
  if (at < 0) return { ...common, command: found, args }
  const source = realFile(folder, args[at] as string)
  return { ...common, command: found, args: args.with(at, source), source }
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true
}

/** With the real path of its folder, where a program looks for what it loads. */
function realFile(folder: string, path: string): string {
  const file = resolve(folder, path)
  return join(realpathSync(dirname(file)), basename(file))
}

function isExecutable(file: string): boolean {
  return (statSync(file).mode & 0o111) !== 0
}

/** What runs a script, with its argument, as the first line says; nothing for other programs. */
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

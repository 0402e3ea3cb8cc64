/** Reads, validates and writes the files of a command. `-` means stdin for an input and stdout for an output. */

import { accessSync, constants, existsSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { isUserError, UserError } from '../../core/errors.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import { fileChunks } from '../../histories/reading/file-chunks.ts'
import { type OutputKind, requireReplaceable, writeOutputFile } from '../../io/output-file.ts'
import { decodeText } from '../../io/text-file.ts'
import { type Io, writeData } from '../io.ts'
import { importedFiles } from '../loading/import-graph.ts'
import { mapModelPath } from '../loading/specification-name.ts'

/** Resolves an input file argument to the path to open. */
export function inputPath(file: string, cwd: string): string {
  return file === '-' ? '/dev/stdin' : resolve(cwd, file)
}

/** Resolves a path that `file` contains against the folder of `file`, or against `cwd` for stdin. The result is relative to `cwd`. */
export function resolveRelativeTo(file: string, named: string, cwd: string): string {
  const folder = file === '-' || file === '/dev/stdin' ? '' : dirname(file)
  return mapModelPath(named, (path) => relative(cwd, resolve(cwd, folder, path)) || path)
}

/**
 * Reads a text file, decompressing it if it is gzipped.
 * @param expected describes the expected file in error messages, such as "the path of a log"
 */
export function readText(file: string, cwd: string, expected: string): string {
  const path = inputPath(file, cwd)
  if (!existsSync(path)) throw new UserError('bad-file', `${file}: file not found; give ${expected}`)
  try {
    return decodeText(Buffer.concat([...fileChunks(path, file)]))
  } catch (error) {
    const why = (error as Error).message.replace(`cannot read ${file}: `, '')
    throw new UserError('bad-file', `${file}: cannot read the file (${why}); give ${expected}`)
  }
}

/** An output flag, its value, and what it writes. */
export type OutputFile = readonly [flag: string, file: string | undefined, kind: OutputKind]
/** An input file and its role in error messages, such as `model`. */
export type InputFile = readonly [what: string, file: string | null | undefined]

/**
 * Throws if an output cannot be written, or would overwrite an input, an imported module, another output, or a file of another kind.
 * Detects aliases through links. Call it after loading the user's files, so that their imports are recorded, and before any long work.
 */
export function validateOutputs(writes: readonly OutputFile[], reads: readonly InputFile[], cwd: string): void {
  const conflicts = new Map<string, string>()
  for (const file of importedFiles())
    for (const name of identityKeysOf(file)) conflicts.set(name, 'this would overwrite a module that the command has imported')
  for (const [what, file] of reads)
    if (typeof file === 'string')
      for (const name of identityKeysOf(inputPath(file, cwd))) conflicts.set(name, `this would overwrite the ${what}`)
  for (const [flag, file, kind] of writes) {
    if (file === undefined || file === '/dev/null') continue
    const names = isStdout(file) ? ['-'] : identityKeysOf(resolve(cwd, file))
    const why = names.flatMap((name) => conflicts.get(name) ?? [])[0]
    if (why !== undefined) throw new UserError('bad-file', `${flag} ${shellQuote(file)}: ${why}; choose another file`)
    for (const name of names) conflicts.set(name, `${flag} also writes to this file`)
    if (isStdout(file)) continue
    requireWritable(file, cwd, flag)
    requireReplaceable(resolve(cwd, file), kind, `${flag} ${shellQuote(file)}`)
  }
}

/** Throws if `--out` could overwrite a file in `folder` that is no trace. It serves commands that name their traces after the work. */
export function validateTraceNames(folder: string, mayWrite: (name: string) => boolean, cwd: string): void {
  const files = readdirSync(resolve(cwd, folder)).filter(mayWrite)
  for (const name of files) validateOutputs([['--out', join(folder, name), 'trace']], [], cwd)
}

/** Returns whether an output's name means standard output. */
export function isStdout(file: string | undefined): boolean {
  return file === '-' || file === '/dev/stdout'
}

/** Returns the keys that identify a file: its real path and, if it exists, its inode, which hard links share. */
function identityKeysOf(path: string): readonly string[] {
  if (existsSync(path)) {
    const { dev, ino } = statSync(path, { bigint: true })
    return [realpathSync(path), `${dev}:${ino}`]
  }
  const folder = dirname(path)
  return [existsSync(folder) ? join(realpathSync(folder), basename(path)) : path]
}

function requireWritable(file: string, cwd: string, flag: string): void {
  const path = resolve(cwd, file)
  if (!isFolder(dirname(path)))
    throw new UserError('bad-file', `${flag} ${shellQuote(file)}: folder ${dirname(file)} not found; create it first`)
  if (existsSync(path) && !statSync(path).isFile())
    throw new UserError('bad-file', `${flag} ${shellQuote(file)}: not a regular file; choose another name`)
  if (!isWritable(dirname(path)))
    throw new UserError('bad-file', `${flag} ${shellQuote(file)}: folder ${dirname(file)} is not writable; choose another one`)
}

/** Throws unless `folder` is a writable folder or can be created. */
export function requireNewFolder(folder: string, cwd: string, flag: string): void {
  const path = resolve(cwd, folder)
  if (isFolder(path)) requireWritableFolder(folder, cwd, flag)
  else if (existsSync(path)) throw new UserError('bad-file', `${flag} ${shellQuote(folder)}: not a folder; choose another name`)
  else requireWritable(folder, cwd, flag)
}

/** Throws unless `folder` exists and is writable. */
export function requireWritableFolder(folder: string, cwd: string, flag = '--out'): void {
  const path = resolve(cwd, folder)
  if (!isFolder(path)) throw new UserError('bad-file', `${flag} ${shellQuote(folder)}: folder not found; create it first`)
  if (!isWritable(path)) throw new UserError('bad-file', `${flag} ${shellQuote(folder)}: folder not writable; choose another one`)
}

/** Returns an `Io` that prints to stderr if one of the outputs is `-`, so that stdout contains only that file. */
export function redirectForOutputs(io: Io, writes: readonly OutputFile[], json = false): Io {
  const flag = writes.find(([, file]) => isStdout(file))?.[0]
  if (flag === undefined) return io
  if (json) throw new UserError('bad-option', `${flag} -: --json already uses standard output; name a file`)
  return { ...io, stdout: io.stderr, data: io.data ?? io.stdout }
}

/** Writes an output file atomically, or to stdout if it is `-`. */
export function saveText(text: string, file: string, io: Io, flag = '--out'): void {
  try {
    if (isStdout(file)) writeData(io, text)
    else writeOutputFile(resolve(io.cwd, file), text, `${flag} ${shellQuote(file)}`)
  } catch (error) {
    throw isUserError(error) ? error : createWriteError(flag, file, error as Error)
  }
}

/** Writes the file of `--html`, and tells the user to open it unless stdout carries JSON or the page. */
export function saveHtml(page: string, file: string, json: boolean | undefined, io: Io): void {
  saveText(page, file, io, '--html')
  if (!json && !isStdout(file)) io.stdout.write(`open ${shellQuote(file)} in a browser\n`)
}

export function createWriteError(flag: string, file: string, { message }: Error): UserError {
  return new UserError('bad-file', `${flag} ${shellQuote(file)}: cannot write the file (${message}); choose another location`)
}

function isFolder(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory()
}

function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK)
    return true
  } catch {
    return false
  }
}

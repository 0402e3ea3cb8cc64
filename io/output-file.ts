/** Writes to paths that a user gave. An output replaces only an empty file or an output of the same kind, so a slip loses nothing. */
import { closeSync, existsSync, mkdirSync, openSync, readSync, statSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { thrownText, UserError } from '../core/errors.ts'
import { writeFileAtomically } from './whole-file.ts'

export type OutputKind =
  | 'report'
  | 'trace'
  | 'history'
  | 'schedule'
  | 'result'
  | 'state graph'
  | 'dependency graph'
  | 'sequence diagram'
  | 'trace in ITF'
  | 'trace for TLC'

/** How each kind of output begins, in all releases. */
const beginnings: Readonly<Record<OutputKind, RegExp>> = {
  report: /^<!doctype html>\s*<html lang="en">\s*<head>.{0,100}"Content-Security-Policy" content="default-src 'none'; script-src 'sha256-/s,
  trace: /^\{\s*"schema":\s*\d+,\s*"model":(?:(?!"(?:verdict|states)":).)*?"property":\s*"/s,
  history: /^(?:\{\s*"counterpoint":\s*"history"|; counterpoint: |\{"counterpoint":"|\[\]\s*$)/,
  schedule: /^\{\s*"maelstrom":\s*\d+,\s*"workload":/,
  result: /^\{\s*(?:"file":\s*"(?:\\.|[^"\\])*",\s*"(?:model|verdict)":.*"(?:level|levels|warnings)":|"verdict":\s*"\w+",\s*"files":)/s,
  'state graph':
    /^(?:digraph \{\s+node \[shape=box\]\s+(?:0 \[label="|labelloc=t)|\{"schema":\d+,"model":.*?"bugs":\[[^\]]*\],"states":\[)/s,
  'dependency graph': /^(?:digraph \{\s+label=".*\s+rankdir=LR\s+node \[shape=record, |---\s+title: ".*\s+---\s+flowchart LR\s+\w+\[")/,
  'sequence diagram': /^sequenceDiagram\s+participant n\d+ as /,
  'trace in ITF': /^\{\s*"#meta":\s*\{\s*"format":\s*"ITF"/,
  'trace for TLC': /^\{\s*"counterexample":\s*\{\s*"action":/,
}

/** The length of the beginning that identifies an output, in bytes or characters. */
const headLength = 1 << 16

/**
 * Throws if an output of this kind may not replace the file at `path`. Call it before the work starts.
 * @param shown names the path in the error, such as `--out trace.json`
 */
export function requireReplaceable(path: string, kind: OutputKind | undefined, shown: string = path): void {
  const head = readHead(path, shown)
  if (head.trim() === '' || (kind !== undefined && beginnings[kind].test(head))) return
  const found = findKind(head)
  const what = found === undefined ? `a file that is not a ${kind ?? 'result'} from Counterpoint` : `a ${found} with a ${kind ?? 'result'}`
  throw new UserError('bad-file', `${shown}: this would overwrite ${what}; choose another file, or delete it`)
}

/**
 * Writes an output atomically, and creates its folder if needed. A device or pipe, such as `/dev/stdout`, is written in place.
 * @throws UserError if the file exists, and is neither empty nor of the same kind as `text`
 */
export function writeOutputFile(path: string, text: string, shown: string = path): void {
  if (path === '/dev/stdout' || statSync(path, { throwIfNoEntry: false })?.isFile() === false) writeFileSync(path, text, { flag: 'a' })
  else {
    requireReplaceable(path, findKind(text.slice(0, headLength)), shown)
    mkdirSync(dirname(path), { recursive: true })
    writeFileAtomically(path, text)
  }
}

function findKind(head: string): OutputKind | undefined {
  return (Object.keys(beginnings) as OutputKind[]).find((kind) => beginnings[kind].test(head))
}

/** Returns the beginning of a regular file, or an empty string if a write to `path` replaces none. */
function readHead(path: string, shown: string): string {
  try {
    if (path === '/dev/stdout' || !existsSync(path) || !statSync(path).isFile()) return ''
    const bytes = new Uint8Array(headLength)
    const fd = openSync(path, 'r')
    const length = readSync(fd, bytes)
    closeSync(fd)
    return new TextDecoder().decode(bytes.subarray(0, length))
  } catch (error) {
    throw new UserError('bad-file', `${shown}: cannot read the file that this would overwrite (${thrownText(error)}); choose another file`)
  }
}

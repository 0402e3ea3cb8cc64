/** Prints the result of a command, and chooses its exit status. */

import { jsonText } from '../../core/json-text.ts'
import { createRedactingReplacer } from '../../core/redact.ts'
import { plural } from '../../core/text/quantities.ts'
import { exitStatus, type Io, type TextOutputOptions, textOptionsFor, writeData } from '../io.ts'

/** The flag of every command that can warn, and its help. */
export const failOnWarningOption = ['--fail-on-warning', 'exit with status 1 instead of 0 if there is a warning'] as const

/** The flag of every command that can have gaps, and its help. */
export const acceptOption = ['--accept <gap>', 'pass despite the gap with this name, which the report prints (repeatable)'] as const

export interface ResultFlags {
  readonly json?: boolean
  readonly failOnWarning?: boolean
}

interface CommandOutcome {
  readonly verdict: 'holds' | 'violated' | 'inconclusive' | 'badInput'
  readonly warnings: readonly string[]
  readonly isInterrupted?: boolean
}

export interface CommandOutput {
  /** What `--json` prints. */
  readonly document: object
  formatText(printing: TextOutputOptions): string
  /** Writes the output files. It runs after printing, so that a full disk does not lose the result. */
  save?(): void | Promise<void>
  /** An earlier error, which is thrown last for the same reason. */
  readonly failure?: unknown
}

/** The fields of JSON results that can be saved and then replayed or verified. */
const replayableFields = ['trace', 'schedule', 'history']

/** Prints a result as text or JSON, saves its files, and returns the exit status. */
export async function reportResult(result: CommandOutcome & CommandOutput, flags: ResultFlags, io: Io): Promise<number> {
  if (flags.json) writeData(io, jsonText(result.document, createRedactingReplacer(replayableFields)))
  else io.stdout.write(result.formatText(textOptionsFor(io)))
  await result.save?.()
  if (result.failure !== undefined) throw result.failure
  return chooseExitStatus(result, flags, io)
}

/** If `--fail-on-warning` turns a success into a failure, this also prints the reason. */
export function chooseExitStatus({ verdict, warnings, isInterrupted }: CommandOutcome, { failOnWarning }: ResultFlags, io: Io): number {
  if (isInterrupted) return exitStatus.interrupted
  if (!failOnWarning || verdict !== 'holds' || warnings.length === 0) return exitStatus[verdict]
  io.stderr.write(`error: the check has ${plural(warnings.length, 'warning')}, and --fail-on-warning is set\n`)
  return exitStatus.violated
}

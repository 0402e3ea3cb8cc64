/** Rejects the flags that do not apply to a command line. Flags are given by Commander's attribute names, such as `maxStates`. */
import type { Command as Commander, Option } from 'commander'
import { badOption } from '../../core/errors.ts'

/** One way to run a command. It lists the flags that it accepts, so that it cannot silently ignore a new one. */
export interface Mode<Flag extends string = string> {
  readonly flags: readonly Flag[]
  /** The error for any other flag, after the flag's name. */
  readonly reason: string
  /** Replaces `reason` for particular flags. */
  readonly reasons?: Readonly<Partial<Record<Flag, string>>>
  /** Maps an accepted flag to the accepted flags that cannot be combined with it. */
  readonly conflicts?: Readonly<Partial<Record<Flag, readonly Flag[]>>>
}

/** Throws unless the mode accepts the flags that the user gave. */
export function validateFlags(command: Commander, { flags, reason, reasons, conflicts }: Mode): void {
  for (const option of listGivenOptions(command)) {
    const name = option.attributeName()
    if (!flags.includes(name)) throw badOption(`${option.long} ${reasons?.[name] ?? reason}; remove ${option.long}`)
    rejectOptions(command, conflicts?.[name] ?? [], `cannot be combined with ${option.long}`)
  }
}

/** Throws if the user gave one of these flags. */
export function rejectOptions(command: Commander, names: readonly string[], reason: string): void {
  const given = listGivenOptions(command).find((option) => names.includes(option.attributeName()))
  if (given !== undefined) throw badOption(`${given.long} ${reason}; remove it`)
}

function listGivenOptions(command: Commander): Option[] {
  return command.options.filter((option) => {
    const name = option.attributeName()
    // A switch and its `--no-` form share one name.
    return command.getOptionValueSource(name) === 'cli' && option.negate === (command.getOptionValue(name) === false)
  })
}

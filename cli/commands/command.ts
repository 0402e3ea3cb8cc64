/** The type of a subcommand, and option parsers that several of them use. */
import type { Command as Commander } from 'commander'
import { UserError } from '../../core/errors.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import type { Io } from '../io.ts'

/** Defines the options and action of a subcommand. Unless it throws, the action calls `end` with the exit status. */
export type Command = (program: Commander, io: Io, end: (status: number) => void) => void

/** Collects the values of an option that may be repeated. */
export function collect(value: string, previous: readonly string[] | undefined): readonly string[] {
  return [...(previous ?? []), value]
}

/**
 * Parses the `name=value` arguments of `--set` or a similar option. The last value of a name wins.
 * @throws UserError `bad-option`
 */
export function parseAssignments(texts: readonly string[], flag = '--set', example = 'nodes=3'): Readonly<Record<string, string>> {
  return Object.fromEntries(
    texts.map((text) => {
      const at = text.indexOf('=')
      if (at > 0) return [text.slice(0, at).trim(), text.slice(at + 1).trim()]
      throw new UserError('bad-option', `${flag} ${shellQuote(text)}: expected name=value, such as ${flag} ${example}`)
    }),
  )
}

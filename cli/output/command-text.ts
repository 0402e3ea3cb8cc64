/** Formats `counterpoint` commands for users to paste into a shell. */

import { launcher } from '../../core/launcher.ts'
import { referToSecretSettings } from '../../core/redact.ts'
import { adaptQuotes, shellQuote } from '../../core/text/shell-quote.ts'
import { splitModelName } from '../loading/specification-name.ts'

/** A flag and its value. `false` and `undefined` omit the flag; `true` prints it without a value. */
export type CommandOption = readonly [flag: string, value: string | number | boolean | undefined]

/** Formats a `counterpoint` command, quoted for the shell. The options that a TLA+ model name includes are written as flags. */
export function commandText(name: string, args: readonly string[], options: readonly CommandOption[]): string {
  const expandModel = (text: string, ...flag: string[]): readonly string[] => {
    const { model, options } = splitModelName(text)
    return model === '' ? options : [...flag, model, ...options]
  }
  const words = options.flatMap(([flag, value]) => {
    if (value === undefined || value === false) return []
    if (flag === '--model') return expandModel(`${value}`, flag)
    if (flag === '--driver') return [flag, referToSecretSettings(`${value}`)]
    return value === true ? [flag] : [flag, `${value}`]
  })
  return `${launcher()} ${[name, ...args.flatMap((arg) => expandModel(arg)), ...words].map(shellQuote).join(' ')}`
}

/** Converts a result of `commandText` to the form in JSON output, which begins with `counterpoint` however the CLI was started. */
export function toPortableCommand(command: string): string {
  return `counterpoint${command.slice(launcher().length)}`
}

/** Converts a command that begins with `counterpoint` to one that the user can run. Its arguments are unchanged. */
export function toRunnableCommand(command: string): string {
  return adaptQuotes(command).replace(/^counterpoint(?= )/, launcher)
}

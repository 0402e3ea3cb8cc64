/**
 * Option tables. An option that affects a result must be parsed, sent to queue workers and printed in the command that reproduces the
 * result. One row defines all three. An option that only its command reads, such as `--json`, needs no row.
 */
import { type Command as Commander, Option } from 'commander'
import { collect } from './commands/command.ts'
import type { CommandOption } from './output/command-text.ts'
import { integerAtLeast } from './quantities.ts'

/** The value of an option. */
export interface OptionValue<T> {
  /** The type of the parsed value in a queue job. */
  readonly type: 'string' | 'number' | 'json'
  readonly choices?: readonly string[]
  /** Without this function, the value is the text itself. */
  parse?(text: string, previous: T | undefined): T
  /** The inverse of `parse`. It returns a list if the flag must be repeated. Without this function, the value is printed as it is. */
  format?(value: T): string | readonly string[]
}

export interface OptionRow<T> {
  /** In Commander's syntax, such as `--seed <n>` or `--no-fairness`. */
  readonly flag: string
  /** Absent for a switch. */
  readonly value?: OptionValue<T>
  /** The heading in the help. */
  readonly group: string
  readonly help: string
  /** The help of the `--no-` form, for a switch that has both forms. */
  readonly negation?: string
  /** The help of each value that a switch also takes, as in `--reduce=infer`. Only this form leaves the next argument alone. */
  readonly variants?: Readonly<Record<string, string>>
  /** The default, which reproducing commands omit, and its text in the help. */
  readonly default?: readonly [value: T, text: string]
}

/** A row for each field of `Flags`. A key is its flag in camel case, without `--no-`. Options are printed in the order of the rows. */
export type OptionTable<Flags> = { readonly [Name in keyof Flags]-?: OptionRow<Exclude<Flags[Name], undefined>> }

/** Returns a constructor for the rows under one heading of the help. */
export function optionGroup(group: string): <T>(flag: string, help: string, value?: OptionValue<T>) => OptionRow<T> {
  return (flag, help, value) => ({ flag, help, group, ...(value && { value }) })
}

export const text: OptionValue<never> = { type: 'string' }
export const repeated: OptionValue<readonly string[]> = { type: 'json', parse: collect, format: (values) => values }

export function integer(minimum: number): OptionValue<number> {
  return { type: 'number', parse: integerAtLeast(minimum) }
}

export function oneOf(...choices: readonly string[]): OptionValue<never> {
  return { type: 'string', choices }
}

export function listRows<Flags>(table: OptionTable<Flags>): [name: keyof Flags & string, row: OptionRow<unknown>][] {
  return Object.entries(table) as [keyof Flags & string, OptionRow<unknown>][]
}

export function addOptions<Flags>(command: Commander, table: OptionTable<Flags>): Commander {
  for (const [name, { flag, value, group, help, negation, variants = {}, default: fallback }] of listRows(table)) {
    const option = new Option(flag, help).helpGroup(group)
    if (value?.choices) option.choices(value.choices)
    if (value?.parse) option.argParser(value.parse)
    if (fallback) option.default(...fallback)
    command.addOption(option).on(`option:${option.name()}`, (given: string) => {
      // Commander replaces a parsed `null` with an empty string.
      if (value?.parse?.(given, undefined) === null) command.setOptionValueWithSource(name, null, 'cli')
    })
    for (const [variant, text] of Object.entries(variants))
      command.addOption(
        Object.assign(new Option(`${flag}=${variant}`, text).preset(variant).helpGroup(group), { attributeName: () => name }),
      )
    if (negation !== undefined) command.addOption(new Option(negate(flag), negation).helpGroup(group))
  }
  return command
}

/** Returns the command-line options that parse to `flags`. Those without a value come last. */
export function formatOptions<Flags>(
  table: OptionTable<Flags>,
  flags: { readonly [Name in keyof Flags]?: Flags[Name] | undefined },
): CommandOption[] {
  const options = listRows(table).flatMap(([name, { flag, value, negation, variants, default: fallback }]): CommandOption[] => {
    const [given, long = flag] = [flags[name], flag.split(' ')[0]]
    if (given === undefined || given === fallback?.[0]) return []
    if (value?.format) return [value.format(given)].flat().map((one) => [long, one])
    if (variants !== undefined && typeof given === 'string') return [[`${flag}=${given}`, true]]
    if (given === false && negation !== undefined) return [[negate(flag), true]]
    return [[long, flag.startsWith('--no-') ? !given : (given as CommandOption[1])]]
  })
  return [...options.filter(([, value]) => value !== true), ...options.filter(([, value]) => value === true)]
}

function negate(flag: string): string {
  return flag.replace('--', '--no-')
}

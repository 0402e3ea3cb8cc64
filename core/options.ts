/** Rejects unknown and invalid options. They would otherwise be ignored silently, and the verdict trusted. */
import { inspect } from 'node:util'
import { badOption } from './errors.ts'
import { suggest } from './names.ts'

/** The values that an option accepts besides `undefined`. */
export interface OptionRule {
  /** Completes the sentence "The option must be ...". */
  readonly expected: string
  readonly fits: (value: unknown) => boolean
}

/** The rule for an option whose value is itself an object of options. */
interface NestedRule {
  readonly members: Readonly<Record<string, AnyRule>>
}

/**
 * The rule for one option. A list of strings rejects all other strings, but no value of another type. `true` leaves the validation to the
 * code that reads the option.
 */
type AnyRule = OptionRule | NestedRule | readonly string[] | true

/** A table with a rule for every option of `T`, as checked by the compiler. */
export type OptionRules<T> = Readonly<Record<keyof T, AnyRule>>

export const functionRule: OptionRule = { expected: 'a function', fits: (value) => typeof value === 'function' }
export const booleanRule: OptionRule = { expected: 'true or false', fits: (value) => typeof (value ?? false) === 'boolean' }
export const stringRule: OptionRule = { expected: 'a string', fits: (value) => typeof value === 'string' }
export const countRule: OptionRule = { expected: 'a positive integer', fits: (value) => Number.isSafeInteger(value) && Number(value) > 0 }
export const limitRule: OptionRule = { expected: 'a number greater than 0', fits: (value) => typeof value === 'number' && value > 0 }

/**
 * Throws if an option is unknown or breaks its rule. An option that is `undefined` breaks no rule.
 * @param context prefix for the error message, such as the name of the called function
 * @param rules a table of rules, or a list of the names of options that accept any value
 * @param errorOf creates the error to throw
 * @param parent the name of the option whose value `options` is, if they are nested
 */
export function validateOptions<T extends object>(
  context: string,
  options: T,
  rules: OptionRules<NoInfer<T>> | readonly string[],
  errorOf: (message: string) => Error = badOption,
  parent?: string,
): void {
  const where = parent ? `${context}: ${parent}` : context
  if (options === null || options === undefined) throw errorOf(`${where}: the options must be an object, not ${options}`)
  const names = isList(rules) ? rules : Object.keys(rules)
  const unknown = Object.keys(options).find((name) => !names.includes(name))
  if (unknown !== undefined) throw errorOf(`${where}: unknown option "${unknown}"${suggest(unknown, names, names.length)}`)
  if (isList(rules)) return

  for (const [name, value] of Object.entries(options)) {
    const rule: AnyRule = rules[name as keyof T]
    if (value === undefined || rule === true) continue
    const path = parent ? `${parent}.${name}` : name
    if (isList(rule)) {
      if (typeof value === 'string' && !rule.includes(value)) throw errorOf(`${where}: ${name} cannot be "${value}"${suggest(value, rule)}`)
    } else if ('members' in rule) {
      validateOptions<Record<string, unknown>>(context, value, rule.members, errorOf, path)
    } else if (!rule.fits(value)) {
      const given = inspect(value, { depth: 1, breakLength: Number.POSITIVE_INFINITY, compact: true, maxStringLength: 200 })
      throw errorOf(`${context}: ${path} must be ${rule.expected}, not ${given}`)
    }
  }
}

function isList(rules: object): rules is readonly string[] {
  return Array.isArray(rules)
}

/** Validates the options of a check against a table of rules. */
import { inspect } from 'node:util'
import { badOption } from './errors.ts'
import { requireOptions } from './options.ts'

/** The values that an option accepts besides `undefined`. */
export interface OptionRule {
  /** Completes the sentence "The option must be ...". */
  readonly expected: string
  readonly fits: (value: unknown) => boolean
}

/** A table with an entry for every option of `T`: its rule, its allowed strings, or `true` if the code that reads it validates it. */
export type OptionRules<T> = Readonly<Record<keyof T, OptionRule | readonly string[] | true>>

export const functionRule: OptionRule = { expected: 'a function', fits: (value) => typeof value === 'function' }
export const booleanRule: OptionRule = { expected: 'true or false', fits: (value) => typeof (value ?? false) === 'boolean' }
export const stringRule: OptionRule = { expected: 'a string', fits: (value) => typeof value === 'string' }
export const countRule: OptionRule = { expected: 'a positive integer', fits: (value) => Number.isSafeInteger(value) && Number(value) > 0 }

/**
 * Throws if an option is unknown or breaks its rule.
 * @param context prefix for the error message, such as the name of the called function
 * @param errorOf creates the error to throw
 * @param parent the name of the option whose value `options` is, if they are nested
 */
export function validateOptions<T extends object>(
  context: string,
  options: T,
  rules: OptionRules<NoInfer<T>>,
  errorOf: (message: string) => Error = badOption,
  parent?: string,
): void {
  requireOptions(parent ? `${context}: ${parent}` : context, options, Object.keys(rules), errorOf)
  for (const [name, value] of Object.entries(options)) {
    const rule: OptionRule | readonly string[] | true = rules[name as keyof T]
    if (value === undefined || rule === true) continue
    if (!('fits' in rule)) requireOptions(context, { [name]: value }, { [name]: rule }, errorOf)
    else if (!rule.fits(value)) {
      const given = inspect(value, { depth: 1, breakLength: Number.POSITIVE_INFINITY, compact: true, maxStringLength: 200 })
      throw errorOf(`${context}: ${parent ? `${parent}.${name}` : name} must be ${rule.expected}, not ${given}`)
    }
  }
}

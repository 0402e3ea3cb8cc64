/** Rejects unknown and conflicting options. They would otherwise be ignored silently, and the verdict trusted. */
import { suggest } from './names.ts'

/** Lists every option of `T`, as checked by the compiler. Each maps to its allowed strings, or to `true` if any value is accepted. */
export type OptionNames<T> = Readonly<Record<keyof T, true | readonly string[]>>

/**
 * Throws if `options` has an unknown name or a string value that is not allowed.
 * @param context prefix for the error message, such as the name of the called function
 * @param names the valid options; a plain list accepts any values
 * @param errorOf creates the error to throw
 */
export function requireOptions<T extends object>(
  context: string,
  options: T,
  names: OptionNames<NoInfer<T>> | readonly string[],
  errorOf: (message: string) => Error,
): void {
  if (options === null || options === undefined) throw errorOf(`${context}: the options must be an object, not ${options}`)
  const validNames: readonly string[] = isList(names) ? names : Object.keys(names)
  for (const [name, value] of Object.entries(options)) {
    if (!validNames.includes(name)) throw errorOf(`${context}: unknown option "${name}"${suggest(name, validNames, validNames.length)}`)
    const allowed = isList(names) ? true : (names as Readonly<Record<string, true | readonly string[]>>)[name]
    if (typeof value === 'string' && typeof allowed === 'object' && !allowed.includes(value))
      throw errorOf(`${context}: ${name} cannot be "${value}"${suggest(value, allowed)}`)
  }
}

/** Another name for a limit. One of its units equals `unit` units of the limit; 1 by default. */
interface LimitAlias {
  readonly name: string
  readonly value: number | undefined
  readonly unit?: number
}

/**
 * Validates a limit that the caller may also have given under an alias.
 * @throws the result of `errorOf` if `value` is not a positive number, or if the alias has a different value
 */
export function requireLimit(
  name: 'timeMs' | 'memoryBytes',
  value: number | undefined,
  alias: LimitAlias,
  errorOf: (problem: string) => Error,
): void {
  if (value === undefined) return
  if (!(typeof value === 'number' && value > 0)) throw errorOf(`${name} must be a number greater than 0, not ${value}`)
  if (alias.value !== undefined && alias.value !== value / (alias.unit ?? 1))
    throw errorOf(`${name} (${value}) and ${alias.name} (${alias.value}) set the same limit to different values; remove ${alias.name}`)
}

function isList(names: object): names is readonly string[] {
  return Array.isArray(names)
}

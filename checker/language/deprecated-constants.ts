/**
 * Former names of a model's constants. They are translated on input, so all other code sees only the current ones. On output they remain
 * readable and are written to JSON, but are not enumerable: no listing shows them, and a spread does not copy them.
 */
import { UserError } from '../../core/errors.ts'
import type { ConstantDecl, ConstantDecls } from './constants.ts'

/** Maps the former name of each renamed constant to its current name, and to the current spelling of any renamed values. */
export type DeprecatedConstants = Readonly<Record<string, { readonly name: string; readonly values?: Readonly<Record<string, string>> }>>

type ConstantRecord<V> = Readonly<Record<string, V>>

/**
 * Translates former names and values to the current ones. A former name that follows the current one overrides it, as in
 * `{ ...result.constants, judge }`. If it comes first, as it does in JSON output, either may have been edited, so they must agree.
 * @throws UserError `bad-constant` if they do not
 */
export function upgradeConstants<V>(constants: ConstantRecord<V>, deprecated: DeprecatedConstants | undefined): ConstantRecord<V | string> {
  if (deprecated === undefined) return constants
  const upgraded = new Map<string, V | string>()
  const formerNames = new Map<string, string>()
  for (const [given, value] of Object.entries(constants)) {
    const renamed = Object.hasOwn(deprecated, given) ? deprecated[given] : undefined
    if (renamed !== undefined) {
      upgraded.set(renamed.name, Object.entries(renamed.values ?? {}).find(([old]) => old === value)?.[1] ?? value)
      formerNames.set(renamed.name, given)
      continue
    }
    const former = formerNames.get(given)
    if (former !== undefined && String(upgraded.get(given)) !== String(value))
      throw new UserError(
        'bad-constant',
        `${given}=${value} conflicts with its deprecated name, ${former}=${constants[former]}; remove ${former}`,
      )
    // Keep the position of the current name.
    upgraded.delete(given)
    upgraded.set(given, value)
  }
  return Object.fromEntries(upgraded)
}

/** Translates current names and values to the former ones. */
export function downgradeConstants<V>(constants: ConstantRecord<V>, deprecated: DeprecatedConstants = {}): ConstantRecord<V | string> {
  return Object.fromEntries(
    Object.entries(constants).map(([name, value]) => {
      const [former = name, renamed] = Object.entries(deprecated).find(([, current]) => current.name === name) ?? []
      return [former, Object.entries(renamed?.values ?? {}).find(([, current]) => current === value)?.[0] ?? value]
    }),
  )
}

/** Returns the constants under their current names, with the former names as hidden properties that `JSON.stringify` includes. */
export function withDeprecatedConstants<V>(
  constants: ConstantRecord<V>,
  deprecated: DeprecatedConstants | undefined,
): ConstantRecord<V | string> {
  if (deprecated === undefined) return constants
  const current = upgradeConstants(constants, deprecated)
  const former = Object.entries(downgradeConstants(current, deprecated)).filter(([name]) => !Object.hasOwn(current, name))
  for (const [name, value] of former) Object.defineProperty(current, name, { value })
  return Object.defineProperty(current, 'toJSON', { value: () => ({ ...Object.fromEntries(former), ...current }) })
}

/** Returns the declarations of constants, with a hidden copy of each renamed one under its former name and with its former values. */
export function withDeprecatedDeclarations(decls: ConstantDecls, deprecated: DeprecatedConstants): ConstantDecls {
  const copy = { ...decls }
  for (const [former, { name, values }] of Object.entries(deprecated)) {
    if (Object.hasOwn(decls, former) || !Object.hasOwn(decls, name)) continue
    const downgrade = (value: string): string => downgradeConstants({ [name]: value }, deprecated)[former] as string
    const choice = decls[name] as Extract<ConstantDecl, { readonly default: string }>
    const value =
      values && choice.oneOf ? { ...choice, default: downgrade(choice.default), oneOf: choice.oneOf.map(downgrade) } : decls[name]
    Object.defineProperty(copy, former, { value })
  }
  return copy
}

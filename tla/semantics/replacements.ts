/** `Name <- [Module] Other` in a configuration: the module may have the name from another one, and it is replaced where it is defined. */
import { isDeepStrictEqual } from 'node:util'
import { UserError } from '../../core/errors.ts'
import { nearest } from '../../core/names.ts'
import type { TlcConfiguration } from '../syntax/configuration.ts'
import type { Module } from '../syntax/tree.ts'
import { libraries } from './graphs.ts'
import { standard } from './standard.ts'

type Constants = TlcConfiguration['constants']

/** A module and all that it extends; none for one that is built in. */
type Family = (module: string) => readonly Module[]

/** @throws UserError for one that would replace nothing, or what another one replaces */
export function whereDefined(constants: Constants, family: Family): Constants {
  const all = constants.flatMap(({ name, value }) =>
    value.module === null
      ? [{ name, value }]
      : modulesWith(name, value.module, family(value.module)).map((module) => ({ name, value: { ...value, module } })),
  )
  for (const { name, value } of all)
    if (all.some((other) => other.name === name && other.value.module === value.module && !isDeepStrictEqual(other.value, value)))
      throw new UserError(
        'bad-file',
        `the configuration has two conflicting replacements for ${name}, in modules that share it; remove one`,
      )
  return all
}

/** `null` stands for all. */
function modulesWith(name: string, module: string, family: readonly Module[]): readonly (string | null)[] {
  const defining = family.filter((one) => definedIn(one, one.name === module).includes(name))
  if (defining.length > 0) return defining.map((one) => one.name)
  const extended = [module, ...family.flatMap((one) => one.extends.map((other) => other.name))]
  const library = extended.find((one) => Object.hasOwn(libraries.get(one) ?? {}, name))
  if (library !== undefined) return [library]
  if (standard.has(name)) return family.length === 0 ? [null] : family.map((one) => one.name)
  const known = family.flatMap((one) => definedIn(one, false))
  const near = nearest(name, known)
  const hint =
    near === null ? 'name the module that defines it, or omit the module for a constant of the specification' : `did you mean "${near}"?`
  throw new UserError('bad-file', `the configuration replaces ${name} in ${module}, which has no such definition; ${hint}`)
}

function definedIn({ units }: Module, withLocal: boolean): string[] {
  return units
    .map((unit) => (unit.kind === 'local' && withLocal ? unit.definition : unit))
    .flatMap((unit) => (unit.kind === 'operator' || unit.kind === 'function' ? [unit.name] : []))
}

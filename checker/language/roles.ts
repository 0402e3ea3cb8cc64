/**
 * Roles name the process numbers of actions and networks, so that client 0 and node 0 get separate lanes in diagrams. They do not affect
 * the search.
 */
import { UserError } from '../../core/errors.ts'
import type { Json } from '../../core/json.ts'
import { suggest } from '../../core/names.ts'

/** A process, as its role and its zero-based number in that role. The number is 0 for an unnumbered role. */
export type Party = readonly [role: string, number: number]

/** A message between two parties that no network slot holds. */
export interface Call {
  readonly from: Party
  readonly to: Party
  /** The content, if the step's arguments do not show it. */
  readonly message?: Json
  /**
   * The stage of the message's delivery. A `sent` message is in flight until an `arrived` one follows between the same parties. By default,
   * it arrives at once.
   */
  readonly is?: 'sent' | 'arrived'
}

/** The step that is passed to a model's `calls`. */
export interface StepTaken {
  readonly action: string
  readonly args: readonly Json[]
  /** The acting process, or `null` for the environment. */
  readonly process: number | null
}

/** The number of processes in each role, or `null` for a single unnumbered one. */
export type Roles = Readonly<Record<string, number | null>>

/** A kind of process, such as server or client. Diagrams give each of its processes a lane. */
export interface Role {
  readonly name: string
  /** The number of processes in the role. */
  readonly count: number
  /** Whether lane names include the process's number. It is false for a single process whose lane has only the role's name. */
  readonly isNumbered: boolean
}

/** @throws UserError `bad-model` for an empty name or an invalid count */
export function requireRoles(model: string, declared: Roles): readonly Role[] {
  return Object.entries(declared).map(([name, count]) => {
    if (name === '' || (count !== null && (!Number.isInteger(count) || count < 0))) {
      throw new UserError(
        'bad-model',
        `roles of model ${model}: ${JSON.stringify(name)} has the count ${JSON.stringify(count)}; expected a non-negative integer, or null for a single unnumbered process`,
      )
    }
    return { name, count: count ?? 1, isNumbered: count !== null }
  })
}

/**
 * Looks up a role by name.
 * @throws UserError `bad-model` if the model declares no role with this name
 */
export function roleOf(roles: readonly Role[], name: unknown, where: string): Role {
  const role = roles.find((one) => one.name === name)
  if (role !== undefined) return role
  const names = roles.map((one) => one.name)
  const hint = names.length === 0 ? '; the model declares no `roles`' : suggest(String(name), names)
  throw new UserError('bad-model', `${where}: unknown role ${JSON.stringify(name) ?? 'undefined'}${hint}`)
}

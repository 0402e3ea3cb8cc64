/** The options that relate a cluster to a model, so that the model's traces can steer it. `checkCluster` only validates them. */
import { types } from 'node:util'
import { badOption } from '../core/errors.ts'
import { suggest } from '../core/names.ts'
import { functionRule, type OptionRule, stringRule, validateOptions } from '../core/options.ts'
import type { Untyped } from './disk.ts'
import type { NodeRole } from './engine/simulator.ts'

/** The long form of a `ClusterAction`. Its functions receive the action's arguments: the `each` value, if any, and then the `over` value. */
export interface ClusterActionSpec {
  /** The name of one of `calls`, `timeout`, `crash`, `restart`, `replicate` or `failover`. Defaults to the name of the action. */
  readonly do?: string
  /**
   * The node's ID or host name, or a function that returns it. Defaults to the action's process, or to the only node that gets the call. For
   * `replicate` and `failover`, it is a replica, and defaults to the only one.
   */
  readonly node?: number | string | ((...args: Untyped[]) => number | string)
  /** Returns the call's argument. By default, that is the action's argument besides its process, if it has one. */
  readonly value?: (...args: Untyped[]) => unknown
  /**
   * A pattern for a statement, command or script. The node runs until a database has executed its next request that matches. Until such a
   * step, matching requests wait. It excludes `do` and `value`.
   */
  readonly request?: RegExp
  /** The positive time that passes on all nodes, in milliseconds, or a function that returns it. It excludes the other members. */
  readonly waitMs?: number | ((...args: Untyped[]) => number)
}

/**
 * The counterpart of a model's action on the nodes: one of `calls`, a `timeout`, a `crash` that lasts until a `restart`, a request to a
 * database, `replicate` for a replica's next commit, a `failover` to a replica, the passing of time, or nothing if it is `null`.
 */
export type ClusterAction = string | ClusterActionSpec | null

/** The views of the nodes and of a model that are compared after each step. */
export interface ClusterObservation<Nodes> {
  /** Returns JSON that must equal the result of `model`. It gets the same arguments as a property in `always`. */
  readonly real: (nodes: Nodes, history: readonly Untyped[], files: Untyped) => unknown
  /** Returns JSON from the model's state. */
  readonly model: (state: Untyped) => unknown
  /**
   * Returns a real message in the form of the model's. Defaults to the identity. If it returns `null`, the model leaves the message out, and
   * it arrives at once.
   */
  readonly message?: (message: Untyped, from: number, to: number) => unknown
}

/** The options with which a model's traces and walks run on the nodes. */
export interface ClusterModelOptions<Nodes> {
  /** Maps the actions of a model to the nodes. Those of its networks, and those with the name of one of `calls`, need no entry. */
  readonly actions?: Readonly<Record<string, ClusterAction>>
  /** Projects the nodes and a model's state to values that must be equal after each step. */
  readonly see?: ClusterObservation<Nodes>
}

/** The operations whose node is a replica of a database. */
export const replicaOperations: readonly string[] = ['replicate', 'failover']

const nodeRule: OptionRule = {
  expected: 'an ID, a host name or a function that returns one',
  fits: (value) => Number.isInteger(value) || stringRule.fits(value) || functionRule.fits(value),
}

export function isDuration(value: unknown): value is number {
  return Number.isFinite(value) && Number(value) > 0
}

const requestRule: OptionRule = { expected: 'a regular expression, such as /update job/i', fits: types.isRegExp }

const waitRule: OptionRule = {
  expected: 'a positive number or a function that returns one',
  fits: (value) => isDuration(value) || functionRule.fits(value),
}

/**
 * @param calls the names of the option `calls`
 * @throws UserError `bad-option`
 */
export function validateModelOptions(
  context: string,
  { actions = {}, see }: ClusterModelOptions<never>,
  calls: readonly string[],
  roles: readonly NodeRole[],
): void {
  if (see !== undefined) {
    validateOptions(context, see, { real: functionRule, model: functionRule, message: functionRule }, badOption, 'see')
    if (see.real === undefined || see.model === undefined)
      throw badOption(`${context}: see needs two functions; write see: { real: (nodes) => …, model: (s) => … }`)
  }
  const operations = [...calls, 'timeout', 'crash', 'restart', ...replicaOperations]
  for (const [name, action] of Object.entries(actions)) {
    if (action === null) continue
    const where = `${context}: actions.${name}`
    if (typeof action !== 'string' && typeof action !== 'object')
      throw badOption(`${where} must be 'timeout', 'crash', 'restart', the name of a call, an object or null; put a function in calls`)
    const spec = typeof action === 'string' ? { do: action } : action
    validateOptions(
      context,
      spec,
      { do: stringRule, node: nodeRule, value: functionRule, waitMs: waitRule, request: requestRule },
      badOption,
      `actions.${name}`,
    )
    const { do: operation = name, value, waitMs, request } = spec as ClusterActionSpec
    if (waitMs !== undefined) {
      const [other] = Object.entries(spec).find(([member, given]) => member !== 'waitMs' && given !== undefined) ?? []
      if (other !== undefined) throw badOption(`${where}: waitMs only lets time pass, on all nodes; remove ${other}`)
      continue
    }
    if (request !== undefined) {
      if (!roles.some(({ isServer }) => isServer))
        throw badOption(`${where}: a request goes to a database, but no program is one; add db: { server: 'postgres' } to programs`)
      if ((spec.do ?? value) !== undefined)
        throw badOption(`${where}: a request takes only node; remove ${value === undefined ? 'do' : 'value'}`)
      continue
    }
    if (!operations.includes(operation)) {
      const remedy = operation === 'wait' ? '; to let time pass, write { waitMs: 1000 }' : suggest(operation, operations)
      throw badOption(`${where}: "${operation}" is not one of calls, timeout, crash, restart, replicate or failover${remedy}`)
    }
    if (replicaOperations.includes(operation) && !calls.includes(operation) && roles.every(({ primary }) => primary === undefined))
      throw badOption(`${where}: ${operation} needs a replica, but no program is one; add replica: { replicaOf: 'db' } to programs`)
    if (value !== undefined && !calls.includes(operation)) throw badOption(`${where}: a ${operation} takes no value; remove it`)
  }
}

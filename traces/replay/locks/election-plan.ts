/**
 * Translates a trace of the `chubby-cell` model into steps on a majority-based lock with leases. A candidate becomes a client, a replica
 * becomes a server, and a promise becomes a key that only one client can set. Two masters correspond to two lock holders. Time passes
 * through explicit steps: a lease expires on a server, or a client discards a grant that is too old by its own clock.
 *
 * The `ask` operation returns whether the server granted the lock. Delivering a reply, or discarding one, returns the number of grants that
 * the client then holds. The `read` and `write` operations are requests of the database's users to a client that has become the master.
 */

import { type Envelope, type Json, type State, UserError } from '../../../checker/index.ts'
import type { RegisterOperation } from '../../../models/parts/clients.ts'
import type { LevelName } from '../../../properties/index.ts'
import type { Replay } from '../../document/replay.ts'
import type { RealStep } from '../adapter.ts'
import { selectLevels, sessionProperties } from '../guarantees.ts'
import { checkRegister, formatRead } from '../registers/register-plan.ts'
import type { PlannedStep, Scenario } from '../scenario.ts'
import { historyOfDatabase, historyOfElection } from './check-election.ts'
import { checkMutex } from './check-lock.ts'
import { clientName, formatGrant } from './lock-plan.ts'

/** The fields of a model replica that correspond to client and server state. */
interface ModelReplica {
  readonly isUp: boolean
  readonly promise: { readonly to: number | null } | null
  readonly promised: readonly number[]
  readonly content: number | null
}

/** The consistency level that corresponds to each property of the database. */
const levels: Readonly<Record<string, LevelName>> = selectLevels('linearizable', ...sessionProperties)

export const serverName = (id: number): string => `server ${id}`

/**
 * Builds the scenario for a `chubby-cell` trace.
 *
 * @throws UserError `bad-option` if the property is neither `oneMaster` nor a consistency level, or if a candidate crashes
 */
export function electionPlan({ trace, states, simulation: sim }: Replay): Scenario {
  const level = levels[trace.property]
  if (trace.kind !== 'path' && trace.property !== 'oneMaster' && level === undefined)
    throw new UserError(
      'bad-option',
      `only traces of chubby-cell that violate oneMaster, ${Object.keys(levels).join(', ')} can be replayed; this one violates ${trace.property}`,
    )
  const { replicas, candidates } = trace.constants as { readonly replicas: number; readonly candidates: number }
  const replicaIn = (state: State | undefined, id: number): ModelReplica =>
    sim.record(state ?? [])[`server[${id}]`] as unknown as ModelReplica
  const all = Array.from({ length: replicas }, (_, id) => id)

  const grantsOf = (state: State | undefined, client: number): number => replicaIn(state, client).promised.filter((left) => left > 0).length

  const replyStep = (client: number, server: number, i: number): PlannedStep => {
    const step: RealStep = { kind: 'deliver', from: serverName(server), to: clientName(client), message: 'answer' }
    return grantCountStep(step, `${serverName(server)} → ${clientName(client)}`, i + 1, grantsOf(states[i + 1], client))
  }
  const requestStep = (client: number, server: number, i: number): PlannedStep => {
    const [actor, node] = [clientName(client), serverName(server)]
    return {
      step: { kind: 'operation', actor, node, operation: 'ask', argument: null },
      text: `${actor}: lock at ${node}`,
      of: i + 1,
      allowed: [{ kind: 'ok', value: true }],
      refusals: [{ kind: 'ok', value: false }],
      show: formatGrant,
    }
  }
  const databaseStep = (args: readonly Json[], i: number): PlannedStep => {
    const [[master, user], { f, value }] = args as unknown as readonly [readonly [number, number], RegisterOperation]
    const [actor, node] = [`user ${user}`, clientName(master)]
    const step: RealStep = { kind: 'operation', actor, node, operation: f, argument: value }
    if (f === 'write') return simpleStep(step, `${actor}: write ${value} at ${node}`, i + 1)
    const read = replicaIn(states[i], master).content
    return { step, text: `${actor}: read at ${node}`, of: i + 1, allowed: [{ kind: 'ok', value: { read } }], show: formatRead }
  }
  /** Returns the steps for the leases and grants that expire in model step `i`. */
  const expirySteps = (i: number): readonly PlannedStep[] =>
    all.flatMap((id) => {
      const [before, after] = [replicaIn(states[i], id), replicaIn(states[i + 1], id)]
      const lapsed = all.filter((other) => (before.promised[other] ?? 0) > 0 && after.promised[other] === 0)
      return [
        ...(before.promise !== null && after.promise === null ? [leaseExpiryStep(id, i + 1)] : []),
        ...lapsed.map((server, gone) => grantExpiryStep(id, server, i + 1, grantsOf(states[i], id) - gone - 1)),
      ]
    })

  const planStep = (action: string, args: readonly Json[], i: number): readonly PlannedStep[] => {
    const [id, envelope] = args as readonly [number, Envelope<{ readonly kind: 'ask' | 'promise' }> | undefined]
    switch (action) {
      case 'campaign':
        return [requestStep(id, id, i), replyStep(id, id, i)]
      case 'receive':
        if (envelope?.message.kind === 'ask') return [requestStep(envelope.from, id, i)]
        return envelope === undefined ? [] : [replyStep(id, envelope.from, i)]
      case 'request':
        return [databaseStep(args, i)]
      case 'crash':
        if (id < candidates)
          throw new UserError(
            'bad-option',
            `this trace crashes replica ${id}, which is also a candidate; the target separates candidates from servers and cannot replay that`,
          )
        return [simpleStep({ kind: 'crash', node: serverName(id) }, `${serverName(id)} crashes`, i + 1)]
      case 'restart':
        return [simpleStep({ kind: 'restart', node: serverName(id) }, `${serverName(id)} restarts`, i + 1)]
      default:
        return expirySteps(i)
    }
  }
  return {
    name: `${trace.property} of ${trace.model}`,
    nodes: replicas,
    steps: trace.steps.flatMap(({ action, args }, i) => planStep(action, args, i)),
    history: level === undefined ? (taken) => historyOfElection(taken, replicas) : historyOfDatabase,
    judge: level === undefined ? checkMutex : (history) => checkRegister(history, level),
  }
}

function leaseExpiryStep(server: number, of: number): PlannedStep {
  return simpleStep({ kind: 'expire', what: serverName(server) }, `lease expires at ${serverName(server)}`, of)
}

function grantExpiryStep(client: number, server: number, of: number, left: number): PlannedStep {
  const step: RealStep = { kind: 'timer', node: clientName(client), timer: serverName(server) }
  return grantCountStep(step, `${clientName(client)}: grant ${server} expires`, of, left)
}

function grantCountStep(step: RealStep, text: string, of: number, grants: number): PlannedStep {
  return { step, text, of, allowed: [{ kind: 'ok', value: grants }], show: (value) => `${value} ${value === 1 ? 'grant' : 'grants'}` }
}

function simpleStep(step: RealStep, text: string, of: number): PlannedStep {
  return { step, text, of, allowed: [{ kind: 'ok', value: null }] }
}

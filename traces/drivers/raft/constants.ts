/** The constants of a cluster of real Raft nodes, and their defaults for each bundled model. */
import { UserError } from '../../../checker/index.ts'
import type { Constants } from '../../../checker/internal.ts'
import { type NodeGreeting, requireVersion2 } from '../protocol.ts'

/** The budget of each request that a driver may declare. */
export const requestBudgets = { write: 'writes', retry: 'retries', read: 'reads', members: 'changes', transfer: 'transfers' } as const

type BudgetName =
  | (typeof requestBudgets)[keyof typeof requestBudgets]
  | 'elections'
  | 'heartbeats'
  | 'compactions'
  | 'restarts'
  | 'drops'
  | 'recoveries'

interface CountConstant {
  readonly default: number
  readonly min?: number
  readonly max?: number
  readonly about: string
}

export type RaftConstantDecls = Readonly<Record<BudgetName | 'servers' | 'spares', CountConstant>> &
  Readonly<Record<'isElected' | 'leaderOnly', { readonly default: boolean; readonly about: string }>>

export type RaftConstants = Constants<RaftConstantDecls>

/**
 * The default constants for each bundled Raft model. Other budgets default to 0. A stale read needs three nodes, which makes `raft-clients`
 * the largest search.
 */
const defaultsByModel: Readonly<Record<string, Partial<RaftConstants>>> = {
  raft: { elections: 2, restarts: 1 },
  'raft-clients': { isElected: true, elections: 1, writes: 1, reads: 1 },
  'raft-leadership': { isElected: true, elections: 1, transfers: 1 },
  'raft-membership': { isElected: true, changes: 1, writes: 1 },
  'raft-snapshots': { isElected: true, elections: 1, writes: 1, compactions: 1 },
}

export const raftModelNames: readonly string[] = Object.keys(defaultsByModel)

/** Declares the constants. The budget of a request that the driver does not accept defaults to 0. */
export function declareConstants(model: string, { driver: version, requests }: NodeGreeting): RaftConstantDecls {
  const defaults = defaultsByModel[model] ?? {}
  const refused: string[] = Object.entries(requestBudgets).flatMap(([f, name]) => (requests.includes(f) ? [] : [name]))
  const budget = (name: BudgetName, about: string): CountConstant => ({
    default: refused.includes(name) ? 0 : (defaults[name] ?? 0),
    about,
  })
  return {
    servers: { default: defaults.servers ?? 3, min: 1, max: 7, about: 'the number of nodes' },
    spares: { default: 0, max: 6, about: 'how many of the last nodes are not members at the start' },
    isElected: { default: defaults.isElected ?? false, about: 'whether node 0 starts as the leader' },
    // Requests to every node would multiply the states of the variants, which start with a leader and already have millions.
    leaderOnly: { default: version === 1 || defaults.isElected === true, about: 'whether only leaders get requests' },
    elections: budget('elections', 'election timeouts'),
    heartbeats: budget('heartbeats', 'heartbeat timeouts'),
    writes: budget('writes', 'writes by clients'),
    retries: budget('retries', 'late copies of writes'),
    reads: budget('reads', 'reads by clients'),
    changes: budget('changes', 'membership changes'),
    transfers: budget('transfers', 'leadership transfers'),
    compactions: budget('compactions', 'log compactions'),
    restarts: budget('restarts', 'crashes, each followed by a restart'),
    drops: budget('drops', 'messages that may be lost'),
    recoveries: { default: 0, max: 1, about: 'whether an execution may end with a test of progress' },
  }
}

/**
 * Checks the budgets against the driver's greeting and each other.
 * @throws UserError `bad-constant` if a budget could not be used
 */
export function requireUsable(c: RaftConstants, greeting: NodeGreeting): void {
  const { name, requests } = greeting
  if (!c.leaderOnly) requireVersion2(greeting, 'leaderOnly=false')
  const fail = (message: string): never => {
    throw new UserError('bad-constant', message)
  }
  for (const [f, budget] of Object.entries(requestBudgets))
    if (c[budget] > 0 && !requests.includes(f))
      fail(`${budget}=${c[budget]}, but the driver of ${name} does not accept the request "${f}"; set ${budget}=0, or add it to "requests"`)
  if (c.retries > 0 && c.writes === 0) fail(`retries=${c.retries}, but there is no write to retry; set writes=1 or more`)
  if (c.recoveries > 0 && c.changes + c.spares + c.transfers > 0)
    fail('recoveries=1 needs fixed voters and no leadership transfer; set changes, spares and transfers to 0')
  if (c.spares >= c.servers) fail(`spares=${c.spares} leaves no member among servers=${c.servers}; set fewer spares`)
  if (c.spares > 0 && !requests.includes('members'))
    fail(`spares=${c.spares}, but the driver of ${name} does not accept the request "members"; set spares=0`)
}

/**
 * The schedules for a lock: the catalogue, and those of traces.
 *
 * Sources: Burrows, The Chubby lock service, 2006, section 2.4; Kleppmann, How to do distributed locking, 2016.
 */
import type { Replay } from '../document/replay.ts'
import { clientName, lockPlan } from '../replay/locks/lock-plan.ts'
import type { LockGuarantee } from './contract.ts'
import { type Control, type KnownAnomaly, notEmptyReason, type SystemCall, type SystemSchedule, type SystemStep } from './schedule.ts'
import { unobservableError, unsupportedActionError } from './trace-errors.ts'

/**
 * The known anomalies of locks, with their schedules. A step is an operation and its client. `&` starts the next step at the same moment.
 * `~2` also pauses the call between any two of its commands, for the next two steps.
 * `hold` lets a part of a lease pass, and `idle` a long time while the lock is free. A client that waits or holds does not acquire again.
 */
const catalogue: readonly (readonly [name: string, violates: LockGuarantee, ...schedules: string[]])[] = [
  ['double-grant', 'mutual-exclusion', 'acquire A, acquire B, acquire C, acquire B, hold, acquire D'],
  ['acquire-race', 'mutual-exclusion', 'acquire A &, acquire B &, acquire C', 'acquire A ~3, acquire B, release B, acquire C'],
  [
    'handover-race',
    'mutual-exclusion',
    'acquire A, acquire B, acquire C, release A, acquire B, acquire A, release B, acquire C, acquire D',
    'acquire A, acquire B, release A &, acquire C, acquire D',
    'acquire A, acquire B &, release A, acquire C',
    'acquire A, acquire B, release A, acquire B, acquire C',
    'acquire A, release A ~1, acquire B, acquire C',
    'acquire A, acquire B ~2, release A, acquire C',
  ],
  [
    'takeover-race',
    'mutual-exclusion',
    'acquire A, expire, acquire B &, acquire C &, acquire D',
    'acquire A, expire, acquire B, acquire C',
    'acquire A, expire, acquire B ~1, acquire C, acquire D',
  ],
  [
    'late-release',
    'mutual-exclusion',
    'acquire A, expire, acquire B, release A, acquire C',
    'acquire A, release A ~2, expire, acquire B, acquire C',
    'acquire A, expire, release A &, acquire B, acquire C',
    'acquire A, expire, acquire B &, release A, acquire C',
    'acquire A, expire, release A, acquire B, acquire C',
    // The timer of an earlier lease fires during one of the later ones.
    ...[3, 4, 5].map((holds) => `${'acquire A, hold, release A, '.repeat(holds)}acquire B, hold, acquire C`),
  ],
  [
    'late-renewal',
    'mutual-exclusion',
    'acquire A, expire, acquire B, renew A, release A, acquire C',
    'acquire A, expire, renew A, acquire B',
    'acquire A, expire, renew A &, acquire B',
    'acquire A, renew A ~2, expire, acquire B, release A, acquire C',
    'acquire A, expire, acquire B, release B, renew A',
  ],
  ['waiter-expired', 'mutual-exclusion', 'acquire A, acquire B, expireWaiter, release A, acquire C'],
  ['grant-forgotten', 'mutual-exclusion', 'acquire A, restart, acquire B'],
  [
    'late-write',
    'fencing',
    'acquire A, expire, acquire B, use B, use A',
    'acquire A, use A, expire, acquire B, use B, release B, use A, use A',
    'acquire A, expire, acquire B, release B, acquire C, use C, use A',
    'acquire A, use A ~3, expire, acquire B, use B, use A',
    // Tokens that are compared as text go wrong between 9 and 10.
    ...[8, 9].map((grants) => `${'acquire A, release A, '.repeat(grants)}acquire A, expire, acquire B, use B, use A`),
  ],
  [
    'token-reused',
    'fencing',
    ...['restart', 'idle'].map((fault) => `acquire A, release A, acquire A, expire, ${fault}, acquire B, use B, use A`),
  ],
]

export const lockControls: readonly Control[] = [
  { hook: null, schedule: parseSchedule('acquire A, release A, acquire B, release B') },
  // Unless `stop` or a server needs its release, this leaves the lock held, which the next instance must not notice.
  { hook: null, schedule: parseSchedule('acquire A') },
  { hook: null, schedule: parseSchedule('acquire B'), diagnose: (calls) => (isDenied(calls, 'B') ? notEmptyReason : null) },
  { hook: 'use', schedule: parseSchedule('acquire A, use A, release A') },
  { hook: 'renew', schedule: parseSchedule('acquire A, renew A, release A') },
  {
    hook: 'expire',
    schedule: parseSchedule('acquire A, expire, acquire B, measure'),
    diagnose: (calls) => (isDenied(calls, 'B') ? '"expire" did not end the lease: the next client could not acquire the lock' : null),
  },
  { hook: 'restart', schedule: parseSchedule('acquire A, release A, restart') },
]

function isDenied(calls: readonly SystemCall[], client: string): boolean {
  const outcome = calls.find(({ step }) => step.client === client)?.outcome
  return outcome?.kind === 'blocked' || (outcome?.kind === 'error' && outcome.definite)
}

/**
 * Lists the anomalies of the catalogue, with parsed schedules.
 * @param neverExpires whether time can pass while the lock is held, so that waiters can give up
 */
export function listLockAnomalies(neverExpires: boolean): readonly KnownAnomaly[] {
  const timeouts: typeof catalogue = [
    ['waiter-timeout', 'mutual-exclusion', 'acquire A, acquire B, wait, acquire C, release A, acquire C, acquire D'],
  ]
  const crashes: typeof catalogue = [['lock-orphaned', 'mutual-exclusion', 'acquire A ~1, crash']]
  return [...catalogue, ...(neverExpires ? timeouts : crashes)].map(([name, violates, ...texts]) => ({
    name,
    violates,
    schedules: texts.map(parseSchedule),
  }))
}

function parseSchedule(text: string): SystemSchedule {
  const steps = text.split(', ').map((step): SystemStep => {
    const [operation = '', client, mark] = step.split(' ')
    return {
      operation,
      ...(client !== undefined && { client }),
      overlapsNext: mark === '&',
      ...(mark?.startsWith('~') && { span: Number(mark.slice(1)) }),
    }
  })
  return { steps }
}

/** Plans a trace of `chubby`, or of the model that `init --from chubby` writes. Other properties depend on the clients' own clocks. */
export function planLockTrace(replayed: Replay): KnownAnomaly {
  const { trace } = replayed
  if (trace.property !== 'ordered') throw unobservableError(trace)
  const steps = trace.model === 'chubby' ? planBundledTrace(replayed) : planStarterTrace(replayed)
  return { name: trace.property, violates: 'fencing', schedules: [{ steps }] }
}

function planBundledTrace(replayed: Replay): readonly SystemStep[] {
  return lockPlan(replayed).steps.flatMap(({ step, of }): readonly SystemStep[] => {
    if (step.kind === 'operation') return [{ operation: step.operation, client: step.actor, of }]
    return step.kind === 'expire' ? [{ operation: 'expire', of }] : []
  })
}

const starterActions = ['tick', 'keepAlive', 'write', 'release', 'masterReceives', 'clientReceives', 'resourceReceives', 'endSession']

function planStarterTrace({ trace, states, simulation }: Replay): readonly SystemStep[] {
  const holders = states.map((state) => (simulation.view(state) as { readonly lock?: { readonly holder: number | null } }).lock?.holder)
  return trace.steps.flatMap(({ action, args }, i): readonly SystemStep[] => {
    const before = holders[i]
    const after = holders[i + 1]
    const of = i + 1
    if (!starterActions.includes(action) || before === undefined || after === undefined) throw unsupportedActionError(trace, i)
    if (action === 'resourceReceives') return [{ operation: 'use', client: clientName((args[1] as { readonly from: number }).from), of }]
    if (before === after) return []
    if (after !== null) return [{ operation: 'acquire', client: clientName(after), of }]
    return [action === 'endSession' ? { operation: 'expire', of } : { operation: 'release', client: clientName(before as number), of }]
  })
}

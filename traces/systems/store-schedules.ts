/**
 * The schedules for a transactional store: the catalogue, and those of traces.
 *
 * Sources: Berenson et al. 1995, Adya 1999 and Kleppmann's Hermitage, as for the workloads of the `transactions` model.
 */

import { uniqBy } from '../../core/collections.ts'
import { groupsOf } from '../../core/groups.ts'
import { type Random, seeded } from '../../core/random.ts'
import { type ControlName, guaranteedLevels } from '../../models/transactions/controls/controls.ts'
import type { IsolationLevel } from '../../properties/index.ts'
import { isolationLevelOf, meaningOf } from '../../properties/isolation/lattice.ts'
import type { Replay } from '../document/replay.ts'
import { transactionsPlan } from '../replay/transactions/plan.ts'
import { actorOf, workloadOf } from '../replay/transactions/requests.ts'
import { type Control, type KnownAnomaly, listValuesRead, notEmptyReason, type SystemSchedule, type SystemStep } from './schedule.ts'
import { unobservableError, unsupportedActionError } from './trace-errors.ts'

/** The value of the keys that exist at the start. It is not 0, which many stores confuse with a missing value. */
export const initialValue = 100

/**
 * The known anomalies of transactional stores. Each anomaly has the weakest level that forbids it, and its textbook schedules. `r1x` is a
 * read of x by T1; the other letters are in `operations`. A transaction begins just before its first statement. x, y and z exist at the
 * start, and scans cover p and q. After `w1x!`, T1 goes on even if the write is refused, and `t1` lets the wait of T1 time out.
 */
const catalogue: readonly (readonly [name: string, violates: IsolationLevel, ...schedules: string[]])[] = [
  ['dirty-write', 'read-uncommitted', 'w1x w2x w2y w1y c1 c2', 'w1x w2x w1y c1 w2y c2', 'w1x w2x c2 a1', 'w1x w2y c1 c2'],
  ['aborted-read', 'read-committed', 'w1x r2x a1 r2x c2', 'w1x w1x w1p a1 r2x c2', 'r1y w1x w2y c2 w1y c1'],
  ['intermediate-read', 'read-committed', 'w1x r2x w1x c1 c2'],
  ['circular-flow', 'read-committed', 'w1x w2y r1y r2x c1 c2'],
  // The refusals are a lock timeout, a deadlock with either victim, and a conflict with a committed write. Only the loss of a write that no
  // other transaction replaces can be seen.
  [
    'write-after-abort',
    'read-committed',
    'w1x w2y w2x! t2 w2z c2 a1',
    'w1x w2y w2q w1y! w2x! w1z w2p c1 c2',
    'w1x w1q w2y w1y! w2x! w1z w2p c1 c2',
    'r2y w2y w1x c1 w2x! w2z c2',
  ],
  ['own-write-missed', 'monotonic-atomic-view', 'r1x w1x r1x w2x c2 w1x r1x c1'],
  ['observed-vanishes', 'monotonic-atomic-view', 'w1x w1y c1 w2x r3x r3y w2y c2 c3', 'w1x w1y r2z c1 r2x r2y c2'],
  ['fuzzy-read', 'item-cut-isolation', 'r1x w2x c2 r1x c1', 'w2x r1x c2 r1x c1', 'r1x w2x c2 w3x c3 r1x c1'],
  ['read-skew', 'read-atomic', 'r1x w2x w2y c2 r1y c1', 'r1x r3x c3 w2x w2y c2 w4y c4 r1y c1'],
  [
    'lost-update',
    'parallel-snapshot-isolation',
    'r1x r2x w1x w2x c1 c2',
    'r1x r2x w2x c2 w3y c3 w1x c1',
    'r1x r2x r3x w1x w2x w3x a1 c2 c3',
  ],
  ['double-insert', 'parallel-snapshot-isolation', 'r1p r2p w1p w2p c1 c2'],
  ['long-fork', 'prefix', 'r3x w1x w2y r4y c1 c2 r3y r4x c3 c4'],
  [
    'write-skew',
    'repeatable-read',
    'r1x r2y w1y w2x c1 c2',
    'r1p r2q w1q w2p c1 c2',
    'r1x r2y r3z w1y w2z w3x c1 c2 c3',
    'r1x r1y r2x r2y w2x c2 w3z c3 w1y c1',
  ],
  ['read-only-anomaly', 'repeatable-read', 'r1x r1y w2x c2 r3x r3y c3 w1y c1', 'r1x w2x c2 r3x w1y c1 r3y c3'],
  ['stale-snapshot', 'strong-read-atomic', 'r3y w1x c1 r2x c2 c3'],
  ['phantom', 'read-atomic', 's1 w2p c2 s1 c1', 's1 w2p w2x c2 r1x c1', 'w1p s1 s2 a1 c2'],
  ['phantom-constraint', 'serializable', 's1 s2 w1p w2q c1 c2', 'w3p c3 s1 r2x w2q w1x c2 c1'],
  ['dirty-delete', 'read-committed', 'd1x r2x a1 c2', 'w1x d1x r1x c1 r2x c2'],
  ['lost-delete', 'parallel-snapshot-isolation', 'r1x r2x d1x w2x c1 c2', 'r1y d2x w2y c2 r1x c1', 'r1x r2y d1y d2x c1 c2'],
]

const operations: Readonly<Record<string, string>> = { r: 'read', w: 'write', d: 'delete', s: 'scan', c: 'commit', a: 'rollback' }

/** The number of random interleavings that are drawn for an anomaly. */
const interleavings = 30

export const storeControls: readonly Control[] = [
  { hook: null, schedule: parseSchedule('r1x=100 r1p w1x w1p c1 r2x=1 r2p=1 w2x a2') },
  { hook: null, schedule: parseSchedule('r1p c1'), diagnose: (calls) => (listValuesRead(calls, 'T1').length > 0 ? notEmptyReason : null) },
  { hook: 'scan', schedule: parseSchedule('w1p w1q c1 s2 c2') },
  { hook: 'delete', schedule: parseSchedule('d1x c1') },
]

export function listStoreAnomalies(): readonly KnownAnomaly[] {
  return catalogue.map(([name, violates, ...texts]) => {
    const drawBelow = seeded(1)
    const textbook = texts.map(parseSchedule)
    // Other orders would mostly avoid the refusal.
    if (textbook.some(({ steps }) => steps.some(({ ignoresRefusal }) => ignoresRefusal))) return { name, violates, schedules: textbook }
    const random = Array.from({ length: interleavings }, (_, i) => interleave(textbook[i % textbook.length] as SystemSchedule, drawBelow))
    const schedules = [...textbook, ...textbook.map(overlapCommits), ...textbook.map(overlapAll), ...random]
    return { name, violates, schedules: uniqBy(schedules, (schedule) => JSON.stringify(schedule)) }
  })
}

function parseSchedule(text: string): SystemSchedule {
  const statements = text.split(' ').map((word): SystemStep => {
    const [[letter = '', number, key, mark] = '', result] = word.split('=')
    if (letter === 't') return { operation: 'timeOut', waiter: `T${number}` }
    return {
      operation: operations[letter] as string,
      client: `T${number}`,
      ...(key !== undefined && { key }),
      ...(letter === 'w' && { value: Number(number) }),
      ...(mark === '!' && { ignoresRefusal: true }),
      ...(result !== undefined && { predicted: Number(result) }),
    }
  })
  return { steps: completeTransactions(statements), existingKeys: ['x', 'y', 'z'].filter((key) => text.includes(key)) }
}

/** Adds the missing begins and commits, and gives the writes of each key distinct values. */
export function completeTransactions(statements: readonly SystemStep[]): readonly SystemStep[] {
  const steps: SystemStep[] = []
  const open = new Set<string>()
  for (const statement of statements) {
    const { client, operation, key } = statement
    if (client === undefined) {
      steps.push(statement)
      continue
    }
    if (!open.has(client) && operation !== 'begin') steps.push({ client, operation: 'begin' })
    if (operation === 'commit' || operation === 'rollback') open.delete(client)
    else open.add(client)
    let { value } = statement
    while (value !== undefined && steps.some((step) => step.key === key && step.value === value)) value += 10
    steps.push(value === undefined ? statement : { ...statement, value })
  }
  return [...steps, ...[...open].map((client) => ({ client, operation: 'commit' }))]
}

/** Starts the step after each commit while the commit is in progress, which exposes a commit that is not atomic. */
function overlapCommits(schedule: SystemSchedule): SystemSchedule {
  return markOverlaps(schedule, ({ operation }) => operation === 'commit')
}

function overlapAll(schedule: SystemSchedule): SystemSchedule {
  return markOverlaps(schedule, () => true)
}

function markOverlaps(schedule: SystemSchedule, overlaps: (step: SystemStep) => boolean): SystemSchedule {
  const { steps } = schedule
  return { ...schedule, steps: steps.map((step, i) => (i + 1 < steps.length && overlaps(step) ? { ...step, overlapsNext: true } : step)) }
}

/** Returns a random interleaving of the same transactions. In one of three, some steps overlap. */
function interleave(schedule: SystemSchedule, drawBelow: Random): SystemSchedule {
  const programs = groupsOf(schedule.steps, ({ client }) => client)
  const turns = schedule.steps.map(({ client }) => client)
  const steps = schedule.steps.map(() => {
    const [client] = turns.splice(drawBelow(turns.length), 1)
    return programs.get(client)?.shift() as SystemStep
  })
  const hasOverlaps = drawBelow(3) === 0
  return markOverlaps({ ...schedule, steps }, () => hasOverlaps && drawBelow(2) === 0)
}

/** Plans a trace of `transactions`, or of the model that `init --from transactions` writes. */
export function planStoreTrace(replayed: Replay): KnownAnomaly {
  const { model, property, constants } = replayed.trace
  if (['noWaitCircle', 'noForcedAborts', 'someoneCommits', 'deadlock'].includes(property)) throw unobservableError(replayed.trace)
  const ownLevel = constants['check'] === 'own-level' ? guaranteedLevels[constants['control'] as ControlName] : null
  const level = property === 'OTV' ? 'monotonic-atomic-view' : (ownLevel ?? isolationLevelOf(String(constants['check'])) ?? 'serializable')
  const schedule = model === 'transactions' ? planBundledTrace(replayed) : planStarterTrace(replayed)
  const steps = completeTransactions(markIgnoredTimeouts(schedule.steps))
  // If the holder of a lock commits after a timeout, it overwrites the key at which the other's write is missing.
  const rolledBack = steps.map((step) => (step.operation === 'commit' && step.of === undefined ? { ...step, operation: 'rollback' } : step))
  const variants = steps.some(({ operation }) => operation === 'timeOut') ? [steps, rolledBack] : [steps]
  if (steps.some(({ ignoresRefusal }) => ignoresRefusal)) variants.push(writeAfterTimeouts(rolledBack))
  return { name: property, violates: meaningOf(level).base, schedules: variants.map((variant) => ({ ...schedule, steps: variant })) }
}

/** Marks the statements that time out, if the trace goes on with their transactions. */
function markIgnoredTimeouts(steps: readonly SystemStep[]): readonly SystemStep[] {
  return steps.map((step, i) => {
    const goesOn = steps[i + 1]?.operation === 'timeOut' && steps.slice(i + 1).some(({ client }) => client === step.client)
    return goesOn ? { ...step, ignoresRefusal: true } : step
  })
}

/** Adds a write of a new key after each timeout that its client ignores. If the store has aborted the transaction, it must not persist. */
function writeAfterTimeouts(steps: readonly SystemStep[]): readonly SystemStep[] {
  let key = 'z'
  while (steps.some((step) => step.key === key)) key += 'z'
  const extended = steps.flatMap((step, i): readonly SystemStep[] =>
    steps[i - 1]?.ignoresRefusal ? [step, { operation: 'write', client: step.waiter as string, key, value: 1 }] : [step],
  )
  return completeTransactions(extended)
}

function planBundledTrace(replayed: Replay): SystemSchedule {
  const steps = transactionsPlan(replayed).steps.flatMap(({ step, of, allowed: [expected] }): readonly SystemStep[] => {
    if (step.kind === 'expire') return [{ operation: 'timeOut', waiter: step.what, of }]
    // The store has its own limit on waits.
    if (step.kind !== 'operation' || step.operation === 'limitWaits') return []
    const common = { client: step.actor, of }
    if (step.argument === null) return [{ ...common, operation: step.operation === 'readRows' ? 'scan' : step.operation }]
    const [key, value] = step.argument as readonly [string, number]
    const result = expected?.kind === 'ok' ? (expected.value as number | null | undefined) : undefined
    const read = { ...common, operation: 'read', key, ...(result !== undefined && { predicted: result === 0 ? initialValue : result }) }
    const write = { ...common, operation: 'write', key, value }
    if (step.operation === 'update') return [read, write]
    return step.operation === 'write' ? [write] : [read]
  })
  const { keys, rows } = workloadOf(replayed)
  return { steps, existingKeys: keys.filter((key) => !rows.includes(key)) }
}

function planStarterTrace({ trace, states, simulation }: Replay): SystemSchedule {
  const steps = trace.steps.flatMap(({ action, args }, i): readonly SystemStep[] => {
    const [t, request] = args as readonly [number, { readonly kind: string; readonly key: string } | undefined]
    const common = { client: actorOf(t), of: i + 1 }
    if (action === 'begin' || action === 'commit') return [{ ...common, operation: action }]
    if (action === 'breakDeadlock') return [{ ...common, operation: 'rollback' }]
    if (action !== 'execute' || (request?.kind !== 'read' && request?.kind !== 'write')) throw unsupportedActionError(trace, i)
    // The model repeats a request that had to wait.
    const before = simulation.view(states[i] ?? []) as { readonly transactions?: readonly { readonly pending?: unknown }[] }
    if (before.transactions?.[t]?.pending) return []
    return [{ ...common, operation: request.kind, key: request.key, ...(request.kind === 'write' && { value: t + 1 }) }]
  })
  return { steps }
}

/**
 * Decides isolation levels for small histories with scans by brute force. It tries every commit order and every set of transactions that
 * each may see, and runs the scans on the resulting rows (Cerone, Bernardi and Gotsman, CONCUR 2015). It has no dependency graph, and
 * shares no code with the checker.
 */
import type { Random } from '../../../core/random.ts'

/** Rows by key. An absent row is missing or null. */
type RowValues = ReadonlyMap<number, number | null>

export type ScanCondition = 'all' | 'even' | 'odd' | 'low keys'

export type ScanStep =
  | { readonly f: 'read' | 'write'; readonly key: number; readonly value: number | null }
  | { readonly f: 'scan'; readonly condition: ScanCondition; readonly rows: readonly (readonly [number, number])[] }

export interface ScanTransaction {
  /** The results of an `unknown` transaction's reads are not recorded. */
  readonly status: 'committed' | 'aborted' | 'unknown'
  readonly steps: readonly ScanStep[]
  readonly began: number
  readonly ended: number
}

export interface ScanHistory {
  readonly initial: RowValues
  readonly transactions: readonly ScanTransaction[]
}

type SnapshotLevel = 'read-atomic' | 'causal' | 'prefix' | 'parallel-snapshot-isolation' | 'snapshot-isolation' | 'serializable'

export type ScanReferenceLevel = SnapshotLevel | 'read-committed' | 'repeatable-read'

const keys = [0, 1, 2]

function matches(condition: ScanCondition, key: number, value: number | null | undefined): boolean {
  if (value === null || value === undefined) return false
  return condition === 'all' || (condition === 'low keys' ? key < 2 : value % 2 === (condition === 'odd' ? 1 : 0))
}

/** The commit order so far, and the positions in it that each transaction sees. The last transaction is the one being placed. */
interface PartialExecution {
  readonly order: readonly ScanTransaction[]
  readonly visible: readonly (readonly number[])[]
}

const seesPrefix = ({ visible }: PartialExecution): boolean => (visible.at(-1) ?? []).every((position, i) => position === i)
const seesTransitively = ({ visible }: PartialExecution): boolean =>
  (visible.at(-1) ?? []).every((position, _, seen) => visible[position]?.every((other) => seen.includes(other)))
const seesConflicts = ({ order, visible }: PartialExecution): boolean => {
  const own = writesOf(order.at(-1) as ScanTransaction)
  return order.slice(0, -1).every((other, i) => visible.at(-1)?.includes(i) || ![...writesOf(other).keys()].some((key) => own.has(key)))
}

const visibilityRules: Readonly<Record<SnapshotLevel, readonly ((execution: PartialExecution) => boolean)[]>> = {
  'read-atomic': [],
  causal: [seesTransitively],
  prefix: [seesPrefix],
  'parallel-snapshot-isolation': [seesTransitively, seesConflicts],
  'snapshot-isolation': [seesPrefix, seesConflicts],
  serializable: [({ order, visible }: PartialExecution): boolean => visible.at(-1)?.length === order.length - 1],
}

/** @param isRealTime whether a transaction must follow and see those that ended before it began */
export function satisfiesByBruteForce({ initial, transactions }: ScanHistory, level: ScanReferenceLevel, isRealTime: boolean): boolean {
  const precedes = (a: ScanTransaction, b: ScanTransaction): boolean => isRealTime && a.status === 'committed' && a.ended < b.began
  const extend = ({ order, visible }: PartialExecution): boolean => {
    const left = transactions.filter((one) => one.status !== 'aborted' && !order.includes(one))
    if (left.every(({ status }) => status === 'unknown')) return true
    return left.some((next) => {
      if (left.some((other) => precedes(other, next))) return false
      const states = [...order.keys(), order.length].map((count) => rowsAfter(initial, order.slice(0, count)))
      if (level === 'read-committed' || level === 'repeatable-read')
        return readsEarlierStates(next, states, level) && extend({ order: [...order, next], visible })
      return subsetsOf([...order.keys()]).some((seen) => {
        const execution = { order: [...order, next], visible: [...visible, seen] }
        const snapshot = rowsAfter(
          initial,
          order.filter((_, i) => seen.includes(i)),
        )
        return (
          order.every((other, i) => seen.includes(i) || !precedes(other, next)) &&
          visibilityRules[level].every((rule) => rule(execution)) &&
          (next.status === 'unknown' || JSON.stringify(runSteps(next.steps, () => snapshot)) === JSON.stringify(next.steps)) &&
          extend(execution)
        )
      })
    })
  }
  return extend({ order: [], visible: [] })
}

/**
 * Under read committed, each row may come from any earlier state, or from the transaction's own writes. Under repeatable read, only an
 * omitted row that the transaction has not accessed may be stale.
 */
function readsEarlierStates({ status, steps }: ScanTransaction, states: readonly RowValues[], level: ScanReferenceLevel): boolean {
  const own: Map<number, number | null>[] = []
  const accessed = new Set<number>()
  const observes = (key: number, isStaleAllowed: boolean, test: (value: number | null) => boolean): boolean => {
    const written = own.filter((write) => write.has(key))
    if (level === 'read-committed') return [...states, ...written].some((rows) => test(rows.get(key) ?? null))
    return (isStaleAllowed ? states : [...states, ...written].slice(-1)).some((rows) => test(rows.get(key) ?? null))
  }
  return (
    status === 'unknown' ||
    steps.every((step) => {
      if (step.f !== 'scan') {
        accessed.add(step.key)
        if (step.f === 'write') own.push(new Map([[step.key, step.value]]))
        return observes(step.key, false, (value) => value === step.value)
      }
      return keys.every((key) => {
        const row = step.rows.find((one) => one[0] === key)
        if (row === undefined) return observes(key, !accessed.has(key), (value) => !matches(step.condition, key, value))
        accessed.add(key)
        return observes(key, false, (value) => value === row[1])
      })
    })
  )
}

/** Returns the steps with their results. Each step sees the transaction's earlier writes on top of `snapshot()`. */
function runSteps(steps: readonly ScanStep[], snapshot: () => RowValues): ScanStep[] {
  return steps.map((step, i) => {
    const rows = new Map([...snapshot(), ...writesOf({ steps: steps.slice(0, i) })])
    if (step.f !== 'scan') return step.f === 'read' ? { ...step, value: rows.get(step.key) ?? null } : step
    const found = keys.filter((key) => matches(step.condition, key, rows.get(key)))
    return { ...step, rows: found.map((key) => [key, rows.get(key) as number] as const) }
  })
}

function writesOf({ steps }: Pick<ScanTransaction, 'steps'>): RowValues {
  return new Map(steps.flatMap((step) => (step.f === 'write' ? [[step.key, step.value] as const] : [])))
}

function rowsAfter(initial: RowValues, order: readonly ScanTransaction[]): RowValues {
  return new Map([...initial, ...order.flatMap((one) => [...writesOf(one)])])
}

function subsetsOf<T>(all: readonly T[]): T[][] {
  return Array.from({ length: 2 ** all.length }, (_, mask) => all.filter((_, i) => (mask >> i) & 1))
}

/** Generates two to five transactions on a faulty database, whose snapshots may be stale, partial, dirty, or renewed for each step. */
export function generateScanHistory(random: Random): ScanHistory {
  let written = 0
  const nextValue = (): number => 2 * ++written + random(2)
  const hasInitialRows = random(3) === 0
  const initial = new Map(keys.filter(() => hasInitialRows && random(3) > 0).map((key) => [key, nextValue()]))
  const nextStep = (): ScanStep => {
    const [kind, key] = [random(10), random(keys.length)]
    if (kind < 4) return { f: 'scan', condition: (['all', 'even', 'odd', 'low keys'] as const)[random(4)] as ScanCondition, rows: [] }
    return kind === 4 ? { f: 'read', key, value: null } : { f: 'write', key, value: kind === 5 ? null : nextValue() }
  }
  const transactions: ScanTransaction[] = []
  for (let i = 0, count = 2 + random(4); i < count; i++) {
    const takeSnapshot = (): RowValues => {
      const earlier = transactions.filter(({ status }) => status !== 'aborted' || random(8) === 0)
      const seen = random(3) === 0 ? earlier.filter(() => random(2) === 0) : earlier.slice(0, Math.max(0, earlier.length - random(3)))
      return rowsAfter(random(30) === 0 ? new Map() : initial, seen)
    }
    const snapshot = takeSnapshot()
    const steps = runSteps(Array.from({ length: 1 + random(3) }, nextStep), random(4) === 0 ? takeSnapshot : () => snapshot)
    const status = (['aborted', 'unknown'] as const)[random(12)] ?? 'committed'
    transactions.push({ status, steps, began: 10 + 10 * i, ended: 11 + 10 * (i + random(3)) + i })
  }
  return { initial, transactions }
}

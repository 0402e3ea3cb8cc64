/**
 * Decides which values a store must and must not hold, from the clients' history alone. The store's own clocks are never consulted,
 * because they may be wrong.
 */
import type { DynamoConstants } from './settings.ts'

/** A write or deletion that a client has begun. */
export interface ClientWrite {
  /** A unique number, which is also the value written. */
  readonly value: number
  readonly isDelete: boolean
  /** The coordinator's clock; 0 with vector clocks. */
  readonly time: number
  /** The writes that this one must replace, transitively and in ascending order. */
  readonly replaces: readonly number[]
  /** The result that the client saw. It is `unknown` while the write is pending, and forever if its coordinator crashes. */
  readonly outcome: 'unknown' | 'ok' | 'fail'
}

type Rules = Pick<DynamoConstants, 'versions' | 'check'>

/**
 * Returns the history with a new write. It must replace the values that its client has `seen` and, with last-writer-wins, all
 * acknowledged writes. `check=auto` exempts those whose timestamp is not earlier, since last-writer-wins promises nothing under clock skew.
 */
export function addWrite(
  writes: readonly ClientWrite[],
  write: Pick<ClientWrite, 'value' | 'isDelete' | 'time'>,
  seen: readonly number[],
  { versions, check }: Rules,
): ClientWrite[] {
  const earlier = writes
    .filter(({ value, outcome }) => seen.includes(value) || (versions === 'lww' && outcome === 'ok'))
    .filter(({ time }) => versions === 'vector' || check !== 'auto' || time < write.time)
  const replaces = [...new Set(earlier.flatMap(({ value, replaces }) => [value, ...replaces]))].sort((a, b) => a - b)
  return [...writes, { ...write, replaces, outcome: 'unknown' as const }].sort((a, b) => a.value - b.value)
}

export function listAcknowledged(writes: readonly ClientWrite[]): number[] {
  return writes.flatMap(({ value, outcome }) => (outcome === 'ok' ? [value] : []))
}

/**
 * Returns one of the `acknowledged` writes that is neither among `values` nor legitimately replaced by one of them or by a deletion.
 * Last-writer-wins may discard a write for a concurrent one, except with `check=durability`.
 */
export function findMissing(
  writes: readonly ClientWrite[],
  acknowledged: readonly number[],
  values: readonly number[],
  { versions, check }: Rules,
): ClientWrite | undefined {
  const keepsConcurrent = versions === 'vector' || check === 'durability'
  const mayReplace = (other: ClientWrite, write: ClientWrite): boolean =>
    keepsConcurrent ? other.replaces.includes(write.value) : !write.replaces.includes(other.value)
  const present = writes.filter(({ value, isDelete, outcome }) => outcome !== 'fail' && (isDelete || values.includes(value)))
  return writes.find(
    (write) => acknowledged.includes(write.value) && !present.some((other) => other.value === write.value || mayReplace(other, write)),
  )
}

/** Describes one of `values` that one of the `acknowledged` writes has replaced, or returns `undefined`. */
export function describeObsolete(
  writes: readonly ClientWrite[],
  acknowledged: readonly number[],
  values: readonly number[],
): string | undefined {
  for (const { value, isDelete, replaces } of writes) {
    const obsolete = acknowledged.includes(value) ? values.find((other) => replaces.includes(other)) : undefined
    if (obsolete !== undefined)
      return `value ${obsolete}, which ${isDelete ? 'an acknowledged deletion' : `acknowledged write ${value}`} had replaced`
  }
  return undefined
}

/** The keys of the `transactions` model and the facts that hold their committed values. */
import type { State } from '../../../checker/index.ts'
import type { Version, VersionsByKey } from '../../../models/transactions/database.ts'
import type { Replay } from '../../document/replay.ts'
import type { ExpectedFact, ExpectedFacts } from '../scenario.ts'
import { valueOf } from './requests.ts'

/** Items exist from the start, whereas rows are inserted by transactions. */
const items: readonly (keyof VersionsByKey)[] = ['x', 'y']
const rows: readonly (keyof VersionsByKey)[] = ['p', 'q']

export const keys: readonly (keyof VersionsByKey)[] = [...items, ...rows]

export function isRow(key: string): boolean {
  return rows.some((row) => row === key)
}

/** Returns the name of the fact that holds a key's committed value, which is null for a missing row. */
export function committedFactName(key: string): string {
  return `${key}: committed`
}

/**
 * Returns the expected committed values in the state `after`.
 *
 * @param correct The corresponding states of the model without bugs. Empty if the trace has no bugs.
 */
export function committedIn({ simulation }: Replay, after: State, correct: readonly State[]): ExpectedFacts {
  const valueIn = (state: State, key: keyof VersionsByKey): number | null => {
    const record = simulation.record(state)
    const isCommitted = (t: number): boolean => (record[`transaction[${t}]`] as { readonly status?: string }).status === 'committed'
    const last: Version = (record['versions'] as unknown as VersionsByKey)[key].findLast(isCommitted) ?? null
    return last === null ? (isRow(key) ? null : 0) : valueOf(last)
  }
  const fact = (key: keyof VersionsByKey): ExpectedFact => ({
    allowed: [valueIn(after, key)],
    refusals: correct.map((state) => valueIn(state, key)),
  })
  return Object.fromEntries(keys.map((key) => [committedFactName(key), fact(key)]))
}

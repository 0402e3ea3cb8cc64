/** The facts that hold the committed values of a workload's keys. */
import type { State } from '../../../checker/index.ts'
import type { Version, VersionsByKey } from '../../../models/transactions/database.ts'
import type { Replay } from '../../document/replay.ts'
import type { ExpectedFact, ExpectedFacts } from '../scenario.ts'
import { valueOf, workloadOf } from './requests.ts'

/** Returns the name of the fact that holds a key's committed value, which is null for a missing row. */
export function committedFactName(key: string): string {
  return `${key}: committed`
}

/**
 * Returns the expected committed values in the state `after`.
 *
 * @param correct The corresponding states of the model without bugs. Empty if the history decides the verdict.
 */
export function committedIn(replayed: Replay, after: State, correct: readonly State[]): ExpectedFacts {
  const { keys, rows } = workloadOf(replayed)
  const valueIn = (state: State, key: string): number | null => {
    const record = replayed.simulation.record(state)
    const isCommitted = (t: number): boolean => (record[`transaction[${t}]`] as { readonly status?: string }).status === 'committed'
    const last: Version = (record['versions'] as unknown as VersionsByKey)[key]?.findLast(isCommitted) ?? null
    return last === null ? (rows.includes(key) ? null : 0) : valueOf(last)
  }
  const fact = (key: string): ExpectedFact => ({
    allowed: [valueIn(after, key)],
    refusals: correct.map((state) => valueIn(state, key)),
  })
  return Object.fromEntries(keys.map((key) => [committedFactName(key), fact(key)]))
}

/**
 * Records which IDs each generator issues in a run, so that the oracle can tell them from other numbers.
 *
 * An ID of 1 in a result could also be a count, or the ID of another table. So when a serial order is repeated, each generator from which
 * its run drew IDs first skips to the nearest unambiguous range. That leaves a gap like that of a few rolled-back inserts, until `setup`
 * restarts the generator. No generator is ever set back, since it could then issue an ID that is stored somewhere.
 */
import { getOrMake } from '../../../core/get-or-make.ts'
import type { Run } from '../../scheduler/run.ts'
import type { IdRange } from '../../scheduler/types.ts'
import type { IdTracking } from '../adapter.ts'
import type { IdGenerator, SqlAccess, SqlRelation } from './catalog.ts'
import type { SqlDatabase, SqlMonitor } from './database.ts'

interface UsedGenerator {
  /** The ID generator's name in `Run.idRanges`. It omits the schema if possible, because `setup` may create a new one for every run. */
  readonly label: string
  readonly generator: IdGenerator
  readonly table: SqlRelation
}

/** The number of positions at which an unambiguous range is sought. */
const maxOffset = 200

export class GeneratedIds {
  /** Maps the label of each ID generator to its range of IDs in the latest finished run that used it. */
  readonly #previous: Map<string, IdRange> = new Map()
  /** The generators that this run has used. */
  readonly #used: Map<SqlDatabase, UsedGenerator[]> = new Map()
  /** The labels of the generators into whose tables a call has inserted. */
  readonly #drawn: Set<string> = new Set()
  #isTracking = false
  /** The numbers that new IDs should avoid, or `undefined` if this run skips none. */
  #taken: Set<number> | undefined

  beginRun(tracking: IdTracking | undefined): void {
    this.#used.clear()
    this.#isTracking = tracking !== undefined
    this.#taken = tracking?.avoided && new Set(tracking.avoided)
  }

  /**
   * Starts tracking the ID generators of the tables that a statement uses. Must finish before the statement is sent. No call can then
   * hold a lock on a table that this alters.
   */
  async prepare(run: Run, database: SqlDatabase, access: Pick<SqlAccess, 'used' | 'filled'>): Promise<void> {
    if (!this.#isTracking) return
    const known = getOrMake(this.#used, database, () => [])
    const knownCount = known.length
    for (const table of access.used)
      for (const generator of table.generators) {
        // Tables can share a sequence.
        const found = this.#listUsed(database).find(
          ({ generator: { schema, name } }) => name === generator.name && schema === generator.schema,
        )
        const label = found?.label ?? this.#chooseLabel(database, generator)
        if (found === undefined) known.push({ label, generator, table })
        if (access.filled.includes(table)) this.#drawn.add(label)
      }
    for (const [used, next] of await readPositions(database, known.slice(knownCount))) {
      const { callStart: start = next, callEnd: end = next } = this.#previous.get(used.label) ?? {}
      // If only `setup` draws IDs, a counter that it does not reset could stay in step with them unless some are skipped.
      const count = this.#drawn.has(used.label) && end > start ? end - start : Math.min(next - end, maxOffset)
      // Without the privilege, or while `setup` holds a lock, the IDs stay as they are, and the oracle reports any doubt.
      const first = await database.use((monitor) => this.#skip(run, monitor, used, next, count)).catch(() => next)
      run.setIdRange(used.label, { setupStart: Math.min(end, next), setupEnd: next, callStart: first, callEnd: first })
    }
  }

  /** Completes the run's ranges. Call it after the transactions of the calls have ended. */
  async endRun(run: Run): Promise<void> {
    for (const [database, used] of this.#used)
      for (const [{ label }, callEnd] of await readPositions(database, used)) {
        const range = run.idRanges.get(label)
        if (range === undefined) continue
        run.setIdRange(label, { ...range, callEnd })
        this.#previous.set(label, { ...range, callEnd })
      }
  }

  /** Lists the ID generators that were used in a database, including those that were found through other views of it. */
  #listUsed({ key }: SqlDatabase): UsedGenerator[] {
    return [...this.#used].flatMap(([database, used]) => (database.key === key ? used : []))
  }

  #chooseLabel(database: SqlDatabase, { schema, name }: IdGenerator): string {
    const isAmbiguous = [...this.#used.values()].flat().some(({ label }) => label === name)
    return isAmbiguous ? JSON.stringify([database.key, schema, name]) : name
  }

  /** Makes room for `count` unambiguous IDs if this run varies them, and returns the generator's position. */
  async #skip(run: Run, monitor: SqlMonitor, { generator, table }: UsedGenerator, next: number, count: number): Promise<number> {
    const taken = this.#taken
    if (taken === undefined || count <= 0) return next
    const nearest = next + count
    // Fixtures with explicit IDs can lie ahead of a sequence.
    const stored = await monitor.readStoredIds(table, generator.column, nearest, nearest + maxOffset + count).catch(() => [])
    const findRoom = (numbers: readonly number[]): number | undefined => {
      let start = nearest
      for (const number of numbers.toSorted((a, b) => a - b)) if (number >= start && number < start + count) start = number + 1
      // A generator that is nearly exhausted needs its remaining IDs.
      return start <= nearest + maxOffset && start + count <= (next + generator.maxId) / 2 ? start : undefined
    }
    const target = findRoom([...stored, ...taken]) ?? findRoom(stored)
    if (target === undefined || run.phase !== 'running') return next
    await monitor.skipIds(generator, next, target)
    const [first = target] = await monitor.readNextIds([generator])
    for (let i = 0; i < Math.min(count, maxOffset); i++) taken.add(first + i)
    return first
  }
}

/**
 * Reads the next ID of each generator. It omits IDs that a number cannot represent exactly, and omits all if one cannot be read, for
 * example because a call has dropped its table.
 */
async function readPositions(database: SqlDatabase, used: readonly UsedGenerator[]): Promise<[UsedGenerator, number][]> {
  if (used.length === 0) return []
  const positions = await database.use((monitor) => monitor.readNextIds(used.map(({ generator }) => generator))).catch(() => [])
  return positions.flatMap((next, i) => (Number.isSafeInteger(next) ? [[used[i] as UsedGenerator, next]] : []))
}

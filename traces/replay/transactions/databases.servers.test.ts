/**
 * Replays the shortest traces of each isolation anomaly on real databases at every level, and compares the results with Hermitage's
 * published table.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { snapshotLevels } from '../../../servers/innodb/innodb-scratch-schema.ts'
import { sqlLevels } from '../../../servers/sql/scratch-schema.ts'
import { type RealRun, replayOn } from '../replayer.ts'
import type { Scenario } from '../scenario.ts'
import { SqlTransactions } from '../sql/sql-transactions.ts'
import { repeats } from '../testing/repeats.ts'
import { mariadb, mysql, postgresDatabases, type RunningDatabase, type TestDatabase, titleOf } from './testing/databases.ts'
import { type AnomalyOccurrence, anomalies, plansOf, published, tracesOf } from './testing/hermitage.ts'

const plans = new Map(anomalies.map((anomaly) => [anomaly, plansOf(anomaly)]))
const readOnlyAnomaly = plansOfSnapshots('read-only-anomaly')
const longFork = plansOfSnapshots('long-fork')

function plansOfSnapshots(workload: string): readonly Scenario[] {
  const controls = ['mvcc-read-committed', 'snapshot-first-updater-wins']
  return controls.flatMap((control) => tracesOf({ workload, control, check: 'serializable' }, 'isolated'))
}

/** Measures which anomalies occur at each level. */
async function survey(
  database: RunningDatabase,
  levels: readonly string[],
): Promise<Readonly<Record<string, readonly AnomalyOccurrence[]>>> {
  const rows: [string, AnomalyOccurrence[]][] = []
  for (const level of levels) {
    const row: AnomalyOccurrence[] = []
    for (const { reads, writes } of plans.values()) {
      if (await isReproduced(database, level, reads)) row.push('occurs')
      else row.push((await isReproduced(database, level, writes)) ? 'in writes' : 'prevented')
    }
    rows.push([level, row])
  }
  return Object.fromEntries(rows)
}

/** Tests whether any of the scenarios is reproduced exactly. A run that leaves its trace may show another anomaly than the one measured. */
async function isReproduced(database: RunningDatabase, level: string, scenarios: readonly Scenario[]): Promise<boolean> {
  for (const plan of scenarios) {
    const { verdict, firstDifference } = await runOf(database, level, plan)
    if (verdict === 'reproduced' && firstDifference === undefined) return true
  }
  return false
}

async function runOf(database: RunningDatabase, level: string, plan: Scenario): Promise<RealRun> {
  const run = await replayOn(new SqlTransactions(await database.newSchema(), level), plan)
  expect(run.verdict, run.reason).not.toBe('inconclusive')
  return run
}

/** Returns, for each level, `reproduced` or the way in which the server prevented the scenarios. */
async function outcomes(database: RunningDatabase, levels: readonly string[], shortest: readonly Scenario[]): Promise<readonly string[]> {
  const cells: string[] = []
  for (const level of levels) {
    const runs: RealRun[] = []
    for (const plan of shortest) runs.push(await runOf(database, level, plan))
    const first = runs.flatMap(({ verdict, at, steps }) => (verdict === 'prevented' && at !== null ? [steps[at]?.outcome] : []))
    const refusal = first.findLast((outcome) => outcome?.kind !== 'ok')
    const prevention = refusal?.kind === 'error' ? refusal.code : (refusal?.kind ?? 'different read')
    cells.push(runs.some(({ verdict }) => verdict === 'reproduced') ? 'reproduced' : prevention)
  }
  return cells
}

/** Lists the cells in which two surveys differ. */
function differences(
  measured: Readonly<Record<string, readonly AnomalyOccurrence[]>>,
  expected: Readonly<Record<string, readonly AnomalyOccurrence[]>>,
): readonly string[] {
  return Object.entries(expected).flatMap(([level, row]) =>
    anomalies.flatMap((anomaly, i) => {
      const found = measured[level]?.[i]
      return found === row[i] ? [] : [`${level}, ${anomaly}: ${row[i]}, measured: ${found}`]
    }),
  )
}

function on(database: TestDatabase, tests: (running: () => RunningDatabase) => void): void {
  describe.skipIf(database.missing !== null)(`traces on ${titleOf(database)}`, () => {
    let running: RunningDatabase
    beforeAll(async () => {
      running = await database.start()
    })
    afterAll(() => running?.close())
    tests(() => running)
  })
}

describe('anomaly scenarios', () => {
  it.each(anomalies)('for %s fail the history check if every step has its expected outcome', (anomaly) => {
    const { reads = [], writes = [] } = plans.get(anomaly) ?? {}
    expect(reads.length).toBeGreaterThan(0)
    for (const plan of [...reads, ...writes]) {
      const outcome = (of: Scenario['steps'][number]) => {
        const [allowed] = of.allowed
        return {
          kind: 'ok',
          value: allowed?.kind === 'ok' && allowed.value !== undefined ? (allowed.value as number | null) : null,
        } as const
      }
      const taken = plan.steps.map((planned) => ({ planned, outcome: outcome(planned), completed: [], isAllowed: true, facts: {} }))
      expect(plan.judge?.(plan.history(taken)).violated, plan.steps.map(({ text }) => text).join('; ')).toBe(true)
    }
  })
})

for (const database of postgresDatabases) {
  on(database, (running) => {
    it('match the Hermitage table for PostgreSQL', { repeats }, async () => {
      const measured = await survey(running(), sqlLevels)
      expect(differences(measured, published.PostgreSQL)).toEqual([])
      // PostgreSQL treats read uncommitted as read committed.
      expect(measured['read uncommitted']).toEqual(measured['read committed'])
    })

    it('reproduce the read-only anomaly and the long fork only at weaker levels', { repeats }, async () => {
      const levels = ['read committed', 'repeatable read', 'serializable']
      expect(await outcomes(running(), levels, readOnlyAnomaly)).toEqual(['reproduced', 'reproduced', '40001'])
      expect(await outcomes(running(), levels, longFork)).toEqual(['reproduced', 'different read', 'different read'])
    })

    it('reproduce a lost update whose second write first has to wait, unless the level forbids it', async () => {
      const [trace] = tracesOf({ control: 'mvcc-read-committed', workload: 'lost-update', check: 'serializable' }, 'isolated') as [Scenario]
      // With the commits last, the second write waits for the first writer's lock.
      const isCommit = ({ step }: Scenario['steps'][number]): boolean => step.kind === 'operation' && step.operation === 'commit'
      const steps = [...trace.steps.filter((one) => !isCommit(one)), ...trace.steps.filter(isCommit).reverse()]
      const plan = { ...trace, steps: steps.map(({ facts: _, ...one }) => one) }
      expect(await runOf(running(), 'read committed', plan)).toMatchObject({
        verdict: 'reproduced',
        reason: expect.stringMatching(/^serializable violated: lost-update.*first differed from the model.*waits for T/),
      })
      expect(await runOf(running(), 'repeatable read', plan)).toMatchObject({ verdict: 'prevented' })
    })
  })
}

for (const database of [mariadb, mysql]) {
  on(database, (running) => {
    it('match the Hermitage table for InnoDB', { repeats }, async () => {
      expect(differences(await survey(running(), sqlLevels), published.InnoDB)).toEqual([])
    })

    it('reproduce the read-only anomaly and the long fork only at weaker levels', { repeats }, async () => {
      const levels = ['read committed', 'repeatable read', 'serializable']
      expect(await outcomes(running(), levels, readOnlyAnomaly)).toEqual(['reproduced', 'reproduced', 'blocked'])
      expect(await outcomes(running(), levels, longFork)).toEqual(['reproduced', 'different read', 'blocked'])
    })
  })
}

on(mariadb, (running) => {
  it('do not lose updates with innodb_snapshot_isolation', { repeats }, async () => {
    const { 'repeatable read': row = [] } = published.InnoDB
    const { ON: level } = snapshotLevels
    expect(differences(await survey(running(), [level]), { [level]: row })).toEqual([
      `${level}, PMP: in writes, measured: prevented`,
      `${level}, P4: occurs, measured: prevented`,
      `${level}, G-single: in writes, measured: prevented`,
    ])
  })
})

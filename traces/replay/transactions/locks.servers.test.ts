/** Tests deadlocks and lock timeouts on real databases. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { sqlLevels } from '../../../servers/sql/scratch-schema.ts'
import { type RealRun, replayOn } from '../replayer.ts'
import type { PlannedStep, ReplayedStep, Scenario } from '../scenario.ts'
import { SqlTransactions } from '../sql/sql-transactions.ts'
import { repeats } from '../testing/repeats.ts'
import { innodbWithRollback, mariadb, mysql, postgresDatabases, type RunningDatabase, titleOf } from './testing/databases.ts'
import { tracesOf } from './testing/hermitage.ts'

const crossing = { workload: 'crossing-updates', check: 'costs' }
const [deadlock] = tracesOf(crossing, 'noWaitCircle') as [Scenario]
const blocked = { control: 'snapshot-first-updater-wins', workload: 'blocked-write', deadlocks: 'timeout' }
const [halfCommitted] = tracesOf(blocked, 'isolated', 'timeout-aborts-statement-only') as [Scenario]

/** The deadlock scenario, changed so that both transactions lock in the same order. */
const inOrder: Scenario = { ...deadlock, steps: deadlock.steps.map(swappedForSecond) }

function swappedForSecond(planned: PlannedStep): PlannedStep {
  const { step } = planned
  if (step.kind !== 'operation' || step.actor !== 'T2' || step.operation !== 'update') return planned
  const [key, value] = step.argument as [string, number]
  return { ...planned, step: { ...step, argument: [key === 'x' ? 'y' : 'x', value] }, text: `T2: update ${key === 'x' ? 'y' : 'x'}` }
}

const run = async (database: RunningDatabase, level: string, scenario: Scenario): Promise<RealRun> =>
  replayOn(new SqlTransactions(await database.newSchema(), level), scenario)

/** Returns all error codes in a run. */
function codesOf({ steps }: RealRun): readonly string[] {
  const all = steps.flatMap(({ outcome, completed }) => [outcome, ...completed.map((one) => one.outcome)])
  return all.flatMap((outcome) => (outcome.kind === 'error' ? [outcome.code] : []))
}

describe('the transactions model', () => {
  it('has no deadlock with ordered locking, and no partial commit if timeouts abort the transaction', () => {
    expect(tracesOf({ ...crossing, workload: 'ordered-updates' }, 'noWaitCircle')).toEqual([])
    expect(tracesOf(blocked, 'isolated')).toEqual([])
  })
})

for (const database of [...postgresDatabases, mariadb, mysql, ...innodbWithRollback]) {
  describe.skipIf(database.missing !== null)(`locks of ${titleOf(database)}`, () => {
    const isPostgres = postgresDatabases.includes(database)
    const endsWhole = isPostgres || innodbWithRollback.includes(database)
    let running: RunningDatabase
    beforeAll(async () => {
      running = await database.start()
    })
    afterAll(() => running?.close())

    it.each(sqlLevels)('deadlock with one victim at %s if taken in opposite orders', { repeats }, async (level) => {
      const found = await run(running, level, deadlock)
      expect(found).toMatchObject({ verdict: 'reproduced', reason: expect.stringMatching(/^deadlock: T[12] aborted, T[12] committed$/) })
      expect(codesOf(found)).toEqual(isPostgres ? ['40P01', '25P02'] : ['1213'])
    })

    it('do not deadlock if taken in the same order', { repeats }, async () => {
      const found = await run(running, 'read committed', inOrder)
      expect(found.verdict).toBe('prevented')
      expect(found.reason).toMatch(/^T2: update x: waits for /)
      expect(codesOf(found)).toEqual([])
    })

    it('are reported as a wait and a timeout even if the wait ends before it is seen', async () => {
      const waitAt = halfCommitted.steps.findIndex(({ step }) => step.kind === 'expire') - 1
      const onStep = ({ planned }: ReplayedStep): void => {
        // Suspend this thread beyond the lock timeout, once the next statement has been sent.
        if (planned === halfCommitted.steps[waitAt - 1])
          setImmediate(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2000))
      }
      const { steps } = await replayOn(new SqlTransactions(await running.newSchema(), 'repeatable read'), halfCommitted, { onStep })
      expect(steps.slice(waitAt, waitAt + 2).map(({ outcome }) => outcome.kind)).toEqual(['blocked', 'error'])
    })

    it(`that time out abort ${endsWhole ? 'the whole transaction' : 'only the statement'}`, {
      repeats,
    }, async () => {
      const found = await run(running, 'repeatable read', halfCommitted)
      if (isPostgres) {
        expect(found).toMatchObject({ verdict: 'prevented', reason: 'T2: commit: error 25P02: the transaction was rolled back' })
        expect(codesOf(found)).toEqual(['55P03', '25P02'])
        return
      }
      expect(codesOf(found)).toEqual(['1205'])
      // COMMIT succeeds in both cases.
      if (endsWhole)
        expect(found).toMatchObject({ verdict: 'prevented', reason: 'T2: commit: "x: committed" is 0, but the model predicts 2' })
      else expect(found).toMatchObject({ verdict: 'reproduced', reason: expect.stringMatching(/^serializable violated: fractured-read/) })
    })
  })
}

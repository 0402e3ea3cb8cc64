/** Fuzzes real databases with the `transactions` model. The expected results follow from the replay tests. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { transactions } from '../../models/index.ts'
import { postgresPrograms, postgresRemedy, startPostgres } from '../../servers/postgres/postgres-server.ts'
import { requireInstalled } from '../../servers/require-installed.ts'
import { ServerSandbox } from '../../servers/server-sandbox.ts'
import { repeats } from '../replay/testing/repeats.ts'
import { targetNamed } from '../targets/targets.ts'
import { type FuzzOptions, type FuzzResult, fuzz } from './fuzz.ts'

const walks = (name: string, control: string, workload: string, options: FuzzOptions): Promise<FuzzResult> =>
  fuzz(transactions, targetNamed(name), { constants: { control, workload }, runs: 12, ...options })

const skipped = (name: string): string => {
  const missing = targetNamed(name).missing()
  return missing === null ? '' : ` (skipped: ${missing})`
}

describe.skipIf(skipped('postgres') !== '')(`walks of transactions on PostgreSQL${skipped('postgres')}`, () => {
  const sandbox = new ServerSandbox('fuzz')
  let url = ''
  beforeAll(async () => {
    const { port } = await startPostgres(sandbox, requireInstalled(postgresPrograms(), postgresRemedy))
    url = `postgres://postgres@127.0.0.1:${port}/postgres`
  })
  afterAll(() => sandbox.close())

  it('conform to the read committed model', { repeats }, async () => {
    const result = await walks('postgres', 'mvcc-read-committed', 'lost-update', { url, level: 'read committed' })
    expect(result).toMatchObject({ verdict: 'conforms', runs: { taken: 12, conforming: 12 }, branches: 0 })
  })

  it('conform to first-updater-wins snapshot isolation, including its aborts', { repeats }, async () => {
    const result = await walks('postgres', 'snapshot-first-updater-wins', 'lost-update', { url, level: 'repeatable read' })
    expect(result).toMatchObject({ verdict: 'conforms', runs: { taken: 12, conforming: 12 } })
  })

  it('are prevented, not diverged, if the database is stricter than the model', { repeats }, async () => {
    const result = await walks('postgres', 'snapshot-first-updater-wins', 'write-skew', { url, level: 'serializable' })
    expect(result).toMatchObject({ verdict: 'inconclusive', prevented: { 'error 40001': result.runs.prevented } })
    expect(result.runs.prevented).toBeGreaterThan(0)
  })

  it('diverge if a read returns a different value than in the model', { repeats }, async () => {
    const result = await walks('postgres', 'mvcc-read-committed', 'fuzzy-read', { url, level: 'repeatable read' })
    expect(result).toMatchObject({ verdict: 'diverged', divergence: { isRepeatable: true } })
    expect(result.divergence?.trace.steps).toHaveLength(5)
  })
})

describe.skipIf(skipped('mariadb') !== '')(`walks of transactions on MariaDB${skipped('mariadb')}`, () => {
  const snapshots = (level: string): Promise<FuzzResult> => walks('mariadb', 'snapshot-first-updater-wins', 'lost-update', { level })

  it('diverge from snapshot isolation without innodb_snapshot_isolation', { repeats }, async () => {
    const result = await snapshots('repeatable read without innodb_snapshot_isolation')
    expect(result).toMatchObject({ verdict: 'diverged', divergence: { isRepeatable: true } })
    expect(result.divergence?.trace.message).toMatch(/T\d: write x := \d: observed ok, but the model predicts error$/)
  })

  it('conform to snapshot isolation with innodb_snapshot_isolation', { repeats }, async () => {
    const result = await snapshots('repeatable read with innodb_snapshot_isolation')
    expect(result).toMatchObject({ verdict: 'conforms', runs: { taken: 12, conforming: 12 } })
  })
})

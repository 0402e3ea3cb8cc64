/** Compares the answers to plain questions with the tables, whose expected verdicts come from the papers and the vendors' manuals. */
import { expect, it } from 'vitest'
import { sortBy } from '../../core/collections.ts'
import { seeded } from '../../core/random.ts'
import { effort } from '../../core/testing/effort.ts'
import { chubby, dynamo, replication, transactions } from '../../models/index.ts'
import { expectViolation, listNegativeCells, runPrinted } from '../testing/negative-cells.ts'
import type { AnomalyReport } from './anomalies.ts'

const random = seeded(Number(process.env['FUZZ_SEED'] ?? 2027))
const sample = [dynamo, transactions, replication, chubby].flatMap((model) =>
  sortBy(listNegativeCells(model), () => random(2 ** 30)).slice(0, effort(8)),
)

it.each(sample)('the settings of a negative cell suffice: %s', expectViolation)

it.each([
  'replication --set mode=async --set reads=replica --set check=readYourWrites',
  'replication --set failover=unfenced --set check=onePrimary',
  'dynamo --set quorum=sloppy --set check=freshness --set partitions=1',
  'dynamo --set W=1 --set check=durability --set losses=1',
  'dynamo --set W=3 --set check=availability',
  'transactions --set control=repeatable-read-locking --set check=serializable',
  'chubby --set outage=4 --set grace=2',
])('check %s is violated', async (command) => {
  expect((await runPrinted(`counterpoint check ${command}`)).status).toBe(1)
})

it.each([
  'replication --set reads=replica --set clients=w|rr --property readYourWrites',
  'replication --set mode=async --set failover=none --property durable',
  'dynamo --set quorum=sloppy --set nodes=3 --property freshReads',
  'transactions --set control=mvcc-read-committed --set workload=write-skew --property P3',
  'chubby --set clients=1 --set resource=trusts --property ordered',
  'chubby --set resource=trusts --set instantDelivery=true --property ordered',
  'dynamo --set W=1 --property durability',
  'dynamo --set R=1 --set W=1 --set writers=2 --set readers=0 --set context=true --property durability',
])('check %s is inconclusive because it cannot fail, with a command that does', async (options) => {
  const { status, stdout } = await runPrinted(`counterpoint check ${options}`, '--no-probe-bounds')
  const [, command = ''] = /^gap: This check proves little with .*?\n {2}(counterpoint [^\n]*)/ms.exec(stdout) ?? []
  expect([status, (await runPrinted(command)).status]).toEqual([3, 1])
})

it('finds no phantom read under snapshots, and reports write skew on a predicate as a gap', async () => {
  const command = 'counterpoint check transactions --set control=snapshot-first-updater-wins --property P3'
  expect((await runPrinted(command)).status).toBe(3)
  expect((await runPrinted(command, '--set', 'workload=phantom')).status).toBe(0)
  await expectViolation(command)
})

it('does not claim that a bound holds when the design never uses it', async () => {
  const { stdout } = await runPrinted('counterpoint check replication --set failover=none --property monotonicReads')
  expect(stdout).toContain('✓ holds')
  expect(stdout).not.toContain('failovers=2')
})

it('keeps a bound that the user has set, and finds the violation with another fault', async () => {
  const { stdout } = await runPrinted('counterpoint check dynamo --set W=1 --set losses=1 --set drops=0 --property durability')
  expect(stdout).toContain('violated: durability, with partitions=1\n')
})

it.each([
  ['snapshot-first-updater-wins', ['write skew', 'write skew on a predicate', 'read-only anomaly']],
  ['repeatable-read-locking', ['phantom read', 'write skew on a predicate']],
  [
    'innodb-repeatable-read',
    ['fuzzy read', 'phantom read', 'lost update', 'read skew', 'write skew', 'write skew on a predicate', 'read-only anomaly'],
  ],
  ['two-phase-locking', []],
])('lists the anomalies that %s allows, and passes', async (control, allowed) => {
  const { status, stdout } = await runPrinted(`counterpoint check transactions --set control=${control} --json`)
  const { checks }: AnomalyReport = JSON.parse(stdout).anomalies
  expect([status, checks.filter(({ isAllowed }) => isAllowed).map(({ name }) => name)]).toEqual([0, allowed])
})

/** Confirms on real servers the guarantees that `check PRODUCT` denies, by replaying the traces that it saves. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { addedProgram } from '../../servers/testing/added-servers.ts'
import { targetNamed } from '../../traces/targets/targets.ts'
import type { GuaranteeReport } from '../output/product-text.ts'
import { runCli } from '../testing/io.ts'
import { reportProduct } from '../testing/products.ts'

/** Maps a model to the target, and its level, that has the settings of a case. */
type Targets = Readonly<Record<string, readonly [target: string, level?: string]>>

interface Case {
  readonly configuration: readonly string[]
  readonly targets: Targets
  /** The guarantees whose counterexamples no target can replay. */
  readonly unconfirmed?: readonly string[]
}

const onPostgres = (level: string): Targets => ({
  transactions: ['postgres', level],
  replication: ['postgres-replication'],
  recovery: ['postgres-recovery', 'synchronous_commit off'],
})

const onRedis: Targets = { replication: ['redis-replication'], transactions: ['redis-transactions', 'MULTI, EXEC'], chubby: ['redis-lock'] }

const cases: readonly Case[] = [
  { configuration: ['postgresql'], targets: onPostgres('read committed') },
  {
    configuration: ['postgresql', 'isolation=repeatable read', 'synchronous_commit=off', 'reads=standby', 'failover=unfenced'],
    targets: onPostgres('repeatable read'),
  },
  {
    configuration: ['postgresql', 'isolation=serializable', 'synchronous_standby_names=ANY 1 (a, b)', 'promote=any'],
    targets: onPostgres('serializable'),
  },
  {
    configuration: ['mysql'],
    targets: { transactions: ['mysql', 'repeatable read'] },
    unconfirmed: ['durable', 'readYourWrites', 'monotonicReads', 'linearizable'],
  },
  { configuration: ['redis'], targets: onRedis, unconfirmed: ['crashSafe', 'oneLockHolder'] },
  { configuration: ['redis', 'WAIT=1'], targets: onRedis, unconfirmed: ['crashSafe', 'oneLockHolder'] },
  {
    configuration: ['etcd', 'consistency=serializable'],
    targets: { 'raft-clients': ['etcd', 'serializable'], chubby: ['etcd', 'unfenced'] },
    unconfirmed: ['toleratesTwoDown'],
  },
]

// The PATH is extended before any hook runs, since it decides which cases are skipped.
const mysqld = addedProgram('mysql', 'mysqld')
if (mysqld !== null) vi.stubEnv('PATH', [process.env['PATH'], dirname(mysqld)].join(delimiter))
afterAll(() => void vi.unstubAllEnvs())

for (const { configuration, targets, unconfirmed = [] } of cases) {
  const missing = Object.values(targets)
    .map(([name]) => targetNamed(name).missing())
    .find((remedy) => remedy !== null)

  describe.skipIf(missing !== undefined)(`${configuration.join(' ')}${missing === undefined ? '' : ` (skipped: ${missing})`}`, () => {
    let folder: string
    let denied: readonly GuaranteeReport[]

    beforeAll(async () => {
      folder = mkdtempSync(join(tmpdir(), 'counterpoint-products-'))
      const { guarantees } = await reportProduct(configuration, '--out', folder)
      denied = guarantees.filter(({ name, answer }) => answer !== 'yes' && !unconfirmed.includes(name))
    }, 120_000)
    afterAll(() => rmSync(folder, { recursive: true }))

    it('reproduces the counterexample of every "no" that a target can replay', async () => {
      expect(denied.length).toBeGreaterThan(0)
      for (const { name, model } of denied) {
        const [target = '', level] = targets[model] ?? []
        const flags = ['--on', target, ...(level === undefined ? [] : ['--level', level])]
        const { stdout, stderr } = await runCli(['replay', join(folder, `${name}.json`), ...flags])
        expect.soft(`${stdout}${stderr}`, name).toMatch(/^\W*reproduced\b/m)
      }
    })
  })
}

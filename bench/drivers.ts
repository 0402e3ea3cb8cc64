/** `npm run bench -- drivers`: breadth-first search on real nodes of etcd/raft, beside the same search on the bundled Raft model. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { type CheckResult, check } from 'counterpoint'
import { checkDriver } from 'counterpoint/drivers'
import { raft } from 'counterpoint/models'
import { etcdRaft } from '../traces/drivers/raft/testing/example-drivers.ts'
import { median } from './statistics.ts'
import { formatCount, printTable } from './table.ts'

const { smoke } = parseArgs({ options: { smoke: { type: 'boolean', default: false } } }).values
const maxStates = smoke ? 2000 : 3_000_000
const workloads = {
  'elections and a restart (the defaults)': { maxStates },
  'elections and replication': { constants: { heartbeats: 1, writes: 1, restarts: 0 }, maxStates },
}

const missing = etcdRaft.missing()
if (missing === null) await run()
else console.log(`Skipped the benchmark of drivers; run ${missing} to enable it.`)

async function run(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-bench-'))
  try {
    const driver = etcdRaft.build(folder)
    const rows: string[][] = []
    for (const [title, options] of Object.entries(workloads)) {
      const runs = []
      // Alternate the two searches, so that both see the same machine load.
      for (let i = 0; i < (smoke ? 1 : 3); i++)
        runs.push({ real: await checkDriver('raft', { driver, ...options }), model: check(raft, { maxStates }) })
      const [real, model] = [median(runs.map((one) => rateOf(one.real))), median(runs.map((one) => rateOf(one.model)))]
      const counts = [runs[0]?.real.distinct ?? 0, runs[0]?.real.driver.calls ?? 0, real, model]
      rows.push([title, ...counts.map(formatCount), (real / model).toFixed(2)])
    }
    printTable([etcdRaft.name, 'states', 'driver calls', 'states/s', 'model states/s', 'ratio'], rows)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Returns states per second of wall time, which includes the time spent in the driver. */
function rateOf({ verdict, violations, distinct, seconds }: CheckResult): number {
  if (verdict === 'violated') throw new Error(`expected no violation, got: ${violations[0]?.message}`)
  return distinct / seconds
}

/**
 * `npm run bench -- database`: the duration of the database check on private servers, and how often it finds the serializability bug of
 * PostgreSQL 12.3. `--bug` measures only the latter. An argument sets the number of transactions.
 */
import { parseArgs } from 'node:util'
import { checkDatabase } from 'counterpoint/histories'
import { mariadbPrograms, mysqlPrograms } from '../servers/innodb/innodb-server.ts'
import { type PostgresPrograms, postgresPrograms, startPostgres } from '../servers/postgres/postgres-server.ts'
import { redisProgram } from '../servers/redis/redis-server.ts'
import { ServerSandbox } from '../servers/server-sandbox.ts'
import { addedRemedy, findFaultyPostgres, newerPostgres } from '../servers/testing/added-servers.ts'
import { formatCount, printTable } from './table.ts'

const { values, positionals } = parseArgs({
  options: { smoke: { type: 'boolean', default: false }, bug: { type: 'boolean', default: false } },
  allowPositionals: true,
})
const transactions = values.smoke ? 20 : positionals[0]
const options = transactions === undefined ? {} : { transactions: Number(transactions) }
const targetSeconds = 60
const runCount = 5
const servers = values.smoke
  ? { redis: redisProgram() }
  : { postgres: postgresPrograms(), mariadb: mariadbPrograms(), mysql: mysqlPrograms(), redis: redisProgram() }

if (!values.bug) await measureDurations()
if (!values.smoke) await measureDetection()

async function measureDurations(): Promise<void> {
  const rows: string[][] = []
  for (const [product, programs] of Object.entries(servers)) {
    if (programs === null) {
      console.log(`Skipped ${product}, which is not installed.`)
      continue
    }
    const started = performance.now()
    const usage = process.cpuUsage()
    const { database, verdict, guarantees } = await checkDatabase(product, options)
    const seconds = (performance.now() - started) / 1000
    const { user, system } = process.cpuUsage(usage)
    if (verdict !== 'holds')
      throw new Error(`${database}: expected holds, got ${guarantees.map((one) => `${one.name} ${one.verdict}`).join(', ')}`)
    const completed = guarantees.flatMap(({ workloads }) => workloads).reduce((sum, workload) => sum + workload.completed, 0)
    const times = [seconds, (user + system) / 1e6].map((time) => time.toFixed(1))
    rows.push([database, formatCount(completed), ...times, (seconds / targetSeconds).toFixed(2)])
  }
  printTable(['server', 'completed', 'seconds', 'CPU seconds of the client', `ratio to ${targetSeconds} s`], rows)
}

async function measureDetection(): Promise<void> {
  const faulty = findFaultyPostgres()
  const fixed = newerPostgres()
  if (faulty === null || fixed === null) {
    console.log(`Skipped the bug of PostgreSQL 12.3; ${addedRemedy}.`)
    return
  }
  const rows = [await countViolations(faulty, `at least 4, each within ${targetSeconds} s`), await countViolations(fixed, '0')]
  printTable(['server', 'runs that violate serializable', 'seconds of the slowest', 'target'], rows)
}

/** Checks one server repeatedly, and returns its row of the table. */
async function countViolations(programs: PostgresPrograms, target: string): Promise<string[]> {
  const sandbox = new ServerSandbox('postgres')
  try {
    const { port } = await startPostgres(sandbox, programs)
    let server = ''
    let violations = 0
    let slowestMs = 0
    for (let run = 0; run < runCount; run++) {
      const started = performance.now()
      const { database, verdict, guarantees } = await checkDatabase(
        `postgres://postgres@127.0.0.1:${port}/postgres?sslmode=disable`,
        options,
      )
      slowestMs = Math.max(slowestMs, performance.now() - started)
      server = database
      if (guarantees.some((one) => one.name === 'serializable' && one.verdict === 'violated')) violations++
      else if (verdict !== 'holds') throw new Error(`${database}: expected holds, got ${verdict}`)
    }
    return [server, `${violations} of ${runCount}`, (slowestMs / 1000).toFixed(1), target]
  } finally {
    await sandbox.close()
  }
}

/** `npm run bench -- database`: the duration of the database check on private servers. An argument sets the number of transactions. */
import { parseArgs } from 'node:util'
import { checkDatabase } from 'counterpoint/histories'
import { mariadbPrograms, mysqlPrograms } from '../servers/innodb/innodb-server.ts'
import { postgresPrograms } from '../servers/postgres/postgres-server.ts'
import { redisProgram } from '../servers/redis/redis-server.ts'
import { formatCount, printTable } from './table.ts'

const { values, positionals } = parseArgs({ options: { smoke: { type: 'boolean', default: false } }, allowPositionals: true })
const transactions = values.smoke ? 20 : positionals[0]
const targetSeconds = 60
const servers = values.smoke
  ? { redis: redisProgram() }
  : { postgres: postgresPrograms(), mariadb: mariadbPrograms(), mysql: mysqlPrograms(), redis: redisProgram() }

const rows: string[][] = []
for (const [product, programs] of Object.entries(servers)) {
  if (programs === null) {
    console.log(`Skipped ${product}, which is not installed.`)
    continue
  }
  const [started, usage] = [performance.now(), process.cpuUsage()]
  const { database, verdict, guarantees } = await checkDatabase(
    product,
    transactions === undefined ? {} : { transactions: Number(transactions) },
  )
  const [seconds, { user, system }] = [(performance.now() - started) / 1000, process.cpuUsage(usage)]
  if (verdict !== 'holds')
    throw new Error(`${database}: expected holds, got ${guarantees.map((one) => `${one.name} ${one.verdict}`).join(', ')}`)
  const completed = guarantees.flatMap(({ workloads }) => workloads).reduce((sum, workload) => sum + workload.completed, 0)
  const times = [seconds, (user + system) / 1e6].map((time) => time.toFixed(1))
  rows.push([database, formatCount(completed), ...times, (seconds / targetSeconds).toFixed(2)])
}
printTable(['server', 'completed', 'seconds', 'CPU seconds of the client', `ratio to ${targetSeconds} s`], rows)

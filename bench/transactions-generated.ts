/**
 * Child script: checks one generated transaction history and prints the timings as JSON. Building the table and checking are timed;
 * generating the transactions is not.
 */
import { resourceUsage } from 'node:process'
import { type IsolationLevel, TableBuilder, type Transaction, verifyIsolation } from 'counterpoint/histories'
import { generateTransactions, type LargeOptions } from '../properties/isolation/testing/generate-large.ts'
import { Stopwatch, type Times } from './stopwatch.ts'

/** The isolation level of the simulated store that generates a history. */
export type StoreIsolation = NonNullable<LargeOptions['isolation']>

export interface GeneratedTransactionsFigures {
  readonly verdict: string
  readonly algorithm: string
  readonly operations: number
  /** The time to build the table. */
  readonly table: Times
  readonly checking: Times
  /** Peak resident memory after building the table. `peakBytes` is measured after the check. */
  readonly tablePeakBytes: number
  readonly peakBytes: number
}

const limits = { timeMs: 60_000 }
const [kind = 'list', isolation = 'serializable', level = 'serializable', count = '1000'] = process.argv.slice(2)
const options: LargeOptions = { kind: kind as LargeOptions['kind'], isolation: isolation as StoreIsolation, count: Number(count) }
const builder = new TableBuilder()
const building = new Stopwatch()
let batch: Transaction[] = []
for (const transaction of generateTransactions(options)) {
  batch.push(transaction)
  if (batch.length === 1 << 8) flush()
}
flush()
const table = building.time(() => builder.finish())
const tablePeakBytes = peakBytes()
const checking = new Stopwatch()
const { levels, operations } = checking.time(() => verifyIsolation(table, { levels: [level as IsolationLevel], ...limits }))
const [result] = levels
if (result === undefined) throw new Error(`${level} was not checked`)
const figures: GeneratedTransactionsFigures = {
  verdict: result.verdict,
  algorithm: result.algorithm,
  operations,
  table: building.times,
  checking: checking.times,
  tablePeakBytes,
  peakBytes: peakBytes(),
}
console.log(JSON.stringify(figures))

function flush(): void {
  building.time(() => {
    for (const transaction of batch) builder.add(transaction)
  })
  batch = []
}

function peakBytes(): number {
  return resourceUsage().maxRSS * 1024
}

/**
 * Child script: reads a transaction history and checks one isolation level several times, then prints the timings as JSON. The first pass
 * is cold, as a user would experience it; the others are warm. Reading and checking are timed separately.
 */
import { resourceUsage } from 'node:process'
import { type IsolationLevel, readTransactionsFile, verifyIsolation } from 'counterpoint/histories'
import { Stopwatch, type Times } from './stopwatch.ts'

export interface TransactionsFileFigures {
  readonly transactions: number
  readonly operations: number
  /** One entry per pass, as in `reading` and `result`. */
  readonly verdicts: readonly string[]
  readonly algorithm: string
  readonly reading: readonly Times[]
  readonly checking: readonly Times[]
  /** Peak resident memory after the first pass. */
  readonly peakBytes: number
}

const [path = '', level = '', anomalies = 'false', passes = '1'] = process.argv.slice(2)
let peakBytes = 0
const all = Array.from({ length: Number(passes) }, () => {
  const reading = new Stopwatch()
  const checking = new Stopwatch()
  const { table } = reading.time(() => readTransactionsFile(path))
  const options = { levels: [level as IsolationLevel], anomalies: anomalies === 'true', timeMs: 60_000 }
  const result = checking.time(() => verifyIsolation(table, options))
  peakBytes ||= resourceUsage().maxRSS * 1024
  const { verdict = 'none', algorithm = 'none' } = result.levels[0] ?? {}
  return {
    transactions: table.count,
    operations: result.operations,
    verdict,
    algorithm,
    reading: reading.times,
    checking: checking.times,
  }
})
const [first] = all
if (first === undefined) throw new Error('at least one pass is required')
const figures: TransactionsFileFigures = {
  transactions: first.transactions,
  operations: first.operations,
  verdicts: all.map(({ verdict }) => verdict),
  algorithm: first.algorithm,
  reading: all.map(({ reading }) => reading),
  checking: all.map(({ checking }) => checking),
  peakBytes,
}
console.log(JSON.stringify(figures))

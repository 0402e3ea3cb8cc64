/**
 * `npm run bench -- transfers`: the time to check bank transfers whose balances repeat. The peer is the same bank with amounts so varied
 * that nearly every balance is unique.
 */
import { parseArgs } from 'node:util'
import { type IsolationOptions, tableOf, verifyIsolation } from 'counterpoint/histories'
import { simulateTransfers, type TransferOptions } from '../properties/isolation/testing/transfers.ts'
import { printTable } from './table.ts'

const { smoke } = parseArgs({ options: { smoke: { type: 'boolean', default: false } } }).values
const count = smoke ? 20 : 2000
const timeMs = 10_000

const rows: string[][] = []
for (const bug of [undefined, 'lost-update', 'read-skew'] as const)
  for (const options of [{}, { versions: 'real-time' }] as IsolationOptions[]) {
    const repeated = measure({ count, bug }, options)
    const unique = measure({ count, bug, maxAmount: 1e9 }, options)
    const figures = [repeated.seconds.toFixed(2), (repeated.seconds / unique.seconds).toFixed(1)]
    rows.push([bug ?? 'correct', options.versions ?? '-', repeated.verdict, ...figures])
  }
printTable(['store', 'versions', 'verdict', 'seconds', 'time over unique values'], rows)

function measure(bank: TransferOptions, options: IsolationOptions): { readonly verdict: string; readonly seconds: number } {
  const transactions = simulateTransfers(bank)
  const startedMs = performance.now()
  const { levels } = verifyIsolation(tableOf(transactions), { ...options, timeMs })
  return { verdict: levels[0]?.verdict ?? 'unknown', seconds: (performance.now() - startedMs) / 1000 }
}

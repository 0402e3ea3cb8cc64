/**
 * `npm run bench:histories`: checks histories with timeouts, at two sizes, alternating with another checker.
 *
 * `HISTORY_PEER` is the path of that checker. It is run as `HISTORY_PEER FAMILY FILE SECONDS` on the output of `timeout-histories.ts`, and
 * must print its `PeerFigures` as JSON. `--smoke` uses tiny sizes, and an argument selects one family. `--custom` runs the
 * user-written specifications of `histories-custom.ts` instead of the built-in ones; the peer needs its own versions of them.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { runChild } from './child.ts'
import { formatCount, formatMegabytes, printTable } from './table.ts'
import { generateTimeoutHistory, type TimeoutWorkload } from './timeout-histories.ts'

export interface PeerFigures {
  readonly verdict: 'holds' | 'violated' | 'unknown'
  /** CPU seconds for the check, without start-up or reading the file. */
  readonly seconds: number
  readonly peakBytes: number
}

const limitSeconds = 10
const builtInWorkloads: readonly Pick<TimeoutWorkload, 'family' | 'operations' | 'values'>[] = [
  { family: 'reg', operations: 2000, values: 0 },
  { family: 'cas', operations: 2000, values: 5 },
  { family: 'kv', operations: 2000, values: 0 },
  { family: 'queue', operations: 500, values: 0 },
  { family: 'counter', operations: 2000, values: 3 },
  { family: 'set', operations: 2000, values: 20 },
  { family: 'ver', operations: 2000, values: 0 },
]
const customWorkloads: typeof builtInWorkloads = [
  { family: 'config', operations: 1000, values: 0 },
  { family: 'journal', operations: 1000, values: 0 },
  { family: 'seats', operations: 1000, values: 0 },
]

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { smoke: { type: 'boolean', default: false }, custom: { type: 'boolean', default: false } },
})
const workloads = values.custom ? customWorkloads : builtInWorkloads
const peer = process.env['HISTORY_PEER']
const folder = mkdtempSync(join(tmpdir(), 'counterpoint-bench-'))
const rows: string[][] = []
try {
  for (const base of workloads.filter(({ family }) => positionals.length === 0 || positionals.includes(family)))
    for (const operations of values.smoke ? [100] : [base.operations, 10 * base.operations])
      for (const isViolated of values.smoke ? [true] : [false, true])
        rows.push(measure({ ...base, operations, isViolated, clients: 10, timeoutPercent: 5 }))
} finally {
  rmSync(folder, { recursive: true })
}
printTable(['history', 'operations', 'cpu s', 'peak MB', 'peer cpu s', 'peer MB', 'ratio'], rows)
if (peer === undefined) console.log('Skipped the comparison; set HISTORY_PEER to the path of another checker.')

function measure(workload: TimeoutWorkload): string[] {
  const { family, operations, isViolated } = workload
  const title = `${family}, ${isViolated ? 'violated' : 'valid'}`
  process.stderr.write(`${title}, ${operations} operations ...\n`)
  const file = join(folder, 'history.jsonl')
  writeFileSync(file, generateTimeoutHistory(workload))
  const args = [family, file, String(limitSeconds)]
  const ours = runChild<PeerFigures>('histories-timed.ts', args)
  const theirs = peer === undefined ? null : (JSON.parse(execFileSync(peer, args, { encoding: 'utf8' })) as PeerFigures)
  for (const figures of [ours, theirs])
    if (figures?.verdict === (isViolated ? 'holds' : 'violated'))
      throw new Error(
        `${title}, ${operations} operations: ${figures === ours ? 'Counterpoint' : 'the peer'} gave the verdict ${figures.verdict}`,
      )
  const columns = (figures: PeerFigures | null): string[] =>
    figures === null
      ? ['', '']
      : [figures.verdict === 'unknown' ? 'unknown' : figures.seconds.toFixed(3), formatMegabytes(figures.peakBytes)]
  const isComparable = theirs !== null && theirs.verdict !== 'unknown' && ours.verdict !== 'unknown'
  return [
    title,
    formatCount(operations),
    ...columns(ours),
    ...columns(theirs),
    isComparable ? (ours.seconds / theirs.seconds).toFixed(2) : '',
  ]
}

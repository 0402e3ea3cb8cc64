/**
 * `npm run bench -- histories`: checks histories with timeouts, at two sizes, alternating with another checker.
 *
 * `HISTORY_PEER` is the path of that checker. It is run as `HISTORY_PEER FAMILY FILE SECONDS` on the output of `timeout-histories.ts`, and
 * must print its `PeerFigures` as JSON. `--smoke` uses tiny sizes, and an argument selects one family.
 *
 * `--small` measures 2,000 small histories of each family instead, with a built-in and a custom specification, and with and without
 * `index`. The peer is then run as `HISTORY_PEER --small FAMILY FILE` on the output of `small-histories.ts`, and prints the total.
 *
 * `--custom` measures the specifications of `custom-histories.ts`, of which the peer needs its own versions. It is run as
 * `HISTORY_PEER --custom FAMILY FILE PASSES`, collects its garbage only before the first pass, and prints its `PassFigures`.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { runChild } from './child.ts'
import { type CustomShape, customSpecs, generateCustomHistories } from './custom-histories.ts'
import { generateSmallHistories, type SmallFamily, smallFamilies } from './small-histories.ts'
import { geometricMean, median } from './statistics.ts'
import { formatCount, formatMegabytes, printTable } from './table.ts'
import { generateTimeoutHistory, type TimeoutWorkload } from './timeout-histories.ts'

export interface PeerFigures {
  readonly verdict: 'holds' | 'violated' | 'unknown'
  /** CPU seconds for the check, without start-up or reading the file. */
  readonly seconds: number
  readonly peakBytes: number
}

export interface PassFigures {
  /** The verdict on each history of the file. */
  readonly verdicts: readonly string[]
  /** The CPU seconds of each pass over all histories. */
  readonly seconds: readonly number[]
}

const builtInFamilies: readonly Pick<TimeoutWorkload, 'family' | 'operations' | 'values'>[] = [
  { family: 'reg', operations: 2000, values: 0 },
  { family: 'cas', operations: 2000, values: 5 },
  { family: 'outage', operations: 2000, values: 0 },
  { family: 'kv', operations: 2000, values: 0 },
  { family: 'queue', operations: 500, values: 0 },
  { family: 'counter', operations: 2000, values: 3 },
  { family: 'set', operations: 2000, values: 20 },
  { family: 'ver', operations: 2000, values: 0 },
]
const longShape = { histories: 1, operations: 30_000, clients: 5, timeoutPercent: 0 }
const shortShape = { operations: 100, clients: 4, timeoutPercent: 2 }
const customShapes: Readonly<Record<string, CustomShape>> = {
  '30,000 calls, valid': { ...longShape, isStale: false },
  '30,000 calls, violated': { ...longShape, isStale: true },
  '500 of 100 calls, valid': { ...shortShape, histories: 500, isStale: false },
  '100 of 100 calls, violated': { ...shortShape, histories: 100, isStale: true },
}
/** The pass over valid histories that counts as warm. */
const warmPass = 3
const smokeOperations = 100
const limitSeconds = 5

const flag = { type: 'boolean', default: false } as const
const { values, positionals } = parseArgs({ allowPositionals: true, options: { smoke: flag, small: flag, custom: flag } })
const peer = process.env['HISTORY_PEER']
const folder = mkdtempSync(join(tmpdir(), 'counterpoint-bench-'))
const file = join(folder, 'histories.jsonl')
const rows: string[][] = []
const ratios: number[] = []
try {
  if (values.custom) for (const [title, shape] of Object.entries(customShapes)) measureCustom(title, shape)
  else if (values.small) for (const family of smallFamilies.filter(isSelected)) measureSmall(family)
  else for (const workload of listBuiltInWorkloads()) if (isSelected(workload.family)) measure(workload)
} finally {
  rmSync(folder, { recursive: true })
}
const labels = values.small ? ['histories', 'specification', 'index'] : ['history', 'operations', 'timeouts']
if (values.custom) printTable(['cpu ms / peer ms', ...Object.keys(customSpecs).filter(isSelected), 'mean ratio'], rows)
else printTable([...labels, 'cpu s', 'peak MB', 'peer cpu s', 'peer MB', 'ratio'], rows)
if (peer === undefined) console.log('Skipped the comparison; set HISTORY_PEER to the path of another checker.')
if (ratios.length > 0)
  console.log(`Geometric mean of the ratio on the ${ratios.length} workloads that both decide: ${geometricMean(ratios).toFixed(2)}`)

function isSelected(family: string): boolean {
  return positionals.length === 0 || positionals.includes(family)
}

function listBuiltInWorkloads(): TimeoutWorkload[] {
  return builtInFamilies.flatMap((base) =>
    (values.smoke ? [smokeOperations] : [base.operations, 10 * base.operations]).flatMap((operations) =>
      (values.smoke ? [true] : [false, true]).map((isViolated) => ({ ...base, operations, isViolated, clients: 10, timeoutPercent: 5 })),
    ),
  )
}

function measure(workload: TimeoutWorkload): void {
  const { family, operations, timeoutPercent, isViolated } = workload
  const title = `${family}, ${isViolated ? 'violated' : 'valid'}`
  process.stderr.write(`${title}, ${operations} operations ...\n`)
  writeFileSync(file, generateTimeoutHistory(workload))
  const args = [family, file, String(limitSeconds)]
  addRow([title, formatCount(operations), `${timeoutPercent}%`], isViolated, runChild('histories-timed.ts', args), runPeer(args))
}

/**
 * Adds the medians of three processes for each specification, cold and, for valid histories, warm.
 * @throws if the verdicts differ
 */
function measureCustom(title: string, shape: CustomShape): void {
  process.stderr.write(`${title} ...\n`)
  const passes = shape.isStale ? 1 : warmPass
  const runs = Object.keys(customSpecs)
    .filter(isSelected)
    .map((family) => {
      writeFileSync(file, generateCustomHistories(family, values.smoke ? { ...shape, histories: 1, operations: smokeOperations } : shape))
      return Array.from({ length: values.smoke ? 1 : 3 }, () => {
        const args = [family, file, String(passes)]
        const ours = runChild<PassFigures>('histories-custom-timed.ts', args)
        const theirs = runPeer<PassFigures>(['--custom', ...args])
        const expected = theirs?.verdicts ?? ours.verdicts.map((verdict) => (shape.isStale ? verdict : 'holds'))
        if (ours.verdicts.join() !== expected.join()) throw new Error(`${family}, ${title}: the verdicts differ`)
        return [ours, theirs] as const
      })
    })
  for (const pass of new Set([1, passes])) {
    const cells = runs.map((pairs) =>
      [0, 1].map((side) => median(pairs.map((pair) => 1000 * (pair[side]?.seconds[pass - 1] ?? Number.NaN)))),
    )
    const mean = geometricMean(cells.map(([ours = 0, theirs = 0]) => ours / theirs))
    const texts = cells.map((cell) => cell.filter(Number.isFinite).map(formatCount).join(' / '))
    rows.push([pass === 1 ? title : `${title}, warm`, ...texts, peer === undefined ? '' : mean.toFixed(2)])
  }
}

function measureSmall(family: SmallFamily): void {
  process.stderr.write(`${family} ...\n`)
  for (const hasIndex of [true, false]) {
    writeFileSync(file, generateSmallHistories(family, values.smoke ? 10 : 2000, hasIndex))
    const theirs = runPeer(['--small', family, file])
    for (const kind of ['built-in', 'custom'])
      addRow([family, kind, hasIndex ? 'yes' : 'no'], false, runChild('histories-small-timed.ts', [family, file, kind]), theirs)
  }
}

function runPeer<Figures = PeerFigures>(args: readonly string[]): Figures | null {
  return peer === undefined ? null : (JSON.parse(execFileSync(peer, args, { encoding: 'utf8' })) as Figures)
}

/** @throws if either checker gave the wrong verdict */
function addRow(names: readonly string[], isViolated: boolean, ours: PeerFigures, theirs: PeerFigures | null): void {
  for (const figures of [ours, theirs])
    if (figures?.verdict === (isViolated ? 'holds' : 'violated'))
      throw new Error(`${names.join(', ')}: ${figures === ours ? 'Counterpoint' : 'the peer'} gave the verdict ${figures.verdict}`)
  const columns = (figures: PeerFigures | null): string[] =>
    figures === null
      ? ['', '']
      : [figures.verdict === 'unknown' ? 'unknown' : figures.seconds.toFixed(3), formatMegabytes(figures.peakBytes)]
  const isComparable = theirs !== null && theirs.verdict !== 'unknown' && ours.verdict !== 'unknown'
  const ratio = isComparable ? ours.seconds / theirs.seconds : null
  if (ratio !== null) ratios.push(ratio)
  rows.push([...names, ...columns(ours), ...columns(theirs), ratio?.toFixed(2) ?? ''])
}

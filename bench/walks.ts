/**
 * `npm run bench -- walks`: measures how many uniform and PCT walks it takes to find each known bug, as the median over 20 seeds.
 *
 * Arguments such as `raft` or `raft/commit-on-half` select bugs; the other rows of the page stay unchanged. `--bug-depth N` fixes the PCT
 * depth. `--smoke` uses tiny limits and does not write the page.
 */
import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { type CheckOptions, check, type Model, program } from '../checker/index.ts'
import { writeFileAtomically } from '../io/whole-file.ts'
import { models } from '../models/index.ts'
import { median } from './statistics.ts'
import { printTable } from './table.ts'
import { type BugWalks, rowStart, unmeasuredRow, type WalkMeasurement, walksPage, walksRow } from './walks-page.ts'

const { values, positionals } = parseArgs({
  options: {
    smoke: { type: 'boolean', default: false },
    out: { type: 'string', default: 'bench/results/walks.json' },
    'bug-depth': { type: 'string' },
  },
  allowPositionals: true,
})
const { smoke, out } = values
const limits = smoke ? { seeds: 2, walks: 50 } : { seeds: 20, walks: 1_000_000 }
/** The PCT depths to try, in order, until at least half of the seeds find the bug. */
const bugDepths = values['bug-depth'] === undefined ? (smoke ? [3] : [3, 8, 24]) : [Number(values['bug-depth'])]
/** A run that exceeds this time counts as a miss. */
const timeMs = 60_000

const root = resolve(import.meta.dirname, '..')
const page = resolve(root, 'bench/walks.md')
const isSelected = (model: string, bug: string): boolean =>
  positionals.length > 0 ? positionals.includes(model) || positionals.includes(`${model}/${bug}`) : !smoke || model === 'token-ring'
const knownBugs = models.flatMap((model) => Object.keys(model.bugs).map((bug) => ({ model, bug })))
const existingLines = existsSync(page) ? readFileSync(page, 'utf8').split('\n') : []
const bugs: BugWalks[] = []
const rows = new Map(knownBugs.map(({ model, bug }) => [`${model.name}/${bug}`, findExistingRow(model.name, bug)]))
for (const { model, bug } of knownBugs) {
  if (!isSelected(model.name, bug)) continue
  const measured = measure(model, bug)
  bugs.push(measured)
  rows.set(`${model.name}/${bug}`, walksRow(measured))
  // Write the page after each bug, so that an interrupted run loses little.
  if (!smoke) writeFileAtomically(page, walksPage({ ...limits, rows: [...rows.values()] }))
}
const file = resolve(root, out)
mkdirSync(resolve(file, '..'), { recursive: true })
writeFileAtomically(file, `${JSON.stringify({ ...limits, bugs }, null, 2)}\n`)
const cell = ({ median: middle, found, tried }: WalkMeasurement): string => `${middle ?? 'not found'} (${found} of ${tried})`
printTable(
  ['model, bug', 'uniform', 'pct'],
  bugs.map(({ model, bug, random, pct }) => [`${model}, ${bug}`, cell(random), cell(pct)]),
)

function findExistingRow(model: string, bug: string): string {
  return existingLines.find((line) => line.startsWith(rowStart(model, bug))) ?? unmeasuredRow(model, bug)
}

function measure(model: Model, bug: string): BugWalks {
  process.stderr.write(`${model.name}, ${bug} ...\n`)
  const { constants } = program(model, { bugs: [bug] })
  const random = measureWalks(model, bug, { strategy: 'random' })
  const [first = 3, ...others] = bugDepths
  let pct = measureWalks(model, bug, { strategy: 'pct', bugDepth: first })
  for (const bugDepth of others) if (pct.median === null) pct = measureWalks(model, bug, { strategy: 'pct', bugDepth })
  return { model: model.name, bug, constants, random, pct }
}

function measureWalks(model: Model, bug: string, options: Pick<CheckOptions, 'strategy' | 'bugDepth'>): WalkMeasurement {
  const started = performance.now()
  const needed: number[] = []
  const missed = (): number => needed.filter((walks) => !Number.isFinite(walks)).length
  // Once more than half of the seeds have missed, the median exceeds the limit regardless of the rest.
  while (needed.length < limits.seeds && missed() <= limits.seeds / 2) {
    const { violations, walks } = check(model, {
      ...options,
      bugs: [bug],
      seed: needed.length + 1,
      walks: limits.walks,
      timeMs,
      checkPurity: false,
    })
    needed.push(violations.length > 0 && walks !== null ? walks : Number.POSITIVE_INFINITY)
  }
  const middle = missed() > limits.seeds / 2 ? Number.POSITIVE_INFINITY : median(needed)
  return {
    ...(options.bugDepth !== undefined && { bugDepth: options.bugDepth }),
    median: Number.isFinite(middle) ? middle : null,
    found: needed.length - missed(),
    tried: needed.length,
    seconds: (performance.now() - started) / 1000,
  }
}

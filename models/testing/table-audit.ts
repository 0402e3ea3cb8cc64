/**
 * Searches for workloads that break a positive cell of a table. A table checks each cell with a few small workloads, but readers
 * take "holds" to cover every workload of the model, unless a heading or the column's `scope` says otherwise.
 */
import { check, type Model, program, type Variant } from '../../checker/index.ts'
import { sampleValues } from '../../checker/language/constants.ts'
import { planTable } from '../../checker/table-plan.ts'
import { getSearchVerdict } from '../../checker/testing/search-verdict.ts'
import { sortBy, uniqBy } from '../../core/collections.ts'
import { seeded } from '../../core/random.ts'
import { effort } from '../../core/testing/effort.ts'
import { workloadNames } from '../transactions/workloads.ts'
import { sampleClients } from './sample-clients.ts'

type Constants = NonNullable<Variant['constants']>

/** The values to try for each constant; `all` is for flags and choices. */
type Ranges = Readonly<Record<string, 'all' | readonly Constants[string][]>>

interface Workloads {
  /** Every combination is tried. Constants that a row or column heading names, such as a fault, keep their value from the table. */
  readonly ranges: Ranges
  /** How many combinations of cell and workload the ordinary test run samples per table; all by default. */
  readonly sample?: number
}

const workloads: Readonly<Record<string, Workloads>> = {
  'cache-aside': { ranges: { readers: [1, 2, 3], writes: [1, 2] } },
  chubby: { ranges: { clients: [1, 2, 3], isHeld: 'all', deaths: [0, 1] }, sample: 3 },
  'chubby-cache': { ranges: { clients: [1, 2, 3], reads: [2, 4], writes: [1, 3] }, sample: 3 },
  'chubby-cell': { ranges: { candidates: [2, 3], operations: [2, 5], crashes: [0, 1] }, sample: 3 },
  'consumer-offsets': { ranges: { records: [1, 2, 3], resends: [0, 1], crashes: [0, 1, 2] } },
  dynamo: { ranges: { writers: [1, 2, 3], writes: [1, 2], context: 'all', deletes: 'all', readers: [2], reads: [2] }, sample: 3 },
  kafka: { ranges: { brokers: [2, 3], records: [1, 2, 3], crashes: [1, 3] }, sample: 6 },
  'load-balancer': { ranges: { servers: [1, 2, 3], clients: [1, 2, 3], requests: [2, 3] }, sample: 30 },
  partitioning: { ranges: { nodes: [2, 3, 4, 5, 6, 7, 8] } },
  'raft-clients': {
    ranges: { clients: [1, 2], writers: [1, 2], writes: [1, 2], readsEach: [2], retries: [0, 1], crashes: [0, 1] },
    sample: 3,
  },
  'raft-leadership': { ranges: { cuts: [1, 2], maxLog: [0, 1], inFlight: [2, 4], maxTerm: [2, 3] }, sample: 3 },
  'rate-limit': { ranges: { nodes: [1, 2, 3], limit: [1, 2, 3], ticks: [4, 6] } },
  recovery: { ranges: { transactions: [1, 2], pages: [1], crashes: [1, 2] }, sample: 2 },
  replication: {
    ranges: { clients: sampleClients, failovers: [1, 2] },
    sample: 10,
  },
  rpc: { ranges: { requests: [1, 2], retries: [0, 3], drops: [0, 2], restarts: [0, 1] } },
  sqs: { ranges: { messages: [1, 2, 3], workers: [1, 2, 3], resends: [0, 1] } },
  stores: { ranges: { workload: 'all', crossGroup: 'all' } },
  'time-to-live': { ranges: { tiers: [1, 2, 3], ttl: [1, 2, 3], negative: [0, 1, 3] } },
  transactions: { ranges: { workload: workloadNames }, sample: 30 },
}

type Restriction = (constants: Constants) => boolean

const hasOneWriter: Restriction = ({ writers }) => writers === 1
const readsOnlyItems: Restriction = ({ workload }) => workload !== 'phantom' && workload !== 'read-skew-of-rows'
const isWorkload =
  (name: string): Restriction =>
  ({ workload }) =>
    workload === name

/** The workloads that a heading restricts a cell to, by `model/table` or `model/table/column`. */
const headings: Readonly<Record<string, Restriction>> = {
  'dynamo/quorums': hasOneWriter,
  'dynamo/siblingSessions/monotonic writes, with contexts': ({ context }) => context === true,
  'dynamo/versions/what is read, changed and written back is kept': ({ context }) => context === true,
}

/** The workloads within each `scope`, by its text. */
const scopes: Readonly<Record<string, Restriction>> = {
  'without faults': ({ fault }) => fault === 'none',
  'a store with sloppy quorums is assumed to reach stand-ins on both sides': () => true,
  'without deletions': ({ deletes }) => deletes === false,
  'with writers that do not read first': ({ context }) => context === false,
  'with one writer, which reads before each write': (constants) => hasOneWriter(constants) && constants['context'] === true,
  'with one writer; last writer wins loses concurrent writes even without a fault': hasOneWriter,
  'item reads only, no predicate reads': readsOnlyItems,
  'with single-statement increments': ({ workload }) => !String(workload).startsWith('lost-update'),
  'in the crossing-updates workload only': isWorkload('crossing-updates'),
  'in the lost-update workload only': isWorkload('lost-update'),
  'in the write-skew workload only': isWorkload('write-skew'),
}

interface Attempt extends Required<Variant> {
  readonly cell: string
  readonly property: string
}

/** The limits of the exhaustive search of an attempt, and of the random search that follows if it is inconclusive. */
interface Budget {
  readonly maxStates: number
  readonly walks: number
}

export interface TableAudit {
  readonly tried: number
  /** Each broken cell, with the constants that break it. */
  readonly broken: readonly string[]
}

/**
 * Small workloads are searched exhaustively. For the others, a bounded search and random walks can find a violation but not rule one out.
 * @param triesAll whether to try all workloads, not a sample that depends on the seed
 */
export function auditTable(model: Model, table: string, triesAll = false): TableAudit {
  const { ranges, sample = Number.POSITIVE_INFINITY } = lookUp(workloads, model.name, 'workloads')
  const random = seeded(Number(process.env['FUZZ_SEED'] ?? 2026))
  // A table claims nothing about other values of its parameters.
  const varied = Object.entries(ranges).filter(([name]) => !model.tables[table]?.parameters?.includes(name))
  const attempts = listAttempts(model, table, combine(model, Object.fromEntries(varied)))
  const tried = triesAll ? attempts : sortBy(attempts, () => random(2 ** 30)).slice(0, effort(sample))
  const budget = { maxStates: 5000, walks: 150 }
  const broken = tried.filter((attempt) => isViolated(model, attempt, budget))
  return { tried: tried.length, broken: broken.map(({ cell, constants }) => `${cell}: ${JSON.stringify(constants)}`) }
}

function listAttempts(model: Model, table: string, combinations: readonly Constants[]): Attempt[] {
  const { cells, table: declared } = planTable(model, table)
  const positive = cells.filter(({ expected, labels }) => expected === labels.holds)
  const attempts = positive.flatMap(({ row, column, property, checks }) => {
    const scope = declared.columns[column]?.scope
    const restrictions = [
      headings[`${model.name}/${table}`],
      headings[`${model.name}/${table}/${column}`],
      scope === undefined ? undefined : lookUp(scopes, scope, 'scopes'),
    ]
    return checks.flatMap(({ variant: { constants: ofTable, bugs } }) =>
      combinations.flatMap((workload): Attempt[] => {
        const { constants, properties } = program(model, { constants: { ...ofTable, ...workload }, bugs })
        const applies = properties.has(property) && restrictions.every((isWithin) => isWithin?.(constants) ?? true)
        return applies ? [{ cell: `${row}, ${column}`, property, constants, bugs }] : []
      }),
    )
  })
  return uniqBy(attempts, ({ property, constants, bugs }) => JSON.stringify([property, constants, bugs]))
}

function isViolated(model: Model, { property, constants, bugs }: Attempt, { maxStates, walks }: Budget): boolean {
  const options = { constants, bugs, properties: [property], checkPurity: false }
  const verdict = getSearchVerdict(check(model, { ...options, maxStates }))
  if (verdict !== 'inconclusive') return verdict === 'violated'
  return check(model, { ...options, strategy: 'random', walks, maxDepth: 150 }).verdict === 'violated'
}

function combine(model: Model, ranges: Ranges): Constants[] {
  return Object.entries(ranges).reduce<Constants[]>(
    (combinations, [name, range]) => {
      const values = range === 'all' ? sampleValues(lookUp(model.constants, name, 'constants')) : range
      return combinations.flatMap((combination) => values.map((value) => ({ ...combination, [name]: value })))
    },
    [{}],
  )
}

function lookUp<T>(entries: Readonly<Record<string, T>>, key: string, what: string): T {
  const entry = entries[key]
  if (entry === undefined) throw new Error(`models/testing/table-audit.ts has no entry "${key}" in its ${what}`)
  return entry
}

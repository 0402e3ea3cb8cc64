/**
 * Compares the reported anomalies with the brute-force reference (testing/reference.ts). Every reported anomaly must exist, and every
 * existing one must be reported, subject to these rules (see inference.ts and cycle-anomalies.ts):
 *
 * - Cycles use only direct dependencies that hold under every version order. A violation that needs a case split has no anomaly name.
 * - A cycle class may be omitted only if a stronger one is reported that needs no more session or real-time order.
 * - Patterns such as write skew may be omitted if dirty writes interleave a transaction's appends.
 * - G1b applies to the last element of a list. An intermediate version followed by the reader's own, an aborted or an unwritten element is
 *   reported as G0, G1a or a thin-air read.
 * - If list reads contradict each other, their appenders or their reader, only that contradiction must be reported.
 *
 * For a deeper run: FUZZ_SEED=7 EFFORT=50 npx vitest run properties/isolation/anomalies.reference.test.ts
 */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import { withExamples } from '../../core/testing/examples.ts'
import type { Anomaly, AnomalyName } from './anomaly.ts'
import { type EdgeKind, rt, rw, so, wr, ww } from './edge.ts'
import { forbids } from './forbids.ts'
import { isolationLevels, meaningOf } from './lattice.ts'
import type { IsolationResult } from './result.ts'
import { tableOf } from './table/table-builder.ts'
import type { Transaction } from './table/transaction.ts'
import { transactionsArb } from './testing/generate.ts'
import { referenceAnomalies, referenceLevels } from './testing/reference.ts'
import { type Kind, nameOfCycle, namesOfCycles } from './testing/reference-anomalies.ts'
import { observe } from './testing/reference-observations.ts'
import { relationsOfKinds, type SharedDependency, sharedDependencies } from './testing/shared-dependencies.ts'
import { parseTransactions } from './testing/written-transactions.ts'
import { decideIsolation } from './verify-isolation.ts'

const runs = effort(500)
const seed = Number(process.env['FUZZ_SEED'] ?? 2026)

const classes = ['G0', 'G1c', 'G-single', 'G-nonadjacent', 'G2-item'] as const
const variants = ['', '-session', '-realtime'] as const
const cycleNames: readonly AnomalyName[] = classes.flatMap((name) => variants.map((variant) => `${name}${variant}` as const))
const plainPatterns = ['fractured-read', 'long-fork', 'write-skew'] as const
const patternNames: readonly AnomalyName[] = plainPatterns.flatMap((name) => variants.map((variant) => `${name}${variant}` as const))
/** Anomalies of individual reads and writes, which must always be reported. */
const plainNames: readonly AnomalyName[] = [
  'G1a',
  'internal',
  'future-read',
  'thin-air-read',
  'duplicate-elements',
  'incompatible-order',
  'non-repeatable-read',
  'changed-prefix',
]
const otherNames: readonly AnomalyName[] = ['G1b', 'dirty-update', 'cyclic-versions', 'lost-update']
/** Anomalies that leave the version order or the write-read relation ill-defined. */
const contradictions: readonly AnomalyName[] = ['incompatible-order', 'cyclic-versions', 'duplicate-elements', 'future-read']

const kindNames: Readonly<Record<EdgeKind, Kind>> = { [ww]: 'ww', [wr]: 'wr', [rw]: 'rw', [so]: 'so', [rt]: 'rt' }

/** Anomalies that random histories rarely contain. Generated histories never use the keys p and q. */
const rare = [
  's1: a p 1, a q 1\n s2: a p 2, a q 2\n s3: r p [1 2], r q [2 1]',
  's1: a p 2\n s1: a p 1\n s2: r p [1 2]',
  's1 0-1: a p 1\n s2 2-3: a p 2\n s3 4-5: r p [2 1]',
  's1: w p 1, r q 1\n s2: w q 1, r p 1',
  's1: r p 1\n s1: w p 1',
  's1 0-1: r p 1\n s2 2-3: w p 1',
  's1: w p 1, r q nil\n s1: w r 1\n s2: w q 1, r r nil\n s2: r p nil',
  's1: w p 1\n s2: w q 1\n s3: r p 1, r q nil\n s4: r p nil, r q 1',
  's1: w p 1\n s1: r q nil\n s2: w q 1\n s2: r p nil',
  's1: w p 1\n s2: w q 1\n s3: r p 1\n s3: r q nil\n s4: r p nil, r q 1',
  's1: w p 1\n s2: w q 1\n s3: r p 1\n s3: r q nil\n s4: r q 1\n s4: r p nil',
  's1: w p 1, w q 1\n s2: r p 1\n s2: r q nil',
  's1: w p 1, w q 1\n s2: r p 1, r q nil',
  's1 aborted: a p 1\n s2: a p 2\n s3: r p [1 2]',
  's1: r p 1, w p 1',
  's1: a p 1\n s2: r p [1 1]',
  's1: a p 1, a p 2\n s2: r p [2 1]',
  's1: a p 1\n s2: a p 2\n s3: r p [1 2]\n s4: r p [2 1]',
  's1: w p 1, w p 2\n s2: r p 1',
  's1: r p nil, w q 1\n s2: r q nil, w p 1',
  's1 0-9: w p 1, w q 1\n s2 1-2: r p 1\n s3 3-4: r q nil',
  's1 0-9: w p 1\n s2 0-9: w q 1\n s3 1-2: r p 1\n s4 3-4: r q nil\n s5 0-9: r p nil, r q 1',
  's1 0-9: r p nil, w q 1\n s2 1-2: w p 1\n s3 3-4: r q nil',
  's1: w p 1, r p nil',
  's1: a p 1\n s2: r p [], a p 2, r p [1 2]',
].map(parseTransactions)

/** Merges one of the templates into the transactions of an unrelated random history. Transactions without times span the whole history. */
const mergeWithNoise = (templates: readonly Transaction[][]): fc.Arbitrary<Transaction[]> =>
  fc
    .record({
      template: fc.constantFrom(...templates),
      noise: transactionsArb({ kind: 'mixed', transactionsMax: 6, faults: true, ordersMax: 40 }),
      cut: fc.nat(4),
    })
    .map(({ template, noise, cut }): Transaction[] =>
      [
        ...template.map((transaction, i): Transaction => {
          const steps = noise[i]?.steps ?? []
          return { ...transaction, steps: [...steps.slice(0, cut), ...transaction.steps, ...steps.slice(cut)] }
        }),
        ...noise.slice(template.length),
      ].map((transaction) =>
        transaction.began === null ? { ...transaction, began: 0, ended: transaction.status === 'unknown' ? null : 99 } : transaction,
      ),
    )

const withRare = mergeWithNoise(rare)
/** Fixed histories with each rare anomaly. There are more than the five required, since noise can hide a cycle behind a stronger one. */
const examples = rare.flatMap((template) => fc.sample(fc.tuple(mergeWithNoise([template])), { seed: 1, numRuns: 8 }))

const found = new Map<AnomalyName, number>()

describe('reported anomalies', () => {
  it.each([
    ['lists', transactionsArb({ kind: 'list', transactionsMax: 6, faults: true }), 2],
    ['registers', transactionsArb({ kind: 'register', transactionsMax: 6, faults: true }), 1],
    ['mixed keys', transactionsArb({ kind: 'mixed', transactionsMax: 6, faults: true }), 1],
    ['mixed keys with a rare anomaly', withRare, 1],
  ] as const)('match the reference for %s', (_, arbitrary, share) => {
    fc.assert(
      fc.property(arbitrary, (transactions) => {
        const result = decideIsolation(tableOf(transactions), { anomalies: true })
        const names = new Set(result.anomalies.map(({ name }) => name))
        for (const name of names) found.set(name, (found.get(name) ?? 0) + 1)
        const shared = sharedDependencies(transactions)
        expectTrueCycles(result, shared)
        expectCycles(names, transactions, shared)
        expectOthers(names, transactions, shared)
        expectViolations(result, transactions)
      }),
      withExamples(runs * share, arbitrary === withRare ? examples : []),
    )
  })

  it.each(['sequential', 'real-time', 'linearizable'] as const)('are sound when registers are assumed to be %s', (versions) => {
    let more = 0
    fc.assert(
      fc.property(transactionsArb({ kind: 'register', transactionsMax: 6 }), (transactions) => {
        const result = decideIsolation(tableOf(transactions), { anomalies: true, versions })
        const shared = sharedDependencies(transactions, versions)
        expectTrueCycles(result, shared)
        expectCycles(new Set(result.anomalies.map(({ name }) => name)), transactions, shared)
        if (shared.length > sharedDependencies(transactions).length && result.anomalies.some(({ cycle }) => cycle)) more++
      }),
      { numRuns: Math.ceil(runs / 2), seed },
    )
    expect(more).toBeGreaterThan(runs / 100)
  })

  it('cover every anomaly name in the preceding runs', () => {
    const all = [...cycleNames, ...patternNames, ...plainNames, ...otherNames]
    expect(all.filter((name) => (found.get(name) ?? 0) < 5)).toEqual([])
    expect([...found.keys()].filter((name) => !all.includes(name))).toEqual([])
  })
})

/** Asserts that each cycle's edges hold under every version order, and that the cycle matches its class or pattern. */
function expectTrueCycles({ anomalies, table }: IsolationResult, shared: readonly SharedDependency[]): void {
  // With future reads or duplicate elements, it is ambiguous which version a read observed.
  const isDisputed = anomalies.some(({ name }) => name === 'future-read' || name === 'duplicate-elements')
  for (const { name, transactions, cycle } of anomalies) {
    if (cycle === undefined) continue
    expect(cycle.map(({ transaction }) => transaction)).toEqual(transactions)
    expect(new Set(transactions).size).toBe(transactions.length)
    const edges = cycle.map(({ transaction, kind, key }, i) => ({
      from: transaction,
      to: transactions[(i + 1) % transactions.length] as number,
      kind: kindNames[kind],
      key: key === -1 ? null : JSON.stringify(table.keys[key]),
    }))
    if (!isDisputed) for (const edge of edges) expect(shared.map(({ isDirect: _, ...rest }) => rest)).toContainEqual(edge)
    if (patternNames.includes(name)) expect(isPattern(name, edges)).toBe(true)
    else expect(nameOfCycle(edges.map(({ kind }) => kind))).toBe(name)
  }
}

function expectCycles(names: ReadonlySet<AnomalyName>, transactions: readonly Transaction[], shared: readonly SharedDependency[]): void {
  if (contradictions.some((name) => names.has(name))) return
  const size = transactions.length
  const all = namesOfCycles(relationsOfKinds(size, shared))
  expect(cycleNames.filter((name) => names.has(name) && !all.has(name))).toEqual([])
  // If a reader's own write precedes the one that it missed, the cycle may be reported through that ww edge, in a stronger class.
  const followsOwnWrite = ({ kind, from, to, key }: SharedDependency): boolean =>
    kind === 'rw' && shared.some((other) => other.kind === 'ww' && other.from === from && other.to === to && other.key === key)
  const required = namesOfCycles(
    relationsOfKinds(
      size,
      shared.filter((edge) => !followsOwnWrite(edge)),
    ),
  )
  expect((['G0', 'G1c', 'G-single'] as const).filter((name) => required.has(name) && !names.has(name))).toEqual([])
  const direct = namesOfCycles(
    relationsOfKinds(
      size,
      shared.filter(({ isDirect }) => isDirect),
    ),
  )
  for (const name of direct) if (!names.has(name)) expect(stronger(name).filter((other) => names.has(other))).not.toEqual([])
}

/** Returns the other cycle names whose class is at least as strong and which need no more session or real-time order. */
function stronger(name: AnomalyName): AnomalyName[] {
  const at = cycleNames.indexOf(name)
  return cycleNames.filter((_, other) => other !== at && Math.floor(other / 3) <= Math.floor(at / 3) && other % 3 <= at % 3)
}

function expectOthers(names: ReadonlySet<AnomalyName>, transactions: readonly Transaction[], shared: readonly SharedDependency[]): void {
  const expected = observe(transactions).anomalies
  for (const name of plainNames) expect([name, names.has(name)]).toEqual([name, expected.has(name)])
  const isClear = !contradictions.some((name) => names.has(name))
  const { possible } = referenceAnomalies(transactions)
  for (const name of otherNames) if (names.has(name)) expect([...possible]).toContain(name)
  for (const name of otherNames) {
    if (!expected.has(name) || names.has(name) || !isClear) continue
    // Lost updates use only the first read of a key, and G1b applies only to the last element of a list.
    const instead: readonly AnomalyName[] =
      name === 'lost-update' ? ['non-repeatable-read'] : name === 'G1b' ? ['G0', 'G1a', 'thin-air-read'] : []
    expect(instead.filter((other) => names.has(other))).not.toEqual([])
  }
  if (!isClear) return
  const direct = shared.filter(({ isDirect }) => isDirect)
  // G1b and G0 can hide a pattern, because only a transaction's final write to a key has a position in the version order.
  if (!expected.has('G1b') && !names.has('G0'))
    for (const name of patternNames) if (hasPattern(name, direct)) expect([...names]).toContain(name)
  // Inference also reports fractured reads whose missed write is not the next version.
  for (const name of patternNames)
    if (names.has(name) && name !== 'fractured-read') expect([name, hasPattern(name, shared, true)]).toEqual([name, true])
}

/** Asserts that the reference finds a level violated whenever a reported anomaly rules it out. */
function expectViolations({ anomalies, facts }: IsolationResult, transactions: readonly Transaction[]): void {
  const levels = referenceLevels(transactions)
  const isReadOnly = (transaction: number): boolean => !facts.writer.includes(transaction)
  const contradicted = isolationLevels.flatMap((level) =>
    anomalies.flatMap((anomaly: Anomaly) =>
      levels[level] && forbids(meaningOf(level), anomaly, isReadOnly) ? [`${anomaly.name} against ${level}`] : [],
    ),
  )
  expect(contradicted).toEqual([])
}

type Edge = Omit<SharedDependency, 'isDirect'>

/** The edge kinds of each pattern. A dot marks a point at which session or real-time edges may follow. */
const forms: Readonly<Record<(typeof plainPatterns)[number], string>> = {
  'fractured-read': 'rw wr.',
  'long-fork': 'rw wr. rw wr.',
  'write-skew': 'rw. rw.',
}

function isPattern(name: AnomalyName, cycle: readonly Edge[]): boolean {
  const [plain, variant] = partsOf(name)
  const orders = variant === '-realtime' ? ' (so|rt)' : ' so'
  const form = new RegExp(`^${forms[plain].replaceAll('.', variant === '' ? '' : `(${orders})*`)}$`)
  // Try every rotation, since the cycle may start at either rw edge.
  return cycle.some((_, start) => {
    const turned = [...cycle.slice(start), ...cycle.slice(0, start)]
    const kinds = turned.map(({ kind }) => kind)
    if (!form.test(kinds.join(' ')) || !kinds.some((kind) => kind === required[variant])) return false
    const [a, b, c, d] = turned.filter(({ kind }) => kind !== 'so' && kind !== 'rt')
    return plain === 'long-fork' ? a?.key === b?.key && c?.key === d?.key && a?.key !== c?.key : a?.key !== b?.key
  })
}

const required: Readonly<Record<(typeof variants)[number], Kind>> = { '': 'rw', '-session': 'so', '-realtime': 'rt' }

function partsOf(name: AnomalyName): [(typeof plainPatterns)[number], (typeof variants)[number]] {
  const plain = plainPatterns.find((one) => name.startsWith(one)) ?? 'write-skew'
  return [plain, variants.find((one) => name === `${plain}${one}`) ?? '']
}

/**
 * Returns whether the edges contain a pattern. Session and real-time order are transitive, so one such edge per gap usually suffices.
 * @param allowsTwoEdges whether a session edge may precede it. A transaction that never ends has session edges, but none in real time.
 */
function hasPattern(name: AnomalyName, edges: readonly Edge[], allowsTwoEdges = false): boolean {
  const [plain, variant] = partsOf(name)
  const allowed: readonly Kind[] = variant === '' ? [] : variant === '-session' ? ['so'] : ['so', 'rt']
  const form = forms[plain].split(' ')
  /** @param at the number of pattern edges matched so far */
  const extend = (path: readonly Edge[], at: number): boolean => {
    const last = path.at(-1)
    if (last && last.to === path[0]?.from)
      return at === form.length && new Set(path.map(({ from }) => from)).size === path.length && isPattern(name, path)
    if (path.length > (allowsTwoEdges ? 3 : 2) * form.length) return false
    const kinds: readonly Kind[] = [
      ...(at < form.length ? [form[at]?.replace('.', '') as Kind] : []),
      ...(form[at - 1]?.endsWith('.') && last?.kind !== 'so' && last?.kind !== 'rt' ? allowed : []),
      ...(allowsTwoEdges && last?.kind === 'so' ? allowed.filter((kind) => kind === 'rt') : []),
    ]
    return edges.some(
      (edge) =>
        (last === undefined || edge.from === last.to) &&
        kinds.includes(edge.kind) &&
        extend([...path, edge], edge.kind === 'so' || edge.kind === 'rt' ? at : at + 1),
    )
  }
  return extend([], 0)
}

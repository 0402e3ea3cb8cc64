/**
 * The names, descriptions and implications of the isolation levels. Level A implies B if every history that satisfies A also satisfies B
 * with the same version order, by the definitions in level.ts.
 */
import { memoize } from '../../core/collections.ts'
import { type IsolationLevel, type LevelBase, type LevelMeaning, type LevelOrder, levelBases } from './level.ts'

/**
 * Every variant of every level, with implied levels before those that imply them. The variants of repeatable read precede their equivalent
 * variants of serializable.
 */
export const isolationLevels: readonly IsolationLevel[] = levelBases.flatMap((base) =>
  (['none', 'session', 'real-time'] as const).flatMap((order) => levelNamed(base, order) ?? []),
)

const meanings: ReadonlyMap<IsolationLevel, LevelMeaning> = new Map(
  levelBases.flatMap((base) =>
    (['none', 'session', 'real-time'] as const).flatMap((order) => {
      const level = levelNamed(base, order)
      return level === null ? [] : [[level, { base, order }] as const]
    }),
  ),
)

/** Splits a level into its base level and the client order that it adds. */
export function meaningOf(level: IsolationLevel): LevelMeaning {
  return meanings.get(level) as LevelMeaning
}

/**
 * Returns the name of a level's variant, or null if it coincides with another variant. Item cut isolation concerns single transactions and
 * has no variants, and causal consistency already includes session order.
 */
export function levelNamed(base: LevelBase, order: LevelOrder): IsolationLevel | null {
  if (order === 'none') return base
  if (base === 'item-cut-isolation' || (base === 'causal' && order === 'session')) return null
  if (order === 'session') return `strong-session-${base as Exclude<typeof base, 'causal'>}`
  return base === 'serializable' ? 'strict-serializable' : `strong-${base}`
}

/** Returns a one-line description of a level's guarantee, with its source. */
export function describeIsolationLevel(level: IsolationLevel): string {
  const { base, order } = meaningOf(level)
  const { promise, source } = descriptions[base]
  return `${promise}${orderSuffixes[order]} (${source})`
}

/**
 * Parses a level's name or a common alias (`PL-3`, `SI`, `strong-session-SI`, `snapshot`), or returns null. Ignores case, and accepts
 * spaces or underscores for hyphens.
 *
 * @example
 * isolationLevelOf('strong session SI') // 'strong-session-snapshot-isolation'
 */
export function isolationLevelOf(name: string): IsolationLevel | null {
  const plain = name
    .trim()
    .toLowerCase()
    .replace(/[\s_]+/g, '-')
  const alias = aliases.get(plain)
  if (alias !== undefined) return alias
  for (const [prefix, order] of prefixes) {
    if (!plain.startsWith(prefix)) continue
    const rest = plain.slice(prefix.length)
    const base = levelBases.find((each) => each === (aliases.get(rest) ?? rest))
    if (base !== undefined) return levelNamed(base, order) ?? base
  }
  return null
}

/**
 * Returns whether every history that satisfies `stronger` also satisfies `weaker`, provided that it has no predicate reads.
 *
 * @example
 * implies('serializable', 'snapshot-isolation') // true
 */
export function implies(stronger: IsolationLevel, weaker: IsolationLevel): boolean {
  return meanings.has(stronger) && implied(stronger).has(weaker)
}

type LevelImplication = (stronger: IsolationLevel, weaker: IsolationLevel) => boolean

/** Like `implies`, for histories with scans. Repeatable read then implies only the levels that allow phantoms too. */
export function impliesWithScans(stronger: IsolationLevel, weaker: IsolationLevel): boolean {
  const allowPhantoms: readonly LevelBase[] = ['repeatable-read', 'item-cut-isolation', 'read-committed', 'read-uncommitted']
  return implies(stronger, weaker) && (meaningOf(stronger).base !== 'repeatable-read' || allowPhantoms.includes(meaningOf(weaker).base))
}

/** Returns the maximal levels under implication. Among equivalent levels, keeps the last in `isolationLevels`. */
export function strongest(levels: readonly IsolationLevel[], implication: LevelImplication = implies): IsolationLevel[] {
  const ordered = isolationLevels.filter((level) => levels.includes(level))
  return ordered.filter((level, i) => !ordered.some((other, j) => implication(other, level) && (j > i || !implication(level, other))))
}

/** Returns the minimal levels under implication. Among equivalent levels, keeps the first in `isolationLevels`. */
export function weakest(levels: readonly IsolationLevel[], implication: LevelImplication = implies): IsolationLevel[] {
  const ordered = isolationLevels.filter((level) => levels.includes(level))
  return ordered.filter((level, i) => !ordered.some((other, j) => implication(level, other) && (j < i || !implication(other, level))))
}

/** Returns the strongest levels that hold, and the weakest that are violated. */
export function extremeLevels(
  results: readonly { readonly level: IsolationLevel; readonly verdict: string }[],
  implication: LevelImplication = implies,
): { readonly strongest: IsolationLevel[]; readonly weakest: IsolationLevel[] } {
  const levelsWith = (verdict: string): IsolationLevel[] => results.filter((one) => one.verdict === verdict).map(({ level }) => level)
  return { strongest: strongest(levelsWith('holds'), implication), weakest: weakest(levelsWith('violated'), implication) }
}

/**
 * Implications [stronger, weaker] that hold between variants with the same order O, in the notation of level.ts. Each comment shows why a
 * cycle that the weaker level forbids is also forbidden by the stronger. If the weaker level requires read committed or internal
 * consistency, so does the stronger.
 */
const sameOrderImplications: readonly (readonly [LevelBase, LevelBase])[] = [
  // D contains WW ∪ O, and read committed also forbids the non-cycle anomalies that read uncommitted forbids.
  ['read-committed', 'read-uncommitted'],
  // The definition of monotonic atomic view includes read committed.
  ['monotonic-atomic-view', 'read-committed'],
  // If T reads from S and then reads a version that S overwrote, then S WR T RW S.
  ['read-atomic', 'monotonic-atomic-view'],
  // Both (WR ∪ O) ; RW and D are contained in the relation that must be acyclic.
  ['prefix', 'read-atomic'],
  // (WR ∪ O) ; RW is within D+ ; RW, and D+ must be irreflexive.
  ['parallel-snapshot-isolation', 'read-atomic'],
  // In S (WR ∪ O) T RW S, S writes, so at most one of the two is read-only.
  ['update-serializable', 'read-atomic'],
  // (WR ∪ O) ; RW? and WW are within D ; RW?.
  ['snapshot-isolation', 'prefix'],
  // A cycle of D+ ; RW? is one of D ; RW?.
  ['snapshot-isolation', 'parallel-snapshot-isolation'],
  // A cycle of D ; RW?, or one among a subset of the transactions, is a cycle of D ∪ RW.
  ['serializable', 'snapshot-isolation'],
  ['serializable', 'update-serializable'],
  // The two are equivalent for histories without predicate reads.
  ['serializable', 'repeatable-read'],
  ['repeatable-read', 'serializable'],
]

/** Implications [stronger, weaker] that hold only for specific variants. */
const variantImplications: readonly (readonly [IsolationLevel, IsolationLevel])[] = [
  // If T reads x from both V and W, with V ≪ W, then W WR T RW W.
  ['read-atomic', 'item-cut-isolation'],
  // If O includes session order, H ; RW is a path of WR ∪ O followed by one step of (WR ∪ O) ; RW.
  ['strong-session-prefix', 'causal'],
  ['strong-prefix', 'strong-causal'],
  // H and H ∪ WW are within D+.
  ['strong-session-parallel-snapshot-isolation', 'causal'],
  ['strong-parallel-snapshot-isolation', 'strong-causal'],
  // WR ∪ O is within H, and D within H ∪ WW. Nothing without session order implies causal.
  ['causal', 'strong-session-read-atomic'],
  ['strong-causal', 'strong-read-atomic'],
  // If O is empty, every D edge leaves a writer, so only the last transaction in a cycle of D+ ; RW? can be read-only. With session order,
  // several can be: W WR R, R O R', R' RW W.
  ['update-serializable', 'parallel-snapshot-isolation'],
]

const implied = memoize((level: IsolationLevel): ReadonlySet<IsolationLevel> => {
  const found = new Set([level])
  // Set iteration also visits elements added during the loop.
  for (const each of found) for (const next of directlyImplied(each)) found.add(next)
  return found
})

function directlyImplied(level: IsolationLevel): IsolationLevel[] {
  const { base, order } = meaningOf(level)
  // A variant implies those with less order: real-time implies session, and both imply the plain level.
  const lessOrder: readonly LevelOrder[] = order === 'real-time' ? ['session', 'none'] : ['none']
  return [
    ...lessOrder.flatMap((less) => levelNamed(base, less) ?? []),
    ...sameOrderImplications.flatMap(([stronger, weaker]) => (stronger === base ? (levelNamed(weaker, order) ?? []) : [])),
    ...variantImplications.flatMap(([stronger, weaker]) => (stronger === level ? [weaker] : [])),
  ]
}

const orderSuffixes: Readonly<Record<LevelOrder, string>> = {
  none: '',
  session: '; respects session order',
  'real-time': '; respects real-time and session order',
}

const descriptions: Readonly<Record<LevelBase, { readonly promise: string; readonly source: string }>> = {
  'read-uncommitted': { promise: 'no cycle of write-write dependencies (G0)', source: 'Adya 1999, PL-1' },
  'read-committed': {
    promise: 'reads return only committed, final writes, and write-write and write-read dependencies form no cycle (G1)',
    source: 'Adya 1999, PL-2',
  },
  'monotonic-atomic-view': {
    promise: 'after a transaction sees one write of another, it sees all of them',
    source: 'Bailis et al. 2013',
  },
  'item-cut-isolation': { promise: 'a transaction that reads a key twice sees the same version', source: 'Bailis et al. 2013' },
  'read-atomic': { promise: 'a transaction sees either all writes of another one or none', source: 'Cerone et al. 2015' },
  causal: { promise: 'a transaction also sees everything that causally precedes what it sees', source: 'Cerone et al. 2015' },
  prefix: { promise: 'every transaction reads from a prefix of one global commit order', source: 'Cerone et al. 2015' },
  'parallel-snapshot-isolation': {
    promise: 'transactions read from causal snapshots and lose no updates, but may see commits in different orders',
    source: 'Sovran et al. 2011',
  },
  'snapshot-isolation': {
    promise: 'every transaction reads from one snapshot, and overwrites nothing that was committed after it',
    source: 'Cerone and Gotsman 2016',
  },
  'update-serializable': {
    promise: 'the update transactions are serializable together with any single read-only transaction',
    source: 'Adya 1999, PL-3U',
  },
  'repeatable-read': {
    promise: 'serializable, except that phantoms (predicate anti-dependencies) are allowed',
    source: 'Adya 1999, PL-2.99',
  },
  serializable: { promise: 'the result is equivalent to some serial order of the transactions', source: 'Adya 1999, PL-3' },
}

/** Variant prefixes. A prefix must be listed before any shorter one that it starts with. */
const prefixes: readonly (readonly [string, LevelOrder])[] = [
  ['strong-session-', 'session'],
  ['strong-strict-', 'real-time'],
  ['strong-', 'real-time'],
  ['session-', 'session'],
  ['strict-', 'real-time'],
  ['', 'none'],
]

/** Aliases of levels. An alias of a base level may also follow any of the `prefixes`. */
const aliases: ReadonlyMap<string, IsolationLevel> = new Map([
  ['pl-1', 'read-uncommitted'],
  ['ru', 'read-uncommitted'],
  ['pl-2', 'read-committed'],
  ['rc', 'read-committed'],
  ['mav', 'monotonic-atomic-view'],
  ['i-ci', 'item-cut-isolation'],
  ['cut-isolation', 'item-cut-isolation'],
  ['item-cut', 'item-cut-isolation'],
  ['ra', 'read-atomic'],
  ['atomic-read', 'read-atomic'],
  ['tcc', 'causal'],
  ['cc', 'causal'],
  ['causal-consistency', 'causal'],
  ['transactional-causal-consistency', 'causal'],
  ['pc', 'prefix'],
  ['prefix-consistency', 'prefix'],
  ['consistent-prefix', 'prefix'],
  ['psi', 'parallel-snapshot-isolation'],
  ['parallel-si', 'parallel-snapshot-isolation'],
  ['parallel-snapshot', 'parallel-snapshot-isolation'],
  // Adya, section 4.1: no G1 and no G-single, which is irreflexive(D+ ; RW?).
  ['pl-2+', 'parallel-snapshot-isolation'],
  ['consistent-view', 'parallel-snapshot-isolation'],
  ['si', 'snapshot-isolation'],
  ['pl-si', 'snapshot-isolation'],
  ['snapshot', 'snapshot-isolation'],
  ['gsi', 'snapshot-isolation'],
  ['generalized-snapshot-isolation', 'snapshot-isolation'],
  // Elnikety et al., SRDS 2005: a snapshot includes the client's earlier commits.
  ['pcsi', 'strong-session-snapshot-isolation'],
  ['pl-3u', 'update-serializable'],
  ['update-serializability', 'update-serializable'],
  ['pl-2.99', 'repeatable-read'],
  ['rr', 'repeatable-read'],
  ['pl-3', 'serializable'],
  ['ser', 'serializable'],
  ['serializability', 'serializable'],
  ['pl-ss', 'strict-serializable'],
  ['sser', 'strict-serializable'],
  ['strict-serializability', 'strict-serializable'],
  ['linearizable-transactions', 'strict-serializable'],
])

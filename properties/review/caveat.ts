/** The caveats that a review attaches to a verdict, and how those of a sample of histories combine. */
import { uniqBy } from '../../core/collections.ts'

/**
 * The kinds of caveat that another history of a sample can refute: one run may lose every write to a partition, but a sample in which all do
 * has tested nothing. Any other caveat of one history applies to the whole sample.
 */
const refutableKinds = ['no-reads', 'no-updates', 'echoed-results', 'uncompared-reads'] as const

export type CaveatKind =
  | (typeof refutableKinds)[number]
  | 'ignored-results'
  | 'ignored-input'
  | 'omitted-failures'
  | 'missing-partition'
  | 'deleted-as-initial'
  | 'returned-refusal'
  | 'reordering'
  | 'tolerated-anomaly'

/** A statement that qualifies a verdict. Public results have only its text, as a warning. */
export interface Caveat {
  readonly kind: CaveatKind
  /** The key that distinguishes caveats of one kind, such as the name of an operation. Their texts may also differ in counts and examples. */
  readonly subject?: string
  readonly text: string
}

/** The caveats of one history or of a sample, as JSON data. */
export interface CaveatSet {
  readonly caveats: readonly Caveat[]
  /** The kinds that some history has refuted, as a successful read refutes `no-reads`. */
  readonly refuted: readonly CaveatKind[]
}

export const noCaveats: CaveatSet = { caveats: [], refuted: [] }

/** Returns the caveats of two samples together. Which ones remain does not depend on the order in which samples are merged. */
export function mergeCaveatSets(one: CaveatSet, other: CaveatSet): CaveatSet {
  const refuted = [...new Set([...one.refuted, ...other.refuted])]
  const caveats = [...one.caveats, ...other.caveats].filter(({ kind }) => !refuted.includes(kind))
  return { caveats: uniqBy(caveats, ({ kind, subject }) => `${kind} ${subject}`), refuted }
}

/** Returns whether a later history of a sample may still remove the caveat. */
export function isRefutable({ kind }: Caveat): boolean {
  return refutableKinds.some((refutable) => refutable === kind)
}

/** Returns the text of the caveat that nothing was tested, or null if there is none. A test must not pass with it. */
export function findVacuity(caveats: readonly Caveat[]): string | null {
  return caveats.find(({ kind }) => kind === 'no-reads' || kind === 'no-updates')?.text ?? null
}

/** Returns whether a generated workload has tested nothing. Unlike a user's history, it is also vacuous if it has tried no update. */
export function isVacuousWorkload({ caveats, refuted }: CaveatSet): boolean {
  return findVacuity(caveats) !== null || !refuted.includes('no-updates')
}

export function toWarnings(caveats: readonly Caveat[]): string[] {
  return caveats.map(({ text }) => text)
}

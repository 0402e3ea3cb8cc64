/** The caveats that a review attaches to a verdict, and how those of a sample of histories combine. */
import { uniqBy } from '../../core/collections.ts'

/**
 * The kinds of caveat, each with its scope in a sample of histories. With `any`, the caveat of one history applies to the sample. With
 * `all`, another history can refute it: one run may lose every write to a partition, but a sample in which all do has tested nothing.
 */
const scopes = {
  'no-reads': 'all',
  'no-updates': 'all',
  'echoed-results': 'all',
  'uncompared-reads': 'all',
  'ignored-results': 'any',
  'ignored-input': 'any',
  'omitted-failures': 'any',
  'missing-partition': 'any',
  'deleted-as-initial': 'any',
  'returned-refusal': 'any',
  reordering: 'any',
  'tolerated-anomaly': 'any',
} as const

export type CaveatKind = keyof typeof scopes

/** A statement that qualifies a verdict. Public results have only its text, as a warning. */
export interface Caveat {
  readonly kind: CaveatKind
  /** What distinguishes caveats of one kind, such as the name of an operation. Their texts may also differ in counts and examples. */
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
  return scopes[kind] === 'all'
}

/** Returns the text of the caveat that nothing was tested, or null if there is none. A test must not pass with it. */
export function findVacuity(caveats: readonly Caveat[]): string | null {
  return caveats.find(({ kind }) => kind === 'no-reads' || kind === 'no-updates')?.text ?? null
}

/** Returns whether an update has succeeded. Generated workloads require that even of a history in which none was tried. */
export function hasUpdated({ refuted }: CaveatSet): boolean {
  return refuted.includes('no-updates')
}

export function toWarnings(caveats: readonly Caveat[]): string[] {
  return caveats.map(({ text }) => text)
}

/** Combines the caveats of a sample of histories. One run may lose every write to a partition, but a sample in which all do has a gap. */
import { type MergedCaveats, mergeCaveats } from '../../core/caveats.ts'
import { uniqBy } from '../../core/collections.ts'
import type { Gap } from '../../core/gaps.ts'

/** The caveats of one history or of a sample, as JSON data. Their texts have no counts, so that they are true of either. */
export interface SampleCaveats extends MergedCaveats {
  /** The names of the gaps, and the entries of `untested`, that some history has ruled out, as a successful read does `no-reads`. */
  readonly closed: readonly string[]
}

export const noCaveats: SampleCaveats = { gaps: [], untested: [], warnings: [], closed: [] }

/** Returns the caveats of two samples together. Which ones remain does not depend on the order in which samples are merged. */
export function mergeSampleCaveats(one: SampleCaveats, other: SampleCaveats): SampleCaveats {
  const closed = [...new Set([...one.closed, ...other.closed])]
  const { gaps, untested, warnings } = mergeCaveats([one, other])
  const isOpen = (key: string): boolean => !closed.includes(key)
  return { gaps: uniqBy(gaps, ({ name }) => name).filter(({ name }) => isOpen(name)), untested: untested.filter(isOpen), warnings, closed }
}

/** Returns the gap which says that no read or no update has succeeded. */
export function findVacuity({ gaps }: MergedCaveats): Gap | undefined {
  return gaps.find(({ name }) => name === 'no-reads' || name === 'no-updates')
}

/** Returns whether a generated workload has tested nothing. Unlike a user's history, it is also vacuous if it has tried no update. */
export function isVacuousWorkload(caveats: SampleCaveats): boolean {
  return findVacuity(caveats) !== undefined || !caveats.closed.includes('no-updates')
}

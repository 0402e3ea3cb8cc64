/** Traces a number in an outcome to the sequence or counter that issued it. */
import type { IdRange } from '../scheduler/types.ts'
import type { RunClock } from './outcome.ts'

/** The integers at one place of a run's outcome. */
export interface IntegerSample {
  readonly clock: RunClock
  readonly integers: ReadonlySet<number>
}

/**
 * Returns the generators that explain a number: they issued it in its run, and the same place has the corresponding ID in every other run
 * of that serial order. Several remain only if they have moved in step.
 */
export function findGenerators(id: number, clock: RunClock, samples: readonly IntegerSample[]): string[] {
  const select = (hasCounterpart: (own: IdRange, other: IdRange, integers: ReadonlySet<number>) => boolean): string[] =>
    [...(clock.idRanges ?? [])].flatMap(([name, own]) => {
      // Unless the generator has skipped IDs, any counter that the calls increment could move in step with it.
      if (!isIssued(id, own) || (id >= own.callStart && own.callStart === own.setupEnd)) return []
      const explains = (sample: IntegerSample): boolean => {
        const other = sample.clock.idRanges?.get(name)
        return other === undefined || hasCounterpart(own, other, sample.integers)
      }
      return samples.every(explains) ? [name] : []
    })
  const exact = select((own, other, integers) =>
    integers.has(id < own.setupEnd ? id - own.setupEnd + other.setupEnd : id - own.callStart + other.callStart),
  )
  // Positions within a range vary if another client shares the generator.
  return exact.length > 0 ? exact : select((_, other, integers) => [...integers].some((one) => isIssued(one, other)))
}

/** Returns whether a number is a linear function of an ID, possibly followed by up to two check digits. */
export function isComputedFromId(value: number, clock: RunClock, samples: readonly IntegerSample[]): boolean {
  return [1, 10, 100].some((divisor) => {
    const shorten = (integer: number): number => Math.floor(integer / divisor)
    const shortened = samples.map((sample) => ({ ...sample, integers: new Set([...sample.integers].map(shorten)) }))
    return isLinearInId(shorten(value), clock, shortened)
  })
}

/**
 * Returns whether a number is a linear function of a generator's position in all runs, as `1000 + id` is. A counter that `setup` does not
 * reset is not, because it ignores skipped IDs. That shows only in a later run, since any two points lie on a line.
 * @param samples in the order of their runs
 */
function isLinearInId(value: number, clock: RunClock, samples: readonly IntegerSample[]): boolean {
  if (samples.length < 3) return false
  const follows = (name: string, own: IdRange, position: 'setupEnd' | 'callStart'): boolean => {
    const points = samples.map(({ clock: { idRanges }, integers }) => ({
      shift: (idRanges?.get(name) ?? own)[position] - own[position],
      integers,
    }))
    const moved = points.find(({ shift }) => shift !== 0)
    if (moved === undefined) return false
    return [...moved.integers].some(
      (other) =>
        Math.abs(other - value) >= Math.abs(moved.shift) &&
        points.every(({ shift, integers }) => integers.has(value + ((other - value) * shift) / moved.shift)),
    )
  }
  return [...(clock.idRanges ?? [])].some(
    ([name, own]) => own.callStart > own.setupEnd && (follows(name, own, 'callStart') || follows(name, own, 'setupEnd')),
  )
}

/**
 * Returns whether a number comes from a block of IDs that a connection has cached. Such a sequence rests in some runs, and the number
 * catches up with it in a later one but never overtakes it.
 */
export function isCachedId(id: number, clock: RunClock, samples: readonly IntegerSample[]): boolean {
  return [...(clock.idRanges ?? [])].some(([name, own]) => {
    const runs = samples.map(({ clock: { idRanges }, integers }) => ({ ...(idRanges?.get(name) ?? own), ids: [...integers] }))
    const rest = runs.findIndex(({ callStart, callEnd }) => callStart === callEnd)
    return (
      id < own.callEnd &&
      rest !== -1 &&
      runs.every(({ ids, callEnd }) => ids.some((one) => one < callEnd)) &&
      runs.slice(rest).some(({ ids, callStart, callEnd }) => ids.some((one) => one >= callStart && one < callEnd))
    )
  })
}

export function isIssued(id: number, range: IdRange | undefined): boolean {
  return range !== undefined && ((id >= range.setupStart && id < range.setupEnd) || (id >= range.callStart && id < range.callEnd))
}

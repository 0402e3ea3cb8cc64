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

export function isIssued(id: number, range: IdRange | undefined): boolean {
  return range !== undefined && ((id >= range.setupStart && id < range.setupEnd) || (id >= range.callStart && id < range.callEnd))
}

/** Finds the operations that a model's clients invoke, but that never return. A history without their results violates nothing. */
import { createGap, type Gap } from '../../core/gaps.ts'
import type { Program } from '../language/program.ts'
import type { Checkpoint } from './checkpoint.ts'
import type { Search } from './search.ts'

/**
 * Returns whether each invoked operation has returned in any monitor, or `undefined` if a resumed checkpoint does not tell.
 * @param saved the checkpoint from which the search was resumed
 */
export function measureOperations({ shape }: Program, saved: Checkpoint | undefined): Checkpoint['operations'] {
  if (saved !== undefined && saved.operations === undefined) return undefined
  const operations = { ...saved?.operations }
  for (const { slot } of shape.slots)
    for (const [name, hasReturned] of (slot.kind === 'accumulator' && slot.type.invoked) || [])
      operations[name] = hasReturned || operations[name] === true
  return operations
}

/**
 * Returns a text that changes whenever the model's code adds to the caveats of a check. They stay in the thread that ran the code, so the
 * main thread must repeat such work.
 */
export function describeEvidence(instance: Program): string {
  return JSON.stringify([instance.listCaveats(), measureOperations(instance, undefined)])
}

/** Returns a gap for each such operation. Call it only after a complete search or an accepted sample. */
export function listUnreturnedOperations({ space, journal }: Search, isComplete: boolean): Gap[] {
  const operations = measureOperations(space.machine.given, journal?.saved?.checkpoint) ?? {}
  const where = isComplete ? 'any execution' : 'the sample'
  return Object.keys(operations)
    .filter((name) => !operations[name])
    .map((subject) => createGap('never-returns', { subject, cause: `A ${subject} is invoked, but none returns in ${where}.` }))
}

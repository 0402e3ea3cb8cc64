/** Finds the operations that a model's clients invoke, but that never return. A history without their results violates nothing. */
import type { Caveats } from '../../core/caveats.ts'
import { createGap } from '../../core/gaps.ts'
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

/** Returns a gap for each such operation after a complete search. Otherwise it may return in a deeper state, or in a walk of another thread. */
export function reviewUnreturnedOperations({ space, journal }: Search, isComplete: boolean): Caveats {
  const operations = measureOperations(space.machine.given, journal?.saved?.checkpoint) ?? {}
  const unreturned = Object.keys(operations).filter((name) => !operations[name])
  if (!isComplete)
    return { untested: unreturned.map((name) => `Whether a ${name} can return; add a \`sometimes\` property that needs one.`) }
  return {
    gaps: unreturned.map((subject) =>
      createGap('never-returns', { subject, cause: `A ${subject} is invoked, but none returns in any execution.` }),
    ),
  }
}

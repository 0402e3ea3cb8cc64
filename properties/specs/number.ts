/** Specifications for unique IDs and monotonic numbers. */
import { equal, type Value } from '../../core/value.ts'
import { growingProcedure } from '../linearizability/procedures/growing.ts'
import { uniqueProcedure } from '../linearizability/procedures/unique.ts'
import { list, noArgument, number } from '../signature.ts'
import { defineSpec, type Spec } from '../spec.ts'

/** The specification of an ID generator. `generate` returns an ID that it has never returned before. */
export const uniqueIds: Spec<readonly Value[]> = defineSpec<readonly Value[]>({
  name: 'unique-ids',
  about: 'Unique IDs: generate (returns an ID that was never returned before)',
  initial: [],
  operations: {
    generate: (ids, _, { output }) => {
      // The ID of a crashed call is unknown, so it cannot conflict with another.
      if (output === undefined) return {}
      return ids.some((id) => equal(id, output)) ? 'it was returned before' : { state: [...ids, output] }
    },
  },
  signatures: { generate: { returns: { expected: 'an ID', fits: (output) => output !== null && typeof output !== 'boolean' } } },
  states: list,
  results: ['generate'],
  monitors: [uniqueProcedure],
})

/**
 * The specification of a monotonic timestamp or counter. `next` returns a number greater than all earlier results, and `read` one that is
 * at least as great.
 */
export const growing: Spec<number | null> = defineSpec<number | null>({
  name: 'growing',
  about: 'A monotonic timestamp or counter: next (greater than all earlier results), read (at least as great)',
  initial: null,
  operations: {
    next: (last, _, { output }) => checkGrowth(last, output, false),
    read: (last, _, { output }) => checkGrowth(last, output, true),
  },
  signatures: { next: { returns: number }, read: { takes: noArgument, returns: number } },
  states: { expected: 'a number, or null', fits: (state) => state === null || number.fits(state) },
  results: ['next', 'read'],
  monitors: [growingProcedure],
})

function checkGrowth(last: number | null, output: Value | undefined, mayBeSame: boolean): { state?: number } | string {
  if (output === undefined) return {}
  const next = output as number
  return last === null || next > last || (mayBeSame && next === last) ? { state: next } : `${last} was returned before`
}

/** Supplies the rare cases that a generated test requires, so that it does not depend on its seed to meet them. */
import fc from 'fast-check'

/** Returns parameters that run the examples and then `numRuns` random cases. fast-check would count the examples among its runs. */
export function withExamples<T>(numRuns: number, examples: readonly T[]): { numRuns: number; examples: T[] } {
  return { numRuns: numRuns + examples.length, examples: [...examples] }
}

/**
 * Returns `count` generated values that satisfy the predicate, and the same ones with every FUZZ_SEED. Use it if a test needs more
 * examples than can be written out.
 * @throws Error if fewer than one value in 500 satisfies the predicate
 */
export function findExamples<T>(arbitrary: fc.Arbitrary<T>, count: number, predicate: (value: T) => boolean): T[] {
  const found: T[] = []
  for (let seed = 0; found.length < count; seed++) {
    if (seed >= 50 * count) throw new Error(`the generator produced only ${found.length} of ${count} examples`)
    for (const value of fc.sample(arbitrary, { seed, numRuns: 10 })) if (found.length < count && predicate(value)) found.push(value)
  }
  return found
}

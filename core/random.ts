import { uniformInt } from 'pure-rand/distribution/uniformInt'
import { xoroshiro128plus } from 'pure-rand/generator/xoroshiro128plus'

/** Returns a uniformly random integer in [0, count). */
export type Random = (count: number) => number

/** Creates a pseudorandom generator. The same seed gives the same sequence. */
export function seeded(seed: number): Random {
  const generator = xoroshiro128plus(seed)
  return (count) => uniformInt(generator, 0, count - 1)
}

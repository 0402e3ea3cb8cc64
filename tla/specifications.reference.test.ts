/**
 * Compares the checker with the reference interpreter on random specifications.
 *
 * For a longer run: FUZZ_SEED=7 EFFORT=50 npx vitest run tla/specifications.reference.test.ts
 */
import { describe, expect, it } from 'vitest'
import { check } from '../checker/index.ts'
import { seeded } from '../core/random.ts'
import { effort } from '../core/testing/effort.ts'
import { type RandomSpecification, randomSpecification } from './testing/random-specification.ts'
import { Reference } from './testing/reference.ts'
import { specification } from './testing/specification.ts'

const first = Number(process.env['FUZZ_SEED'] ?? 1) * 1_000_000
const perTest = 10
/** The reference is quadratic in the number of states. */
const statesMax = 130

describe('random specifications match the reference interpreter', () => {
  it.each(Array.from({ length: effort(4) }, (_, i) => first + i * perTest))('ten seeds from %i', (seed) => {
    for (let at = seed; at < seed + perTest; at++) {
      const drawn = randomSpecification(seeded(at))
      const reference = new Reference(`---- MODULE Test ----\n${drawn.text}\n====`)
      if (reference.states.length <= statesMax)
        expect(actual(drawn, at % 2 === 0), `${at}\n${drawn.text}`).toEqual(expected(drawn, reference))
    }
  })
})

function expected({ promises }: RandomSpecification, reference: Reference): Record<string, unknown> {
  const levels = reference.levels()
  const all = levels.flat()
  const [holding, others] = ['Holds', 'Other'].map((name) => new Set(all.filter((state) => reference.holds(name, state)))) as [
    Set<unknown>,
    Set<unknown>,
  ]
  const verdict = (isSo: boolean): string => (isSo ? 'holds' : 'violated')
  const without = all.filter((state) => !holding.has(state))
  // If no behaviour is fair, liveness is inconclusive.
  const ofFair = (isSo: boolean): string => (reference.canStay(all, () => true, promises) ? verdict(isSo) : 'inconclusive')
  return {
    levels: levels.map(({ length }) => length),
    Always: verdict(without.length === 0),
    Stepwise: verdict(reference.holdsOfSteps('Steps')),
    Again: ofFair(!reference.canStay(without, () => true, promises)),
    Unsettled: ofFair(!reference.canStay(without, () => true, promises)),
    Finally: ofFair(!reference.canStay(all, (state) => !holding.has(state), promises)),
    Leads: ofFair(
      reference.leads(
        all,
        (state) => holding.has(state),
        (state) => others.has(state),
        promises,
      ),
    ),
  }
}

/** @param isInstance whether to check it through an INSTANCE that renames the variables */
function actual({ text, variables }: RandomSpecification, isInstance: boolean): Record<string, unknown> {
  const names = ['Spec', 'Typed', 'Always', 'Stepwise', 'Again', 'Unsettled', 'Finally', 'Leads']
  const around = [
    `VARIABLES ${variables.map((name) => `its_${name}`).join(', ')}`,
    `I == INSTANCE Inner WITH ${variables.map((name) => `${name} <- its_${name}`).join(', ')}`,
    ...names.map((name) => `${name} == I!${name}`),
  ].join('\n')
  const result = (asked: string) =>
    check(specification(isInstance ? around : text, `SPECIFICATION Spec CHECK_DEADLOCK FALSE ${asked}`, { Inner: text }))
  const live = ['Again', 'Unsettled', 'Finally', 'Leads']
  const { levels, properties } = result(`INVARIANT Typed PROPERTIES ${live.join(' ')}`)
  expect(result('').levels).toEqual(levels)
  return {
    levels,
    Always: result('PROPERTY Always').verdict,
    Stepwise: result('PROPERTY Stepwise').verdict,
    ...Object.fromEntries(live.map((name) => [name, properties[name]?.verdict])),
  }
}

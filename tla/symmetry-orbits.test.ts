/** Tests of symmetries that hold only up to orbits, and of SYMMETRY together with VIEW, checkpoints and `trustSymmetry`. */

import fc from 'fast-check'
import memoize from 'lodash/memoize.js'
import { describe, expect, it } from 'vitest'
import { type CheckResult, check, type Model, type Trace } from '../checker/index.ts'
import { withSettings } from '../checker/settings.ts'
import { checkWithResumes, comparableResult, MemoryJournal } from '../checker/testing/memory-journal.ts'
import { type Random, seeded } from '../core/random.ts'
import { effort } from '../core/testing/effort.ts'
import { findExamples } from '../core/testing/examples.ts'
import { replay } from '../traces/document/replay.ts'
import { specification } from './testing/specification.ts'

const pool = String.raw`CONSTANTS N, None, a, b, c
VARIABLES size, donor, ticks
vars == <<size, donor, ticks>>
Init == size = [n \in N |-> 0] /\ donor = None /\ ticks = 0
Grow(n) == size[n] < 2 /\ size' = [size EXCEPT ![n] = @ + 1] /\ UNCHANGED <<donor, ticks>>
Elect(n) == donor = None /\ donor' = n /\ UNCHANGED <<size, ticks>>
Largest == CHOOSE n \in N : \A o \in N : size[o] <= size[n]
Fair == Elect(Largest) \/ \E n \in N : Grow(n)
Late == size[a] + size[b] + size[c] = 3 /\ Elect(CHOOSE n \in N : size[n] > 0)
Biased == Late \/ \E n \in N : Grow(n)
Spin == \E n \in N : size' = [size EXCEPT ![n] = (@ + 1) % 3] /\ ticks' = ticks + 1 /\ UNCHANGED donor
Modest == donor = None \/ size[donor] < 2
FirstLeads == \A o \in N : size[CHOOSE n \in N : TRUE] >= size[o]
NotC == [][donor' # c]_vars
Sizes == size
OfA == size[a]
All == Permutations(N)
Rotations == {a :> b @@ b :> c @@ c :> a}`

const constants = 'CONSTANTS N = {a, b, c} None = None a = a b = b c = c INIT Init CHECK_DEADLOCK FALSE'
const load = (configuration: string, trustSymmetry = false): Model =>
  specification(pool, `${constants} ${configuration}`, {}, {}, { trustSymmetry })

describe('a CHOOSE that breaks a tie', () => {
  it('keeps the symmetry if the successors are in the same orbits', () => {
    // There are 10 multisets of sizes. With a donor, 6 multisets remain for the other two, and each of its 3 sizes is reachable.
    expect(check(load('NEXT Fair SYMMETRY All'))).toMatchObject({
      verdict: 'holds',
      symmetry: { orbits: 10 + 3 * 6, isLowerBound: true },
      warnings: expect.not.arrayContaining([expect.stringContaining('SYMMETRY')]) as unknown,
    })
  })

  it('yields a counterexample that replays', () => {
    const model = load('NEXT Fair SYMMETRY All INVARIANT Modest')
    const { symmetry, violations } = check(model)
    expect(symmetry).not.toBeNull()
    expect(replay(model, violations[0]?.trace as Trace).finding).toMatchObject({ property: 'Modest' })
  })

  it.each([
    ['NEXT Biased', 'action Late'],
    ['NEXT Fair INVARIANT FirstLeads', 'property FirstLeads'],
    ['NEXT Fair PROPERTY NotC', 'property NotC'],
  ])('drops the symmetry with %s, and names the option that trusts it', (configuration, culprit) => {
    const model = load(`${configuration} SYMMETRY All`)
    const { verdict, distinct } = check(model, { symmetry: false })
    const result = check(model)
    expect(result).toMatchObject({ verdict, distinct, symmetry: null })
    expect(result.warnings.join()).toMatch(new RegExp(`${culprit} behaves differently .*--trust-symmetry`))
  })

  it('is not verified with trustSymmetry, and the result says so', () => {
    const { symmetry, untested } = check(load('NEXT Biased SYMMETRY All', true))
    expect(symmetry).not.toBeNull()
    expect(untested).toContainEqual(expect.stringContaining('--trust-symmetry'))
  })
})

describe('SYMMETRY with a VIEW', () => {
  it.each([
    ['All', 10],
    ['Rotations', 11],
  ])('explores one state per orbit of the view under %s', (group, orbits) => {
    expect(check(load(`NEXT Spin VIEW Sizes SYMMETRY ${group}`))).toMatchObject({ alikeBy: 'VIEW Sizes', symmetry: { orbits, states: 27 } })
  })

  it('is dropped if the view is not symmetric', () => {
    expect(check(load('NEXT Spin VIEW OfA SYMMETRY All')).unreduced).toContain('VIEW OfA behaves differently')
  })
})

describe.each([false, true])('SYMMETRY with checkpoints (states on disk: %s)', (isOnDisk) => {
  it.each([
    'NEXT Fair SYMMETRY All',
    'NEXT Fair SYMMETRY Rotations',
    'NEXT Spin VIEW Sizes SYMMETRY All',
    'NEXT Fair SYMMETRY All INVARIANT Modest',
  ])('resumes %s with the same result', { tags: 'slow' }, (configuration) => {
    const expected = comparableResult(check(load(configuration)))
    const spilling = withSettings({ windowStates: 1 }, {})
    expect(comparableResult(checkWithResumes(load(configuration), spilling, [1, 4], isOnDisk))).toEqual(expected)
  })

  it('starts over without symmetry if a resumed search refutes it', () => {
    const model = load('NEXT Biased SYMMETRY All')
    const { distinct } = check(model, { symmetry: false })
    expect(checkWithResumes(model, {}, [2, 25], isOnDisk)).toMatchObject({ verdict: 'holds', distinct, symmetry: null })
  })

  it('rejects resuming a checkpoint of orbits without symmetry', () => {
    const [model, journal] = [load('NEXT Fair SYMMETRY All'), new MemoryJournal(isOnDisk)]
    check(model, { journal, maxStates: 3 })
    expect(() => check(model, { journal, symmetry: false })).toThrow('saved with symmetry reduction')
  })
})

/** Generates a specification that may or may not have the symmetry that it declares. */
function generateSpecification(random: Random): { readonly model: Model; readonly text: string } {
  const pick = (options: readonly string[]): string => options[random(options.length)] as string
  const node = (): string => pick(['n', 'n', 'n', 'Largest', 'Largest', 'Smallest', 'Smallest', 'a', String.raw`(CHOOSE o \in N : o # n)`])
  const body = String.raw`CONSTANTS N, None, a, b, c
VARIABLES size, donor
Init == size = [n \in N |-> ${pick(['0', '0', 'IF n = b THEN 1 ELSE 0'])}] /\ donor = None
Largest == CHOOSE n \in N : \A o \in N : size[o] <= size[n]
Smallest == CHOOSE n \in N : \A o \in N : size[o] >= size[n]
Grow(n) == size[n] < 2 /\ size' = [size EXCEPT ![n] = @ + 1] /\ UNCHANGED donor
Elect(n) == ${pick(['donor = None', 'donor = None', 'donor # n'])} /\ size[n] = ${random(3)} /\ donor' = n /\ UNCHANGED size
Next == \E n \in N : Grow(${pick(['n', 'n', node()])}) \/ Elect(${node()})
Safe == \A n \in N : ~(donor = ${node()} /\ size[n] = ${random(3)} /\ size[${node()}] = ${random(3)})
Steady == [][\A n \in N : donor' = ${node()} => size'[n] # ${random(4)}]_donor
Small == \A n \in N : size[${node()}] < 2 \/ donor # None
Whole == <<donor, size>>
All == Permutations(N)
Rotations == {a :> b @@ b :> c @@ c :> a}`
  const extra = `${pick(['INVARIANT Safe', 'PROPERTY Steady'])} ${pick(['', '', 'VIEW Whole', 'CONSTRAINT Small'])}`
  const model = specification(body, `${constants} NEXT Next SYMMETRY ${pick(['All', 'All', 'Rotations'])} ${extra}`)
  return { model, text: `${body}\n${extra}` }
}

it('gives the verdict and counterexample length of the unreduced search on generated specifications', { tags: 'slow' }, () => {
  const checkSeed = memoize((seed: number) => check(generateSpecification(seeded(seed)).model))
  const findSeeds = (predicate: (result: CheckResult) => boolean): number[] =>
    findExamples(fc.noBias(fc.integer()), 6, (seed) => predicate(checkSeed(seed)))
  const seeds = new Set([
    ...findSeeds(({ symmetry }) => symmetry !== null),
    ...findSeeds(({ symmetry }) => symmetry === null),
    ...findSeeds(({ violations }) => violations.length > 0),
  ])
  const examples = [...seeds].map((seed) => generateSpecification(seeded(seed)))
  const random = seeded(Number(process.env['FUZZ_SEED'] ?? 1))
  const outcomes = { reduced: 0, dropped: 0, violated: 0 }
  for (const { model, text } of [...examples, ...Array.from({ length: effort(60) }, () => generateSpecification(random))]) {
    const [reduced, whole] = [check(model), check(model, { symmetry: false })]
    const summarize = ({ verdict, violations }: typeof whole) => [verdict, violations[0]?.depth]
    expect(summarize(reduced), text).toEqual(summarize(whole))
    if (whole.verdict === 'holds') expect(reduced.symmetry?.states ?? 0).toBeLessThanOrEqual(whole.distinct)
    for (const { property, trace } of reduced.violations) expect(replay(model, trace).finding).toMatchObject({ property })
    outcomes[reduced.symmetry === null ? 'dropped' : 'reduced']++
    outcomes.violated += reduced.violations.length
  }
  for (const count of Object.values(outcomes)) expect(count).toBeGreaterThan(5)
})

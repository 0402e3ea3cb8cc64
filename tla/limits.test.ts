import { describe, expect, it } from 'vitest'
import { check } from '../checker/index.ts'
import { specification } from './testing/specification.ts'

const configuration = 'INIT Init NEXT Next INVARIANT Inv'

function repeat(count: number, write: (index: number) => string): string[] {
  return Array.from({ length: count }, (_, index) => write(index))
}

/** Checks a specification of the variable `x`, which starts as 1, and returns its verdict and number of states. */
function checkSpecification(definitions: readonly string[], next: string, invariant: string): unknown {
  const body = ['VARIABLE x', ...definitions, 'Init == x = 1', `Next == ${next}`, `Inv == ${invariant}`].join('\n')
  const { verdict, distinct } = check(specification(body, configuration), { strategy: 'bfs' })
  return [verdict, distinct]
}

describe('a long chain', () => {
  it.each([
    ['@@', `(${repeat(3000, (i) => `(${i % 2000} :> ${i})`).join(' @@ ')})[x] = 1`],
    ['\\o', `(${repeat(3000, (i) => `<<${i}>>`).join(' \\o ')})[2000 * x] = 1999`],
    ['\\/', [...repeat(3000, () => 'x = 0'), 'x = 1', 'Assert(FALSE, "too far")'].join(' \\/ ')],
  ])('of %s is evaluated from left to right', { tags: 'slow' }, (_, invariant) => {
    expect(checkSpecification([], "x' = x", invariant)).toEqual(['holds', 1])
  })

  it("keeps its grouping if the operator is the specification's own", () => {
    expect(checkSpecification(['a ++ b == a - b'], "x' = x", `${repeat(200, () => 'x').join(' ++ ')} = -198`)).toEqual(['holds', 1])
  })
})

describe('excessive nesting', () => {
  it.each([
    ['parentheses', `${'('.repeat(20_000)}TRUE${')'.repeat(20_000)}`],
    ['subtractions', `${repeat(20_000, () => 'x').join(' - ')} < 0`],
  ])('of %s is refused with a location', (_, invariant) => {
    expect(() => checkSpecification([], "x' = x", invariant)).toThrow(/Test\.tla:6:\d+: this is nested too deeply/)
  })

  it('of the conjuncts of an action is refused with a location', { tags: 'slow' }, () => {
    expect(() => checkSpecification([], `${'x > 0 /\\ '.repeat(20_000)}x' = x`, 'TRUE')).toThrow(/Test\.tla:5:9: .* thousands of conjuncts/)
  })

  it('of a value is refused at the action that builds it', () => {
    const model = specification("VARIABLE x\nInit == x = {}\nNext == x' = {x}\nInv == TRUE", configuration)
    expect(() => check(model)).toThrow('Test.tla:5:14: this value is nested more than 500 levels deep')
  })

  it('of a configured set is refused with a location', () => {
    expect(() => specification('CONSTANT C', `CONSTANT C = ${'{'.repeat(20_000)}`)).toThrow(
      'Test.cfg:1:515: this set is nested more than 500',
    )
  })
})

describe('forty operators that each call their predecessor twice', { tags: 'slow' }, () => {
  /** `D40(a)` passes `a + 40` to `D0`, or the next multiple of 50 if that is less. */
  const defineLayers = (bottom: string): string[] => [
    `D0(a) == ${bottom}`,
    ...repeat(40, (i) => `D${i + 1}(a) == IF a % 50 = 0 THEN D${i}(a) ELSE D${i}(a + 1)`),
  ]

  it.each([
    ['a value', 'a', "x' = D40(x) % 50", 'x \\in {1, 41, 0}', 3],
    ['nested calls', 'a', "x' = x", 'D40(D40(x)) = 50', 1],
    ['a guard', 'a = 41', "(D40(x) /\\ x' = x + 1) \\/ x' = x", 'x < 3', 2],
    ['an action', "x' \\in {a % 50, 1}", 'D40(x)', 'x \\in {1, 41, 0}', 3],
    ['a primed argument', 'a', "x' \\in 1..20 /\\ D40(x') < 44", 'x < 4', 3],
    ['an operator that primes its argument', "a' = 42", "x' \\in 1..20 /\\ (x' = 1 \\/ ~ ~D40(x)) /\\ x' = 1", 'x = 1', 1],
    ['a lazy function', '[n \\in Nat |-> n + a]', "x' = x", '\\A f \\in 1..3 : LET g == D40(f) h == D40(f + 1) IN h[0] - g[0] = 1', 1],
  ])('are checked in %s', (_, bottom, next, invariant, states) => {
    expect(checkSpecification(defineLayers(bottom), next, invariant)).toEqual(['holds', states])
  })

  it('may be called from a recursion', () => {
    const sum = ['RECURSIVE Sum(_)', 'Sum(n) == IF n = 0 THEN 0 ELSE D40((Sum(n - 1) % 7) + 1) + D40(n)']
    expect(checkSpecification([...defineLayers('a'), ...sum], "x' = x", 'Sum(3 * x) = 88')).toEqual(['holds', 1])
  })
})

describe('forty junctions of a predecessor with itself', { tags: 'slow' }, () => {
  const defineLayers = (bottom: string, junction: string): string[] => [
    `D0 == ${bottom}`,
    ...repeat(40, (i) => `D${i + 1} == D${i} ${junction} D${i}`),
  ]

  it.each([
    ['an invariant', defineLayers('x = 1', '/\\'), "x' = x", 'D40', 'holds'],
    ['a guard', defineLayers('x = 1', '/\\'), "(D40 /\\ x' = 2) \\/ x' = x", 'x < 2', 'violated'],
    ['the next-state action', defineLayers("x' = x", '\\/'), 'D40', 'x = 1', 'holds'],
  ])('are checked in %s', (_, layers, next, invariant, verdict) => {
    expect(checkSpecification(layers, next, invariant)).toContain(verdict)
  })

  it('stop at the time limit in an action constraint, which evaluates them all', () => {
    const body = ['VARIABLE x', 'Init == x = 1', "Next == x' = x", ...defineLayers("x' >= x", '/\\')].join('\n')
    const model = specification(body, 'INIT Init NEXT Next ACTION_CONSTRAINT D40')
    expect(check(model, { strategy: 'bfs', timeMs: 1000 })).toMatchObject({ verdict: 'inconclusive', limit: 'time' })
  })

  it('keep the steps of a call that is not split', () => {
    const layers = ["D0(a) == a = 14 /\\ x' = 2", ...repeat(14, (i) => `D${i + 1}(a) == D${i}(a) \\/ D${i}(a + 1)`)]
    expect(checkSpecification(layers, "D14(0) \\/ x' = x", 'x = 1')).toContain('violated')
  })

  it.each(['/\\', '\\/'])('are refused with a location in a temporal formula, if they are %s', (junction) => {
    const body = ['VARIABLE x', 'Init == x = 1', "Next == x' = x", ...defineLayers('<>(x = 1)', junction)].join('\n')
    expect(() => check(specification(body, 'INIT Init NEXT Next PROPERTY D40'))).toThrow(/Test\.tla:\d+:\d+: this temporal formula expands/)
  })
})

/** Tests the solver against a stub theory that rejects fixed sets of literals. */
import { expect, it } from 'vitest'
import { Budget } from '../../../core/budget.ts'
import { seeded } from '../../../core/random.ts'
import { OrderSolver } from './order-solver.ts'
import type { OrderTheory } from './order-theory.ts'

type Sets = readonly (readonly number[])[]

/** Generates a random 3-SAT instance, as sets of incompatible literals. About half are unsatisfiable. */
function setsOf(variables: number, seed: number): Sets {
  const random = seeded(seed)
  return Array.from({ length: Math.round(4.3 * variables) }, () => {
    const first = random(variables)
    return [0, 1, 2].map((i) => 2 * ((first + i * (1 + random(Math.floor(variables / 3)))) % variables) + random(2))
  })
}

class StubTheory implements Pick<OrderTheory, 'addOpenPairs' | 'assert' | 'shrinkTo' | 'preferredLiteral'> {
  readonly graph = { steps: 0, bytes: 0 }
  readonly pairs = { count: 0 }
  readonly asserted: number[] = []
  readonly #sets: Sets
  readonly #variables: number

  constructor(sets: Sets, variables: number) {
    this.#sets = sets
    this.#variables = variables
  }

  addOpenPairs(): boolean {
    const isFirst = this.pairs.count === 0
    this.pairs.count = this.#variables
    return isFirst
  }

  assert(literal: number): number[] | null {
    const refused = this.#sets.find((set) => set.includes(literal) && set.every((one) => one === literal || this.asserted.includes(one)))
    if (refused !== undefined) return [...refused]
    this.asserted.push(literal)
    return null
  }

  shrinkTo(count: number): void {
    this.asserted.length = Math.min(this.asserted.length, count)
  }

  preferredLiteral(variable: number): number {
    return 2 * variable
  }
}

function isSatisfiable(sets: Sets, variables: number): boolean {
  const isTrue = (literal: number, all: number): boolean => ((all >> (literal >> 1)) & 1) !== (literal & 1)
  return Array.from({ length: 2 ** variables }, (_, all) => all).some((all) => !sets.some((set) => set.every((one) => isTrue(one, all))))
}

it('solves satisfiable instances, and returns an unsatisfiable core for the others', () => {
  const seen = { solved: 0, contradiction: 0 }
  for (let seed = 1; seed <= 60; seed++) {
    const sets = setsOf(10, seed)
    const theory = new StubTheory(sets, 10)
    const solver = new OrderSolver(theory as unknown as OrderTheory, new Budget())
    const end = solver.solve() as 'solved' | 'contradiction'
    seen[end]++
    expect(end).toBe(isSatisfiable(sets, 10) ? 'solved' : 'contradiction')
    if (end === 'solved') expect(sets.filter((set) => set.every((one) => theory.asserted.includes(one)))).toEqual([])
    else expect(isSatisfiable(solver.lemmas() as Sets, 10)).toBe(false)
  }
  expect(Math.min(...Object.values(seen))).toBeGreaterThan(5)
})

it('solves an instance that requires deleting learned clauses', { tags: 'slow' }, () => {
  const sets = setsOf(170, 8)
  const theory = new StubTheory(sets, 170)
  const solver = new OrderSolver(theory as unknown as OrderTheory, new Budget())
  expect(solver.solve()).toBe('solved')
  expect(solver.conflicts).toBeGreaterThan(4500)
  expect(sets.filter((set) => set.every((one) => theory.asserted.includes(one)))).toEqual([])
})

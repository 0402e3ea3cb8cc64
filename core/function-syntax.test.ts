import { expect, it } from 'vitest'
import { listUsedNames, parseFunction, type SyntaxNode } from './function-syntax.ts'
import { mayReadArgument, skipsArgument } from './parameters.ts'

/** Evaluates source text, which the test runner would otherwise compile. */
const evaluate = (source: string): ((...given: never[]) => unknown) => new Function(`return ${source}`)()

it.each([
  'async (a) => db.rows',
  'function* named(a) { return db.rows }',
  '({ async [Symbol.iterator.description](a) { return super.x ?? db.rows } })["Symbol.iterator"]',
  'Object.getOwnPropertyDescriptor({ get size() { return db.rows } }, "size").get',
  'new (class { #own(a) { return this.#other ?? db.rows } #other; own = this.#own })().own',
  'class { rows = db.rows }',
])('finds the member that %s uses', (source) => {
  expect(listUsedNames(parseFunction(evaluate(source)) as SyntaxNode).members).toContain('db.rows')
})

it('has no tree for a native or bound function', () => {
  expect([Math.max, evaluate('(a) => a').bind(null)].map(parseFunction)).toEqual([null, null])
})

it('lists variables and assignments, but no keys, strings or comments', () => {
  const f = evaluate(`() => { /* no = 1 */ a++; [b, { key: c, d }] = e; f.member = 'no = 1'; g ??= { no: /[)'"]/, h }; for (i of j); }`)
  const { variables, assigned } = listUsedNames(parseFunction(f) as SyntaxNode)
  expect(variables.toSorted().join('')).toBe('abcdefghij')
  expect([...assigned].sort().join('')).toBe('abcdgi')
})

it.each([
  ["(a, b = ')') => 0", 2, false],
  ["(a = ',', b = 0) => 0", 1, true],
  ['(a /* , b */) => "arguments"', 1, false],
  ['(a, ...rest) => 0', 3, true],
  ['function (a) { return arguments }', 3, true],
])('tells whether %s may read argument %i', (source, index, expected) => {
  expect(mayReadArgument(evaluate(source), index)).toBe(expected)
})

it('knows a skipped parameter although a key has its name', () => {
  expect(['(a, b, c) => ({ b: c.b })', '(a, b, c) => ({ b })'].map((source) => skipsArgument(evaluate(source), 1))).toEqual([true, false])
})

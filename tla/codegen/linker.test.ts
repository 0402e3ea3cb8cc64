import range from 'lodash/range.js'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { functionOf, setOf } from '../values/value.ts'
import { Linker, listFreeNames, rename } from './linker.ts'
import { iterations, MemoTable, memoBits, memoPolicy } from './memo-table.ts'
import { apply, FieldSite, readField, tryApply } from './runtime.ts'

const usualPolicy = { ...memoPolicy }
afterEach(() => {
  Object.assign(memoPolicy, usualPolicy)
  vi.unstubAllGlobals()
  vi.restoreAllMocks()
})

/** Compiles an expression to a function of the unprimed variables. */
function compile(linker: Linker, expression: string): (...variables: unknown[]) => unknown {
  const { run } = linker.link(`return ${expression}`, [])
  return (...variables) => run(variables, [], [])
}

/** Lifts a call of a function that joins its arguments, and counts the calls that reach it. */
function liftJoin(retention: Parameters<Linker['lift']>[1], listArguments: (linker: Linker) => string[], cost = 0) {
  const linker = new Linker()
  const counter = { calls: 0 }
  const join = (...args: unknown[]): string => {
    counter.calls++
    iterations.count += cost
    return args.join()
  }
  return { counter, run: compile(linker, linker.lift(`return ${linker.call(join, ...listArguments(linker))}`, retention)) }
}

describe('the names in a fragment', () => {
  it('are free unless they are declared, and are listed once', () => {
    expect(listFreeNames('const v10 = s12 + p0; let p11 = v1 + s12; return k1(v10, p11, v1, xs1, s2x)')).toEqual(['s12', 'p0', 'v1'])
    expect(listFreeNames('return 1')).toEqual([])
  })

  it('are renamed only as whole words', () => {
    expect(rename('v1 + v10 + kv1 + s1', (name) => (name === 'v1' ? 'x' : undefined))).toBe('x + v10 + kv1 + s1')
  })
})

describe('a linker', () => {
  it('writes Booleans and natural numbers as literals, and gives every other constant one name', () => {
    const linker = new Linker()
    expect([true, false, 0, 7].map((value) => linker.constant(value))).toEqual(['true', 'false', '0', '7'])
    const values = [-1, '1', 'text', null, {}, ...range(12).map((i) => [i])]
    const names = values.map((value) => linker.constant(value))
    expect(names.filter((name) => !/^k\d+$/.test(name))).toEqual([])
    expect(values.map((value) => linker.constant(value))).toEqual(names)
    expect(compile(linker, `[${names}]`)()).toEqual(values)
  })

  it('loads variables, primed variables and locals, with the reserved locals first', () => {
    const { run, locals } = new Linker().link('const v5 = 1; return [s1, p0, s10, v7, v3, v5]', ['v9', 'v3'])
    expect(locals).toEqual(['v9', 'v3', 'v7'])
    expect(run(range(11), ['primed'], ['nine', 'three', 'seven'])).toEqual([1, 'primed', 10, 'seven', 'three', 1])
  })

  it('loops over the elements of a set', () => {
    const linker = new Linker()
    const [sum, element] = [linker.createLocal(), linker.createLocal()]
    const { run } = linker.link(`let ${sum} = 0; ${linker.openLoop(element, 's0')} ${sum} += ${element} } return ${sum}`, [])
    expect([run([setOf([1, 2, 4])]), run([setOf([])])]).toEqual([7, 0])
  })

  it('makes closures that take parameters and capture the other names', () => {
    const linker = new Linker()
    const closure = compile(linker, linker.lambda(['v1', 'v0', 'v2'], '[v0, s0, v1]'))('captured') as (...args: number[]) => unknown
    expect(closure(1, 0, 2)).toEqual([0, 'captured', 1])
  })

  it('shares a function between fragments that differ only in their names, if they keep the same results', () => {
    const linker = new Linker()
    const call = linker.lift('const v0 = s0; return v0 - p1')
    const [name] = call.split('(')
    expect([call, linker.lift('const v4 = v2; return v4 - s3', 'none')]).toEqual([`${name}(s0, p1)`, `${name}(v2, s3)`])
    expect(linker.lift('const v0 = s0; return v0 - p1', 'last')).not.toBe(call)
    expect(linker.lift('const v0 = s0; return p1 - v0')).not.toBe(call)
    expect(linker.link('return v1', []).run).toBe(linker.link('return v2', []).run)
  })

  it('compiles a lifted fragment once, in strict mode, and only if an entry point reaches it', () => {
    const linker = new Linker()
    const construct = vi.fn((target: FunctionConstructor, args: string[]) => new target(...args))
    vi.stubGlobal('Function', new Proxy(Function, { construct }))
    linker.lift('return 1')
    const outer = linker.lift(`return [${linker.lift('return this')}]`)
    expect([compile(linker, outer)(), compile(linker, `${outer}.length`)()]).toEqual([[undefined], 1])
    expect(construct).toHaveBeenCalledTimes(4)
  })
})

describe('a lifted function', () => {
  const inputs = ['a,b', 'a,b', 'a,c', 'b,c', 'b,c', 'a,b', 'b,a']

  it.each([
    [undefined, 7],
    ['last', 5],
    ['table', 4],
    ['recursion', 4],
  ] as const)('with the retention %s computes %i of 7 results', (retention, calls) => {
    memoPolicy.firstPause = 0
    const { run, counter } = liftJoin(retention, () => ['s0', 's1'])
    expect(inputs.map((input) => run(...input.split(',')))).toEqual(inputs)
    expect(counter.calls).toBe(calls)
  })

  it.each([
    ['none', 2],
    ['last', 1],
    ['table', 1],
    ['recursion', 1],
  ] as const)('without free names and with the retention %s computes %i of 2 results', (retention, calls) => {
    const { run, counter } = liftJoin(retention, () => ['7'])
    expect([run(), run(), counter.calls]).toEqual(['7', '7', calls])
  })

  it.each(['last', 'recursion'] as const)('with the retention %s caches no failure', (retention) => {
    const linker = new Linker()
    const run = compile(linker, linker.lift(`return ${linker.call(apply, 's0', 's1')}`, retention))
    const f = functionOf([[1, 'one']])
    expect(run(f, 1)).toBe('one')
    for (let i = 0; i < 2; i++) expect(() => run(f, 2)).toThrow('cannot evaluate')
  })

  it('that cacheLast returns keeps its result until an argument changes', () => {
    const linker = new Linker()
    const run = compile(linker, linker.cacheLast('[s0]'))
    expect(run(1)).toBe(run(1))
    expect(run(2)).toEqual([2])
  })

  it.each([0, 1, 2])('distinguishes colliding calls that differ only in argument %i', (position) => {
    const { run } = liftJoin('recursion', () => ['s0', 's1', 's2'])
    const calls = range(2 ** memoBits + 1).map((n) => range(3).map((i) => (i === position ? n : 0)))
    expect([...calls, ...calls].filter((args) => run(...args) !== args.join())).toEqual([])
  })

  it('spreads its results over the table, and writes none beyond its end', () => {
    const allocate = vi.spyOn(MemoTable.prototype, 'allocate')
    const { run, counter } = liftJoin('recursion', () => ['s0', 's1'])
    for (let n = 0; n < 800; n++) run(n % 20, Math.floor(n / 20) % 20)
    expect(counter.calls).toBeLessThan(480)
    expect(allocate.mock.results.map(({ value }) => value.length)).toEqual([3 * 2 ** memoBits])
  })

  it.each([
    ['table', 4],
    ['recursion', 1],
  ] as const)('with the retention %s and a first pause of 3 calls computes a repeated result %i times', (retention, calls) => {
    memoPolicy.firstPause = 3
    const { run, counter } = liftJoin(retention, () => ['s0'])
    expect([range(9).map(() => run(5)), counter.calls]).toEqual([range(9).map(() => '5'), calls])
  })

  it.each([
    [100, 20],
    [1, 31],
  ])('whose loop takes %i iterations computes %i of 40 results, since only a costly one keeps its table', (cost, calls) => {
    Object.assign(memoPolicy, { firstPause: 0, trialLength: 10 })
    const { run, counter } = liftJoin('table', () => ['s0'], cost)
    for (let n = 0; n < 40; n++) run(n >> 1)
    expect(counter.calls).toBe(calls)
  })
})

describe('a loop that reads a part of a function', () => {
  const pair = (first: number, second: number) =>
    functionOf([
      [1, first],
      [2, second],
    ])

  it.each<[string, (linker: Linker) => string]>([
    ['a literal', (linker) => linker.call(apply, 's0', '1')],
    ['a variable', (linker) => linker.call(apply, 's0', 's1')],
    ['a field', (linker) => linker.call(readField, 's0', linker.constant(new FieldSite(1)))],
    ['another part', (linker) => linker.call(apply, 's0', linker.call(apply, linker.constant(pair(1, 1)), 's1'))],
    ['an access that an inner loop has hoisted', (linker) => linker.lift(`return ${linker.call(apply, 's0', '1')}`, 'table')],
  ])('at %s is memoized by that part', (_, read) => {
    memoPolicy.firstPause = 0
    const { run, counter } = liftJoin('table', (linker) => [read(linker), read(linker)])
    expect([run(pair(5, 0), 1), run(pair(5, 1), 1), run(pair(6, 1), 1), counter.calls]).toEqual(['5,5', '5,5', '6,6', 2])
  })

  it('is memoized by the innermost part, at any index', () => {
    memoPolicy.firstPause = 0
    const { run, counter } = liftJoin('table', (linker) => [linker.call(apply, linker.call(apply, 's0', '10'), '1')])
    const results = [pair(5, 0), pair(5, 1), pair(6, 1)].map((inner) => run(functionOf([[10, inner]])))
    expect([results, counter.calls]).toEqual([['5', '5', '6'], 2])
  })

  it('takes an access that occurs twice as one argument', () => {
    const linker = new Linker()
    const access = linker.call(apply, 's0', '1')
    expect(linker.lift(`return ${access} + ${access}`, 'table').replace(/^k\d+/, '')).toBe(`(${linker.call(tryApply, 's0', '1')})`)
  })

  it.each([
    ['const v90 = s0', 'v90', '2'],
    ['const v90 = 2', 's0', 'v90'],
  ])('keeps an access inside if it depends on %s', (declaration, f, argument) => {
    const linker = new Linker()
    expect(compile(linker, linker.lift(`${declaration}; return ${linker.call(apply, f, argument)}`, 'table'))(pair(5, 6))).toBe(6)
  })

  it('fails on a missing part only where it is used, and only if the access would have failed', () => {
    const linker = new Linker()
    const compileRead = (accessor: typeof tryApply | typeof apply) =>
      compile(linker, linker.lift(`return s1 ? ${linker.call(accessor, 's0', '3')} : 0`, 'table'))
    expect(compileRead(apply)(pair(5, 6), false)).toBe(0)
    expect(() => compileRead(apply)(pair(5, 6), true)).toThrow('cannot evaluate')
    expect(compileRead(tryApply)(pair(5, 6), true)).toBeUndefined()
  })
})

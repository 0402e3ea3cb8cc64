import { compileFunction } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { memoize } from '../../core/collections.ts'
import * as counterpoint from '../index.ts'

const { check } = counterpoint

/** Compiles a module of the user's or of a library, because the files of this folder are neither. */
function compile<T>(filename: string, source: string, scope: object = {}): T {
  const all = { ...counterpoint, ...scope }
  return compileFunction(source, Object.keys(all), { filename })(...Object.values(all))
}

interface Parts {
  readonly outside?: string
  readonly locals?: string
  readonly first?: string
  readonly second?: string
  readonly invariant?: string
  readonly scope?: object
}

/** Two processes take two steps each, which may set the field `n` or `object`. */
function createModel({ outside = '', locals = '', first = '', second = '', invariant = 'true', scope }: Parts): counterpoint.Model {
  const source = `${outside}
    return defineModel({ name: 'm', about: '', state: () => ({ n: 0, object: null, p: processes(2) }),
      actions: (on) => { ${locals}; return on.steps('p', { first(s, _, i) { ${first} }, second(s, _, i) { ${second} } }) },
      properties: (on) => ({ safe: on.always((s) => ${invariant}) }) })`
  return compile('/app/model.js', source, scope)
}

const createStore = (): object =>
  compile('/app/store.js', 'let sold = 0; return { __esModule: true, isFull: () => sold > 0, sell() { sold = 1 } }')

describe('a model is rejected by the name of', { tags: 'slow' }, () => {
  const leaveIf = (condition: string): string => `if (${condition}) return 'done'`
  it.each<[string, Parts, string]>([
    ['an object', { outside: 'const db = { sold: 0 }', first: leaveIf('db.sold > 0'), second: 'db.sold = 1' }, 'db'],
    ['a number', { outside: 'let sold = 0', first: leaveIf('sold > 0'), second: 'sold = 1' }, 'sold'],
    ['a local of `actions`', { locals: 'let sold = 0', first: leaveIf('sold > 0'), second: 'sold = 1' }, 'sold'],
    ['a set', { outside: 'const seen = new Set()', first: leaveIf('seen.size > 0'), second: 'seen.add(i)' }, 'seen'],
    ['a nested map', { outside: 'const db = { rows: new Map() }', first: leaveIf('db.rows.has(0)'), second: 'db.rows.set(0, 1)' }, 'db'],
    ['an array that a property reads', { outside: 'const log = []', second: 'log.push(i)', invariant: 'log.length < 3' }, 'log'],
    [
      'a flag that is read only after it is set',
      { outside: 'let isSet = false', first: 'isSet = true', second: 'if (!isSet) s.n = 1' },
      'isSet',
    ],
    [
      'a lock that ends as it began',
      { outside: 'let isHeld = false', first: 'isHeld = true', second: 's.n = +isHeld; isHeld = false' },
      'isHeld',
    ],
    [
      'one of two counters from the same factory',
      {
        outside: 'const make = () => { let n = 0; return () => n++ }, [log, next] = [make(), make()]',
        first: 'log()',
        second: 's.n = next()',
      },
      'n',
    ],
    ['a counter that supplies IDs', { outside: 'let next = 0', second: 's.n = next++' }, 'next'],
    [
      'an instance of a class',
      {
        outside: 'const shop = new (class { sold = 0; sell() { this.sold = 1 } })()',
        first: leaveIf('shop.sold > 0'),
        second: 'shop.sell()',
      },
      'shop',
    ],
    ...[
      '#sold = 0; isFull() { return this.#sold > 0 } sell() { this.#sold = 1 }',
      '#ids = new Set(); isFull() { return this.#ids.size > 0 } sell() { this.#ids.add(1) }',
    ].map((members): [string, Parts, string] => [
      `an instance with ${members.split(';')[0]}`,
      { outside: `const shop = new (class { ${members} })()`, first: leaveIf('shop.isFull()'), second: 'shop.sell()' },
      'shop',
    ]),
    ['a variable of another module', { scope: { store: createStore() }, first: leaveIf('store.isFull()'), second: 'store.sell()' }, 'sold'],
    [
      'the variable that matters, and not of a counter',
      { outside: 'let calls = 0, sold = 0', first: `calls++; ${leaveIf('sold > 0')}`, second: 'sold = 1' },
      'sold',
    ],
  ])('%s', (_, parts, name) => {
    expect(() => check(createModel(parts))).toThrow(`of model m depends on the variable \`${name}\` outside the state`)
  })
})

describe('a model is accepted with', () => {
  const library = compile('/app/node_modules/ids/index.js', 'let calls = 0; return { double: (n) => (calls++, 2 * n) }')
  it.each<[string, Parts]>([
    [
      'a memo table',
      {
        outside: 'const table = new Map(); const square = (n) => table.get(n) ?? table.set(n, n * n).get(n)',
        second: 's.n += square(i + 1)',
      },
    ],
    [
      'a cache of the last result',
      {
        outside: 'let key, result = 0; const half = (n) => n === key ? result : (key = n, result = n >> 1)',
        second: 's.n += half(s.n + i + 1)',
      },
    ],
    [
      'a constant that is computed on demand',
      { outside: 'let limits; const get = () => (limits ??= { max: 2 })', second: 's.n = get().max' },
    ],
    [
      'such a constant in the state',
      {
        outside: 'let idle, isReady = false; const get = () => (isReady || (idle = {}), isReady = true, idle)',
        second: 's.object = get()',
        invariant: 's.object === null || s.object === get()',
      },
    ],
    [
      'a memo table in private fields',
      {
        outside:
          'const squares = new (class { #size = 0; #table = []; get(n) { while (this.#size <= n) this.#table.push(this.#size++ ** 2); return this.#table[n] } })()',
        second: 's.n += squares.get(i + 1)',
      },
    ],
    ['a scratch variable', { outside: 'let sum = 0; const add = (n) => { sum += n }', second: 'sum = 0; add(s.n); add(i); s.n = sum' }],
    ['a log that nothing reads', { outside: 'const log = []', first: 'log.push(i)' }],
    [
      'a library with variables of its own',
      { scope: { library, memoize }, outside: 'const inc = memoize((n) => n + 1)', second: 's.n = library.double(inc(s.n))' },
    ],
  ])('%s', (_, parts) => {
    expect(check(createModel(parts))).toMatchObject({ verdict: 'holds', warnings: [] })
  })

  it('counters for debugging, which keep their counts', () => {
    const counts = { steps: 0 }
    const model = createModel({ scope: { counts }, outside: 'let calls = 0', first: 'counts.steps = ++calls' })
    expect(check(model).verdict).toBe('holds')
    const { steps } = counts
    expect(steps).toBeGreaterThan(0)
    expect(check(model, { checkPurity: false }).verdict).toBe('holds')
    expect(counts.steps).toBeGreaterThan(steps)
  })

  it('any variable, if the purity check is off', () => {
    expect(
      check(createModel({ outside: 'let sold = 0', first: "if (sold) return 'done'", second: 'sold = 1' }), { checkPurity: false }).verdict,
    ).toBe('holds')
  })
})

it('neither copies nor empties a cache that has grown large', () => {
  const cache = new Map<number, Uint8Array>()
  const model = createModel({ first: 'if (!cache.has(i)) cache.set(i, new Uint8Array(50e6))', scope: { cache } })
  expect(check(model).verdict).toBe('holds')
  expect(cache.size).toBe(2)
})

describe('a failure message', () => {
  const parts = { second: 's.n++' }
  const helpers = {
    'an alternative': `const isLow = (s) => s.n < 2 || \`\${s.n} is too high\``,
    'a conditional': "function isLow(s) { return s.n < 2 ? true : 'too high (really' }",
    'an early return': "function isLow(s) { if (s.n > 1) return 'too high'; return true }",
    everyOf: "const isLow = (s) => everyOf([s.n], (n) => n < 2 || 'too high')",
  }

  it.each(Object.entries(helpers))('of a function with %s is rejected as a condition', (_, outside) => {
    for (const invariant of ['isLow(s) && s.n >= 0', 'isLow(s) ? s.n >= 0 : false'])
      expect(() => check(createModel({ ...parts, outside, invariant }))).toThrow('uses `isLow(…)` as a condition')
    for (const invariant of ['s.n >= 0 && isLow(s)', 'isLow(s) === true && s.n >= 0', 'true === isLow(s) && s.n >= 0'])
      expect(check(createModel({ ...parts, outside, invariant })).verdict).toBe('violated')
  })

  it.each(["(s.n < 2 || 'too high') && s.n >= 0", "everyOf([s.n], (n) => n < 2 || 'too high') && s.n >= 0"])(
    'is rejected in %s',
    (invariant) => {
      expect(() => check(createModel({ ...parts, invariant }))).toThrow('its failure message counts as true')
    },
  )

  it.each([
    "(s.n < 2 && s.n >= 0) || 'too high'",
    'everyOf([s.n], (n) => n < 2) && s.n >= 0',
    "['a b'].includes(s.object || 'a b') && s.n < 2",
    'findError(s) ? findError(s) : s.n >= 0',
  ])('is not suspected in %s', (invariant) => {
    const outside = "function findError(s) { if (s.n > 1) return 'too high'; return null }"
    expect(check(createModel({ ...parts, outside, invariant })).verdict).toBe('violated')
  })
})

it('rejects a misspelt label in a function outside the model', () => {
  const define = (label: string): counterpoint.Model =>
    createModel({ outside: `const isLate = (p) => p.at === '${label}'`, invariant: 's.p.filter(isLate).length < 2' })
  expect(() => check(define('secnod'))).toThrow('compares `at` with "secnod", which is no label; did you mean "second"?')
  expect(check(define('second')).verdict).toBe('violated')
})

import { describe, expect, it } from 'vitest'
import { anyOf, type CheckOptions, type CheckResult, cell, check, defineModel, type Model } from '../index.ts'
import { propertyBuilder } from '../language/properties.ts'

interface Counter {
  readonly returns?: boolean
  readonly fair?: 'weak' | 'strong'
  readonly ignoreOutside?: string
  readonly starts?: readonly number[]
}

/** A counter that increases forever, with a boundary at 3. With `returns`, it can reset to 0 from there. */
function counter({ starts = [0], returns = false, ignoreOutside, ...fairness }: Counter = {}): Model {
  return defineModel({
    name: 'counter',
    about: '',
    state: () => ({ n: cell(anyOf(starts)) }),
    boundary: (s) => s.n <= 3,
    ...(ignoreOutside !== undefined && { ignoreOutside }),
    actions: (on) => ({
      count: on.action({
        ...fairness,
        then: (s) => {
          s.n += 1
        },
      }),
      ...(returns && {
        return: on.action({
          when: (s) => s.n === 3,
          then: (s) => {
            s.n = 0
          },
        }),
      }),
    }),
    properties: (on) => ({
      inside: on.eventually('it gets to 2', (s) => s.n === 2),
      beyond: on.eventually('it gets to 9', (s) => s.n === 9),
      answered: on.leadsTo(
        'after 1 comes 2',
        (s) => s.n === 1,
        (s) => s.n === 2,
      ),
      recurs: on.alwaysEventually('it is even again and again', (s) => s.n % 2 === 0),
      settles: on.stabilizes('it stays above 1', (s) => s.n > 1),
    }),
  })
}

function verdicts({ properties }: CheckResult): Record<string, string> {
  return Object.fromEntries(Object.entries(properties).map(([name, { verdict }]) => [name, verdict]))
}

describe('an execution that leaves the boundary', () => {
  it.each(['weak', 'strong'] as const)('makes properties inconclusive unless its prefix satisfies them, under %s fairness', (fair) => {
    const open = { beyond: 'inconclusive', answered: 'inconclusive', recurs: 'inconclusive', settles: 'inconclusive' }
    for (const strategy of ['bfs', 'dfs'] as const) {
      const result = check(counter({ fair }), { strategy })
      expect(verdicts(result)).toEqual({ inside: 'holds', ...open })
      expect(result).toMatchObject({ verdict: 'inconclusive', limit: null, outside: 1, violations: [] })
    }
  })

  it('does not hide a counterexample that stays inside', () => {
    expect(check(counter()).properties['beyond']).toMatchObject({ verdict: 'violated', trace: { loop: 0, steps: [] } })
    expect(check(counter({ fair: 'weak' }), { fairness: false }).properties['beyond']?.verdict).toBe('violated')
  })

  it('counts as an enabled step for a fairness condition on steps', () => {
    const model = defineModel({
      name: 'leaving',
      about: '',
      state: () => ({ n: cell(0), side: cell(0) }),
      boundary: (s) => s.n === 0,
      actions: (on) => ({
        turn: on.action({
          then: (s) => {
            s.side = 1 - s.side
          },
        }),
        leave: on.action({
          // Only the second of the two exits satisfies the condition.
          each: [-1, 1],
          then: (s, change) => {
            s.n += change
          },
        }),
      }),
      fair: () => ({ up: { weak: (before, after) => after.n > before.n } }),
      properties: (on) => ({ out: on.eventually('it leaves', (s) => s.n > 0) }),
    })
    expect(verdicts(check(model))).toEqual({ out: 'inconclusive' })
    expect(verdicts(check(model, { fairness: false }))).toEqual({ out: 'violated' })
  })

  it('is reported with the action that leaves', () => {
    expect(check(counter({ fair: 'weak' })).properties['beyond']?.message).toBe(
      'undecided: an execution leaves the boundary in step 4, by count, and the states outside are not explored',
    )
  })

  it('is reported when an initial state is outside', () => {
    const result = check(counter({ fair: 'weak', starts: [3, 4] }), { properties: ['settles'] })
    expect(result.properties['settles']).toMatchObject({
      verdict: 'inconclusive',
      message: 'undecided: an initial state is outside the boundary; exclude it with `initially`',
    })
  })

  it('is ignored with ignoreOutside, whose reason is attached to the verdicts that depend on it', () => {
    const ignoring = counter({ fair: 'weak', returns: true, ignoreOutside: 'nobody counts that far' })
    const result = check(ignoring, { properties: ['inside', 'recurs'] })
    const because = 'executions that leave the boundary are ignored: nobody counts that far'
    expect(result.verdict).toBe('holds')
    expect(result.properties['inside']).toMatchObject({ verdict: 'holds', message: null })
    expect(result.properties['recurs']).toMatchObject({ verdict: 'holds', message: because })
  })

  it('is not ignored when every fair execution leaves, which would make properties hold vacuously', () => {
    const { properties } = check(counter({ fair: 'weak', ignoreOutside: 'nobody counts that far' }))
    expect(properties['inside']).toMatchObject({ verdict: 'holds', message: null })
    expect(properties['beyond']).toMatchObject({
      verdict: 'inconclusive',
      message: 'undecided: no execution within the boundary satisfies all fairness constraints, so the property would hold vacuously',
    })
  })

  it('cannot be ignored without a written reason', () => {
    for (const reason of ['', ' ', true]) {
      expect(() => check(counter({ ignoreOutside: reason as string }))).toThrow(
        'ignoreOutside of model counter must be a string that explains why executions outside the boundary can be ignored',
      )
    }
  })
})

describe('a sometimes property with no witness inside the boundary', () => {
  const reaching = (n: number, more: Pick<Counter, 'starts' | 'ignoreOutside'> = {}): Model => {
    const model = counter(more)
    return {
      ...model,
      spec: { ...model.spec, properties: () => ({ there: propertyBuilder.sometimes('it gets there', (s) => s['n'] === n) }) },
    }
  }

  it.each(['bfs', 'dfs'] as const)('is inconclusive when an execution leaves the boundary, with %s', (strategy) => {
    expect(check(reaching(3), { strategy })).toMatchObject({ verdict: 'holds' })
    expect(check(reaching(9), { strategy })).toMatchObject({
      verdict: 'inconclusive',
      limit: null,
      violations: [],
      properties: {
        there: {
          verdict: 'inconclusive',
          message: 'undecided: an execution leaves the boundary in step 4, by count, and the states outside are not explored',
        },
      },
    })
  })

  it('is inconclusive when an initial state is outside', () => {
    expect(check(reaching(9, { starts: [3, 9] })).properties['there']).toMatchObject({
      verdict: 'inconclusive',
      message: 'undecided: an initial state is outside the boundary; exclude it with `initially`',
    })
  })

  it('is violated when ignoreOutside is set', () => {
    expect(check(reaching(9, { ignoreOutside: 'nobody counts that far' })).properties['there']).toMatchObject({
      verdict: 'violated',
      message: 'no reachable state satisfies it; executions that leave the boundary are ignored: nobody counts that far',
    })
  })
})

describe('an incomplete search', () => {
  it.each<CheckOptions>([
    { strategy: 'bfs', maxDepth: 2 },
    { strategy: 'dfs', maxDepth: 2 },
    { strategy: 'bfs', maxStates: 2 },
    { strategy: 'random', walks: 20 },
    { strategy: 'pct', walks: 20 },
    { strategy: 'random', walks: 20, maxDepth: 2 },
  ])('never reports that a liveness property holds: %j', (options) => {
    const ignoring = counter({ fair: 'weak', ignoreOutside: 'nobody counts that far' })
    expect(new Set(Object.values(verdicts(check(ignoring, options))))).toEqual(new Set(['inconclusive']))
  })
})

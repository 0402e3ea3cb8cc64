/** Tests of formulas that resemble the patterns that the compiler optimizes, but differ in meaning. */
import { describe, expect, it } from 'vitest'
import { check } from '../checker/index.ts'
import { specification } from './testing/specification.ts'

const tla = String.raw
const modules = {
  Counts: tla`VARIABLE x Limit == 1 Next == x < Limit /\ x' = x + 1`,
  Doubles: 'CONSTANT N Twice == 2 * N',
  Bounded: tla`CONSTANT N LOCAL INSTANCE Doubles WITH N <- 1 Below(n) == n < N`,
  Tops: 'LOCAL INSTANCE FiniteSetsExt Top(S) == Max(S)',
  Zeros: 'Max(S) == 0',
  Common: 'Limit == 1',
  Limited: 'LOCAL INSTANCE Common Within(n) == n < Limit',
  Directed: 'INSTANCE Graphs Is(g) == IsDirectedGraph(g)',
  Threes: 'LOCAL K == 3 Three == K',
  Asks: 'Can(A) == ENABLED A',
  Grows: tla`VARIABLE v
LOCAL INSTANCE Asks
f[i \in {1}] == v + i
Step == v' = v + 1 /\ f[1]' > 0
Spec == v = 1 /\ [][Step]_v
May == ENABLED Step /\ Can(v' = v + 1)`,
  Stays: "VARIABLE v\nA == v' = v",
  Goes: tla`CONSTANT k VARIABLE x Go == x = 0 /\ k = 1 /\ x' = 1`,
}

function found(body: string, configuration: string, extended: readonly string[] = []) {
  const { verdict, levels } = check(specification(body, `${configuration} CHECK_DEADLOCK FALSE`, modules, { Test: extended }))
  return { verdict, levels }
}

describe('an action has the same steps as an equivalent plain one', () => {
  it.each([
    [
      'with two quantifiers that bind one name',
      tla`(\E i \in {1, 2} : x' = i) /\ (\E i \in {1, 2} : y' = i)`,
      tla`x' \in 1..2 /\ y' \in 1..2`,
    ],
    [
      'with three of them',
      tla`(\E i \in {1, 2} : x' = i) /\ (\E i \in {3, 4} : y' = i) /\ (\E i \in {2, 5} : x' + y' = i)`,
      tla`x' \in 1..2 /\ y' = 5 - x'`,
    ],
    [
      'with a set that only its guard lets exist',
      tla`\E i \in 0..2 : i > 0 /\ \E j \in 1..(2 \div i) : x' = j /\ y' = i`,
      tla`\E i, j \in 1..2 : i + j < 4 /\ x' = j /\ y' = i`,
    ],
    ['with a primed ENABLED', tla`Inc /\ (ENABLED Inc)'`, tla`Inc /\ x = 0`],
    ['with UNCHANGED of an argument', tla`x < 2 /\ x' = x + 1 /\ Keep(<<y>>)`, 'Inc'],
    [
      'with next values on the right of =>',
      tla`(x = 0 => x' = 1) /\ (x # 0 => x' = 2) /\ y' = y`,
      tla`Inc \/ (x = 2 /\ UNCHANGED <<x, y>>)`,
    ],
    ['with a choice on the right of =>', tla`y' \in {y} /\ x = 0 /\ (y = 0 => x' \in {1, 2})`, tla`x = 0 /\ x' \in {1, 2} /\ y' = y`],
    ['with @ in the path of EXCEPT', tla`x < 2 /\ y' = y /\ x' = [<<<<0, 0>>>> EXCEPT ![1] = [@ EXCEPT ![Len(@)] = x + 1]][1][2]`, 'Inc'],
  ])('%s', (_, action, twin) => {
    const body = tla`VARIABLES x, y
Inc == x < 2 /\ x' = x + 1 /\ y' = y
Keep(v) == UNCHANGED v
Init == x = 0 /\ y = 0
Next == ${action}
Twin == ${twin}
Spec == Init /\ [][Next]_<<x, y>>
Other == Init /\ [][Twin]_<<x, y>>`
    const one = found(body, 'SPECIFICATION Spec PROPERTY Other')
    expect(one).toEqual(found(body, 'SPECIFICATION Other'))
    expect(one.levels.length).toBeGreaterThan(1)
  })
})

describe('when x goes from 0 to 1, the checker finds a violation of a property', () => {
  const mutual = 'RECURSIVE A(_), B(_)\nA(n) == IF n = 0 THEN x ELSE B(n - 1)\nB(n) == A(n)'
  it.each([
    ['that ENABLED remains true', 'Can == ENABLED Next', '[](Can => []Can)'],
    ['with ENABLED outside of an instance', 'I == INSTANCE Stays WITH v <- x % 2', tla`[](ENABLED (x' = x + 1 /\ I!A))`],
    ['of operators that use each other', `${mutual}\nSame(e) == e' = e\nFirst == A(1)`, tla`[][First >= 0 /\ Same(B(1))]_x`],
    ['of such operators in a LET', `Zero == LET ${mutual.replaceAll('\n', ' ')} u == A(1) IN B(1) = 0`, '[]Zero'],
    [
      'of a function and an operator that do',
      'Zero == LET RECURSIVE B(_) f[n \\in Nat] == IF n = 0 THEN x ELSE B(n - 1) B(n) == f[n] u == f[1] IN B(1) = 0',
      '[]Zero',
    ],
    [
      'whose recursion primes an operator that it was given',
      "RECURSIVE R(_, _)\nR(F(_), n) == IF n = 0 THEN F(0)' = F(0) ELSE R(F, n - 1)",
      '[][R(LAMBDA a : x + a, 1)]_x',
    ],
  ])('%s', (_, definitions, property) => {
    const body = tla`VARIABLE x
Next == x = 0 /\ x' = 1
${definitions}
Spec == x = 0 /\ [][Next]_x
Property == ${property}`
    expect(found(body, 'SPECIFICATION Spec PROPERTY Property').verdict).toBe('violated')
  })
})

describe('fairness does not apply to an action that differs from a subaction of Next', () => {
  it.each([
    ['by its guard', tla`\E t \in {1} : A(t)`, tla`WF_x(\E t \in {1} \ {x + 1} : A(t))`, tla`WF_x(\E t \in {1} \ {x} : A(t))`],
    [
      'by the argument of an outer operator',
      tla`\E i \in {1, 2} : A(i)`,
      tla`\A i \in {1} : WF_x(A(i + 1))`,
      tla`\A i \in {0} : WF_x(A(i + 1))`,
    ],
    ['by that of an instance', tla`\E i \in {1, 2} : I(i)!Go`, tla`\A i \in {1} : WF_x(I(i + 1)!Go)`, tla`\A i \in {1} : WF_x(I(i)!Go)`],
  ])('%s', (_, next, idle, fair) => {
    const verdicts = [idle, fair].map((fairness) => {
      const body = tla`VARIABLE x
I(n) == INSTANCE Goes WITH k <- n
A(k) == LET Go == x = 0 /\ k = 1 /\ x' = 1 IN Go
Spec == x = 0 /\ [][${next}]_x /\ ${fairness}
Comes == <>(x = 1)`
      return found(body, 'SPECIFICATION Spec PROPERTY Comes').verdict
    })
    expect(verdicts).toEqual(['violated', 'holds'])
  })
})

describe('name resolution lets x count to 3', () => {
  const counting = (test: string): string => tla`Next == ${test} /\ x' = x + 1`
  it.each([
    [
      'where the configuration replaces an action of an instance without a name',
      `INSTANCE Counts ${counting('x < 3').replace('Next', 'Far')}`,
      'Next <- Far',
      [],
    ],
    ['or, by its module, a definition that this uses', 'INSTANCE Counts Far == 3', 'Limit <- [Counts] Far', []],
    ['or an operator of a library', `INSTANCE Graphs Far(g) == x < 3 ${counting('IsDirectedGraph(0)')}`, 'IsDirectedGraph <- Far', []],
    ['also within an instance', `INSTANCE Directed Far(g) == x < 3 ${counting('Is(0)')}`, 'IsDirectedGraph <- Far', []],
    ['or one that an instance shares', `C == INSTANCE Common ${counting('x < C!Limit')}`, 'Limit = [Common] 3', ['Common']],
    ['or that a LOCAL one does', counting('Within(x)'), 'Limit = 3', ['Limited', 'Common']],
    ['where a module defines what a later one has from a LOCAL INSTANCE', counting('x < Top({3})'), '', ['Zeros', 'Tops']],
    ['by another name', tla`y == x Next == LET z == y IN x < 3 /\ z' = x + 1`, '', []],
    ['where an instance has a constant of the same name', counting('Below(x)'), 'N = 3', ['Bounded']],
    ['where it defines what another module has from a LOCAL INSTANCE', `Max(S) == 0 ${counting('x < Top({3})')}`, '', ['Tops']],
    ['where the configuration replaces what is LOCAL to another module, too', `K == 9 ${counting('x < Three')}`, 'K = 1', ['Threes']],
  ])('%s', (_, definitions, constants, extended) => {
    const body = `VARIABLE x Init == x = 0 ${definitions}`
    expect(found(body, `CONSTANTS ${constants} INIT Init NEXT Next`, extended).levels).toEqual([1, 1, 1, 1])
  })

  it("when an instance's definitions are used inside and outside ENABLED", () => {
    const body = `VARIABLE x Init == x = 0 ${counting('x < 3')} I == INSTANCE Grows WITH v <- x + 1 May == I!May Refines == I!Spec`
    expect(found(body, 'INIT Init NEXT Next INVARIANT May PROPERTY Refines')).toEqual({ verdict: 'holds', levels: [1, 1, 1, 1] })
  })
})

it.each([
  ['of initial states that a constraint cuts off', 'x < 1', 'CONSTRAINT Low'],
  ['with a condition, on a step that is cut off', 'TRUE => [](x < 2)', 'ACTION_CONSTRAINT Slow'],
  ['for each element of a set that is an argument', 'LET All(S) == \\A i \\in S : <>(x = i) IN All(2..3)', ''],
  ['whose one disjunct is a conjunction', '\\/ []<>(x = 7) /\\ []<><<Next>>_x', ''],
  ['with a set that its first conjunct rules out', '[]Guarded', 'INVARIANT Guarded'],
])('finds a violation of a property %s', (_, property, configuration) => {
  const body = tla`VARIABLE x
Next == x' = (x + 1) % 3
Spec == x \in 0..1 /\ [][Next]_x /\ WF_x(Next)
Low == x < 1
Slow == x' < 2
Guarded == 0 > 0 /\ x \subseteq 1..(2 \div 0) /\ \A j \in 1..(2 \div 0) : x < j
Property == ${property}`
  expect(found(body, `SPECIFICATION Spec PROPERTY Property ${configuration}`).verdict).toBe('violated')
})

it('disables symmetry when only one part of a symmetric property is checked', () => {
  const body = tla`CONSTANT S VARIABLE x
All == Permutations(S)
Spec == x = [p \in S |-> 0] /\ [][\E p \in S : (\A q \in S : x[q] = 0) /\ x' = [x EXCEPT ![p] = 1]]_x
Zero == \A p \in S : [](x[p] = 0)`
  const model = specification(body, 'CONSTANT S = {a, b} SPECIFICATION Spec SYMMETRY All PROPERTY Zero')
  const result = check(model, { properties: ['Zero.2'] })
  expect(result).toMatchObject({ verdict: 'violated', symmetry: null })
  expect(result.properties['Zero.2']?.sentence).toMatch(/^part 2 of 2, for b: /)
})

it.each([
  ['Graphs', tla`~AreConnectedIn(1, 3, [node |-> {1, 2}, edge |-> {<<1, 3>>}]) /\ ~AreConnectedIn(3, 3, [node |-> {1}, edge |-> {}])`],
  ['Graphs', '~IsStronglyConnected([node |-> {1, 2}, edge |-> {<<1, 3>>, <<2, 3>>}])'],
  ['UndirectedGraphs', 'ConnectedComponents([node |-> {1, 2}, edge |-> {{1, 3}}]) = {{1}, {2}}'],
  [
    'FiniteSetsExt',
    tla`Cardinality(kSubset(2, 1..30)) = 435 /\ \A k \in -1..5 : kSubset(k, 1..4) = {s \in SUBSET (1..4) : Cardinality(s) = k}`,
  ],
])('in module %s, this holds: %s', (library, formula) => {
  expect(found(`ASSUME ${formula}`, '', [library]).verdict).toBe('holds')
})

describe('a module-scoped override', () => {
  const others = {
    Base: 'Limit == 1 IsSmall(n) == n \\in Nat',
    Counter: tla`VARIABLE x Next == x < Limit /\ x' = x + 1`,
    Shell: 'VARIABLE x INSTANCE Counter',
  }
  const body = tla`VARIABLE x C == INSTANCE Counter Init == x = 0 Next == C!Next Three == 3 Few == 0..1 Small == C!IsSmall(x)`
  const run = (replaced: string) => {
    const configuration = `CONSTANT ${replaced} INIT Init NEXT Next INVARIANT Small CHECK_DEADLOCK FALSE`
    return check(specification(body, configuration, others, { Counter: ['Base'] }))
  }

  it.each(['Limit <- [Base] Three', 'Limit <- [Counter] Three', 'Limit = [Counter] 3'])(
    'can target an inherited definition: %s',
    (replaced) => {
      expect(run(replaced)).toMatchObject({ verdict: 'holds', distinct: 4 })
    },
  )

  it.each(['Base', 'Counter', 'Naturals'])('can target a built-in through %s', (module) => {
    expect(run(`Limit = [Base] 3 Nat <- [${module}] Few`)).toMatchObject({ verdict: 'violated', distinct: 3 })
  })

  it.each([
    ['Limmit <- [Counter] Three', 'replaces Limmit in Counter, which has no such definition; did you mean "Limit"?'],
    ['Next <- [Shell] Three', 'module Shell is not used by Test'],
    ['Limit <- [Naturals] Three', 'replaces Limit in Naturals, which has no such definition'],
    ['Limit <- [Counter] Three Limit = [Base] 2', 'has two conflicting replacements for Limit'],
  ])('is rejected if invalid: %s', (replaced, message) => {
    expect(() => run(replaced)).toThrow(message)
  })
})

it('distinguishes nested modules of the same name in different files', () => {
  const within = (name: string, limit: number): string =>
    `---- MODULE Inner ----\nLimit == ${limit}\n====\nLOCAL I == INSTANCE Inner\n${name} == I!Limit`
  const others = { High: within('Most', 5), Low: within('Least', 1) }
  expect(check(specification(tla`ASSUME Most = 5 /\ Least = 1`, '', others, { Test: ['High', 'Low'] })).verdict).toBe('holds')
})

it("a LOCAL recursive operator does not shadow another module's operator", () => {
  const others = { Open: 'h(n) == 100', Closed: 'RECURSIVE h(_) LOCAL h(n) == IF n = 0 THEN 0 ELSE 2 + h(n - 1) Twice(n) == h(n)' }
  const model = specification(tla`ASSUME h(1) = 100 /\ Twice(3) = 6`, '', others, { Test: ['Open', 'Closed'] })
  expect(check(model).verdict).toBe('holds')
})

describe('a subexpression name such as Def!1', () => {
  const body = tla`VARIABLE x
Begins == /\ x \in 0..1
          /\ x > 0
Steps(n) == \/ x < 3 /\ x' = x + n
            \/ x' = 9
Whole == /\ Begins!1
         /\ [][Steps(1)!1]_[value |-> x]
         /\ WF_x(Steps(1)!1)
Unfair == Whole!1 /\ Whole!2
Claims == /\ <>(x = 3)
          /\ <>(x = 9)
Ends == Claims!1
Deep == Steps(1)!1!1`

  it('can assign variables and can be temporal', () => {
    expect(found(body, 'SPECIFICATION Whole PROPERTY Ends')).toEqual({ verdict: 'holds', levels: [2, 1, 1] })
    expect(found(body, 'SPECIFICATION Unfair PROPERTY Ends').verdict).toBe('violated')
  })

  it('does not change how a set variable is stored', () => {
    const sets = tla`VARIABLE s Init == s = {} Next == s' = s \cup {1} Both == s \subseteq {1} /\ s = {} First == Both!1 Second == Both!2`
    const { violations } = check(specification(sets, 'INIT Init NEXT Next INVARIANTS First Second'))
    expect(violations[0]?.trace.initial).toEqual({ s: '{}' })
  })

  it('adds no step argument when used as a guard', () => {
    const guarded = tla`VARIABLE x Init == x = 0 Ok == (x' > 0 \/ x' = 7) /\ TRUE Next == x' = x + 1 /\ Ok!1 Zero == x = 0`
    const { violations } = check(specification(guarded, 'INIT Init NEXT Next INVARIANT Zero'))
    expect(violations[0]?.trace.steps).toMatchObject([{ action: 'Next', args: [] }])
  })

  it('can be nested', () => {
    expect(found(body, 'SPECIFICATION Whole INVARIANT Deep')).toEqual({ verdict: 'violated', levels: [2, 1, 1] })
  })
})

it.each([
  ['[](x > 1 => [](x > 1))', 'holds'],
  ['[](x = 1 => [](x = 1))', 'violated'],
])('%s: %s', (formula, verdict) => {
  const body = tla`VARIABLE x Spec == x = 0 /\ [][x < 3 /\ x' = x + 1]_x Stays == ${formula}`
  expect(found(body, 'SPECIFICATION Spec PROPERTY Stays').verdict).toBe(verdict)
})

it.each([
  [tla`Init == y = x /\ x = 0 Inv == TRUE`, 'x is read before it has a value; assign it in an earlier conjunct'],
  [tla`Init == x = 0 /\ y = 0 Inv == x' = 0`, "x' appears in a state predicate"],
])('rejects a read of an unassigned variable: %s', (definitions, message) => {
  expect(() => found(`VARIABLES x, y Next == FALSE ${definitions}`, 'INIT Init NEXT Next INVARIANT Inv')).toThrow(message)
})

it('selecting a property by name checks all its conjuncts', () => {
  const body = tla`VARIABLE x Spec == x = 0 /\ [][x' = (x + 1) % 3]_x Safe == [](x < 9) /\ [](x < 2) Other == [](x < 1)`
  const result = check(specification(body, 'SPECIFICATION Spec PROPERTIES Safe Other'), { properties: ['Safe'] })
  expect(result).toMatchObject({ verdict: 'violated', unchecked: ['Other', 'noDeadlock'] })
  expect(result.properties['Safe.2']).toMatchObject({ verdict: 'violated', sentence: expect.stringMatching(/^part 2 of 2: /) })
})

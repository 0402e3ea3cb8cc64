import { describe, expect, it } from 'vitest'
import { Machine } from '../checker/engine/machine.ts'
import { check, type Model, program, simulation } from '../checker/index.ts'
import { withSettings } from '../checker/settings.ts'
import { seeded } from '../core/random.ts'
import { randomSpecification } from './testing/random-specification.ts'
import { specification } from './testing/specification.ts'

/** Checks a model in each tier, requires equal results, and returns one. */
function checkInEveryTier(create: () => Model): Record<string, unknown> {
  const [cached, ...others] = (['cached', 'direct', 'alternate'] as const).map((tier) => {
    const options = withSettings({ tier, sampleInterval: { min: 64, max: 64 } }, {})
    const { verdict, distinct, generated, levels, violations } = check(create(), options)
    const traces = violations.map(({ property, message, trace }) => ({ property, message, initial: trace.initial, steps: trace.steps }))
    return { verdict, distinct, generated, levels, traces }
  })
  for (const other of others) expect(other).toEqual(cached)
  return cached as Record<string, unknown>
}

/** Compares the direct successors of every reachable state with those of the interpreter, which works on text. Returns the state count. */
function compareWithInterpreter(model: Model): number {
  const instance = program(model)
  const interpreter = simulation(instance)
  const machine = new Machine(instance, { checkPurity: false, memoize: false })
  const direct = instance.direct?.(machine.values)
  const boundActions = instance.actions.flatMap(({ name, each }) => each.map((one) => direct?.bindAction(name, one)))
  const states = new Map(interpreter.initialStates().map((state) => [JSON.stringify(state), state]))
  for (const state of states.values()) {
    const vector = machine.encode(interpreter.record(state))
    const found: Int32Array[] = []
    let next = vector.slice()
    const write = (slot: number, id: number): void => {
      next[slot] = id
    }
    const emit = (): void => {
      found.push(next)
      next = vector.slice()
    }
    direct?.select(vector)
    for (const boundAction of boundActions) boundAction?.({ write, emit })
    const expected = interpreter.transitions(state).map(({ after }) => after)
    expect(found.map((one) => machine.record(one))).toEqual(expected.map((one) => interpreter.record(one)))
    // Equal values must also have equal IDs.
    expect(found).toEqual(expected.map((one) => machine.encode(interpreter.record(one))))
    for (const one of expected) if (states.size < 40) states.set(JSON.stringify(one), one)
  }
  return states.size
}

const layouts = {
  'a split function that changes its domain and regains it': `VARIABLE f
    Init == f = [a |-> [x |-> 0, y |-> 0], b |-> 0]
    Next == \\/ "a" \\in DOMAIN f /\\ "x" \\in DOMAIN f.a /\\ f' = [f EXCEPT !.a.x = 1 - @]
            \\/ "a" \\in DOMAIN f /\\ f' = [f EXCEPT !.a = [x |-> 0]]
            \\/ f' = [f EXCEPT !.b = 1 - @] \\/ f' = [b |-> f.b] \\/ f' = [a |-> [x |-> 0, y |-> 1], b |-> f.b]
    Typed == TRUE`,
  'a set with elements outside its range': `VARIABLE s
    Init == s = {1}
    Next == \\/ \\E n \\in 0..3 : s' = s \\cup {n} \\/ s' = s \\ {n, 0}
            \\/ s' = {3 - n : n \\in s}
    Typed == s \\subseteq 0..1`,
  'a set with an infinite range': `VARIABLE s
    Init == s = {}
    Next == \\/ \\E n \\in {2, 10, -1} : n \\notin s /\\ s' = s \\cup {n}
            \\/ \\E n \\in s : s' = s \\ {n}
            \\/ s' = {n \\in s : n > 5}
    Typed == s \\subseteq Nat`,
  'successors with equal choices and initial states that are no product': `VARIABLES x, y
    Init == x \\in 0..2 /\\ y \\in 0..x
    Next == (x' = y \\/ x' = y \\/ x' \\in {0, 3}) /\\ y' = x
    Typed == x + y < 6`,
}

describe('direct evaluation', () => {
  describe.each(Object.entries(layouts))('of %s', (_, body) => {
    const create = (): Model => specification(body, 'INIT Init NEXT Next INVARIANT Typed')

    it('gives the successors of the interpreter, in order', () => {
      expect(compareWithInterpreter(create())).toBeGreaterThan(5)
    })

    it('gives the counts and traces of the cache', () => {
      expect(checkInEveryTier(create)['distinct']).toBeGreaterThan(1)
    })
  })

  it.each([1, 2, 3])('agrees with the cache on the generated specification %i', { tags: 'slow' }, (seed) => {
    const { text } = randomSpecification(seeded(seed))
    for (const asked of ['INVARIANT Typed PROPERTY Again', 'PROPERTIES Always Stepwise'])
      checkInEveryTier(() => specification(text, `SPECIFICATION Spec CHECK_DEADLOCK FALSE ${asked}`))
  })

  it('agrees with the cache under a VIEW, a CONSTRAINT and an ACTION_CONSTRAINT', () => {
    const body = `VARIABLES x, log
      Init == x = 0 /\\ log = <<>>
      Next == \\E d \\in {1, 2, 3} : x' = x + d /\\ log' = Append(log, d)
      View == <<x, Len(log)>>
      Small == x < 6
      Short == x' - x < 3`
    const configuration = 'INIT Init NEXT Next VIEW View CONSTRAINT Small ACTION_CONSTRAINT Short'
    expect(checkInEveryTier(() => specification(body, configuration))).toMatchObject({ verdict: 'holds', distinct: 12 })
  })

  it.each([
    ['the action', 'Next == Step(1) /\\ Assert(x < 2, "big")'],
    ['an argument', 'Do(ok) == ok /\\ Step(1)\nNext == Do(Assert(x < 2, "big"))'],
    ['an enclosing LET', 'Next == LET ok == Assert(x < 2, "big") IN Step(0) \\/ (ok /\\ Step(1))'],
    ['an operator argument', 'Do(Test(_, _)) == Test(x < 2, "big") /\\ Step(1)\nNext == Step(0) \\/ Do(Assert)'],
    ['a function definition', 'Next == LET f[n \\in Nat] == Assert(n < 2, "big") IN Step(0) \\/ (f[x] /\\ Step(1))'],
  ])('reports an Assert in %s as a violation', (_, next) => {
    const create = (): Model => specification(`VARIABLE x\nInit == x = 0\nStep(d) == x' = x + d\n${next}`, 'INIT Init NEXT Next')
    expect(checkInEveryTier(create)).toMatchObject({ verdict: 'violated', traces: [{ property: 'Assert' }] })
  })
})

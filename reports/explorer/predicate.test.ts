import { describe, expect, it } from 'vitest'
import { isUserError, program, simulation } from '../../checker/index.ts'
import { calls } from '../../checker/language/calls/call.ts'
import { models, raft } from '../../models/index.ts'
import { compilePredicate, examplePredicate } from './predicate.ts'

const sim = simulation(program(raft))
const [initial = []] = sim.initialStates()
const test = (text: string, limitMs = 30_000): number => compilePredicate(text, sim, limitMs)([initial])

function refused(text: string): string {
  try {
    test(text, text.includes('while (true)') ? 100 : undefined)
  } catch (error) {
    if (isUserError(error)) return error.message
    throw error
  }
  return 'it was taken'
}

describe('a search predicate', () => {
  it('has a generated example that holds in the initial state of every model', () => {
    for (const model of models) {
      const instance = program(model)
      const simulated = simulation(instance)
      const [first = []] = simulated.initialStates()
      expect(compilePredicate(examplePredicate(instance, first), simulated)([first])).toBe(0)
    }
  })

  it('can read the state as s and the constants as c', () => {
    expect(test('s.server.every((one) => one.currentTerm === 0)')).toBe(0)
    expect(test("s.server.some(({ role }) => role.is === 'leader')")).toBe(-1)
    expect(test('s.server.length === c.servers && s.crashes === c.crashes')).toBe(0)
    expect(test('s.server[0].log.length === 0 // nothing yet')).toBe(0)
  })

  it.each([
    ['', /is empty; type an expression/],
    ['s.server[', /syntax error \(Unexpected token '?\)'?\)|syntax error \(.+\)/],
    ['let x = 1', /syntax error \(.+\); expected a JavaScript expression/],
    ['s.nothing.at', /predicate s\.nothing\.at of model raft: unknown slot "nothing"; expected one of server, net, crashes$/],
    ['s.crashes', /returned a number; expected true or false/],
    ['s.server[0]', /returned an object; expected true or false/],
    ['undefined', /returned undefined; expected true or false/],
    ['s.crashes = 0', /assigns crashes; only `then` may change the state/],
    ['s.server[0].log.push(1) === 1', /threw: Cannot add property 0, object is not extensible/],
    ['missing > 1', /threw: ReferenceError: missing is not defined; s has server, net, crashes$/],
    ['s.server[0].votes[0] === 1', /threw: TypeError: Cannot read properties of undefined \(reading '0'\); s has server, net, crashes$/],
    ['process.exit(3)', /threw: ReferenceError: process is not defined/],
    ["require('node:fs') !== null", /threw: ReferenceError: require is not defined/],
    ['(() => { while (true); })()', /timed out after 100 ms; it may be in an infinite loop/],
    ["import('node:fs') !== null", /must be synchronous; remove import/],
    ['Promise.reject(1) !== null', /must be synchronous; remove Promise/],
    ['eval("imp" + "ort(1)") !== null', /threw: EvalError: Code generation from strings disallowed/],
    ['(async () => true)()', /must be synchronous; remove async/],
    ['(() => { throw { get message() { while (true); } } })()', /threw|timed out after/],
    ['(() => { throw null })()', /threw: null/],
    ['((f) => f(f))((f) => f(f))', /Maximum call stack size exceeded/],
    ['"\u202e<img>\nx', /^the predicate .* syntax error/],
  ])('is rejected with a one-line error if invalid: %j', (text, said) => {
    const original = structuredClone
    const message = refused(text)
    expect(message).toMatch(said)
    expect(message).not.toContain('\n')
    expect(message.length).toBeLessThan(300)
    expect(calls.current).toBeNull()
    expect(structuredClone).toBe(original)
  })

  it('does not share globals with later predicates', () => {
    expect(test('(() => { globalThis.left = 1; return true })()')).toBe(0)
    expect(test("typeof globalThis.left === 'undefined'")).toBe(0)
  })
})

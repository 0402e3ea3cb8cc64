/** Compares the search with the reference implementation on random models and logs. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Json, type Model, program, simulation } from '../../checker/index.ts'
import { canonicalKey } from '../../core/json.ts'
import { effort } from '../../core/testing/effort.ts'
import { findExamples, withExamples } from '../../core/testing/examples.ts'
import { replay } from '../document/replay.ts'
import { actionNames, randomActions } from '../testing/random-model.ts'
import type { LogEvent } from './log.ts'
import { matchesState, matchesStep, type ReferenceEvent, validateByDefinition } from './testing/by-definition.ts'
import { type ValidateOptions, type Validation, validate } from './validate.ts'

/** The source of all random choices in a test case. It shrinks towards zeros. */
const choices = fc.array(fc.nat(1_000), { minLength: 60, maxLength: 60 })
const hiddenSets = fc.subarray([...actionNames])
const numRuns = effort(150)

/** Returns a function that uses the next number to choose an index below `count`. */
function chooser(numbers: readonly number[]): (count: number) => number {
  let at = 0
  return (count) => (numbers[at++ % numbers.length] as number) % count
}

/** Returns the log of a random walk, randomly omitting steps of hidden actions. */
function logOfWalk(model: Model, choose: (count: number) => number, hidden: readonly string[]): ReferenceEvent[] {
  const sim = simulation(program(model))
  const initial = sim.initialStates()
  let state = initial[choose(initial.length)] ?? []
  const events: ReferenceEvent[] = []
  for (let length = 2 + choose(7); length > 0; length--) {
    const transitions = sim.transitions(state)
    const taken = transitions[choose(Math.max(1, transitions.length))]
    if (taken === undefined) break
    state = taken.after
    if (hidden.includes(taken.action) && choose(2) === 0) continue
    const counters = [0, 1, 2, 3].filter(() => choose(3) === 0)
    const seen = counters.map((counter) => [counter, state[counter] as number] as const)
    const isObservation = hidden.includes(taken.action) && choose(3) === 0 && seen.length > 0
    events.push({
      step: isObservation ? null : { action: taken.action, rule: choose(2) === 0 ? null : (taken.args[0] as number) },
      state: seen,
    })
  }
  return events
}

/** Returns the log with one event removed, duplicated or altered. */
function mutateLog(events: readonly ReferenceEvent[], rules: readonly number[], choose: (count: number) => number): ReferenceEvent[] {
  const at = choose(events.length)
  const event = events[at] as ReferenceEvent
  const put = (changed: ReferenceEvent): ReferenceEvent[] => events.map((one, i) => (i === at ? changed : one))
  switch (choose(4)) {
    case 0:
      return events.filter((_, i) => i !== at)
    case 1:
      return [...events.slice(0, at), event, ...events.slice(at)]
    case 2: {
      const rule = rules[choose(rules.length)] as number
      return put({ ...event, step: { action: actionNames[rule % actionNames.length] as string, rule } })
    }
    default:
      return put({ ...event, state: [[choose(4), choose(4)]] })
  }
}

/** Encodes an event in a randomly chosen equivalent form. */
function encodeEvent({ step, state }: ReferenceEvent, choose: (count: number) => number): LogEvent {
  const seen = (): Record<string, Json> =>
    choose(2) === 0
      ? { n: Object.fromEntries(state.map(([counter, value]) => [String(counter), value])) }
      : Object.fromEntries(state.map(([counter, value]) => [`n[${counter}]`, value]))
  const forms = step?.rule == null ? [{}] : [{ args: [step.rule] }, { args: { each: step.rule } }, { process: step.rule }]
  return { ...(step !== null && { action: step.action, ...forms[choose(forms.length)] }), ...(state.length > 0 && { state: seen() }) }
}

/** Asserts that the returned trace is a path of the model and that each step matches its event or is hidden. */
function requireExplanation(
  model: Model,
  events: readonly ReferenceEvent[],
  { trace, stepEvents, explained }: Validation,
  options: ValidateOptions,
): void {
  const { states, transitions } = replay(model, trace)
  const matchedEvents = new Set<number>()
  let run = 0
  expect(stepEvents).toHaveLength(transitions.length)
  for (const [i, transition] of transitions.entries()) {
    const event = stepEvents[i] ?? null
    if (event === null) expect(options.hidden).toContain(transition.action)
    else {
      expect(matchesStep(events[event] as ReferenceEvent, transition)).toBe(true)
      expect(matchesState(events[event] as ReferenceEvent, states[i + 1] ?? [])).toBe(true)
      matchedEvents.add(event)
    }
    run = event === null ? run + 1 : 0
    // State-only events reset the count of hidden steps but do not appear in the path, so skip logs that have them.
    if (events.every(({ step }) => step !== null)) expect(run).toBeLessThanOrEqual(options.maxHidden ?? Number.POSITIVE_INFINITY)
  }
  expect([...matchedEvents]).toEqual([...events.keys()].filter((event) => event < explained && events[event]?.step !== null))
}

describe('the validation search', () => {
  it('explains the log of every walk, with any hidden steps omitted', () => {
    fc.assert(
      fc.property(randomActions, choices, hiddenSets, (model, numbers, hidden) => {
        const choose = chooser(numbers)
        const events = logOfWalk(model, choose, hidden)
        fc.pre(events.length > 0)
        const found = validate(
          model,
          events.map((event) => encodeEvent(event, choose)),
          { hidden },
        )
        expect(found).toMatchObject({ verdict: 'explained', explained: events.length, failure: null, limit: null })
        requireExplanation(model, events, found, { hidden })
      }),
      { numRuns },
    )
  })

  it('agrees with the reference implementation on the verdict and allowed steps for mutated logs', () => {
    const verdicts: Record<string, number> = {}
    fc.assert(
      fc.property(randomActions, choices, hiddenSets, (model, numbers, hidden) => {
        const choose = chooser(numbers)
        const rules = program(model).actions.flatMap(({ each }) => each as number[])
        let events = logOfWalk(model, choose, hidden)
        for (let mutations = 1 + choose(2); mutations > 0 && events.length > 0; mutations--) events = mutateLog(events, rules, choose)
        fc.pre(events.length > 0)
        const log = events.map((event) => encodeEvent(event, choose))
        const expected = validateByDefinition(model, events, hidden)
        for (const order of ['deepest', 'shallowest'] as const) {
          const found = validate(model, log, { hidden, order })
          verdicts[found.verdict] = (verdicts[found.verdict] ?? 0) + 1
          expect(found.verdict).toBe(expected.explained === events.length ? 'explained' : 'impossible')
          expect(found.explained).toBe(expected.explained)
          requireExplanation(model, events, found, { hidden })
          if (found.failure === null) continue
          expect(found.failure.states).toBe(expected.states)
          expect(found.failure.more).toBe(0)
          expect(new Set(found.failure.allowed.map(({ action, args }) => canonicalKey([action, args])))).toEqual(expected.allowed)
        }
      }),
      { numRuns },
    )
    expect(verdicts).toMatchObject({ explained: expect.any(Number), impossible: expect.any(Number) })
  })

  it('never reports impossible because of maxHidden', () => {
    const verdicts = new Set<string>()
    const cases = fc
      .tuple(randomActions, choices, hiddenSets, fc.nat(3))
      .map(([model, numbers, hidden, maxHidden]) => {
        const choose = chooser(numbers)
        const rules = program(model).actions.flatMap(({ each }) => each as number[])
        let events: readonly ReferenceEvent[] = logOfWalk(model, choose, hidden)
        if (events.length > 0 && choose(2) === 0) events = mutateLog(events, rules, choose)
        return { model, events, log: events.map((event) => encodeEvent(event, choose)), hidden, maxHidden }
      })
      .filter(({ events }) => events.length > 0)
    const examples = ['impossible', 'inconclusive'].flatMap((verdict) =>
      findExamples(
        fc.tuple(cases),
        1,
        ([{ model, log, hidden, maxHidden }]) => validate(model, log, { hidden, maxHidden }).verdict === verdict,
      ),
    )
    fc.assert(
      fc.property(cases, ({ model, events, log, hidden, maxHidden }) => {
        const found = validate(model, log, { hidden, maxHidden })
        verdicts.add(found.verdict)
        const [within, without] = [validateByDefinition(model, events, hidden, maxHidden), validateByDefinition(model, events, hidden)]
        expect(found.verdict === 'explained').toBe(within.explained === events.length)
        expect(found.explained).toBe(within.explained)
        if (found.verdict === 'impossible') expect(without.explained).toBeLessThan(events.length)
        if (found.verdict === 'inconclusive') expect(found.limit).toBe('hidden')
        requireExplanation(model, events, found, { hidden, maxHidden })
      }),
      withExamples(numRuns, examples),
    )
    expect([...verdicts].sort()).toEqual(['explained', 'impossible', 'inconclusive'])
  })

  it('never reports impossible because of maxStates', () => {
    const verdicts = new Set<string>()
    fc.assert(
      fc.property(randomActions, choices, hiddenSets, fc.integer({ min: 1, max: 30 }), (model, numbers, hidden, maxStates) => {
        const choose = chooser(numbers)
        const rules = program(model).actions.flatMap(({ each }) => each as number[])
        let events: readonly ReferenceEvent[] = logOfWalk(model, choose, hidden)
        if (events.length > 0) events = mutateLog(events, rules, choose)
        fc.pre(events.length > 0)
        const found = validate(
          model,
          events.map((event) => encodeEvent(event, choose)),
          { hidden, maxStates },
        )
        verdicts.add(found.verdict)
        const { explained } = validateByDefinition(model, events, hidden)
        if (found.verdict === 'inconclusive') expect(found.limit).toBe('states')
        else expect(found.verdict).toBe(explained === events.length ? 'explained' : 'impossible')
        expect(found.explained).toBeLessThanOrEqual(explained)
      }),
      { numRuns },
    )
    expect([...verdicts].sort()).toEqual(['explained', 'impossible', 'inconclusive'])
  })
})

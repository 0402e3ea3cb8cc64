/**
 * Detects models whose results depend on object identities that a state does not store, as in `s.light === GREEN` or `node !== s.leader`.
 *
 * The audit interprets the model on states that keep references as JavaScript does. Two kinds of shared objects stay in their cells, frozen:
 * - a constant outlives the call that stored it: a module constant, an argument, or an element of a collection;
 * - an alias is an object that an effect left in two places.
 * Every function is also evaluated on a control state, in which each constant is replaced by one clone and each occurrence of an alias by a clone
 * of its own. The two states differ in nothing but identity, so different results prove a dependence on it.
 *
 * The audit is a sample, not a proof of absence: it explores a bounded neighbourhood of the states in which shared objects enter cells. Errors of
 * the model are ignored here, because the search reports them.
 */
import { UserError } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { throwIfHalted } from '../../core/halt.ts'
import { canonicalKey, type Json, sameJson } from '../../core/json.ts'
import type { ProgramAction } from '../language/actions.ts'
import { errorWithCallers } from '../language/call.ts'
import type { Program } from '../language/program.ts'
import { isLiveness } from '../language/properties.ts'
import { modelLocation } from '../language/source-location.ts'
import { type StateObject, stateShape } from '../language/state.ts'
import { createInterpreter, type Interpreter, type State, type Transition } from './simulation.ts'

// Budgets, in calls of model functions. The total grows with the calls of the search, so that the audit stays a small part of a check.
const callsPerStart = 250
const callsAtFirst = 500
const callsPerSearchCall = 0.02
const callsMax = 10_000

export class IdentityAudit {
  readonly #program: Program
  readonly #interpreter: Interpreter
  readonly #shared: WeakMap<object, 'constant' | 'alias' | 'clone'> = new WeakMap()
  readonly #clones: Map<object, Json> = new Map()
  readonly #visited: Set<string> = new Set()
  #calls = 0
  #isControl = false
  /** While a difference is being confirmed, errors whose stacks show the accesses to shared objects. */
  #accesses: Error[] | null = null

  constructor(program: Program) {
    this.#program = program
    this.#interpreter = createInterpreter(program, {
      isShared: (value) => this.#shared.has(value),
      assign: (value) => (this.#isControl && !this.#shared.has(value) ? this.#cloneOnce(value) : value),
      onCall: () => this.#calls++,
      onAccess: (value) => {
        if (this.#accesses !== null && [...objectsIn(value)].some((part) => this.#shared.has(part)))
          this.#accesses.push(errorWithCallers('bad-model', ''))
      },
    })
  }

  /** Audits from an initial state if its cells hold constants. Those are the objects that a second call of `state` returns again. */
  checkInitial(state: State): void {
    const { model, constants, bugs, shape } = this.#program
    if (!this.#cellsOf(state).some((value) => typeof value === 'object' && value !== null)) return
    if (attempt(() => this.#interpreter.observe(state, 'initially', (s) => this.#program.initially?.(s) ?? true).result) !== true) return
    const layout = attempt(() => model.spec.state(constants, (bug) => bugs.includes(bug)))
    const again = layout === undefined ? [] : stateShape(layout, () => false).slots
    const constantObjects = new Set(objectsIn(again.map(({ slot }) => (slot.kind === 'cell' ? slot.alternatives : null))))
    const original = shape.slots.map(({ slot }, at) =>
      slot.kind === 'cell' ? slot.alternatives.find((value) => sameJson(value, state[at])) : state[at],
    ) as State
    for (const part of objectsIn(this.#cellsOf(original))) if (constantObjects.has(part)) this.#share(part, 'constant')
    this.#explore([original])
  }

  /** Whether another step may be audited after the search has made this many calls of model functions. */
  hasBudget(searchCalls: number): boolean {
    return this.#calls < Math.min(callsMax, callsAtFirst + callsPerSearchCall * searchCalls)
  }

  /** Audits a step that stores an object in a cell, and the states after it. */
  checkStep(state: State, action: ProgramAction, each: Json | undefined): void {
    this.#explore(this.#successors(this.#unshare(state), action, each))
  }

  /** Searches breadth first through the states that hold shared objects. */
  #explore(queue: State[]): void {
    const limit = this.#calls + callsPerStart
    for (const state of queue) {
      if (this.#calls >= limit) return
      if (![...objectsIn(this.#cellsOf(state))].some((part) => this.#shared.has(part))) continue
      const key = JSON.stringify(state, (_, value) =>
        this.#shared.has(value) ? `${this.#shared.get(value)} ${canonicalKey(value)}` : value,
      )
      if (this.#visited.has(key)) continue
      this.#visited.add(key)
      if (this.#compare('boundary', state, this.#interpreter.inside) !== true) continue
      this.#checkProperties(state)
      for (const action of this.#program.actions) for (const each of action.each) queue.push(...this.#successors(state, action, each))
    }
  }

  #checkProperties(state: State): void {
    const { observe } = this.#interpreter
    const { properties, done } = this.#program
    const check = (what: string, test: (s: StateObject) => unknown): void =>
      void this.#compare(what, state, (at) => observe(at, what, test).result === true)
    if (done !== null) check('done', done)
    for (const [name, property] of properties) {
      if (property.kind === 'step' || property.kind === 'temporal') continue
      const tests = isLiveness(property) ? [property.check, property.from] : Object.values(property.parts)
      for (const test of tests) if (test) check(`property ${name}`, test)
    }
  }

  #successors(from: State, action: ProgramAction, each: Json | undefined): State[] {
    const { transitionsOf, judgeStep } = this.#interpreter
    const run = (at: State): Transition[] => transitionsOf(at, action, each)
    const keyOf = (all: Transition[]): string => [...new Set(all.map(({ args, after }) => canonicalKey([args, after])))].sort().join()
    let state = from
    let transitions = this.#compare(`action ${action.name}`, state, run, keyOf)
    if (transitions === undefined) {
      // The effect may change a shared object in place. A state stores values, so the slots that it changes get copies.
      const copy = this.#unshare(from)
      const results = attempt(() => run(copy)) ?? []
      state = from.map((value, slot) => (results.every(({ after }) => sameJson(after[slot], value)) ? value : (copy[slot] as Json)))
      transitions = this.#compare(`action ${action.name}`, state, run, keyOf) ?? []
    }
    if (transitions.length === 0) return []
    const repeated = new Set(objectsIn(attempt(() => run(state).map(({ after }) => this.#cellsOf(after)))))
    const old = new Set(objectsIn(this.#cellsOf(state)))
    const hasStepProperty = [...this.#program.properties.values()].some(({ kind }) => kind === 'step')
    return transitions.map(({ after }) => {
      const seen = new Set<object>()
      const visit = (value: Json): void => {
        if (typeof value !== 'object' || value === null || this.#shared.has(value) || old.has(value)) return
        if (repeated.has(value) || Object.isFrozen(value)) this.#share(value, 'constant')
        else if (seen.has(value)) this.#share(value, 'alias')
        else for (const member of Object.values(value)) visit(member)
        seen.add(value)
      }
      for (const value of this.#cellsOf(after)) visit(value)
      if (hasStepProperty) {
        // Aliases stay in the control states, because an unchanged object is the same one before and after a step.
        const view = (at: State): State => (this.#isControl ? this.#controlOf(at, false) : at)
        const violated = (): string[] => judgeStep(view(state), view(after)).map(({ property }) => property)
        this.#compare(`a step property after action ${action.name}`, [], violated)
      }
      return after
    })
  }

  /**
   * Returns the result of a function in a state, or `undefined` if it throws.
   * @throws UserError `bad-model` if the control state gives another result
   */
  #compare<T>(what: string, state: State, run: (at: State) => T, keyOf: (result: T) => string = String): T | undefined {
    const evaluate = (isControl: boolean): { result: T; key: string } | undefined => {
      this.#isControl = isControl
      const outcome = attempt(() => {
        const result = run(isControl ? this.#controlOf(state, true) : state)
        return { result, key: keyOf(result) }
      })
      this.#isControl = false
      return outcome
    }
    const [actual, control] = [evaluate(false), evaluate(true)]
    if (actual === undefined || control === undefined || actual.key === control.key) return actual?.result
    const accesses: Error[] = []
    this.#accesses = accesses
    // An impure function differs from run to run, and the search has a better message for that.
    const isRepeatable = [1, 2, 3, 4].every(() => evaluate(false)?.key === actual.key && evaluate(true)?.key === control.key)
    this.#accesses = null
    if (!isRepeatable) return undefined
    const location = accesses.length === 0 ? '' : modelLocation(accesses.at(-1))
    throw new UserError(
      'bad-model',
      `${location && `${location}: `}${what} of model ${this.#program.model.name} compares an object in a cell by identity (===, includes, Set or Map), but a state stores only values; compare a field, as in a.id === b.id, or store an id instead of the object`,
    )
  }

  #controlOf(state: State, separatesAliases: boolean): State {
    const replace = (value: Json): Json => {
      if (typeof value !== 'object' || value === null) return value
      const kind = this.#shared.get(value)
      if (kind === 'constant') return this.#cloneOnce(value)
      if (kind === 'alias') return separatesAliases ? this.#clone(value) : value
      return Array.isArray(value) ? value.map(replace) : Object.fromEntries(Object.entries(value).map(([name, x]) => [name, replace(x)]))
    }
    return state.map((value, slot) => (this.#isCell(slot) ? replace(value) : value))
  }

  #cloneOnce(constant: object): Json {
    return getOrMake(this.#clones, constant, () => this.#clone(constant))
  }

  #clone(value: object): Json {
    const clone = JSON.parse(JSON.stringify(value)) as object
    this.#share(clone, 'clone')
    return clone as Json
  }

  #share(value: object, kind: 'constant' | 'alias' | 'clone'): void {
    for (const part of objectsIn(value)) if (!this.#shared.has(part)) this.#shared.set(Object.freeze(part), kind)
  }

  #unshare(state: State): State {
    return state.map((value, slot) => (this.#isCell(slot) ? (JSON.parse(JSON.stringify(value)) as Json) : value))
  }

  #cellsOf(state: State): Json[] {
    return state.filter((_, slot) => this.#isCell(slot))
  }

  #isCell(slot: number): boolean {
    return this.#program.shape.slots[slot]?.slot.kind === 'cell'
  }
}

function* objectsIn(value: unknown): Generator<object, void, void> {
  if (typeof value !== 'object' || value === null) return
  yield value
  for (const member of Object.values(value)) yield* objectsIn(member)
}

function attempt<T>(run: () => T): T | undefined {
  try {
    return run()
  } catch {
    throwIfHalted()
    return undefined
  }
}

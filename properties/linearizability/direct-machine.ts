/**
 * Runs a specification without interning its states. `SpecMachine` serializes every state, which pays only if states recur, and those with
 * a revision or a log never do. Here each new state gets a fresh ID, and states are compared only when the search asks.
 */
import { isPlainContainer } from '../../core/canonical-key.ts'
import { equal, keyOf, type Value } from '../../core/value.ts'
import type { StateSpace } from './depth-first.ts'
import { bytesPerCharacter, bytesPerState, deepFreeze, illegal, type SpecMachine } from './machine.ts'

/** After the first few, one state in this many is serialized, to validate it completely and to estimate the size of the others. */
const statesPerSample = 128
/** Longer lists are frozen only in sampled states, because copying a frozen list is many times slower. */
const maxFrozenLength = 64
/** The cost of a call to the specification, in cached steps: a constant, and one more for this many bytes of state. */
const minStepsPerCall = 2
const bytesPerStep = 512

export class DirectMachine implements StateSpace {
  readonly #machine: SpecMachine
  readonly #states: Value[] = []
  /** The next states of the most recent nondeterministic step. */
  #alternatives: readonly number[] = []
  /** The estimated size of a recent state. */
  #stateBytes = 0
  /** The estimated memory used by the states that have not been released. */
  bytes = 0
  /** The cost of all calls and comparisons, in cached steps. */
  work = 0

  /** @param machine supplies the classes of operations, and applies the specification */
  constructor(machine: SpecMachine) {
    this.#machine = machine
  }

  /** The estimated cost of a call to the specification, in cached steps. */
  get stepsPerCall(): number {
    return minStepsPerCall + this.#stateBytes / bytesPerStep
  }

  /** Stores a state under a new ID. */
  add(state: Value): number {
    const id = this.#states.length
    if (id % statesPerSample === 0 || (id & (id - 1)) === 0) {
      this.#stateBytes = bytesPerState + bytesPerCharacter * this.#machine.keyOfState(state).length
      deepFreeze(state)
    } else if (!freezeNewParts(state, 0)) this.#machine.keyOfState(state)
    this.#states.push(state)
    this.bytes += this.#stateBytes
    return id
  }

  state(id: number): Value {
    return this.#states[id] as Value
  }

  observes(classId: number): boolean {
    return this.#machine.observes(classId)
  }

  step(state: number, classId: number): number {
    this.work += this.stepsPerCall
    const before = this.state(state)
    const after = this.#machine.successors(before, classId, areEqual)
    if (after.length === 0) return illegal
    const idOf = (next: Value): number => (next === before ? state : this.add(next))
    if (after.length === 1) return idOf(after[0] as Value)
    this.#alternatives = after.map(idOf)
    return illegal - 1
  }

  statesOf(): readonly number[] {
    return this.#alternatives
  }

  hashOf(): number {
    return 0
  }

  isSame(a: number, b: number): boolean {
    this.work++
    return areEqual(this.state(a), this.state(b))
  }

  release(state: number): void {
    this.#states[state] = null
    this.bytes -= this.#stateBytes
  }
}

/** Deeper values are left to `keyOf`, which detects cycles. */
const maxDepth = 64

/** Freezes the parts of a state that it does not share with an earlier one. Returns false if they may not be plain data. */
function freezeNewParts(value: unknown, depth: number): boolean {
  if (typeof value !== 'object')
    return typeof value === 'number'
      ? Number.isFinite(value)
      : typeof value === 'string' || typeof value === 'boolean' || typeof value === 'bigint'
  if (value === null || Object.isFrozen(value)) return true
  if (depth > maxDepth) return false
  if (Array.isArray(value)) {
    if (value.length > maxFrozenLength) return true
    for (const member of value) if (!freezeNewParts(member, depth + 1)) return false
  } else {
    if (!isPlainContainer(value)) return false
    for (const name in value) if (!freezeNewParts((value as Record<string, unknown>)[name], depth + 1)) return false
  }
  Object.freeze(value)
  return true
}

/** Like `equal`, but skips shared parts and stops at the first difference. */
function areEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return equal(a, b)
  if (Array.isArray(a) && Array.isArray(b)) {
    if (a.length !== b.length) return false
    // Logs differ near their ends.
    for (let i = a.length - 1; i >= 0; i--) if (!areEqual(a[i], b[i])) return false
    return true
  }
  if (Array.isArray(a) || Array.isArray(b) || !isPlainContainer(a) || !isPlainContainer(b)) return keyOf(a) === keyOf(b)
  const [first, second] = [a as Record<string, unknown>, b as Record<string, unknown>]
  const names = Object.keys(first)
  for (const name of names) {
    // A member that is undefined is an error in the specification, which `equal` reports.
    if (first[name] === undefined) return equal(a, b)
    if (!Object.hasOwn(second, name) || !areEqual(first[name], second[name])) return false
  }
  return names.length === Object.keys(second).length
}

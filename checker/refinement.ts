/**
 * Checks refinement for safety: every step of a model maps to a step of a more abstract model, or to a stuttering step (Abadi & Lamport,
 * The Existence of Refinement Mappings, 1991). The abstract model runs in the interpreter.
 */
import { badModel } from '../core/errors.ts'
import { canonicalKey, type Json, plain, sameJson } from '../core/json.ts'
import { nearest } from '../core/names.ts'
import { validateOptions } from '../core/options.ts'
import { type Simulation, type State, simulation } from './interpreter/simulation.ts'
import { kindOf } from './language/actions.ts'
import type { Model } from './language/model.ts'
import { checkOptionNames } from './language/options.ts'
import { isPlainField } from './language/plain/decoded-cells.ts'
import { encodeFields } from './language/plain/plain-fields.ts'
import { type Program, type ProgramOptions, program } from './language/program.ts'
import type { PredicateResult } from './language/properties.ts'
import type { FlatSlot } from './language/state.ts'

/** A step predicate to pass to `on.step`. */
export interface Refinement<V> {
  (before: V, after: V): PredicateResult
  /** Checks that an initial state maps to an initial state of the abstract model. */
  readonly begins: (start: V) => PredicateResult
}

/**
 * Creates a step predicate which checks that the current model refines `model`.
 * @param view the refinement mapping: returns the values of the abstract model's slots, by name
 * @example on.step('the queue is a lock', refinement(lock, (s) => ({ holder: s.queue.first ?? null })))
 */
export function refinement<V>(
  model: Model,
  view: (s: V) => Readonly<Record<string, unknown>>,
  options: ProgramOptions = {},
): Refinement<V> {
  validateOptions('refinement', options, checkOptionNames)
  const abstract = new AbstractModel(model, options)
  const check = (before: V, after: V): PredicateResult => abstract.checkStep(view(before), view(after))
  return Object.assign(check, { begins: (start: V) => abstract.checkInitial(view(start)) })
}

/** Returns the selected properties that are refinements, each with its check of initial states. */
export function refinementsOf({
  properties,
}: Program): readonly { readonly property: string; readonly begins: Refinement<unknown>['begins'] }[] {
  return [...properties].flatMap(([property, definition]) => {
    const begins = definition.kind === 'step' ? (definition.check as Partial<Refinement<unknown>>).begins : undefined
    return begins === undefined ? [] : [{ property, begins }]
  })
}

class AbstractModel {
  readonly #model: Model
  readonly #options: ProgramOptions
  #simulation: Simulation | null = null
  /** Caches the successors of abstract states, by canonical key. */
  readonly #successors: Map<string, ReadonlySet<string>> = new Map()

  constructor(model: Model, options: ProgramOptions) {
    this.#model = model
    this.#options = options
  }

  checkStep(from: Readonly<Record<string, unknown>>, to: Readonly<Record<string, unknown>>): PredicateResult {
    const [before, after] = [this.#toAbstractState(from), this.#toAbstractState(to)]
    if (this.#keyOf(before) === this.#keyOf(after)) return true
    const key = canonicalKey(before)
    const successors = this.#successors.get(key) ?? new Set(this.#interpreter.transitions(before).map((step) => this.#keyOf(step.after)))
    this.#successors.set(key, successors)
    if (successors.has(this.#keyOf(after))) return true
    return `no step of ${this.#model.name} leads from ${this.#format(before, after)} to ${this.#format(after, before)}`
  }

  checkInitial(mapped: Readonly<Record<string, unknown>>): PredicateResult {
    const start = this.#toAbstractState(mapped)
    if (this.#interpreter.initialStates().some((state) => this.#keyOf(state) === this.#keyOf(start))) return true
    return `${this.#model.name} has no initial state with ${this.#format(start)}`
  }

  /**
   * Returns the key by which abstract states are compared. It ignores key order and sharing in plain fields, because a mapping builds new
   * objects and cannot be expected to reproduce those.
   */
  #keyOf(state: State): string {
    const { view, program } = this.#interpreter
    return canonicalKey(
      this.#slots.map((flat, i) => (isPlainField(flat) ? program.cellCodec.encode(view(state)[flat.name], flat.name) : state[i])),
    )
  }

  get #interpreter(): Simulation {
    this.#simulation ??= simulation(program(this.#model, this.#options))
    return this.#simulation
  }

  get #slots(): readonly FlatSlot[] {
    return this.#interpreter.program.shape.slots
  }

  #toAbstractState(mapped: Readonly<Record<string, unknown>>): State {
    const view = `the view of ${this.#model.name}`
    if (kindOf(mapped) !== 'an object') throw badModel(`${view} returned ${kindOf(mapped)}; return its slots, as in (s) => ({ ... })`)
    const names = this.#slots.flatMap((flat) => (isPlainField(flat) && flat.name in mapped ? [flat.name] : []))
    const fields = names.length === 0 ? [] : encodeFields(mapped, names, this.#interpreter.program.registry)
    return this.#slots.map(({ name, family, index, slot }, i) => {
      if (names.includes(name)) return fields[names.indexOf(name)] as Json
      const familyValue = mappedValueOf(mapped, family)
      const value = index === null || familyValue === undefined ? familyValue : (familyValue as readonly unknown[])[index]
      if (value === undefined) {
        const near = nearest(family, Object.keys(mapped))
        throw badModel(`${view} has no ${name}${near === null ? '' : `, but has ${near}; rename it to ${family}`}`)
      }
      const isLast = index !== null && this.#slots[i + 1]?.family !== family
      if (isLast && (familyValue as readonly unknown[])[index + 1] !== undefined)
        throw badModel(`${view} has too many members in ${family}; expected ${index + 1}`)
      if (slot.kind === 'accumulator' && typeof (value as Partial<Iterable<unknown>>)[Symbol.iterator] !== 'function')
        throw badModel(`${view} has ${kindOf(value)} for ${name}; return a list of its elements`)
      return valueFor(slot, value, name)
    })
  }

  /** Formats a state. With `other`, lists only the slots that differ from it. */
  #format(state: State, other?: State): string {
    const entries = this.#slots.flatMap(({ name }, i) =>
      other !== undefined && sameJson(state[i], other[i]) ? [] : [`${name} ${JSON.stringify(state[i])}`],
    )
    return entries.join(', ')
  }
}

/** Returns the mapping's value for a family of slots. A family named `network.part` may also be supplied as a whole network. */
function mappedValueOf(mapped: Readonly<Record<string, unknown>>, family: string): unknown {
  if (Object.hasOwn(mapped, family)) return mapped[family]
  const [network = '', part = ''] = family.split('.')
  const parts = Object.hasOwn(mapped, network) ? (mapped[network] as { readonly parts?: object } | undefined)?.parts : undefined
  return parts && Object.hasOwn(parts, part) ? (parts as Record<string, unknown>)[part] : undefined
}

function valueFor(slot: FlatSlot['slot'], value: unknown, name: string): Json {
  const { sends = '', operations = {} } = slot.kind === 'accumulator' ? slot.type : {}
  const put = operations[sends]
  if (put === undefined) return toPlainJson(value, name)
  return [...(value as Iterable<unknown>)].reduce<Json>((all, element) => put(all, toPlainJson(element, name)), [])
}

/** Converts a value to plain JSON through its canonical key, because the engine passes proxies to model code. */
function toPlainJson(value: unknown, name: string): Json {
  return plain(JSON.parse(canonicalKey(value, name)))
}

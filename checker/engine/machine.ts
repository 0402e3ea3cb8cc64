/**
 * A compiled model, prepared for exploration. Values are interned as small integers, a state is a vector of value IDs with one entry per
 * slot, and the results of model functions are cached by their read sets.
 */

import type { Json } from '../../core/json.ts'
import { nameModelFunction } from '../language/calls/blame.ts'
import { needsRealObjects } from '../language/calls/real-objects.ts'
import { Combinations } from '../language/combinations.ts'
import type { DirectEvaluator } from '../language/direct-evaluator.ts'
import { hasValueSlots } from '../language/plain/decoded-cells.ts'
import { initialValues, type Program } from '../language/program.ts'
import type { StateObject } from '../language/state.ts'
import { Lookup } from '../memo/lookup.ts'
import { type MemoContext, MemoizedFunction, MemoPolicy } from '../memo/memo.ts'
import { createDirectAccess } from '../memo/plain-access.ts'
import { Projections } from '../memo/projections.ts'
import type { RecordedEffect } from '../memo/recorded-effect.ts'
import type { DirectAccess } from '../memo/state-access.ts'
import { Tiers } from '../memo/tiers.ts'
import { Tracker } from '../memo/tracking.ts'
import type { Trie } from '../memo/trie.ts'
import { defaultSettings, type EngineSettings } from '../settings.ts'
import { ActionTable, type Runtime } from './action-table.ts'
import { type ExpandedShape, expandSets } from './elements.ts'
import { FieldViews } from './field-views.ts'
import { IdleSteps } from './idle-steps.ts'
import { MeteredTermTable } from './metered-terms.ts'
import { inferNetworkSymmetry } from './network-symmetry.ts'
import { ObsoleteMessages } from './obsolete-messages.ts'
import { PlainEvaluator } from './plain-evaluator.ts'
import { SlotValues } from './slot-values.ts'
import { splitFields } from './split-fields.ts'
import { Successors } from './successors.ts'

export interface MachineOptions {
  readonly checkPurity: boolean
  readonly memoize: boolean
  readonly settings?: EngineSettings
  /** Enables `splitFields`. The caller must then read states through `record`, not slot by slot. */
  readonly splitsArrays?: boolean
  /** Whether `splitsArrays` applies to records too. A resumed search takes it from its checkpoint. */
  readonly splitsRecords?: boolean | undefined
  /** Whether the caller uses neither the model's symmetry nor its view, which would rule out `splitFields`. */
  readonly ignoresSymmetry?: boolean
  /** Enables `IdleSteps`. The caller must discard its results if the model reads the messages of an unordered network. */
  readonly skipsIdleSteps?: boolean
  /** Changes how states are stored. The caller must then read states through `record`, not slot by slot. */
  readonly adaptShape?: ((shape: ExpandedShape) => ExpandedShape) | undefined
}

export class Machine {
  readonly program: Runtime['program']
  /**
   * The compiled model as it was passed in. In `program`, a set with known elements is spread over one slot per element; here it is one
   * slot.
   */
  readonly given: Program
  readonly settings: EngineSettings
  readonly slots: number
  readonly values: SlotValues
  readonly memo: MemoContext
  /** The direct evaluator of a front end. */
  readonly evaluator: DirectEvaluator | null
  /** The direct evaluator of a model with plain fields. */
  readonly plainEvaluator: PlainEvaluator | null
  readonly actions: ActionTable
  readonly successors: Successors
  /** The filter that discards obsolete messages, or `null` if no network discards any. `successors` and `actions` do not apply it. */
  readonly obsolete: ObsoleteMessages | null
  /** The rule by which successor lists skip idle steps, or `null` if they skip none. `actions` never applies it. */
  readonly idleSteps: IdleSteps | null
  /** Whether results may be cached. */
  readonly memoizes: boolean
  /** Whether the caller uses neither the model's symmetry nor its view; see `MachineOptions`. */
  readonly ignoresSymmetry: boolean
  /** Whether records are split if arrays are; see `MachineOptions`. */
  readonly splitsRecords: boolean
  readonly #lookups: Lookup[] = []
  readonly #shape: ExpandedShape
  /** The state object of the predicate that is running on a working copy. */
  #workingView: StateObject | null = null

  constructor(given: Program, options: MachineOptions) {
    const {
      checkPurity,
      memoize,
      settings = defaultSettings,
      splitsArrays = false,
      splitsRecords = true,
      ignoresSymmetry = false,
      skipsIdleSteps = false,
    } = options
    this.given = given
    this.settings = settings
    this.ignoresSymmetry = ignoresSymmetry
    this.splitsRecords = splitsRecords
    // Symmetries and views are defined on the model's own slots.
    const usesModelSlots = !ignoresSymmetry && (given.symmetry !== null || given.alikeBy !== null)
    const shape = splitsArrays && !usesModelSlots ? splitFields(expandSets(given.shape), splitsRecords) : expandSets(given.shape)
    this.#shape = options.adaptShape?.(shape) ?? shape
    const { symmetry } = given
    const program = {
      ...given,
      shape: this.#shape,
      symmetry: symmetry && (() => this.#shape.withElements(inferNetworkSymmetry(given, symmetry()))),
    }
    this.program = program
    this.slots = program.shape.slots.length
    this.values = new SlotValues(program.shape, program.cellCodec, settings.onIntern && new MeteredTermTable(settings.onIntern))
    const projections = new Projections({
      slots: this.slots,
      domainOf: (slot) => this.values.familyOf[slot] as number,
      terms: this.values.terms,
      termOf: (slot, id) => this.values.termOf(slot, id),
      answer: (slot, query, argument, value) => this.values.answer(slot, query, argument, value),
      isEncoded: (slot, term) => this.values.isEncoded(slot, term),
      sameBefore: (slot, value, part) => this.values.sameBefore(slot, value, part),
    })
    const tracker = new Tracker(this.values, projections)
    const catches = hasValueSlots(given.shape) && hasCatch(given)
    const tiers = new Tiers(memoize, this)
    const direct = catches || given.tlc !== null ? null : createDirectAccess(this.values, tracker)
    this.memo = {
      tiers,
      projections,
      tracker,
      direct,
      isDirect: false,
      checkPurity,
      hasCatch: catches,
      needsRealObjects: needsRealObjects(given),
      runs: 0,
    }
    this.memoizes = tiers.memoizes
    this.evaluator = given.direct?.(this.values) ?? null
    this.idleSteps = skipsIdleSteps ? new IdleSteps(program, this.values) : null
    if (skipsIdleSteps) for (const { usage, isOrdered } of given.networks) usage.isWatched = !isOrdered
    this.actions = new ActionTable(this, memoize)
    const { fields } = given.shape
    this.plainEvaluator = fields && direct ? new PlainEvaluator(this, this.actions, this.#shape, fields, direct) : null
    this.successors = new Successors(this, this.actions, this.plainEvaluator, (trie) => this.lookup(trie))
    this.obsolete = given.filteredInboxes.length > 0 ? new ObsoleteMessages(this) : null
  }

  /** A new state object for one call of a model function. */
  get view(): StateObject {
    if (this.#workingView !== null) return this.#workingView
    const { isDirect, direct, tracker } = this.memo
    return isDirect ? (direct as DirectAccess).stateOf(this.program.shape) : this.program.shape.build(tracker)
  }

  /** Returns a `run` for `predicate` whose cached results depend only on the parts of plain fields that `evaluate` reads. */
  bindByParts<T>(evaluate: (s: StateObject) => T): () => T {
    const views = FieldViews.create(this.#shape, this.memo.tracker)
    return () =>
      views === null || this.#workingView !== null || this.memo.isDirect ? evaluate(this.view) : views.call(evaluate, [this.view])
  }

  get memoBytes(): number {
    const tables = [this.values, this.actions, this.successors, this.memo.tiers, this.memo.projections, ...this.#lookups]
    return tables.reduce((sum, table) => sum + table.bytes, 0)
  }

  /** Evicts every cache that the machine owns. `Space.dropCaches` first saves the counts that the successor lists hold. */
  dropCaches(): void {
    this.successors.dropCaches()
    this.values.dropCaches()
    this.memo.tiers.release()
    this.memo.projections.clear()
  }

  /** Returns the initial states. The result is empty until its `search` has run to completion. */
  initialStates(reserve?: (bytes: number) => void): Combinations<number> {
    const { initially, shape } = this.program
    const values = shape.slots.map((slot, at) => initialValues(this.program, slot).map((value) => this.values.intern(at, value)))
    const test = initially && this.predicate('initially', () => initially(this.view) === true)
    const direct = initially && this.program.direct?.(this.values)
    const vector = new Int32Array(this.slots)
    const accepts = (state: readonly number[], read: number[]): boolean => {
      vector.set(state)
      if (direct) return direct.initially(vector, read)
      const reads: number[] = []
      const isAccepted = test === null || test.call(vector, reads)
      read.push(...this.memo.projections.slotsOf(reads))
      return isAccepted
    }
    return new Combinations({ values, accepts, ...(reserve !== undefined && { reserve }) })
  }

  /** Returns the state after an effect of an action instance. */
  applyEffect(instance: number, { writes, operations }: Pick<RecordedEffect, 'writes' | 'operations'>, state: Int32Array): Int32Array {
    const after = state.slice()
    for (const [slot, value] of writes) after[slot] = value
    for (const [slot, operation] of operations) after[slot] = this.actions.apply(slot, operation, after[slot] as number, instance, state)
    this.obsolete?.discard(after)
    this.adapt()
    return after
  }

  /** Decodes a state into the values of the model's slots, by slot name. */
  record(state: ArrayLike<number>): Record<string, Json> {
    const valueOf = (slot: number): Json => this.values.valueOf(slot, state[slot] as number)
    const { slots, modelSlotCount: own, gather } = this.#shape
    return Object.fromEntries(slots.slice(0, own).map(({ name }, slot) => [name, gather(slot, valueOf)]))
  }

  /** The inverse of `record`. */
  encode(record: Readonly<Record<string, Json>>): Int32Array {
    this.values.fresh = true
    const values = this.#shape.scatter(this.given.shape.slots.map(({ name }) => record[name] as Json))
    return Int32Array.from(values, (value, slot) => this.values.intern(slot, value))
  }

  /**
   * Wraps a function of the state in a cache.
   * @param name appears in errors
   * @param run must read the state through `view`
   * @param evaluate replaces `run` if the result is not cached
   */
  predicate<T>(name: string, run: () => T, evaluate: ((state: Int32Array) => T) | null = null): MemoizedFunction<T> {
    const { memo } = this
    const counted = (): T => {
      memo.runs++
      return run()
    }
    const route = { tier: memo.tiers.forFunction(), agree: Object.is, evaluate: evaluate ?? this.#bindToWorkingCopy(run) }
    return new MemoizedFunction(memo, new MemoPolicy(true), nameModelFunction(name, this.program), counted, Object.is, route)
  }

  #bindToWorkingCopy<T>(run: () => T): ((state: Int32Array) => T) | null {
    const { plainEvaluator } = this
    const runOn = (s: StateObject): T => {
      this.#workingView = s
      try {
        return run()
      } finally {
        this.#workingView = null
      }
    }
    return plainEvaluator && ((state) => plainEvaluator.read(state, runOn))
  }

  /** Returns the front end's form of a predicate of the model, if it has one. */
  directTest(check: object): ((state: Int32Array) => boolean) | null {
    const evaluate = this.evaluator?.predicate(check) ?? null
    return evaluate && ((state) => evaluate(state) === true)
  }

  /** Creates a lookup table, which `adapt` resizes and `memoBytes` counts. */
  lookup(trie: Trie): Lookup {
    const made = new Lookup(trie, this.memo.projections, (slot) => this.values.sizeOf(slot), this.settings)
    this.#lookups.push(made)
    return made
  }

  /** Resizes the tables that are indexed by value IDs. Call it when `values.fresh` is set. */
  adapt(): void {
    this.values.fresh = false
    if (this.values.needsMoreBits()) for (const lookup of this.#lookups) lookup.adapt()
  }
}

/** Whether the source text of the model's actions or properties contains a `catch`. Helper functions defined elsewhere are not visible. */
function hasCatch({ model: { spec }, actions }: Program): boolean {
  const functions = [spec.actions, spec.properties, ...actions.flatMap(({ when, then }) => [when, then])]
  return functions.some((source) => /\bcatch\s*[({]/.test(String(source)))
}

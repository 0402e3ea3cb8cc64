/**
 * The real objects of plain fields during one call of a model function. A field is decoded when it is first used, so a call depends only on
 * the fields that it uses and on those that share objects with them.
 */

import { getOrMake } from '../../../core/get-or-make.ts'
import { type FieldOwner, GraphDecoder } from '../../values/decoder.ts'
import { type FieldValue, GraphEncoder } from '../../values/encoder.ts'
import { FormTable, type ObjectForm, ScratchForms } from '../../values/forms.ts'
import type { ValueRegistry } from '../../values/registry.ts'
import { ObjectSnapshot } from '../../values/snapshot.ts'
import { StepGraph } from '../../values/step-graph.ts'
import { noTerm, type TermTable } from '../../values/terms.ts'
import { shareUnchangedObjects } from '../../values/unchanged-objects.ts'
import { calls, fail, rethrow, verifyAfterCall } from '../calls/call.ts'
import { watchField } from '../calls/watched-field.ts'
import type { SlotAccess, TermAccess } from '../collections.ts'
import { type BoundaryRules, SlotBoundary } from './slot-boundary.ts'

/** The value of a field that shares no object with others. Guards and properties use it in turn for as long as the field keeps its term. */
interface SharedCopy {
  readonly term: number
  readonly value: unknown
  /** Checks that the copy is unchanged. It is `null` if the field refers to objects outside it, or the other way round. */
  readonly verify: (() => void) | null
  /** Whether a call may have changed the copy. It is true from the start of a call until the copy has been found unchanged. */
  isInUse: boolean
}

interface TableCaches {
  readonly forms: FormTable
  /** The copy of each plain field that guards and properties share, indexed by slot. */
  readonly copies: (SharedCopy | undefined)[]
  /** The decoded states before and after the last step, kept for reuse once it is known that no property has changed them. */
  stepGraphs?: readonly [before: StepGraph, after: StepGraph] | undefined
}

/** The plain fields of a compiled model. */
export class PlainFields {
  readonly registry: ValueRegistry
  /** The prototype of the state object, which may be an instance of a class. */
  readonly prototype: object
  readonly slotsByName: ReadonlyMap<string, number>
  /** The slots of the fields, in the order of the state. */
  readonly slots: readonly number[]
  /** The name of each plain field, indexed by slot. */
  readonly names: string[] = []
  readonly #caches: WeakMap<TermTable, TableCaches> = new WeakMap()
  readonly rules: BoundaryRules
  readonly #scratch: ScratchForms

  constructor(rules: BoundaryRules, prototype: object, slotsByName: ReadonlyMap<string, number>) {
    const { registry } = rules
    this.rules = rules
    this.registry = registry
    this.prototype = prototype
    this.slotsByName = slotsByName
    this.slots = [...slotsByName.values()]
    this.#scratch = new ScratchForms(registry)
    for (const [name, slot] of slotsByName) this.names[slot] = name
  }

  /**
   * Creates the heap through which a model function accesses the plain fields of one state.
   * @param like a heap whose terms the new one must be able to compare
   */
  createHeap(access: SlotAccess, like?: PlainHeap): PlainHeap {
    const { terms } = access
    const slots = new SlotBoundary(access, this.rules)
    if (terms === undefined) {
      const forms = like?.forms ?? this.#scratch.get()
      const table = forms.terms
      const converting: TermAccess = {
        table,
        get: (slot) => table.of(access.get(slot)),
        set: (slot, term) => access.set(slot, table.value(term)),
      }
      return new PlainHeap(this, slots, converting, { forms, copies: [] })
    }
    return new PlainHeap(this, slots, terms, this.#findCaches(terms.table))
  }

  createGraph(forms: FormTable): StepGraph {
    return new StepGraph(forms, this.prototype, [...this.slotsByName.keys()])
  }

  findForms(table: TermTable): FormTable {
    return this.#findCaches(table).forms
  }

  #findCaches(table: TermTable): TableCaches {
    return getOrMake(this.#caches, table, () => ({ forms: new FormTable(table, this.registry), copies: [] }))
  }
}

interface LoadedField extends FieldValue {
  readonly slot: number
  readonly term: number
  value: unknown
  /** The result of `watchField` that the function gets in place of the value. */
  watched: object | null
}

interface EncodedRun {
  readonly encoder: GraphEncoder
  readonly terms: readonly number[]
  readonly isRepeat: boolean
}

/** Stands for the absence of a view of a value; see `FieldViews`. */
export const noView: unique symbol = Symbol('no view')

export class PlainHeap implements FieldOwner {
  root: object | null = null
  /** The fields of a `WorkingCopy`. If set, the heap only forwards to them. */
  workingCopy: Record<string, unknown> | null = null
  /** The heaps of the states before and after the step, or `null` outside a step property. */
  step: readonly [before: PlainHeap, after: PlainHeap] | null = null
  /** Returns the view that a property gets in place of a field, or `noView` if the field must be decoded. */
  viewField: ((slot: number) => unknown) | null = null
  readonly fields: PlainFields
  /**
   * The access to the other slots. An effect sets `isInEffect` before it uses the state, which permits
   * writes.
   */
  readonly slots: SlotBoundary
  readonly forms: FormTable
  readonly #access: TermAccess
  readonly #caches: TableCaches
  /** The fields that have been loaded so far, indexed by slot. */
  readonly #loaded: (LoadedField | undefined)[]
  #decoder: GraphDecoder | null = null

  constructor(fields: PlainFields, slots: SlotBoundary, access: TermAccess, caches: TableCaches) {
    this.fields = fields
    this.slots = slots
    this.forms = caches.forms
    this.#access = access
    this.#caches = caches
    this.#loaded = new Array(fields.names.length)
  }

  read(slot: number): unknown {
    if (this.workingCopy !== null) return this.workingCopy[this.fields.names[slot] as string]
    const loaded = this.#loaded[slot]
    if (loaded !== undefined) return loaded.watched ?? loaded.value
    const view = this.viewField === null ? noView : this.viewField(slot)
    if (view !== noView) return view
    const split = this.step === null && calls.current?.isNative === false ? (this.#access.openSplit?.(slot) ?? noTerm) : noTerm
    const term = split === noTerm ? this.#access.get(slot) : split
    if (term < 0) return this.forms.terms.primitives[~term]
    try {
      if (this.slots.isInEffect) this.#load(slot, term)
      else if (this.step !== null) this.#loadInStep(slot, ...this.step)
      else if (!this.#tryBorrow(slot, term)) this.#loadReadOnly(slot)
    } catch (error) {
      rethrow(error)
    }
    const field = this.#loaded[slot] as LoadedField
    if (split !== noTerm) field.watched = watchField(field.value as object, slot, this.#access)
    return field.watched ?? field.value
  }

  write(slot: number, value: unknown): void {
    if (!this.slots.isInEffect) fail('bad-operation', `assigns ${this.fields.names[slot]}; only \`then\` may change the state`)
    if (this.workingCopy !== null) {
      this.workingCopy[this.fields.names[slot] as string] = value
      return
    }
    // The old value is needed too, because other fields may refer to its objects.
    const field = this.#load(slot, this.#access.get(slot))
    field.value = value
    field.watched = null
  }

  /** Decodes a part of a field for a function that may only read it. The part must share no object with the rest of the state. */
  decodePart(slot: number, term: number): { readonly value: unknown; readonly objectCount: number } {
    const decoder = new GraphDecoder(this.forms, this)
    try {
      const value = decoder.decode(term)
      const { objects } = decoder
      if (objects.length > 0) verifyAfterCall(createWriteCheck(objects, this.fields.names[slot] as string, this.fields.registry))
      return { value, objectCount: objects.length }
    } catch (error) {
      return rethrow(error)
    }
  }

  loadField(name: string): void {
    this.#load(this.fields.slotsByName.get(name) as number)
  }

  /** Whether an effect got an object from a plain field or, after `commit`, stored it in one. */
  holds(value: object): boolean {
    if (this.#loaded.some((field) => field?.watched === value)) return true
    return this.#decoder?.objects.includes(value) === true || this.fields.registry.constants.has(value)
  }

  /** Stores the changes of an effect, or has it repeated first if it may have stored new constants. Returns whether a field has changed. */
  commit(): boolean {
    const call = calls.current
    if (call === null || call.isAborted) return false
    this.fields.registry.requireUnchangedConstants()
    for (const name of this.#decoder?.referrers ?? []) this.loadField(name)
    const fields = this.#loaded.filter((field) => field !== undefined)
    const previous = call.previousRun as EncodedRun | null
    const { constants } = this.fields.registry
    const known = constants.size
    const encoder = new GraphEncoder(this.forms, this.root, this.#decoder, previous?.encoder ?? null)
    const terms = encoder.encodeFields(fields)
    // After new constants, one more run shows whether the effect changes them.
    if (previous === null ? encoder.hasForeignValues : constants.size > known && !previous.isRepeat) {
      call.repeatWith = { encoder, terms, isRepeat: previous !== null } satisfies EncodedRun
      return true
    }
    if (encoder.error !== null) throw encoder.error
    for (let i = 0; previous !== null && i < terms.length; i++)
      if (terms[i] !== previous.terms[i])
        fail(
          'impure',
          `it is impure, because two runs on one state give ${fields[i]?.name} different values; keep counters and other variables in the state`,
        )
    let isChanged = false
    for (let i = 0; i < fields.length; i++) {
      const { slot, term } = fields[i] as LoadedField
      if (terms[i] === term) continue
      this.#access.set(slot, terms[i] as number)
      isChanged = true
    }
    this.#access.flush?.()
    return isChanged
  }

  #load(slot: number, term?: number): LoadedField {
    const loaded = this.#loaded[slot]
    if (loaded !== undefined) return loaded
    const field = this.#keep(slot, term ?? this.#access.get(slot), undefined)
    this.#decoder ??= new GraphDecoder(this.forms, this)
    field.value = this.#decoder.decode(field.term)
    return field
  }

  #keep(slot: number, term: number, value: unknown): LoadedField {
    const field = { slot, name: this.fields.names[slot] as string, term, value, watched: null }
    this.#loaded[slot] = field
    return field
  }

  #loadReadOnly(slot: number): void {
    const known = this.#decoder?.objects.length
    const { name } = this.#load(slot)
    verifyAfterCall(createWriteCheck((this.#decoder as GraphDecoder).objects.slice(known), name, this.fields.registry))
  }

  /** Loads a field's shared copy, and returns false if it cannot have one. */
  #tryBorrow(slot: number, term: number): boolean {
    let copy = this.#caches.copies[slot]
    if (copy === undefined || copy.term !== term || copy.isInUse) {
      copy = createSharedCopy(this.forms, term, this.fields.names[slot] as string)
      this.#caches.copies[slot] = copy
    }
    if (copy.verify === null) return false
    copy.isInUse = true
    verifyAfterCall(copy.verify)
    this.#keep(slot, term, copy.value)
    return true
  }

  /** Loads a field on both sides of a step. If it has changed, loads all fields, because objects may have moved between them. */
  #loadInStep(wanted: number, before: PlainHeap, after: PlainHeap): void {
    const term = before.#access.get(wanted)
    if (term === after.#access.get(wanted) && before.#tryBorrow(wanted, term)) {
      after.#loaded[wanted] = before.#loaded[wanted]
      return
    }
    const caches = before.#caches
    const graphs = caches.stepGraphs ?? [this.fields.createGraph(this.forms), this.fields.createGraph(this.forms)]
    caches.stepGraphs = undefined
    const [old, now] = graphs
    old.load(before.#listUnloadedTerms())
    now.load(after.#listUnloadedTerms())
    before.#keepFields(old)
    const unpaired = shareUnchangedObjects(old, now)
    after.#keepFields(now)
    if (this.fields.registry.classes.hasCodecs) {
      const withCodecs = graphs.flatMap(({ objects, forms, size }) =>
        objects.slice(0, size).filter((_, node) => forms[node]?.shape.type.codec),
      )
      verifyAfterCall(createWriteCheck(withCodecs, 'a field', this.fields.registry))
    }
    verifyAfterCall(() => {
      for (let node = 0; node < old.size; node++) requireUnchanged(old, node)
      for (const node of unpaired) requireUnchanged(now, node)
      caches.stepGraphs = graphs
    })
  }

  /** Lists the terms of all fields, with that of `null` for the loaded ones. */
  #listUnloadedTerms(): number[] {
    return this.fields.slots.map((slot) => (this.#loaded[slot] === undefined ? this.#access.get(slot) : this.forms.encodeAtom(null)))
  }

  #keepFields(graph: StepGraph): void {
    graph.build(this.root)
    const { values, memberTerms } = graph
    this.fields.slots.forEach((slot, i) => {
      if (this.#loaded[slot] === undefined) this.#keep(slot, memberTerms[i] as number, values[i])
    })
  }
}

/** The value that is thrown to abort the decoding of a shared copy. It is not an `Error`, because capturing a stack is slow. */
const needsState: unique symbol = Symbol('needs the state')

const noOwner: FieldOwner = {
  get root(): never {
    throw needsState
  },
  loadField: () => {
    throw needsState
  },
}

function createSharedCopy(forms: FormTable, term: number, name: string): SharedCopy {
  const decoder = new GraphDecoder(forms, noOwner)
  try {
    const value = decoder.decode(term)
    if (decoder.referrers.length === 0) {
      const check = createWriteCheck(decoder.objects, name, forms.registry)
      const verify = (): void => {
        check()
        copy.isInUse = false
      }
      const copy: SharedCopy = { term, value, verify, isInUse: false }
      return copy
    }
  } catch (error) {
    if (error !== needsState) throw error
  }
  return { term, value: undefined, verify: null, isInUse: false }
}

function createWriteCheck(objects: readonly object[], name: string, { classes }: ValueRegistry): () => void {
  const snapshot = new ObjectSnapshot(objects, classes)
  return () => {
    if (!snapshot.isIntact) rejectWrite(name)
  }
}

/** Fails if a step property has changed the object of a node. Skips an object with a codec, which always seems to have changed. */
function requireUnchanged({ forms, objects, values, starts, counts }: StepGraph, node: number): void {
  const { shape } = forms[node] as ObjectForm
  if (shape.type.codec === null && !shape.matches(objects[node] as object, values, starts[node] as number, counts[node] as number))
    rejectWrite('a field')
}

function rejectWrite(name: string): never {
  return fail('bad-operation', `changes ${name} in place; only \`then\` may change the state`)
}

/** The key under which a state object with plain fields exposes its heap. */
export const heapKey: unique symbol = Symbol('heap')

export function findHeap(s: object): PlainHeap {
  return (s as { [heapKey]?: PlainHeap })[heapKey] as PlainHeap
}

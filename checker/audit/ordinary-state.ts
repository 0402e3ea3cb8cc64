/**
 * The result of a new call of `state`, with each slot replaced by the ordinary value that it behaves as. Networks, disks and monitors with
 * `valueSemantics` copy what they are given by their nature, so they keep their usual handles.
 */
import { isPlainContainer } from '../../core/canonical-key.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { canonicalKey, type Json, plain } from '../../core/json.ts'
import type { ActionRecord } from '../language/actions.ts'
import { callOnce, calls } from '../language/calls/call.ts'
import { isPlainField } from '../language/plain/decoded-cells.ts'
import { isObject } from '../language/plain/object-contents.ts'
import type { Program } from '../language/program.ts'
import { type CellSlot, isSlot, type SlotAccess } from '../language/slots.ts'
import type { FlatSlot, StateObject } from '../language/state.ts'
import { createCollection } from '../ordinary/collections.ts'
import { type Accumulator, createOrdinary, declareAgain, findAlternative, type SlotPlace } from '../ordinary/ordinary-slots.ts'
import { copyTree, Snapshots } from '../ordinary/snapshots.ts'
import { isEncoded } from '../values/cell-codec.ts'
import { Comparison, type Mismatch } from './compare.ts'
import type { SlotRecord } from './paths.ts'

/** The connection between a flat slot and the ordinary value that stands for it. */
interface Binding {
  readonly flat: FlatSlot
  /** Returns the value, or for a collection, a list of its elements. */
  read(): unknown
  /** Converts a stored value to the form of `read`. */
  decode(stored: Json): unknown
  /** Replaces the replay's value with the check's, once the two have been compared. Present if the slot holds only copies. */
  adopt?(stored: Json): void
  /** Replaces the value. Present for a cell of the model. */
  write?(value: unknown): void
}

/** A model's state as ordinary mutable objects, for one replay. */
export class OrdinaryState {
  /** The object that model functions receive. */
  root: StateObject
  /** The model's actions, from a new call of `actions`. */
  readonly actions: ActionRecord
  /** The number of objects in the state. */
  size = 0
  readonly hasPlainFields: boolean
  readonly #program: Program
  readonly #initial: SlotRecord
  readonly #bindings: Binding[] = []
  readonly #snapshots: Snapshots
  readonly #shouldCopy: (constant: object) => boolean
  /** Maps each object in a copy of a constant to the original constant. */
  readonly #originals: Map<object, object> = new Map()
  /** Maps each initial value to the name of its slot family, to detect an object that several slots of the family start with. */
  readonly #families: Map<object, string> = new Map()
  /** Maps each frozen constant to the copy that replaces it in the state after a step. */
  readonly #thawed: Map<object, unknown> = new Map()

  /** @param shouldCopy selects the initial values and frozen constants that slots get copies of, so that steps can change them */
  constructor(program: Program, initial: SlotRecord, shouldCopy: (constant: object) => boolean) {
    this.#program = program
    this.#initial = initial
    this.#shouldCopy = shouldCopy
    this.#snapshots = new Snapshots(program.registry.classes)
    this.hasPlainFields = program.shape.slots.some(isPlainField)
    const { declared, layout, actions } = declareAgain(program)
    this.actions = actions
    // `state` may return the same object each time, so it is used only if a field refers to it.
    const fields = Object.values(declared).filter((value) => !isSlot(value))
    this.root = this.#snapshots.save(fields).has(declared) ? declared : Object.create(Object.getPrototypeOf(declared))
    for (const [key, slot] of Object.entries(layout))
      this.root[key] = createOrdinary(slot, { owner: () => this.root, key, isPart: false }, (leaf, place) => this.#createLeaf(leaf, place))
  }

  /**
   * Returns the first value that differs from the check's, or `null`.
   * @param fields the decoded plain fields of `values`
   */
  findMismatch(values: SlotRecord, fields: StateObject): Mismatch | null {
    const comparison = new Comparison(this.#program.registry.classes)
    for (const { flat, read, decode } of this.#bindings) {
      const { name, slot } = flat
      const checked = isPlainField(flat) ? fields[name] : decode(values[name] as Json)
      const mismatch =
        slot.kind === 'accumulator' && slot.type.concerns !== undefined && Array.isArray(checked)
          ? comparison.findUnorderedMismatch(name, read() as unknown[], checked)
          : comparison.findMismatch(name, read(), checked)
      if (mismatch !== null) return mismatch
    }
    return null
  }

  /** Replaces the selected frozen objects in cells by copies. The checker freezes constants that it meets, which JavaScript would not. */
  thaw(): void {
    const visited = new Set<object>()
    const visit = (value: unknown): unknown => {
      if (!isObject(value) || visited.has(value) || this.#program.registry.classes.classify(value).codec !== null) return value
      if (Object.isFrozen(value)) return getOrMake(this.#thawed, value, () => this.#copyIfSelected(value))
      visited.add(value)
      for (const [key, member] of Object.entries(value)) if (isObject(member)) Reflect.set(value, key, visit(member))
      return value
    }
    for (const { read, write } of this.#bindings) write?.(visit(read()))
  }

  /**
   * Prepares for the calls of model functions in a new state. It takes over the check's values for the slots that hold only copies, and
   * saves snapshots of the other objects.
   */
  settle(values: SlotRecord): void {
    for (const { flat, adopt } of this.#bindings) adopt?.(values[flat.name] as Json)
    const objects = this.#snapshots.save(this.#bindings.map(({ read, adopt }) => (adopt ? null : read())))
    this.size = objects.size + this.#bindings.length
    // A selector may be memoized by the state object, which the model does not control.
    if (!objects.has(this.root)) this.root = Object.setPrototypeOf({ ...this.root }, Object.getPrototypeOf(this.root))
  }

  /** Undoes all changes to the model's constants. Returns the constants whose copies were changed. */
  close(): object[] {
    return [...this.#snapshots.restore()].map((object) => this.#originals.get(object)).filter(isObject)
  }

  /** Returns the form in which a network stores a message. */
  encodeMessage(message: unknown): Json {
    return this.hasPlainFields ? this.#program.cellCodec.encodeCopy(message, 'sent') : (this.#copy(message) as Json)
  }

  #createLeaf(slot: FlatSlot['slot'], { owner, key, isPart }: SlotPlace): unknown {
    const flat = this.#program.shape.slots[this.#bindings.length] as FlatSlot
    if (slot.kind === 'accumulator') return this.#createAccumulator(flat, slot, isPart)

    const decode = (stored: Json): unknown => (isEncoded(stored) ? this.#program.cellCodec.decode(stored).value : stored)
    const write = (value: unknown): void => void Reflect.set(owner(), key, value)
    const binding = { flat, read: () => Reflect.get(owner(), key), decode }
    if (isPart) this.#bindings.push({ ...binding, adopt: (stored) => write(this.#copy(decode(stored))) })
    else this.#bindings.push(isPlainField(flat) ? binding : { ...binding, write })
    return this.#selectInitial(flat, slot)
  }

  #selectInitial(flat: FlatSlot, { alternatives }: CellSlot<unknown>): unknown {
    const index = findAlternative(this.#program, flat, this.#initial[flat.name] as Json)
    const value = alternatives[index]
    if (isPlainField(flat) || !isObject(value)) return value
    const isConstant = value === (flat.slot as CellSlot<unknown>).alternatives[index]
    // Changes to an object with a codec cannot be undone.
    if (isConstant && this.#program.model.spec.codecs !== undefined) return this.#copy(value)
    // The members of `cells(count, value)` are separate objects.
    const isRepeated = flat.index !== null && this.#families.get(value) === flat.family
    this.#families.set(value, flat.family)
    if (isRepeated && !isConstant) return this.#copy(value)
    return this.#copyConstants(value, (flat.slot as CellSlot<unknown>).alternatives[index])
  }

  /** Copies the selected constants in an initial value. They are the objects that `earlier`, from another call of `state`, has too. */
  #copyConstants(value: unknown, earlier: unknown): unknown {
    if (value === earlier) return this.#copyIfSelected(value)
    if (isObject(value) && isObject(earlier) && isPlainContainer(value))
      for (const [key, member] of Object.entries(value)) Reflect.set(value, key, this.#copyConstants(member, Reflect.get(earlier, key)))
    return value
  }

  #createAccumulator(flat: FlatSlot, slot: Accumulator, isPart: boolean): unknown {
    if (isPart) return this.#createInbox(flat, slot)
    const decode = (stored: Json): Json => stored
    if (slot.elements !== undefined) {
      const collection = createCollection(
        slot.type,
        this.#copyConstants([...slot.elements], [...((flat.slot as Accumulator).elements ?? [])]) as unknown[],
      )
      this.#bindings.push({ flat, read: () => [...collection], decode })
      return collection
    }
    // Inside `callOnce`, the handle of a monitor is created as a real object.
    const store = { value: slot.initial() }
    if (slot.type.isModelCode) {
      this.#bindings.push({ flat, read: () => store.value, decode })
      return callOnce(() => createHandle(slot, store, (argument) => argument as Json, decode))
    }
    const adopt = (stored: Json): void => {
      store.value = stored
    }
    this.#bindings.push({ flat, read: () => store.value, decode, adopt })
    return callOnce(() => createHandle(slot, store, (argument) => plain(this.#copy(argument)), decode))
  }

  /** Creates the handle of a network's inbox. It delivers copies of messages, with their keys in the order in which they were sent. */
  #createInbox(flat: FlatSlot, slot: Accumulator): unknown {
    const store = { value: this.#initial[flat.name] as Json }
    const copies = new Map<Json, unknown>()
    const decode = (stored: Json): unknown =>
      this.hasPlainFields && isObject(stored) ? this.#program.cellCodec.decodeCopy(stored).value : stored
    const adopt = (stored: Json): void => {
      copies.clear()
      if (this.hasPlainFields || !Array.isArray(stored)) store.value = stored
      else if (this.#program.filteredInboxes.length > 0) {
        const kept = new Set(stored.map((message) => canonicalKey(message)))
        store.value = (store.value as Json[]).filter((message) => kept.has(canonicalKey(message)))
      }
    }
    const deliver = (answer: Json): unknown =>
      this.hasPlainFields || !Array.isArray(answer) ? decode(answer) : answer.map((one) => getOrMake(copies, one, () => this.#copy(one)))
    this.#bindings.push({ flat, read: () => decode(store.value), decode, adopt })
    return createHandle(slot, store, (message) => this.encodeMessage(message), deliver)
  }

  #copyIfSelected(value: unknown): unknown {
    if (!isObject(value) || !this.#shouldCopy(value)) return value
    const copy = this.#copy(value)
    for (const part of this.#snapshots.save([copy])) this.#originals.set(part, value)
    return copy
  }

  #copy(value: unknown): unknown {
    return copyTree(value, this.#program.registry.classes)
  }
}

/** Returns the usual handle of an accumulator, for the value in `store`. The two functions convert arguments and answers. */
function createHandle(
  { type, handle }: Accumulator,
  store: { value: Json },
  encode: (argument: unknown) => Json,
  decode: (answer: Json) => unknown,
): object {
  const access: Pick<SlotAccess, 'operate' | 'query'> = {
    operate: (_, operation, argument) => {
      store.value = type.operations[operation]?.(store.value, encode(argument)) as Json
      calls.version++
    },
    query: (_, query, argument) => decode(type.queries[query]?.(store.value, encode(argument)) ?? null) as Json,
  }
  return handle(access as SlotAccess, 0)
}

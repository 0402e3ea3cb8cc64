/**
 * A compiled model that runs on ordinary objects. An effect changes one state in place, and nothing is encoded, cached or stored.
 *
 * Plain fields behave exactly as in the engine. Cells and collections may not, if a model relies on their sorted order, so a walk on
 * these objects only proposes a counterexample, which the engine has to confirm.
 */
import { getOrMake } from '../../../core/get-or-make.ts'
import type { Json } from '../../../core/json.ts'
import type { NetworkActions } from '../../language/actions.ts'
import type { Envelope } from '../../language/network/network.ts'
import { isPlainField } from '../../language/plain/decoded-cells.ts'
import { isObject } from '../../language/plain/object-contents.ts'
import type { Program } from '../../language/program.ts'
import type { Id } from '../../language/slots.ts'
import type { FlatSlot, StateObject } from '../../language/state.ts'
import { createCollection } from '../../ordinary/collections.ts'
import {
  type Accumulator,
  createOrdinary,
  type Declaration,
  declareAgain,
  findAlternative,
  type SlotPlace,
  selectAlternative,
} from '../../ordinary/ordinary-slots.ts'
import { copyTree } from '../../ordinary/snapshots.ts'
import { isEncoded } from '../../values/cell-codec.ts'
import { Inbox } from './inbox.ts'
import { MessageCodec } from './message-codec.ts'
import { MonitorCache } from './monitor-cache.ts'

/** The stored values of a state, by slot name. */
export type StoredState = Readonly<Record<string, Json>>

/** The state of one walk. */
export interface LiveState {
  /** The object that model functions receive. */
  readonly root: StateObject
  readonly messages: MessageCodec
  /** Does to this state what the engine does when it stores one. It must run after each effect. */
  readonly settle: () => void
  /** Returns the current contents of each slot, in the order of `StateShape.slots`. */
  readonly listValues: () => unknown[]
}

export class LiveModel {
  readonly program: Program
  /** The model's declared slots and actions, which all walks share. */
  readonly declaration: Declaration
  readonly #monitors: Map<Accumulator, MonitorCache> = new Map()

  constructor(program: Program) {
    this.program = program
    this.declaration = declareAgain(program)
  }

  createState(initial: StoredState): LiveState {
    const { shape } = this.program
    const { declared, layout } = this.declaration
    const root = this.#createRoot()
    const messages = new MessageCodec(this.program)
    const afterEffect: (() => void)[] = []
    const readers: (() => unknown)[] = []
    for (const [name, declaredSlot] of Object.entries(layout)) {
      const createLeaf = (slot: FlatSlot['slot'], place: SlotPlace): unknown => {
        const index = readers.push(() => (place.owner() as Record<PropertyKey, unknown>)[place.key]) - 1
        const flat = shape.slots[index] as FlatSlot
        const stored = initial[flat.name] as Json
        if (isPlainField(flat)) return selectAlternative(root[name], findAlternative(this.program, flat, stored))
        if (slot.kind === 'cell') return this.#createCell(stored, place, afterEffect)
        if (!place.isPart) {
          if (slot.elements !== undefined) return createCollection(slot.type, [...(stored as Json[])])
          const cache = getOrMake(this.#monitors, slot, () => new MonitorCache(slot))
          const { handle, read } = cache.createHandle(stored, (argument) => this.#copy(argument))
          readers[index] = read
          return handle
        }
        const inbox = this.#createInbox(slot, stored, messages)
        readers[index] = () => inbox.envelopes
        const isObsolete = (declared[name] as Partial<NetworkActions>).obsolete
        if (isObsolete) afterEffect.push(() => discard(inbox, ({ from, message }) => isObsolete(root, flat.index as Id, message, from)))
        return inbox
      }
      root[name] = createOrdinary(declaredSlot, { owner: () => root, key: name, isPart: false }, createLeaf)
    }
    const settle = (): void => {
      for (const update of afterEffect) update()
    }
    return { root, messages, settle, listValues: () => readers.map((read) => read()) }
  }

  /**
   * Creates the root object of a walk's state. Only plain fields need a new call of `state`. Their objects may refer to its result, which
   * is therefore the root.
   */
  #createRoot(): StateObject {
    const { model, parameters, shape } = this.program
    if (shape.fields === undefined) return {}
    const root: StateObject = model.spec.state(...parameters)
    // If `state` returns the same object each time, a walk must not change it.
    return root === this.declaration.declared ? Object.assign(Object.create(Object.getPrototypeOf(root)), root) : root
  }

  #copy(value: unknown): unknown {
    return copyTree(value, this.program.registry.classes)
  }

  #createCell(stored: Json, { owner, key, isPart }: SlotPlace, afterEffect: (() => void)[]): unknown {
    // Networks and disks replace the values of their cells as a whole.
    if (isPart) return stored
    // A cell holds a value, so it must not go on sharing objects with constants, messages or other cells.
    afterEffect.push(() => {
      const holder = owner() as Record<PropertyKey, unknown>
      if (isObject(holder[key])) holder[key] = this.#copy(holder[key])
    })
    return isEncoded(stored) ? this.program.cellCodec.decode(stored).value : this.#copy(stored)
  }

  #createInbox({ type }: Accumulator, stored: Json, messages: MessageCodec): Inbox {
    const { shape, cellCodec } = this.program
    const inbox = new Inbox(type.name, messages)
    for (const envelope of stored as Json[])
      inbox.add((shape.fields === undefined ? envelope : cellCodec.decodeCopy(envelope).value) as Envelope<unknown>)
    return inbox
  }
}

function discard(inbox: Inbox, isObsolete: (envelope: Envelope<unknown>) => unknown): void {
  for (const envelope of inbox.envelopes.filter(isObsolete)) inbox.remove(envelope)
}

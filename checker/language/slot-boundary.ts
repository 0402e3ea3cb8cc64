/**
 * The access to the slots of a model that also has plain fields. Slots hold values, so an object that passes between the two is copied. That
 * is the nature of a network or a history. For a cell, a collection or a custom monitor it differs from JavaScript if the object stays in both places.
 */
import { isPlainContainer } from '../../core/canonical-key.ts'
import type { Json } from '../../core/json.ts'
import type { CellCodec } from '../values/cell-codec.ts'
import { findReachable, isReference } from '../values/classes.ts'
import type { GraphEncoder } from '../values/encoder.ts'
import type { ValueRegistry } from '../values/registry.ts'
import { errorWithCallers } from './call.ts'
import { type SlotAccess, valueQuery } from './collections.ts'
import { modelLocation } from './source-location.ts'

/** An action whose effect is running. */
export interface RunningAction {
  readonly name: string
  /** Its stack shows where the action is defined, if it has `over`. */
  readonly definition: Error | undefined
  /** By slot, the source location at which the effect first used it. */
  readonly locations: Map<number, string>
}

export interface BoundaryRules {
  readonly registry: ValueRegistry
  /** The names of the cells, collections and custom monitors to warn about, by slot. */
  readonly watched: ReadonlyMap<number, string>
  /** The slots in which networks keep their messages. These are encoded, so that a receiver gets an exact copy. */
  readonly inboxes: ReadonlySet<number>
  /** The custom monitors. Only in a shadow run does the value of one hold the objects that its events received. */
  readonly monitors: ReadonlySet<number>
  readonly codec: CellCodec
  readonly warnings: Set<string>
}

export class SlotBoundary implements SlotAccess {
  action: RunningAction | null = null
  /** Cleared while a network lists its messages as the arguments of steps. */
  decodesMessages = true
  readonly #access: SlotAccess
  readonly #rules: BoundaryRules
  #uses: { readonly slot: number; readonly kind: 'cell' | 'added' | 'listed'; readonly value?: unknown }[] = []

  constructor(access: SlotAccess, rules: BoundaryRules) {
    this.#access = access
    this.#rules = rules
  }

  get(slot: number): unknown {
    const value = this.#access.get(slot)
    this.#record(slot, 'cell', value)
    return value
  }

  set(slot: number, value: unknown): void {
    this.#record(slot, 'cell', value)
    this.#access.set(slot, value)
  }

  operate(slot: number, operation: string, argument: unknown): void {
    if (operation === 'add' || operation === 'push' || this.#rules.monitors.has(slot)) this.#record(slot, 'added', argument)
    else this.#uses = this.#uses.filter((use) => use.slot !== slot || use.kind !== 'listed')
    const { inboxes, codec, watched } = this.#rules
    const copy = inboxes.has(slot) ? codec.encodeCopy(argument, 'sent', false) : copyArgument(argument)
    this.#access.operate(slot, operation, copy, watched.has(slot) ? argument : copy)
  }

  query(slot: number, query: string, argument: unknown): Json {
    const answer = this.#access.query(slot, query, copyArgument(argument))
    if (this.decodesMessages && this.#rules.inboxes.has(slot)) return this.decodeMessages(answer) as Json
    this.receive(slot, answer)
    return answer
  }

  decodeMessages(data: unknown): unknown {
    return isReference(data) ? this.#rules.codec.decodeCopy(data).value : data
  }

  /** Records that an effect got a value from a collection or monitor. */
  receive(slot: number, value: unknown): void {
    if (this.action === null) return
    this.#record(slot, 'listed', value)
    this.#markElements(value)
  }

  /** Warns about each object that the effect has left in both a slot and the fields that `encoder` has encoded. */
  reportSharing(encoder: GraphEncoder): void {
    const { registry, watched, monitors, warnings } = this.#rules
    for (const { slot, kind, value } of this.#uses) {
      const held = monitors.has(slot) ? this.#access.query(slot, valueQuery, null) : kind === 'cell' ? this.#access.get(slot) : value
      for (const part of findReachable(held, registry.classes)) {
        const field = encoder.findOwner(part)
        if (field === undefined) continue
        const location = this.action?.locations.get(slot) || modelLocation(this.action?.definition)
        warnings.add(
          `${location ? `${location}: ` : ''}action ${this.action?.name} leaves one object in both the field ${field} and the slot ${watched.get(slot)}, ` +
            'but they are two objects in the next state. Make the slot a plain field, store a copy, or declare `valueSemantics: true`.',
        )
      }
    }
  }

  #record(slot: number, kind: 'cell' | 'added' | 'listed', value: unknown): void {
    if (this.action === null || !isReference(value) || !this.#rules.watched.has(slot)) return
    if (!this.action.locations.has(slot)) this.action.locations.set(slot, modelLocation(errorWithCallers('bad-model', '')))
    if (kind !== 'cell' || !this.#uses.some((use) => use.slot === slot)) this.#uses.push({ slot, kind, value })
  }

  #markElements(value: unknown): void {
    const { elements } = this.#rules.registry
    if (!isReference(value) || elements.has(value)) return
    elements.add(value)
    for (const member of Object.values(value)) this.#markElements(member)
  }
}

/** Copies the argument of an operation or query, which the slot would freeze. Leaves whatever is not JSON for the slot to reject. */
function copyArgument(value: unknown, ancestors: readonly unknown[] = []): unknown {
  if (typeof value !== 'object' || value === null || !isPlainContainer(value) || ancestors.includes(value)) return value
  const copy = (Array.isArray(value) ? [...value] : { ...value }) as Record<string, unknown>
  for (const key of Object.keys(copy)) if (isReference(copy[key])) copy[key] = copyArgument(copy[key], [...ancestors, value])
  return copy
}

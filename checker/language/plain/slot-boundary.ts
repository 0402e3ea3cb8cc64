/**
 * The access to the slots of a model that also has plain fields. Slots hold values, so an object that passes between the two is copied.
 *
 * A label is the JSON value that identifies an argument in a step.
 */

import { isPlainContainer } from '../../../core/canonical-key.ts'
import type { CaveatLog } from '../../../core/caveats.ts'
import type { Json } from '../../../core/json.ts'
import type { CellCodec } from '../../values/cell-codec.ts'
import { isReference } from '../../values/classes.ts'
import type { ValueRegistry } from '../../values/registry.ts'
import type { SlotAccess } from '../collections.ts'

export interface BoundaryRules {
  readonly registry: ValueRegistry
  /** The slots in which networks keep their messages. These are encoded, so that a receiver gets an exact copy. */
  readonly inboxes: ReadonlySet<number>
  readonly codec: CellCodec
  readonly caveats: CaveatLog
}

export class SlotBoundary implements SlotAccess {
  isInEffect = false
  /** Whether the call runs without labels, so that messages may be inspected as quickly as fields are. */
  isUnlabelled = false
  /** Whether messages are decoded when an inbox is read. It is false while a network lists its messages as the arguments of steps. */
  decodesMessages = true
  /** The last argument and result of `decodeMessages`. A network removes that envelope before the model can change it. */
  #received: { readonly data: unknown; readonly value: unknown } | null = null
  readonly #access: SlotAccess
  readonly #rules: BoundaryRules

  constructor(access: SlotAccess, rules: BoundaryRules) {
    this.#access = access
    this.#rules = rules
  }

  get(slot: number): unknown {
    return this.#access.get(slot)
  }

  set(slot: number, value: unknown): void {
    this.#access.set(slot, value)
  }

  operate(slot: number, operation: string, argument: unknown): void {
    this.#access.operate(slot, operation, this.#rules.inboxes.has(slot) ? this.#encodeMessage(argument) : copyArgument(argument))
  }

  query(slot: number, query: string, argument: unknown): Json {
    const answer = this.#access.query(slot, query, copyArgument(argument))
    if (this.decodesMessages && this.#rules.inboxes.has(slot)) return this.decodeMessages(answer) as Json
    this.receive(answer)
    return answer
  }

  /** Returns the elements of a collection as it stores them, with messages still encoded. */
  listElements({ slot, query }: { readonly slot: number; readonly query: string }): readonly Json[] {
    return this.#access.query(slot, query, null) as readonly Json[]
  }

  decodeMessages(data: unknown): unknown {
    if (!isReference(data)) return data
    this.#received = { data, value: this.#rules.codec.decodeCopy(data).value }
    return this.#received.value
  }

  #encodeMessage(envelope: unknown): unknown {
    if (this.#received !== null && envelope === this.#received.value) return this.#received.data
    return this.#rules.codec.encodeCopy(envelope, 'sent', { isQuick: this.isUnlabelled })
  }

  /** Records that an effect got a value from a collection or monitor. */
  receive(value: unknown): void {
    if (this.isInEffect) this.#markElements(value)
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

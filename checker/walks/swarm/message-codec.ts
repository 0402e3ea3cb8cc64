import { canonicalKey, type Json, plain } from '../../../core/json.ts'
import { storeOrEncode } from '../../language/plain/decoded-cells.ts'
import type { Program } from '../../language/program.ts'
import { copyTree } from '../../ordinary/snapshots.ts'
import { CellCodec } from '../../values/cell-codec.ts'
import { ValueRegistry } from '../../values/registry.ts'

/**
 * Copies and encodes the messages of one walk. It names classes in a registry of its own: the compiled model's registry may learn a name
 * only in a step of the engine, because a checkpoint lists those steps.
 */
export class MessageCodec {
  readonly #program: Program
  /** The codec that encodes sent messages. It is created on first use, because most walks encode nothing. */
  #codec: CellCodec | null = null

  constructor(program: Program) {
    this.#program = program
  }

  copy<T>(envelope: T): T {
    return copyTree(envelope, this.#program.registry.classes) as T
  }

  /** Returns the form in which a network stores a message, which is also its label in a step. */
  encode(envelope: unknown): Json {
    if (this.#program.shape.fields === undefined) return plain(this.copy(envelope))
    this.#codec ??= this.#createCodec()
    return this.#codec.encodeCopy(envelope, 'sent')
  }

  /** Returns the same text for envelopes that the checker considers equal. */
  keyOf(envelope: unknown): string {
    return storeOrEncode(
      () => canonicalKey(envelope),
      () => canonicalKey(this.encode(envelope)),
    )
  }

  #createCodec(): CellCodec {
    const { classes, initialOrders } = this.#program.registry
    const registry = new ValueRegistry(classes)
    for (const [sorted, order] of initialOrders) registry.initialOrders.set(sorted, order)
    return new CellCodec(registry)
  }
}

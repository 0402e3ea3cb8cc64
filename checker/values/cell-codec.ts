/** Stores the values of cells that are not JSON. Like any value of a cell, they are trees, and the keys of their records are sorted. */
import { type Json, plain } from '../../core/json.ts'
import { tags } from '../../core/value-tags.ts'
import { GraphDecoder } from './decoder.ts'
import { GraphEncoder } from './encoder.ts'
import { ScratchForms } from './forms.ts'
import type { InspectionOptions } from './inspection.ts'
import type { ValueRegistry } from './registry.ts'
import { ObjectSnapshot } from './snapshot.ts'
import { noTerm } from './terms.ts'

/** Whether the value of a cell is a result of `CellCodec.encode`. */
export function isEncoded(data: Json): boolean {
  return typeof data === 'object' && data !== null && tags.cell in data
}

export class CellCodec {
  readonly #scratch: ScratchForms

  constructor(registry: ValueRegistry) {
    this.#scratch = new ScratchForms(registry)
  }

  /**
   * Encodes the value of a cell as tagged JSON.
   * @throws UserError `not-plain-data`, naming the path inside the cell `name`
   */
  encode(value: unknown, name: string): Json {
    return plain({ [tags.cell]: this.encodeCopy(value, name, { sortsKeys: true }) })
  }

  /** Returns new objects, and a snapshot that detects changes to them. */
  decode(data: Json): { readonly value: unknown; readonly snapshot: ObjectSnapshot } {
    const { value, objects } = this.decodeCopy((data as Readonly<Record<string, Json>>)[tags.cell])
    return { value, snapshot: new ObjectSnapshot(objects, this.#scratch.get().registry.classes) }
  }

  /** Returns the encoding of a deep copy, without the wrapper of a cell. */
  encodeCopy(value: unknown, name: string, { sortsKeys = false, isQuick = false }: InspectionOptions = {}): Json {
    const forms = this.#scratch.get()
    const encoder = new GraphEncoder(forms, null, null, null)
    encoder.isByValue = true
    encoder.sortsKeys = sortsKeys
    encoder.isQuick = isQuick
    const [term = noTerm] = encoder.encodeFields([{ name, value }])
    if (encoder.error !== null) throw encoder.error
    return forms.terms.value(term)
  }

  decodeCopy(data: unknown): { readonly value: unknown; readonly objects: readonly object[] } {
    const forms = this.#scratch.get()
    const decoder = new GraphDecoder(forms, { root: null, loadField: () => {} })
    return { value: decoder.decode(forms.terms.ofFrozen(data) || forms.terms.ofSimilar(data, noTerm)), objects: decoder.objects }
  }
}

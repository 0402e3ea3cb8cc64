/** Makes the engine store plain fields as `FieldJoiner` joins them. The model's functions, and traces, still see separate fields. */
import { getOrMake } from '../../../core/get-or-make.ts'
import type { Json } from '../../../core/json.ts'
import type { ExpandedShape } from '../../engine/elements.ts'
import { adaptTerms } from '../../engine/split-fields.ts'
import type { TermAccess } from '../../language/collections.ts'
import { type FieldJoiner, joinedTag } from '../../language/plain/joined-fields.ts'
import type { PlainFields } from '../../language/plain/plain-heap.ts'
import { initialValues, type Program } from '../../language/program.ts'
import { isLinked } from '../../values/shared-objects.ts'
import { noTerm, type TermKey, type TermTable } from '../../values/terms.ts'
import { blameSymmetry } from './symmetry-error.ts'

/**
 * Returns a state shape that stores plain fields together if they share objects and the symmetry describes them.
 * @throws SymmetryError if the compiled model's declaration of symmetry is invalid
 */
export function joinLinkedFields(program: Program, shape: ExpandedShape): ExpandedShape {
  const { fields } = shape
  const joiner = fields && blameSymmetry(() => program.symmetry?.().joiner)
  if (fields === undefined || joiner === undefined) return shape
  // A field with several initial values shares no object with another, so any of them will do.
  const initial = shape.slots.map((flat, slot) => (fields.slots.includes(slot) ? (initialValues(program, flat)[0] ?? null) : null))
  const joined = joiner.join(initial)
  return {
    ...adaptTerms(shape, (access) => new JoinedTerms(access, fields, joiner)),
    slots: shape.slots.map((flat, at) =>
      flat.slot.kind === 'cell' && joined[at] !== initial[at] ? { ...flat, slot: { ...flat.slot, alternatives: [joined[at]] } } : flat,
    ),
    gather: (slot, valueOf) =>
      fields.slots.includes(slot) ? (joiner.separate(shape.slots.map((_, at) => valueOf(at)))[slot] as Json) : shape.gather(slot, valueOf),
    scatter: (values) => shape.scatter(joiner.join(values)),
  }
}

class JoinedTerms implements TermAccess {
  readonly table: TermTable
  readonly #access: TermAccess
  readonly #fields: PlainFields
  readonly #joiner: FieldJoiner
  readonly #joinedKey: TermKey
  /** The new terms since the last `flush`, by slot. */
  readonly #written: Map<number, number> = new Map()
  /** The results of `isLinked`, by slot and term. */
  readonly #linked: Map<number, boolean>[] = []

  constructor(access: TermAccess, fields: PlainFields, joiner: FieldJoiner) {
    this.table = access.table
    this.#access = access
    this.#fields = fields
    this.#joiner = joiner
    this.#joinedKey = access.table.key(joinedTag)
  }

  get(slot: number): number {
    const { table } = this
    const { names, slotsByName } = this.#fields
    const term = this.#access.get(slot)
    const joined = table.member(term, this.#joinedKey)
    if (joined === noTerm) return term
    const first = joined > 0 ? term : this.#access.get(slotsByName.get(table.value(joined) as string) as number)
    return table.member(table.member(first, this.#joinedKey), table.key(names[slot] as string))
  }

  set(slot: number, term: number): void {
    this.#written.set(slot, term)
  }

  flush(): void {
    const { table } = this
    const access = this.#access
    const written = new Map(this.#written)
    this.#written.clear()
    if ([...written].some(([slot, term]) => this.#isLinked(slot, term) || table.member(access.get(slot), this.#joinedKey) !== noTerm)) {
      const state: Json[] = []
      for (const slot of this.#fields.slots) state[slot] = table.value(written.get(slot) ?? this.get(slot))
      const joined = this.#joiner.join(state)
      for (const slot of this.#fields.slots) written.set(slot, table.of(joined[slot]))
    }
    for (const [slot, term] of written) if (term !== access.get(slot)) access.set(slot, term)
  }

  #isLinked(slot: number, term: number): boolean {
    if (term < 0) return false
    this.#linked[slot] ??= new Map()
    return getOrMake(this.#linked[slot], term, () => isLinked(this.#fields.names[slot] as string, this.table.value(term)))
  }
}

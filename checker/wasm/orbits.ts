import type { CompiledSymmetry } from '../reduction/symmetry/reduction.ts'
import type { StateLayout } from '../store/layout.ts'
import type { VisitedSet } from '../store/visited-set.ts'
import { ImageTables } from './image-tables.ts'
import type { WasmMemory } from './memory.ts'
import type { SearchExports, SymmetryCallbacks } from './module.ts'

/** The imports of a module that runs without symmetry reduction, and never calls them. */
export const withoutSymmetry: SymmetryCallbacks = { askImages: () => 0, askPruned: () => {} }

/** The host side of symmetry reduction in one WebAssembly set: it fills the image tables, and verifies the states that were expanded. */
export class WasmOrbits {
  readonly #symmetry: CompiledSymmetry
  readonly #layout: StateLayout
  readonly #tables: ImageTables
  /** The pruned successors that await verification, in the order of their parents. */
  #pruned: { readonly parent: number; readonly state: Int32Array }[] = []

  private constructor(symmetry: CompiledSymmetry, layout: StateLayout, tables: ImageTables) {
    this.#symmetry = symmetry
    this.#layout = layout
    this.#tables = tables
  }

  /** Creates the symmetry support for a state layout. Returns `null` if the image tables would be too large. */
  static of(symmetry: CompiledSymmetry, layout: StateLayout): WasmOrbits | null {
    const tables = ImageTables.of(symmetry.images, layout)
    return tables && new WasmOrbits(symmetry, layout, tables)
  }

  /** The address space that the image tables need. */
  get tableBytes(): number {
    return this.#tables.bytes
  }

  callbacksFor(memory: WasmMemory): SymmetryCallbacks {
    const layout = this.#layout
    return {
      askImages: (piece, value, row) => {
        this.#tables.fill(piece, value, memory.words, row)
        return 1
      },
      askPruned: (parent, states, count) => {
        for (let i = 0; i < count; i++) {
          const state = new Int32Array(layout.wordOf.length)
          layout.unpack(memory.words, state, (states >>> 2) + i * layout.words)
          this.#pruned.push({ parent: parent >>> 0, state })
        }
      },
    }
  }

  install(module: SearchExports, memory: WasmMemory): void {
    this.#tables.install(module, memory.words, memory.places.images)
    module.recordsPruned.value = this.#symmetry.check === null ? 0 : 1
  }

  /**
   * Verifies the symmetry in the states that were just expanded, and in their pruned successors.
   * @throws SymmetryError for the first of them in which the model is not symmetric
   */
  verify(states: Pick<VisitedSet, 'get'>, from: number, count: number): void {
    const { check } = this.#symmetry
    const pruned = this.#pruned
    this.#pruned = []
    if (check === null || check.isIdle) return
    const words = new Int32Array(this.#layout.words)
    const values = new Int32Array(this.#layout.wordOf.length)
    for (let id = from, next = 0; id < from + count; id++) {
      states.get(id, words)
      this.#layout.unpack(words, values)
      check.check(values)
      for (let successor = pruned[next]; successor?.parent === id; successor = pruned[++next]) check.checkPruned(successor.state)
    }
  }
}

import { isPlainField } from '../../language/plain/decoded-cells.ts'
import type { Program } from '../../language/program.ts'
import type { StateObject } from '../../language/state.ts'
import { findReachable } from '../../values/classes.ts'
import { ValueRegistry } from '../../values/registry.ts'

/** The factor by which the steps of an action between two samples grow. */
const sampleGrowth = 4

/**
 * Rejects a model whose effects store a module constant in a plain field, and then change it. The engine does so too, but it would take a
 * constant that a walk has already changed for the original.
 *
 * A constant is an object that two runs of the same steps share. Finding those is slow, so only a sample of each action's steps is examined.
 */
export class ConstantWatch {
  readonly #program: Program
  readonly #fields: readonly string[]
  /** A separate registry for the constants that walks store. That of the compiled model may learn one only in a step of the engine. */
  readonly #registry: ValueRegistry
  /** The sampling schedule of each action: the number of its steps so far, and the number at which the next sample is due. */
  readonly #schedules: { taken: number; dueAt: number }[]

  constructor(program: Program) {
    this.#program = program
    this.#fields = program.shape.slots.filter(isPlainField).map(({ name }) => name)
    this.#registry = new ValueRegistry(program.registry.classes)
    this.#schedules = this.#fields.length === 0 ? [] : program.actions.map(() => ({ taken: 0, dueAt: 1 }))
  }

  /** Counts a step of an action, and returns whether the state after it belongs to the sample. */
  countStep(action: number): boolean {
    const schedule = this.#schedules[action]
    if (schedule === undefined || ++schedule.taken < schedule.dueAt) return false
    schedule.dueAt *= sampleGrowth
    return true
  }

  /** Watches the objects that two results of the same steps share. */
  addShared(one: StateObject, other: StateObject): void {
    const { classes, constants } = this.#registry
    const listObjects = (root: StateObject, field: string): object[] => findReachable(root[field], classes, (object) => object === root)
    for (const field of this.#fields) {
      const others = new Set(listObjects(other, field))
      for (const object of listObjects(one, field))
        if (others.has(object) && !constants.has(object)) this.#registry.addConstant(object, field)
    }
  }

  /** @throws UserError `impure` if a constant has changed since this watch or the engine first saw it */
  requireUnchanged(): void {
    this.#program.registry.requireUnchangedConstants()
    this.#registry.requireUnchangedConstants()
  }
}

/** Finds out whether the handlers of an unordered network ignore a message, and what they read in doing so. */
import { isUserError } from '../../../core/errors.ts'
import { throwIfHalted } from '../../../core/halt.ts'
import { seeded } from '../../../core/random.ts'
import type { Boundary } from '../../engine/boundary.ts'
import type { Machine } from '../../engine/machine.ts'
import { MismatchError } from '../../memo/tiers.ts'

/** The size of the sample from which scopes are learned. Walks reach the late phases of a protocol, which a search takes long to get to. */
const sample = { walks: 32, steps: 60 } as const

export class Handlers {
  /** The slots of all unordered inboxes. */
  readonly inboxes: readonly number[]
  readonly #machine: Machine
  /** The bound actions that deliver the messages of each inbox, indexed by its slot. */
  readonly #boundActions: (readonly number[] | undefined)[] = []

  constructor(machine: Machine) {
    const { program, actions } = machine
    this.#machine = machine
    const networks = program.networks.filter(({ isOrdered }) => !isOrdered)
    this.inboxes = networks.flatMap(({ slots }) => slots)
    for (const { name, slots } of networks) {
      const byAction = program.actions.flatMap(({ receives }, action) => (receives === name ? [actions.boundActionsOf(action)] : []))
      for (const [node, slot] of slots.entries()) this.#boundActions[slot] = byAction.map((boundActions) => boundActions[node] as number)
    }
  }

  /**
   * Tests whether a message is ignored in a state, which need not contain it: every handler refuses it, or changes nothing but to take it.
   * Returns the slots on which that depends, or `null` if it is not ignored.
   * @param message the argument ID of its envelope
   */
  findReadsIfIgnored(inbox: number, message: number, state: Int32Array): number[] | null {
    const { actions, memo, values } = this.#machine
    if (values.fresh) this.#machine.adapt()
    const reads: number[] = []
    const touched: number[] = []
    const isIgnored = runUnlessFailing(() => {
      let isIdle = true
      for (const boundAction of this.#boundActions[inbox] ?? []) {
        const instance = actions.instanceWith(boundAction, message)
        if (!isIdle || !actions.isEnabled(instance, state, reads)) continue
        actions.eachOutcome(instance, state, reads, (chosen, effect) => {
          // The first operation of a delivery takes its message.
          const rest = { ...effect, operations: effect.operations.slice(1) }
          for (const [slot] of [...rest.writes, ...rest.operations]) touched.push(slot)
          isIdle &&= actions.changesOf(chosen, rest, state).length === 0
        })
      }
      return isIdle
    })
    if (!isIgnored) return null
    // Whether a write changes a slot depends on that slot. A send that changes nothing now may do so once its copy has been discarded.
    const slots = [...memo.projections.slotsOf(reads), ...touched]
    return slots.some((slot) => this.#boundActions[slot] !== undefined) ? null : slots
  }

  /** Takes seeded random walks that deliver no ignored message, and returns their states. */
  sampleStates(initial: (choice: number) => Int32Array, boundary: Boundary | null): Int32Array[] {
    const machine = this.#machine
    const { actions, idleSteps } = machine
    const random = seeded(1)
    const boundActions = actions.groups.flat()
    const step = (state: Int32Array): Int32Array | undefined => {
      const byAction = new Map<number, (() => Int32Array)[]>()
      for (const instance of actions.instancesOf(boundActions, state, null)) {
        if (!actions.isEnabled(instance, state, null)) continue
        actions.eachOutcome(instance, state, null, (chosen, effect) => {
          const { action } = actions.describeStep(chosen)
          const changes = actions.changesOf(chosen, effect, state)
          if (changes.length > 0 && !idleSteps?.isIdle(action, changes, state))
            byAction.set(action, [...(byAction.get(action) ?? []), () => machine.applyEffect(chosen, effect, state)])
        })
      }
      // Deliveries take a protocol forward, so they get the weight of their messages.
      const choices = [...byAction].flatMap(([action, steps]) =>
        machine.program.actions[action]?.receives === undefined ? steps.slice(random(steps.length)).slice(0, 1) : steps,
      )
      const next = choices.length === 0 ? undefined : choices[random(choices.length)]?.()
      return next !== undefined && boundary?.admits(next) !== false ? next : undefined
    }
    return Array.from({ length: sample.walks }, () => {
      const walk = [initial(random(2 ** 30))]
      for (const state of walk) {
        const next = walk.length > sample.steps ? undefined : runUnlessFailing(() => step(state))
        if (next !== undefined) walk.push(next)
      }
      return walk
    }).flat()
  }
}

/** Runs functions of the model, and returns `undefined` if one throws. The search reports that error if it reaches the same call. */
export function runUnlessFailing<T>(run: () => T): T | undefined {
  try {
    return run()
  } catch (error) {
    throwIfHalted()
    if (!isUserError(error) || error.code === 'impure' || error instanceof MismatchError) throw error
    return undefined
  }
}

/**
 * The rule of the option `reduce`. A step is idle if its only effect is to remove a message from an unordered network: a `drop`, or a
 * delivery that the handler ignores. A reduced search skips these steps, so it does not store a state for every subset of late messages.
 *
 * An unordered network may keep a message forever. As long as the model does not read the messages in flight, a state can therefore take
 * every step of a state that has fewer messages, or a smaller budget for drops, and is otherwise equal. Deleting the idle steps from an
 * execution thus leaves an execution that is no longer, and in which the rest of the state takes the same values. This preserves the
 * verdicts and the shortest traces of `always`, `sometimes` and step properties, but neither deadlocks nor liveness.
 *
 * A skipped step stays in its successor list, as an entry that changes nothing. Its action therefore counts as enabled, its state is not
 * terminal, and step properties are checked against its real effect.
 */
import type { Json } from '../../core/json.ts'
import type { Program } from '../language/program.ts'
import type { RecordedEffect } from '../memo/recorded-effect.ts'
import { ActionSet } from './action-set.ts'
import type { SlotValues } from './slot-values.ts'

export class IdleSteps {
  /** The actions that have changed a state, which `Space` adds, and those that would have if their steps had not been skipped. */
  readonly effective: ActionSet
  readonly #values: SlotValues
  readonly #drops: ActionSet
  readonly #deliveries: ActionSet
  readonly #inboxes: ReadonlySet<number>

  constructor({ actions, networks }: Program, values: SlotValues) {
    const unordered = networks.filter(({ isOrdered }) => !isOrdered)
    this.effective = new ActionSet(actions.length)
    this.#values = values
    this.#drops = new ActionSet(actions.length)
    this.#deliveries = new ActionSet(actions.length)
    this.#inboxes = new Set(unordered.flatMap(({ slots }) => slots))
    for (const [action, { drops, receives }] of actions.entries()) {
      if (unordered.some(({ name }) => name === drops)) this.#drops.add(action)
      if (unordered.some(({ name }) => name === receives)) this.#deliveries.add(action)
    }
  }

  /** Whether every step of an action is idle. */
  isDrop(action: number): boolean {
    return this.#drops.has(action)
  }

  /** Whether any step of an action can be idle. */
  mayBeIdle(action: number): boolean {
    return this.#drops.has(action) || this.#deliveries.has(action)
  }

  /**
   * Returns whether a step's only effect is to remove a message from a network.
   * @param changes the new value of each slot that the step changes
   */
  isIdle(action: number, changes: RecordedEffect['writes'], state: Int32Array): boolean {
    if (this.#drops.has(action)) return true
    if (changes.length !== 1 || !this.#deliveries.has(action)) return false
    const [slot, after] = changes[0] as readonly [number, number]
    // A delivery removes at most one message, and a handler can only add some.
    return this.#inboxes.has(slot) && this.#countMessages(slot, after) < this.#countMessages(slot, state[slot] as number)
  }

  /** Like `isIdle`, and records that the caller skips the step. */
  skipIfIdle(action: number, changes: RecordedEffect['writes'], state: Int32Array): boolean {
    const isIdle = this.isIdle(action, changes, state)
    if (isIdle) this.effective.add(action)
    return isIdle
  }

  #countMessages(slot: number, value: number): number {
    return (this.#values.valueOf(slot, value) as readonly Json[]).length
  }
}

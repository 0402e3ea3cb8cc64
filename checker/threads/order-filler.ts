/**
 * A thread's side of a parallel search. It expands states, and checks the properties of the steps and of the successors.
 *
 * It reports only ordinary expansions. If one has a finding or an error, or teaches the machine anything that a result depends on, the thread
 * declines the state, and the search expands it itself. Findings, errors, fairness units and the names of classes therefore arise on the
 * main thread, in the same order as without threads.
 */

import { isUserError } from '../../core/errors.ts'
import { GrowingArray } from '../../core/growing-array.ts'
import { ValueChannel } from '../engine/value-channel.ts'
import type { Program } from '../language/program.ts'
import { describeEvidence } from '../search/monitored-operations.ts'
import { restoreRegistry } from '../search/restore-registry.ts'
import type { Search } from '../search/search.ts'
import { declined, type ExpansionOrder, type ExpansionReceipt, type ThreadSetup } from '../search/thread-protocol.ts'

/**
 * Returns a function that fills the orders of one search.
 * @param createSearch returns a new search of the compiled model without symmetry reduction
 */
export function createOrderFiller(
  instance: Program,
  createSearch: (setup: ThreadSetup) => Search,
): (order: ExpansionOrder) => ExpansionReceipt {
  let filler: OrderFiller | undefined
  return (order) => {
    const { registry } = instance
    registry.isSealed = false
    restoreRegistry(instance, order)
    if (order.setup !== undefined) filler = new OrderFiller(createSearch(order.setup))
    // The names depend on the order in which they are learnt, which only the main thread knows.
    registry.isSealed = true
    return (filler as OrderFiller).fill(order)
  }
}

class OrderFiller {
  readonly #search: Search
  readonly #channel: ValueChannel
  readonly #state: Int32Array
  readonly #records: GrowingArray = new GrowingArray(Int32Array)
  #impurity: ExpansionReceipt['impurity']

  constructor(search: Search) {
    this.#search = search
    this.#channel = new ValueChannel(search.space.machine.values, 1)
    this.#state = new Int32Array(search.space.machine.slots)
  }

  fill({ terms, states }: ExpansionOrder): ExpansionReceipt {
    const { space, caches } = this.#search
    const { slots, given } = space.machine
    const records = this.#records
    const evidence = describeEvidence(given)
    this.#channel.readBatch(terms, 0)
    for (let at = 0; at < states.length; at += slots) {
      for (let slot = 0; slot < slots; slot++) this.#state[slot] = this.#channel.read(slot, states[at + slot] as number)
      caches.trim()
      if (!this.#tryExpand()) records.push(declined)
    }
    const found = records.take()
    return {
      terms: this.#channel.takeBatch(),
      records: describeEvidence(given) === evidence ? found : new Int32Array(states.length / slots).fill(declined),
      ...(this.#impurity !== undefined && { impurity: this.#impurity }),
    }
  }

  /** Appends the record of `#state`, unless its expansion is unusual. */
  #tryExpand(): boolean {
    const { space } = this.#search
    try {
      space.load(space.addUnchecked(this.#state))
      const { prunedCount } = space
      const firstNew = space.table.size
      const lessons = this.#countLessons()
      const steps = space.expand(true, false)
      const hasFindings = this.#checkSuccessors(firstNew) || space.failed.length > 0
      if (hasFindings || this.#countLessons() !== lessons) return false
      this.#record(steps, space.prunedCount - prunedCount, firstNew)
      return true
    } catch (error) {
      if (isUserError(error) && error.code === 'impure') this.#impurity ??= error.message
      return false
    }
  }

  /** Returns whether a new state violates a property or is a witness. The search needs only the first witness of each property. */
  #checkSuccessors(firstNew: number): boolean {
    const { space, checker } = this.#search
    let hasFindings = false
    for (let state = firstNew; state < space.table.size; state++)
      for (const { kind, property } of checker.check(space.peek(state))) {
        hasFindings = true
        if (kind === 'sometimes') checker.retire(property)
      }
    return hasFindings
  }

  /** Returns a number that changes whenever the machine learns a fairness unit, an effective action, or a fact about a network's use. */
  #countLessons(): number {
    const { machine, effective } = this.#search.space
    let count = machine.actions.fairSteps.length
    for (const word of effective.words) count += word >>> 0
    for (const envelopes of machine.actions.received) count += envelopes?.size ?? 0
    for (const { usage } of machine.program.networks) count += Math.min(usage.reads, 1) + usage.inspectedNodes.size
    return count
  }

  #record(steps: number, pruned: number, firstNew: number): void {
    const { space } = this.#search
    const records = this.#records
    records.push(steps)
    for (let step = 0; step < steps; step++) records.push(space.machine.actions.describeStep(space.instances[step] as number).action)
    records.push(pruned)
    records.push(space.table.size - firstNew)
    for (let id = firstNew; id < space.table.size; id++) {
      const successor = space.peek(id)
      const countAt = records.length
      records.push(0)
      for (let slot = 0; slot < successor.length; slot++) {
        if (successor[slot] === this.#state[slot]) continue
        records.push(slot)
        records.push(this.#channel.write(slot, successor[slot] as number))
      }
      records.array[countAt] = (records.length - countAt - 1) / 2
    }
  }
}

/**
 * Verifies the `obsolete` predicates of networks after a search. For each explored state, and each message that was discarded anywhere and
 * is obsolete in that state:
 * - delivering it changes nothing, except that it may send obsolete messages, which then count as discarded;
 * - that delivery violates no step property;
 * - it is obsolete in every successor.
 *
 * Under symmetry reduction, the images of a discarded message count as discarded. The predicate must be symmetric even where it is false,
 * because a message may have been discarded in another state of the orbit.
 *
 * By induction, every state of the unreduced model is then an explored state plus obsolete messages. The search itself cannot verify this,
 * because it may expand a state before it discards a message on another path to that state.
 */
import { badModel } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { groupsOf } from '../../core/groups.ts'
import type { Machine } from '../engine/machine.ts'
import type { InboxMessage, ObsoleteMessages } from '../engine/obsolete-messages.ts'
import type { Envelope } from '../language/network/network.ts'
import type { MemoizedFunction } from '../memo/memo.ts'
import type { RecordedEffect } from '../memo/recorded-effect.ts'
import { Trie, wholeSlots } from '../memo/trie.ts'
import { ComparedPart, ImageComparison, type PartResult } from './symmetry/comparison.ts'
import type { Transposition, Transpositions } from './symmetry/transpositions.ts'

/** The discarded messages to one node. */
interface MessageGroup {
  readonly messages: readonly InboxMessage[]
  /** Returns a digit for each message: 1 if it is obsolete. */
  readonly classify: MemoizedFunction<string>
  /** The slots on which the verification of these messages has depended so far. */
  readonly slots: number[]
  /** The root of the trie of verified states, keyed by `slots`. */
  root: number
  /** The result of `classify` in the state that was last passed to `checkState`. */
  digits: string
}

/** One pass over the states, for the messages that were discarded before it began. Its methods throw the UserError `bad-model`. */
export class ObsoleteCheck {
  readonly #machine: Machine
  readonly #obsolete: ObsoleteMessages
  readonly #groups: readonly MessageGroup[]
  readonly #messageCount: number
  readonly #verified: Trie = new Trie()
  readonly #symmetry: { readonly comparison: ImageComparison; readonly partOf: (message: InboxMessage) => ComparedPart } | null = null

  constructor(machine: Machine, obsolete: ObsoleteMessages, transpositions: Transpositions | null) {
    this.#machine = machine
    this.#obsolete = obsolete
    const { discarded } = obsolete
    if (transpositions !== null) {
      const transpose = ({ inbox: { slot }, element }: InboxMessage, swap: Transposition): InboxMessage =>
        obsolete.findMessage(swap.slots[slot] as number, transpositions.elementOf(swap, slot, element)) as InboxMessage
      for (const message of discarded) for (const swap of transpositions.neighbours) discarded.add(transpose(message, swap))
      const parts = new Map<InboxMessage, ComparedPart>()
      const partOf = (message: InboxMessage): ComparedPart =>
        getOrMake(parts, message, () => new ObsoletePart(machine, message, (swap) => partOf(transpose(message, swap))))
      this.#symmetry = { comparison: new ImageComparison(transpositions), partOf }
    }
    this.#messageCount = discarded.size
    this.#groups = [...groupsOf([...discarded], ({ inbox }) => inbox)].map(([inbox, messages]) => {
      const classify = machine.predicate(`obsolete of ${inbox.network}`, () => {
        const { view, values } = machine
        return messages.map(({ element }) => Number(inbox.isObsolete(view, values.argumentValue(element)))).join('')
      })
      return { messages, classify, slots: [], root: this.#verified.root(), digits: '' }
    })
  }

  /** Whether more messages have been discarded since the pass began, so that another one is needed. */
  get isOutdated(): boolean {
    return this.#obsolete.discarded.size > this.#messageCount
  }

  checkState(state: Int32Array): void {
    for (const group of this.#groups) {
      group.digits = group.classify.ask(state)
      if (this.#verified.find(group.root, state) >= 0) continue
      const reads: number[] = []
      for (const message of group.messages) {
        if (message.isObsolete.call(state, reads)) this.#checkDelivery(message, state, reads)
        this.#checkImages(message, state, reads)
      }
      const added = this.#machine.memo.projections.slotsOf(reads).filter((slot) => !group.slots.includes(slot))
      if (added.length > 0) group.root = this.#verified.root()
      group.slots.push(...added)
      this.#verified.record(group.root, group.slots, wholeSlots, state, 0)
    }
  }

  /** Checks a step from the state that was last passed to `checkState`. */
  checkStep(action: string, after: Int32Array): void {
    for (const { messages, classify, digits } of this.#groups) {
      const next = classify.ask(after)
      const revived = next === digits ? undefined : messages.find((_, i) => digits[i] === '1' && next[i] === '0')
      if (revived !== undefined) this.#reject(revived, `no longer after the action ${action}`)
    }
  }

  #checkDelivery(message: InboxMessage, state: Int32Array, reads: number[]): void {
    const { actions, program, values } = this.#machine
    const { actionProperties } = this.#machine.successors.entries
    const { inbox, element } = message
    const add = values.operation(inbox.slot, 'add', values.argumentValue(element))
    const before = state.with(inbox.slot, values.apply(inbox.slot, add, state[inbox.slot] as number))
    for (const [action, { name, receives }] of program.actions.entries()) {
      if (receives !== inbox.network) continue
      const instance = actions.instanceWith(actions.boundActionsOf(action)[inbox.node] as number, element)
      if (!actions.isEnabled(instance, before, reads)) continue
      actions.eachOutcome(instance, before, reads, (chosen, effect) => {
        const change = this.#describeChange(chosen, effect, before, reads)
        if (change !== null) this.#reject(message, `delivering it by the action ${name} ${change}`)
        // With unlimited duplicates the message stays in flight, and step properties ignore a step that changes nothing.
        const isConsumed = effect.operations.some(([, operation]) => values.operationAt(operation).name === 'remove')
        if (!isConsumed || !actionProperties.hasProperties) return
        const [failure] = actionProperties.check(before, [[inbox.slot, state[inbox.slot] as number]], reads)
        if (failure !== undefined) this.#reject(message, `delivering it by the action ${name} violates ${failure.property}`)
      })
    }
  }

  /** Describes what the delivery of an obsolete message changes. Returns `null` if it only consumes the message and sends obsolete ones. */
  #describeChange(instance: number, effect: RecordedEffect, state: Int32Array, reads: number[]): string | null {
    const { actions, program, values } = this.#machine
    const operations = effect.operations.filter(([slot]) => program.filteredInboxes.every((inbox) => inbox.slot !== slot))
    for (const [slot] of [...effect.writes, ...operations]) reads.push(slot)
    const [change] = actions.changesOf(instance, { ...effect, operations }, state)
    if (change !== undefined) return `changes ${values.nameOf(change[0])}`
    for (const [slot, operation] of effect.operations) {
      const { name, argument } = values.operationAt(operation)
      const reply = name === 'add' ? this.#obsolete.findMessage(slot, argument) : null
      if (reply === null) continue
      if (!reply.isObsolete.call(state, reads)) return `sends ${this.#describeMessage(reply)}, which is not`
      this.#obsolete.discarded.add(reply)
    }
    return null
  }

  #checkImages(message: InboxMessage, state: Int32Array, reads: number[]): void {
    if (this.#symmetry === null) return
    const part = this.#symmetry.partOf(message)
    if (this.#symmetry.comparison.findAsymmetry(part, state) !== null) this.#reject(message, 'not if the processes are permuted')
    reads.push(...part.slots)
  }

  #describeMessage({ inbox, element }: InboxMessage): string {
    const { from, message } = this.#machine.values.argumentValue(element) as unknown as Envelope<unknown>
    return `${JSON.stringify(message)} from ${from} to ${inbox.node}`
  }

  #reject(message: InboxMessage, reason: string): never {
    throw badModel(
      `obsolete of ${message.inbox.network} of model ${this.#machine.program.model.name}: the message ${this.#describeMessage(message)} ` +
        `is obsolete in a reachable state, but ${reason}; narrow the predicate, or check without it to see whether the model has a bug`,
    )
  }
}

/** The predicate for one message, as a part of the model whose symmetry can be compared. */
class ObsoletePart extends ComparedPart {
  readonly after: (transposition: Transposition) => ComparedPart
  readonly #machine: Machine
  readonly #message: InboxMessage

  constructor(machine: Machine, message: InboxMessage, after: (transposition: Transposition) => ComparedPart) {
    super(null)
    this.after = after
    this.#machine = machine
    this.#message = message
  }

  evaluate(state: Int32Array, reads: number[]): PartResult {
    const projections: number[] = []
    const text = String(this.#message.isObsolete.call(state, projections))
    reads.push(...this.#machine.memo.projections.slotsOf(projections))
    return { text, after: () => text }
  }
}

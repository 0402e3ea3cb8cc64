/**
 * Infers which messages are obsolete. A message is **dead** at a value of a scope if its handlers read only the scope, and ignore it at that
 * value and at every value that the scope's graph reaches from there.
 *
 * The graph grows during the search, so a verdict `dead` is a guess, while `live` is final. The invariant is that the values at which a message
 * is guessed to be dead are closed under the edges that are known. A new edge restores it by extending the guess, or by reviving the message
 * at all values that lead there. If the message was discarded at one of those, the search must repeat the steps that led to that value.
 * contributing/inferred-reduction.md has the argument.
 */
import { getOrMake } from '../../../core/get-or-make.ts'
import { extended } from '../../../core/growing-array.ts'
import { poll } from '../../../core/halt.ts'
import type { Json } from '../../../core/json.ts'
import { PairMap } from '../../../core/pair-map.ts'
import type { SlotValues } from '../../engine/slot-values.ts'
import type { Handlers } from './handlers.ts'
import type { DeliveryImages } from './images.ts'
import type { Scope } from './scope.ts'

/** The verdicts on a message at a value. `discarded` is a guess of `dead` on which the search has relied. */
const [unknown, live, dead, discarded] = [0, 1, 2, 3]

interface MessageVerdicts {
  readonly inbox: number
  /** The argument ID of the envelope. */
  readonly message: number
  /** The verdicts, indexed by the value of the scope. */
  byValue: Uint8Array
}

/** The verdicts on the messages of the inboxes that have one scope. */
export class DeadMessages {
  readonly scope: Scope
  readonly inboxes: readonly number[]
  /** The values at which a discarded message has been revived. The caller empties this set once it has repeated the steps to them. */
  readonly refuted: Set<number> = new Set()
  /** For each inbox, the contents from which a message has been discarded. */
  readonly filtered: readonly Set<number>[]
  /** The number of edges that have been followed and of verdicts that have been computed, as a measure of work. */
  work = 0
  readonly #handlers: Handlers
  readonly #values: SlotValues
  readonly #images: DeliveryImages | null
  readonly #all: MessageVerdicts[] = []
  readonly #byMessage: readonly Map<number, MessageVerdicts>[]
  /** For each inbox, maps the version of a value and the contents of the inbox to the contents that are kept. */
  readonly #kept: readonly PairMap[]
  /** The current version of each value. A revival drops it, and with it the entries of `#kept`. */
  readonly #versions: (number | undefined)[] = []
  #versionCount = 0

  /** @param images present in a symmetric search, where a message counts as ignored only if all its images are */
  constructor(scope: Scope, inboxes: readonly number[], handlers: Handlers, values: SlotValues, images: DeliveryImages | null = null) {
    this.scope = scope
    this.inboxes = inboxes
    this.#handlers = handlers
    this.#values = values
    this.#images = images
    this.#byMessage = inboxes.map(() => new Map())
    this.filtered = inboxes.map(() => new Set())
    this.#kept = inboxes.map(() => new PairMap())
  }

  /** Removes the messages that are dead at the state's `value` from its inboxes. Returns whether there were any. */
  discard(state: Int32Array, value: number): boolean {
    this.#versions[value] ??= this.#versionCount++
    const version = this.#versions[value]
    let isChanged = false
    for (let i = 0; i < this.inboxes.length; i++) {
      const inbox = this.inboxes[i] as number
      const contents = state[inbox] as number
      const kept = this.#kept[i] as PairMap
      let after = kept.get(version, contents)
      if (after < 0) {
        after = this.#filter(i, contents, value)
        kept.set(version, contents, after)
      }
      state[inbox] = after
      isChanged ||= after !== contents
    }
    return isChanged
  }

  /** Restores the invariant after an edge has been added to the scope. */
  verifyEdge(from: number, to: number): void {
    this.work += this.#all.length / 16
    for (const verdicts of this.#all)
      if (from < verdicts.byValue.length && (verdicts.byValue[from] as number) >= dead && !this.#isDead(verdicts, to))
        this.#revive(verdicts, from)
  }

  /** Returns whether the handlers ignore a message in a state, and read only the scope in doing so. */
  isIgnoredIn(inbox: number, message: number, state: Int32Array): boolean {
    poll()
    this.work++
    return this.#handlers.findReadsIfIgnored(inbox, message, state)?.every((slot) => this.scope.slots.includes(slot)) === true
  }

  #filter(index: number, contents: number, value: number): number {
    const values = this.#values
    const inbox = this.inboxes[index] as number
    const obsolete = values.membersOf(inbox, 'members', contents).filter((message) => {
      const verdicts = getOrMake(this.#byMessage[index] as Map<number, MessageVerdicts>, message, () => this.#addMessage(inbox, message))
      if (!this.#isDead(verdicts, value)) return false
      verdicts.byValue[value] = discarded
      return true
    })
    if (obsolete.length === 0) return contents
    this.filtered[index]?.add(contents)
    values.fresh = true
    const envelopes = values.valueOf(inbox, contents) as readonly Json[]
    return values.intern(
      inbox,
      envelopes.filter((envelope) => !obsolete.includes(values.argument(envelope))),
    )
  }

  #addMessage(inbox: number, message: number): MessageVerdicts {
    const verdicts = { inbox, message, byValue: new Uint8Array(0) }
    this.#all.push(verdicts)
    return verdicts
  }

  /** Searches the graph from a value for one that does not ignore the message. If there is none, it is dead at all values that were visited. */
  #isDead(verdicts: MessageVerdicts, start: number): boolean {
    const { examples, successors } = this.scope
    if (verdicts.byValue.length < examples.length) verdicts.byValue = extended(verdicts.byValue, 2 * examples.length)
    const { byValue } = verdicts
    if (byValue[start] !== unknown) return byValue[start] !== live
    const parents = new Map([[start, -1]])
    for (const value of parents.keys()) {
      if ((byValue[value] as number) >= dead) continue
      if (byValue[value] === live || !this.#isIgnored(verdicts, value)) {
        for (let on = value; on >= 0; on = parents.get(on) as number) byValue[on] = live
        return false
      }
      for (const next of successors[value] as number[]) if (!parents.has(next)) parents.set(next, value)
    }
    for (const value of parents.keys()) byValue[value] ||= dead
    return true
  }

  #isIgnored({ inbox, message }: MessageVerdicts, value: number): boolean {
    const state = this.scope.examples[value] as Int32Array
    return this.isIgnoredIn(inbox, message, state) && this.#images?.isIgnoringSymmetric(inbox, message, state) !== false
  }

  /** Withdraws the guess at a value, and at every value that leads to it. */
  #revive({ byValue }: MessageVerdicts, start: number): void {
    const pending = [start]
    for (let value = pending.pop(); value !== undefined; value = pending.pop()) {
      if ((byValue[value] ?? unknown) < dead) continue
      if (byValue[value] === discarded) {
        this.refuted.add(value)
        this.#versions[value] = undefined
      }
      byValue[value] = live
      for (const earlier of this.scope.predecessors[value] as number[]) pending.push(earlier)
    }
  }
}

/** Removes obsolete messages from the successors of a state. `reduction/obsolete-check.ts` verifies that they had no effect. */
import { getOrMake } from '../../core/get-or-make.ts'
import type { Json } from '../../core/json.ts'
import type { FilteredInbox } from '../language/network/obsolete.ts'
import type { Program } from '../language/program.ts'
import type { StateObject } from '../language/state.ts'
import type { MemoizedFunction } from '../memo/memo.ts'
import type { SlotValues } from './slot-values.ts'

/** The parts of a `Machine` that evaluate a predicate. */
interface PredicateHost {
  readonly program: Program
  readonly values: SlotValues
  readonly view: StateObject
  predicate(name: string, run: () => boolean): MemoizedFunction<boolean>
}

/** A message to one node. */
export interface InboxMessage {
  readonly inbox: FilteredInbox
  /** The argument ID of the envelope. */
  readonly element: number
  readonly isObsolete: MemoizedFunction<boolean>
  /** Maps a value ID of the inbox to the ID without any copy of this message. */
  readonly without: Map<number, number>
}

export class ObsoleteMessages {
  /** Every message that has been found obsolete in some state. */
  readonly discarded: Set<InboxMessage> = new Set()
  readonly #machine: PredicateHost
  readonly #inboxes: readonly {
    readonly inbox: FilteredInbox
    readonly byElement: Map<number, InboxMessage>
    /** Maps each value ID of the inbox to the distinct messages in that value. */
    readonly byValue: Map<number, readonly InboxMessage[]>
  }[]

  constructor(machine: PredicateHost) {
    this.#machine = machine
    this.#inboxes = machine.program.filteredInboxes.map((inbox) => ({ inbox, byElement: new Map(), byValue: new Map() }))
  }

  /** Returns the message with the argument ID `element` in an inbox, or `null` if the slot is not an inbox with an `obsolete` predicate. */
  findMessage(slot: number, element: number): InboxMessage | null {
    const machine = this.#machine
    const found = this.#inboxes.find(({ inbox }) => inbox.slot === slot)
    if (found === undefined) return null
    const { inbox, byElement } = found
    return getOrMake(byElement, element, () => {
      const test = (): boolean => inbox.isObsolete(machine.view, machine.values.argumentValue(element))
      return { inbox, element, isObsolete: machine.predicate(`obsolete of ${inbox.network}`, test), without: new Map() }
    })
  }

  /** Changes a state in place, and returns whether it held an obsolete message. */
  discard(state: Int32Array): boolean {
    const { values } = this.#machine
    const obsolete: InboxMessage[] = []
    for (const {
      inbox: { slot },
      byValue,
    } of this.#inboxes) {
      const value = state[slot] as number
      const messages = getOrMake(byValue, value, () =>
        values.membersOf(slot, 'members', value).map((element) => this.findMessage(slot, element) as InboxMessage),
      )
      for (const message of messages) if (message.isObsolete.ask(state)) obsolete.push(message)
    }
    for (const message of obsolete) {
      const { slot } = message.inbox
      const value = state[slot] as number
      state[slot] = getOrMake(message.without, value, () => {
        this.discarded.add(message)
        values.fresh = true
        const envelopes = values.valueOf(slot, value) as readonly Json[]
        return values.intern(
          slot,
          envelopes.filter((envelope) => values.argument(envelope) !== message.element),
        )
      })
    }
    return obsolete.length > 0
  }
}

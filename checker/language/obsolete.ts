/** Binds the `obsolete` predicates of a model's networks to the slots of their inboxes. */
import type { Json } from '../../core/json.ts'
import { type NetworkActions, requireBoolean } from './actions.ts'
import type { Envelope } from './network.ts'
import { heapKey, type PlainHeap } from './plain-heap.ts'
import type { Id } from './slots.ts'
import type { Layout, StateObject, StateShape } from './state.ts'

/** An inbox from which obsolete messages are removed after every step. */
export interface FilteredInbox {
  readonly network: string
  readonly node: number
  readonly slot: number
  readonly isObsolete: (s: StateObject, envelope: Json) => boolean
}

export class ObsoleteRules {
  readonly inboxes: readonly FilteredInbox[]
  readonly #rules: readonly (readonly [network: string, rule: NonNullable<NetworkActions['obsolete']>])[]

  constructor(layout: Layout, { slots }: StateShape) {
    this.#rules = Object.entries(layout).flatMap(([name, slot]) => {
      const { obsolete } = slot as Partial<NetworkActions>
      return obsolete ? [[name, obsolete] as const] : []
    })
    this.inboxes = this.#rules.flatMap(([network, { test }]) =>
      slots.flatMap(({ family, index }, slot) => {
        const isObsolete = (s: StateObject, envelope: Json): boolean => {
          const decoded = (s as { [heapKey]?: PlainHeap })[heapKey]?.slots.decodeMessages(envelope) ?? envelope
          const { from, message } = decoded as Envelope<unknown>
          return requireBoolean(test(s, index as Id, message, from), 'obsolete')
        }
        return family === `${network}.inbox` ? [{ network, node: index as number, slot, isObsolete }] : []
      }),
    )
  }

  /** Allows a function to inspect the messages in flight without a warning. The boundary may, because it only limits the search. */
  allowInspection(test: (s: StateObject) => boolean): (s: StateObject) => boolean {
    if (this.#rules.length === 0) return test
    return (s) => {
      const uninspected = this.#rules.filter(([, rule]) => !rule.isInspected)
      try {
        return test(s)
      } finally {
        for (const [, rule] of uninspected) rule.isInspected = false
      }
    }
  }

  /** Describes the ways in which discarded messages could matter that the checker does not verify. */
  listWarnings(hasLiveness: boolean): string[] {
    return this.#rules.flatMap(([network, { isInspected }]) =>
      [
        ...(isInspected ? [`The model reads ${network}.pending or ${network}.size, which omit obsolete messages.`] : []),
        ...(hasLiveness ? [`Liveness was checked as if the obsolete messages of ${network} could not delay others.`] : []),
      ].map((warning) => `${warning} If that matters, check without \`obsolete\`.`),
    )
  }
}

/** Binds the `obsolete` predicates of a model's networks to the slots of their inboxes. */
import type { Caveats } from '../../../core/caveats.ts'
import { createGap } from '../../../core/gaps.ts'
import type { Json } from '../../../core/json.ts'
import { type NetworkActions, type NetworkUsage, requireBoolean } from '../actions.ts'
import { heapKey, type PlainHeap } from '../plain/plain-heap.ts'
import type { Id } from '../slots.ts'
import type { Layout, StateObject, StateShape } from '../state.ts'
import type { Envelope } from './network.ts'

/** An inbox from which obsolete messages are removed after every step. */
export interface FilteredInbox {
  readonly network: string
  readonly node: number
  readonly slot: number
  readonly isObsolete: (s: StateObject, envelope: Json) => boolean
}

interface ObsoleteRule {
  readonly network: string
  readonly test: NonNullable<NetworkActions['obsolete']>
  readonly usage: NetworkUsage
}

export class ObsoleteRules {
  readonly inboxes: readonly FilteredInbox[]
  readonly #rules: readonly ObsoleteRule[]

  constructor(layout: Layout, { slots }: StateShape) {
    this.#rules = Object.entries(layout).flatMap(([network, slot]) => {
      const { obsolete, info } = slot as Partial<NetworkActions>
      return obsolete && info ? [{ network, test: obsolete, usage: info.usage }] : []
    })
    this.inboxes = this.#rules.flatMap(({ network, test }) =>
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

  /** Allows a function to inspect the messages in flight without a gap. The boundary may, because it only limits the search. */
  allowInspection(test: (s: StateObject) => boolean): (s: StateObject) => boolean {
    if (this.#rules.length === 0) return test
    return (s) => {
      const before = this.#rules.map(({ usage }) => usage.reads)
      try {
        return test(s)
      } finally {
        for (const [i, { usage }] of this.#rules.entries()) usage.boundaryReads += usage.reads - (before[i] as number)
      }
    }
  }

  /** Describes the ways in which discarded messages could matter that the checker does not verify. */
  listCaveats(hasLiveness: boolean): Caveats {
    const read = this.#rules.filter(({ usage }) => usage.reads > usage.boundaryReads)
    return {
      gaps: read.map(({ network: subject }) =>
        createGap('obsolete-messages', {
          subject,
          cause: `The model reads ${subject}.pending or ${subject}.size, which omit obsolete messages.`,
        }),
      ),
      untested: hasLiveness
        ? this.#rules.map(({ network }) => `Liveness assumes that the obsolete messages of ${network} delay no others.`)
        : [],
    }
  }
}

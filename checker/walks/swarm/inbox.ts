import { uniqBy } from '../../../core/collections.ts'
import { accessKey } from '../../language/collection-views.ts'
import { domain } from '../../language/collections.ts'
import type { Envelope } from '../../language/network/network.ts'
import type { MessageCodec } from './message-codec.ts'

type AnyEnvelope = Envelope<unknown>

/**
 * The messages in flight to one node, or in one FIFO channel, as ordinary objects in the order in which they were sent. It has the members
 * that a network uses of a bag, a set or a fifo. A message is copied when it is sent, and is encoded only if it has to be compared.
 */
export class Inbox implements Iterable<AnyEnvelope> {
  /** The messages in flight. An envelope keeps its identity for as long as it is in flight, so that a policy can hold it back. */
  readonly envelopes: AnyEnvelope[] = []
  readonly #codec: MessageCodec
  readonly #isOrdered: boolean
  /** The keys of the messages, if they stay in flight after delivery and equal ones count once. */
  readonly #keys: Set<string> | null

  /** @param kind the name of the slot's `AccumulatorKind` */
  constructor(kind: string, codec: MessageCodec) {
    this.#codec = codec
    this.#isOrdered = kind === 'fifo'
    this.#keys = kind === 'inbox' ? new Set() : null
    // `operateBlindly` and `membersOf` find `operate` and `query` through these keys.
    Object.assign(this, { [domain]: { slot: 0, query: 'members' }, [accessKey]: this })
  }

  get size(): number {
    return this.envelopes.length
  }

  get length(): number {
    return this.envelopes.length
  }

  get front(): AnyEnvelope[] {
    return this.envelopes.slice(0, 1)
  }

  [Symbol.iterator](): Iterator<AnyEnvelope> {
    return this.envelopes[Symbol.iterator]()
  }

  add(envelope: AnyEnvelope): void {
    if (this.#keys !== null) {
      const key = this.#codec.keyOf(envelope)
      if (this.#keys.has(key)) return
      this.#keys.add(key)
    }
    this.envelopes.push(this.#codec.copy(envelope))
  }

  remove(envelope: AnyEnvelope): void {
    this.#keys?.delete(this.#codec.keyOf(envelope))
    this.envelopes.splice(this.envelopes.indexOf(envelope), 1)
  }

  operate(_: number, operation: string, envelope: AnyEnvelope): void {
    if (operation === 'push') this.add(envelope)
    else if (operation === 'shift') this.envelopes.shift()
    else if (operation === 'delete') this.remove(envelope)
  }

  query(): AnyEnvelope[] {
    return this.#isOrdered ? this.envelopes : uniqBy(this.envelopes, (envelope) => this.#codec.keyOf(envelope))
  }
}

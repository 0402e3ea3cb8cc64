/** Stand-ins for the thread that takes the walks of the default search. */
import { finish } from '../../core/generators.ts'
import type { Model } from '../language/model.ts'
import type { EngineSettings } from '../settings.ts'
import type { CheckOptions } from '../strategies/check-options.ts'
import type { WalkOrder, WalkThread } from '../strategies/companion.ts'
import { prepareWalkOrders } from '../thread-tasks.ts'

/** Lets walks join even a tiny search, and moves them to a thread at once. */
export const eagerWalks: Partial<EngineSettings> = { companionFrom: { states: 2, work: 0 }, walkThreadFrom: 0 }

export interface ThreadBehaviour {
  /** Whether it accepts the order with this number, which counts from 0. Defaults to all. */
  readonly accepts?: (order: number) => boolean
  /** The number of times that each receipt is still pending. */
  readonly delay?: number
  /** The number of receipts after which it fails. */
  readonly failsAfter?: number
}

/** Fills an order on the caller's thread, when its receipt is due. */
export class FakeWalkThread implements WalkThread {
  /** The number of walks in its receipts so far. */
  walks = 0
  readonly #fill: ReturnType<typeof prepareWalkOrders>
  readonly #behaviour: ThreadBehaviour
  #order: WalkOrder = { first: 0, work: 0 }
  #orders = 0
  #receipts = 0
  #waits = 0

  constructor(model: Model, options: CheckOptions, behaviour: ThreadBehaviour = {}) {
    this.#fill = prepareWalkOrders(model, options)
    this.#behaviour = behaviour
  }

  submit(order: WalkOrder): boolean {
    this.#order = order
    this.#waits = 0
    return this.#behaviour.accepts?.(this.#orders++) ?? true
  }

  receive(): ReturnType<WalkThread['receive']> {
    const { delay = 0, failsAfter = Number.POSITIVE_INFINITY } = this.#behaviour
    if (this.#waits++ < delay) return 'pending'
    if (this.#receipts++ >= failsAfter) return null
    try {
      const receipt = finish(this.#fill(this.#order))
      this.walks += receipt.walks
      return receipt
    } catch {
      // Like a real thread, it leaves an error of the model for the search to find.
      this.#receipts = Number.POSITIVE_INFINITY
      return null
    }
  }
}

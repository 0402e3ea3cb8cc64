/** Test fixture: a small model of a leased lock, and an implementation with optional bugs. */
import { cell, cells, defineModel, ids, type Model } from '../../../checker/index.ts'
import type { Target } from '../../replay/target.ts'
import { implementation } from '../implementation.ts'

export interface LeaseState {
  readonly holder: number | null
  readonly left: number
  readonly served: readonly number[]
}

/** A model of a lock with a lease. By default there are two clients and a lease lasts two ticks. */
export const leases: Model = defineModel({
  name: 'leases',
  about: 'Clients acquire and release a lock with a lease',
  constants: { clients: { default: 2, min: 1 }, term: { default: 2, min: 1 } },
  state: (c) => ({ holder: cell<number | null>(null), left: cell(0), served: cells(c.clients, 0) }),
  actions: (on, c) => ({
    acquire: on.action({
      each: ids(c.clients),
      then: (s, i) => {
        if (s.holder !== null) return
        s.holder = i
        s.left = c.term
        s.served[i] = Math.min(3, s.served[i] + 1)
      },
    }),
    release: on.action({
      each: ids(c.clients),
      when: (s, i) => s.holder === i,
      then: (s) => {
        s.holder = null
        s.left = 0
      },
    }),
    tick: on.action({
      when: (s) => s.holder !== null,
      then: (s) => {
        s.left -= 1
        if (s.left === 0) s.holder = null
      },
    }),
  }),
  properties: () => ({}),
})

/** A bug to inject into `Lease`. */
export type PlantedBug = 'none' | 'takes-what-is-held' | 'never-expires' | 'release-keeps-the-clock' | 'third-time-unlucky'

export class Lease {
  holder: number | null = null
  #left = 0
  #served = new Map<number, number>()
  readonly #term: number
  readonly #bug: PlantedBug

  constructor(term: number, bug: PlantedBug) {
    this.#term = term
    this.#bug = bug
  }

  acquire(client: number): boolean {
    const isFree = this.holder === null || (this.#bug === 'takes-what-is-held' && this.#left === 1)
    const served = (this.#served.get(client) ?? 0) + (isFree ? 1 : 0)
    if (this.#bug === 'third-time-unlucky' && served === 3) return false
    this.#served.set(client, served)
    if (!isFree) return false
    this.holder = client
    this.#left = this.#bug === 'release-keeps-the-clock' && this.#left > 0 ? this.#left : this.#term
    return true
  }

  release(): void {
    this.holder = null
    if (this.#bug !== 'release-keeps-the-clock') this.#left = 0
  }

  tick(): void {
    this.#left -= 1
    if (this.#left === 0 && this.#bug !== 'never-expires') this.holder = null
  }
}

export function lease(bug: PlantedBug = 'none', onStart: (lease: Lease) => void = () => {}): Target {
  return implementation<Lease, LeaseState>({
    name: bug,
    model: leases,
    start: ({ term }) => {
      const started = new Lease(Number(term), bug)
      onStart(started)
      return started
    },
    actions: {
      acquire: {
        do: (one, client: number) => one.acquire(client),
        returns: ({ before, after, args: [client] }) => before.holder === null && after.holder === client,
      },
      release: (one) => one.release(),
      tick: (one) => one.tick(),
    },
    see: { real: (one) => one.holder, model: (s) => s.holder },
  })
}

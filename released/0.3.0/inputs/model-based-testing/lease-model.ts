import { cell, cells, defineModel, ids, type Model } from 'counterpoint'

/** The part of the model's state that the implementation adapter reads. */
export interface LeaseState {
  readonly lease: { readonly holder: number; readonly left: number } | null
}

/** A lock with a lease, which expires unless its holder renews it. */
const leaseModel: Model = defineModel({
  name: 'lease',
  about: 'Clients acquire, renew and release a lock with a lease',
  constants: { clients: { default: 3, min: 1, max: 9 }, term: { default: 3, min: 1 } },
  state: (c) => ({
    /** The holder and the ticks remaining, or null if the lock is free. */
    lease: cell<LeaseState['lease']>(null),
    /** Whether each client has ever held the lock. */
    served: cells(c.clients, false as boolean),
  }),
  actions: (on, c) => ({
    /** Any client may try to acquire the lock. A repeated acquire by the holder does not extend the lease. */
    acquire: on.action({
      each: ids(c.clients),
      then: (s, client) => {
        s.lease ??= { holder: client, left: c.term }
        if (s.lease.holder === client) s.served[client] = true
      },
    }),
    /** Resets the holder's lease to the full term. */
    renew: on.action({
      each: ids(c.clients),
      then: (s, client) => {
        if (s.lease?.holder === client) s.lease = { holder: client, left: c.term }
      },
    }),
    /** Has no effect unless the client is the current holder. */
    release: on.action({
      each: ids(c.clients),
      then: (s, client) => {
        if (s.lease?.holder === client) s.lease = null
      },
    }),
    tick: on.action({
      when: (s) => s.lease !== null,
      then: (s) => {
        if (s.lease !== null) s.lease = s.lease.left === 1 ? null : { holder: s.lease.holder, left: s.lease.left - 1 }
      },
    }),
  }),
  properties: (on) => ({
    everybodyServed: on.sometimes('every client has held the lock', (s) => s.served.every((one) => one)),
  }),
})

export default leaseModel

/**
 * A register in a database behind a look-aside cache. A read tries the cache and fills it after a miss. A write updates the database and
 * then deletes the cached value. A miss grants a lease, which a deletion revokes. Only the lease holder may fill the cache, and other
 * clients that miss wait.
 *
 * Expiry, eviction and lease timeouts are omitted.
 *
 * Source: Nishtala et al., Scaling Memcache at Facebook, NSDI 2013, section 3.2.1 (leases: stale sets).
 */
import { cell, cells, defineModel, ids, type Model, monitor } from '../../checker/index.ts'
import { history } from '../../properties/in-models/history.ts'
import { register } from '../../properties/specs/register.ts'
import { type Client, type Content, idle, next, reads, write } from '../parts/clients.ts'
import { linearizability } from '../parts/wording.ts'

/** A client, with its progress through the current operation. */
interface Worker extends Client {
  at: 'idle' | 'reading' | 'writing' | 'filling' | 'deleting'
  value: Content
}

/** Clients write and read a register in a database behind a cache. */
export const cachedRegister: Model = defineModel({
  name: 'cached-register',
  about: 'Clients write and read a register in a database behind a cache',
  source: 'Nishtala et al., Scaling Memcache at Facebook, NSDI 2013, section 3.2.1',
  covers: [
    'Reads that try the cache first and fill it after a miss; writes that update the database and then invalidate the cache',
    'Leases: only the client that holds the lease of a miss may fill the cache, and a deletion revokes the lease (section 3.2.1)',
  ],
  omits: {
    'expiry and eviction': 'they only delete more cached values, which a write may also do at any time',
    'lease expiry': 'it only lets another client fill sooner after its own miss, as a deletion does',
  },
  constants: {
    clients: { default: 2, min: 1, max: 4, isBound: true, about: 'clients, each of which writes once' },
    reads: { default: 2, min: 0, max: 4, isBound: true, about: 'reads per client, after its write' },
  },
  bugs: {
    'no-invalidation': {
      about: 'A write does not invalidate the cache, so reads return the stale value forever',
      source: 'the paper, section 2: web servers issue deletes after writes',
      violates: 'linearizable',
      constants: { clients: 2, reads: 1 },
    },
    'fill-without-lease': {
      about: 'A read that missed fills the cache with the value that it read, although a write has since invalidated it',
      source: 'the paper, section 3.2.1: a stale set',
      violates: 'linearizable',
      constants: { clients: 2, reads: 1 },
    },
  },
  valueSemantics: true,
  state: (c) => ({
    database: cell<Content>(null),
    cached: cell<{ readonly value: Content } | null>(null),
    /** The client that holds the lease to fill the cache. */
    lease: cell<number | null>(null),
    client: cells<Worker>(c.clients, { ...idle, at: 'idle', value: null }),
    ops: monitor(history(register)),
  }),
  roles: (c) => ({ client: c.clients }),
  actions: (on, c, bug) => ({
    /** Enabled iff the client is idle and has operations left. */
    call: on.action({
      each: ids(c.clients),
      over: (s, i) => next(s.client[i], [write(i), ...reads(c.reads)]),
      then: (s, i, { f, value }) => {
        s.client[i] = { ...s.client[i], isWaiting: true, at: f === 'write' ? 'writing' : 'reading', value }
        s.ops.invoke(i, f, value)
      },
    }),
    /** Enabled iff the client reads and the value is cached. */
    hit: on.action({
      each: ids(c.clients),
      when: (s, i) => s.client[i].at === 'reading' && s.cached !== null,
      then: (s, i) => {
        s.ops.ok(i, s.cached?.value ?? null)
        s.client[i] = { ...idle, answers: s.client[i].answers + 1, at: 'idle', value: null }
      },
    }),
    /** Enabled iff nothing is cached and the lease is free. The client takes the lease and reads the database. */
    miss: on.action({
      each: ids(c.clients),
      when: (s, i) => s.client[i].at === 'reading' && s.cached === null && (s.lease === null || bug('fill-without-lease')),
      then: (s, i) => {
        s.lease = i
        s.client[i].at = 'filling'
        s.client[i].value = s.database
      },
    }),
    /** Enabled iff the client has missed. It returns the value read, and caches it if it still holds the lease. */
    fill: on.action({
      each: ids(c.clients),
      when: (s, i) => s.client[i].at === 'filling',
      then: (s, i) => {
        const { answers, value } = s.client[i]
        if (s.lease === i || bug('fill-without-lease')) {
          s.cached = { value }
          s.lease = null
        }
        s.ops.ok(i, value)
        s.client[i] = { ...idle, answers: answers + 1, at: 'idle', value: null }
      },
    }),
    /** Enabled iff the client is about to write the database. */
    store: on.action({
      each: ids(c.clients),
      when: (s, i) => s.client[i].at === 'writing',
      then: (s, i) => {
        s.database = s.client[i].value
        s.client[i].at = 'deleting'
      },
    }),
    /** Enabled iff the client has written the database. It deletes the cached value, revokes the lease and completes the write. */
    invalidate: on.action({
      each: ids(c.clients),
      when: (s, i) => s.client[i].at === 'deleting',
      then: (s, i) => {
        if (!bug('no-invalidation')) {
          s.cached = null
          s.lease = null
        }
        s.ops.ok(i)
        s.client[i] = { ...idle, answers: s.client[i].answers + 1, at: 'idle', value: null }
      },
    }),
  }),
  properties: (on, c) => ({
    linearizable: on.always(linearizability, (s) => s.ops.linearizable),
    ...(c.reads > 1 && {
      cached: on.sometimes(
        'a read finds the latest value in the cache',
        (s) => s.cached?.value === s.database && s.client.some(({ at }) => at === 'reading'),
      ),
    }),
  }),
  done: (s, c) => s.client.every(({ answers }) => answers === 1 + c.reads),
  instances: [
    { expect: 'holds', distinct: 364, generated: 619, depth: 16 },
    { constants: { clients: 2, reads: 1 }, expect: 'holds', distinct: 196, generated: 317, depth: 12 },
    { constants: { clients: 3, reads: 1 }, expect: 'holds', distinct: 12_323, generated: 29_623, depth: 18 },
    { bugs: ['no-invalidation'], expect: 'linearizable', depth: 12 },
    { bugs: ['fill-without-lease'], expect: 'linearizable', depth: 12 },
  ],
})

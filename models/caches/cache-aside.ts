/**
 * The cache-aside (look-aside) pattern: a reader that misses the cache reads the database and fills the cache. A writer updates the
 * database and then deletes or sets the cached value. With leases, only the first reader to miss may fill the cache, and an invalidation
 * revokes its lease.
 */
import { cell, cells, defineModel, ids, type Model, perId } from '../../checker/index.ts'
import { rowsOf } from '../parts/tables.ts'

interface Reader {
  readonly at: 'idle' | 'missed' | 'read'
  readonly seen: number
}

export const cacheAside: Model = defineModel({
  name: 'cache-aside',
  about: 'Readers fill a cache from the database; writers change the database, and then delete what is cached',
  source: 'Nishtala et al., Scaling Memcache at Facebook, NSDI 2013, section 3.2.1',
  covers: ['Stale sets and thundering herds, with leases and without', 'Writers that delete, and writers that set'],
  omits: {
    Expiry: 'it ends what is stale some time later, and prevents nothing.',
    'Caches that are left out while they do not answer':
      'it takes a second cache, and only shows that one that has missed deletions is stale.',
    'A replica of the database that lags': 'a reader that is slow between reading and filling does the same.',
  },
  constants: {
    readers: { default: 2, min: 1, max: 3 },
    writes: { default: 1, min: 1, max: 2 },
    leases: { default: true, about: 'whether only the first reader that misses may fill the cache' },
    onWrite: { default: 'delete', oneOf: ['delete', 'set'], about: 'what writers do with what is cached' },
  },
  bugs: {
    'deleted-first': {
      about: 'A writer deletes what is cached before it changes the database',
      violates: 'fresh',
      constants: { readers: 1, writes: 1 },
    },
  },
  state: (c) => ({
    stored: cell(0),
    cached: cell<number | null>(null),
    /** The reader that holds the lease to fill the cache. */
    lease: cell<number | null>(null),
    /** Number of cache misses since the last fill or invalidation. */
    missed: cell(0),
    reader: cells<Reader>(c.readers, { at: 'idle', seen: 0 }),
    writer: cells<'idle' | 'half' | 'done'>(c.writes, 'idle'),
  }),
  actions: (on, c, bug) => {
    const [first, second] = bug('deleted-first') ? (['half', 'idle'] as const) : (['idle', 'half'] as const)
    const after = { idle: 'half', half: 'done' } as const
    return {
      miss: on.action({
        each: ids(c.readers),
        by: 'reader',
        when: (s, i) => s.reader[i].at === 'idle' && s.cached === null && (!c.leases || s.lease === null),
        then: (s, i) => {
          s.reader[i] = { at: 'missed', seen: 0 }
          s.missed += 1
          if (c.leases) s.lease = i
        },
      }),
      read: on.action({
        each: ids(c.readers),
        by: 'reader',
        fair: 'weak',
        when: (s, i) => s.reader[i].at === 'missed',
        then: (s, i) => {
          s.reader[i] = { at: 'read', seen: s.stored }
        },
      }),
      fill: on.action({
        each: ids(c.readers),
        by: 'reader',
        fair: 'weak',
        when: (s, i) => s.reader[i].at === 'read',
        then: (s, i) => {
          if (!c.leases || s.lease === i) {
            s.cached = s.reader[i].seen
            s.lease = null
            s.missed = 0
          }
          s.reader[i] = { at: 'idle', seen: 0 }
        },
      }),
      write: on.action({
        each: ids(c.writes),
        by: 'writer',
        fair: 'weak',
        when: (s, i) => s.writer[i] === first,
        then: (s, i) => {
          s.stored = i + 1
          s.writer[i] = after[first]
        },
      }),
      invalidate: on.action({
        each: ids(c.writes),
        by: 'writer',
        fair: 'weak',
        when: (s, i) => s.writer[i] === second,
        then: (s, i) => {
          s.cached = c.onWrite === 'set' ? i + 1 : null
          s.lease = null
          s.missed = 0
          s.writer[i] = after[second]
        },
      }),
    }
  },
  symmetry: (c) => ({ ids: ids(c.readers), in: { reader: perId(), lease: 'id' } }),
  roles: (c) => ({ reader: c.readers, writer: c.writes }),
  properties: (on) => ({
    fresh: on.always('once nobody writes or fills, nothing old is cached', (s) => {
      const isQuiet = s.writer.every((at) => at === 'done') && s.reader.every(({ at }) => at === 'idle')
      return !isQuiet || s.cached === null || s.cached === s.stored || `${s.cached} is cached, and ${s.stored} is stored`
    }),
    oneAsks: on.always('of all readers that miss, one asks the database', (s) => s.missed <= 1),
  }),
  tables: {
    races: {
      about: 'What readers and writers that overtake each other leave in the cache',
      source: 'Nishtala et al., Scaling Memcache at Facebook, NSDI 2013, section 3.2.1',
      columns: {
        'stale set': { property: 'fresh', words: { holds: 'no', violated: 'yes' } },
        'thundering herd': { property: 'oneAsks', words: { holds: 'no', violated: 'yes' } },
      },
      ...rowsOf({
        leases: [{}, 'no', 'no'],
        'no leases': [{ leases: false }, 'yes', 'yes'],
        'two writers that delete': [{ writes: 2 }, 'no', 'no'],
        'two writers that set': [{ writes: 2, onWrite: 'set' }, 'yes', 'no'],
      }),
    },
  },
  instances: [
    { expect: 'holds', distinct: 45, generated: 78, depth: 8 },
    { bugs: ['deleted-first'], expect: 'fresh', depth: 6 },
    { constants: { readers: 1, writes: 1 }, expect: 'holds', distinct: 17, generated: 24, depth: 6 },
  ],
})

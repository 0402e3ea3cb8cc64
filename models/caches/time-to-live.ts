/**
 * A chain of caches in front of an origin, such as DNS resolvers or the tiers of a CDN. Each cache fetches from the next one and stores the
 * answer until its TTL expires.
 */
import { cell, cells, defineModel, type Id, ids, type Model } from '../../checker/index.ts'
import { rowsOf } from '../parts/tables.ts'

interface TtlEntry {
  /** The cached value, or `null` for a negative entry, which says that the name does not exist. */
  readonly value: number | null
  readonly left: number
}

/** Tiered caches query the next tier or the origin, and cache each response for its TTL. */
export const timeToLive: Model = defineModel({
  name: 'time-to-live',
  about: 'Tiered caches query the next tier or the origin, and cache each response for its TTL',
  source: 'RFC 9111, HTTP Caching, sections 4.2.3 and 5.1; RFC 2308, Negative Caching of DNS Queries, section 5',
  covers: [
    'Cache tiers that forward the age of a response',
    'Negative caching of names that do not exist yet',
    'Purges, from the client side to the origin or in the reverse order',
  ],
  omits: { 'Serving stale data while the origin is down': 'RFC 8767 allows it for days, so there is no guarantee to check.' },
  constants: {
    tiers: { default: 2, min: 1, max: 3, about: 'caches between the client and the origin' },
    ttl: { default: 2, min: 1, max: 3, about: 'TTL of a response, in ticks' },
    negative: { default: 1, min: 0, max: 3, about: 'TTL of a negative response, in ticks' },
    purge: { default: 'none', oneOf: ['none', 'outside-in', 'inside-out'], about: 'the order in which caches are purged after a change' },
  },
  bugs: {
    'full-time-at-each-tier': {
      about: 'A cache restarts the full TTL for a response from another cache',
      source: 'RFC 9111, section 5.1: the Age header prevents this',
      violates: 'bounded',
      constants: { negative: 0 },
    },
    'absence-kept-as-long': {
      about: 'A cache applies the normal TTL to a negative response',
      source: 'RFC 2308, section 5',
      violates: 'boundedAbsence',
      constants: { tiers: 1, negative: 0, ttl: 1 },
    },
  },
  valueSemantics: true,
  state: (c) => ({
    origin: cell<number | null>(null),
    /** Index 0 is nearest to the client. */
    cache: cells<TtlEntry | null>(c.tiers, null),
    /** Ticks since the origin last changed. */
    since: cell(0),
    isPurged: cells(c.tiers, false as boolean),
  }),
  actions: (on, c, bug) => ({
    change: on.action({
      by: 'origin',
      when: (s) => s.origin !== 1,
      then: (s) => {
        s.origin = s.origin === null ? 0 : 1
        s.since = 0
      },
    }),
    ask: on.action({
      each: ids(c.tiers),
      when: (s, i) => s.cache[i] === null && (i === c.tiers - 1 || s.cache[i + 1] !== null),
      then: (s, i) => {
        const next = i === c.tiers - 1 ? null : (s.cache[i + 1] ?? null)
        const value = next === null ? s.origin : next.value
        const life = value === null && !bug('absence-kept-as-long') ? c.negative : c.ttl
        const left = next === null || bug('full-time-at-each-tier') ? life : next.left
        s.cache[i] = left > 0 ? { value, left } : null
      },
    }),
    tick: on.action({
      when: (s) => s.since <= c.tiers * c.ttl,
      then: (s) => {
        s.since += 1
        for (const i of ids(c.tiers)) {
          const cached = s.cache[i]
          s.cache[i] = cached === null || cached.left === 1 ? null : { value: cached.value, left: cached.left - 1 }
        }
      },
    }),
    ...(c.purge !== 'none' && {
      purge: on.action({
        each: ids(c.tiers),
        when: (s, i) => {
          const before = c.purge === 'outside-in' ? i - 1 : i + 1
          return s.origin === 1 && !s.isPurged[i] && (before < 0 || before === c.tiers || s.isPurged[before as Id])
        },
        then: (s, i) => {
          s.isPurged[i] = true
          s.cache[i] = null
        },
      }),
    }),
  }),
  roles: (c) => ({ cache: c.tiers, origin: null }),
  properties: (on, c) => ({
    bounded: on.always(
      'no stale response is cached for longer than the TTL',
      (s) => s.since < c.ttl || s.cache.every((cached) => cached === null || cached.value === s.origin),
    ),
    boundedAbsence: on.always(
      'no stale negative response is cached for longer than the negative TTL',
      (s) => s.origin === null || s.since < c.negative || s.cache.every((cached) => cached === null || cached.value !== null),
    ),
    ...(c.purge !== 'none' && {
      purged: on.always(
        'after all caches are purged, none holds a stale response',
        (s) => s.isPurged.some((isPurged) => !isPurged) || s.cache.every((cached) => cached === null || cached.value === s.origin),
      ),
    }),
  }),
  tables: {
    purges: {
      about: 'Whether a stale response can survive a purge, by purge order',
      source: 'Fastly, Purging best practices: race conditions with shielding',
      columns: { 'old answer after the purge': { property: 'purged', labels: { holds: 'no', violated: 'yes' } } },
      ...rowsOf({
        'from the client to the origin': [{ purge: 'outside-in' }, 'yes'],
        'from the origin to the client': [{ purge: 'inside-out' }, 'no'],
      }),
    },
  },
  instances: [
    { expect: 'holds', distinct: 84, generated: 171, depth: 10 },
    { bugs: ['full-time-at-each-tier'], expect: 'bounded', depth: 7 },
    { constants: { negative: 0 }, expect: 'holds', distinct: 68, generated: 135, depth: 10 },
    { bugs: ['absence-kept-as-long'], expect: 'boundedAbsence', depth: 3 },
    { constants: { tiers: 1, negative: 0, ttl: 1 }, expect: 'holds', distinct: 16, generated: 30, depth: 6 },
  ],
})

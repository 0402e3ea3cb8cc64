// A Laravel client outlives its cache lock, and its release then deletes the next owner's lock.
// https://github.com/laravel/framework/issues/26213
import { defineModel, ids } from 'counterpoint'

export default defineModel({
  name: 'lock',
  about: 'Clients share an expiring lock',
  bugs: { 'blind-release': 'Release does not check the owner' },
  state: () => ({ keys: new Map(), working: new Set(), leases: new Set() }),
  roles: () => ({ client: 2, redis: null }),
  display: (s) => ({
    client: ids(2).map((i) => ({ working: s.working.has(i), lease: s.leases.has(i) })),
    redis: { owner: s.keys.get('foo') ?? null },
  }),
  actions: (on, _, bug) => ({
    acquire: on.action({
      each: ids(2),
      when: (s, i) => !s.keys.has('foo') && !s.working.has(i),
      then: (s, i) => {
        s.keys.set('foo', i)
        s.working.add(i)
        s.leases.add(i)
      },
      narrate: (_, __, i) => `client ${i} takes the free lock`,
    }),
    expire: on.action({
      over: (s) => [...s.keys],
      by: 'redis',
      then: (s, [key, owner]) => {
        s.keys.delete(key)
        s.leases.delete(owner)
      },
      narrate: (_, __, [key, owner]) => `redis expires client ${owner}'s lock ${key}`,
    }),
    release: on.action({
      each: ids(2),
      when: (s, i) => s.working.has(i),
      then: (s, i) => {
        if (bug('blind-release') || s.keys.get('foo') === i) s.keys.delete('foo')
        s.working.delete(i)
        s.leases.delete(i)
      },
      narrate: (before, after, i) =>
        `client ${i} finishes and deletes ${after.keys.size < before.keys.size ? `client ${before.keys.get('foo')}'s lock` : 'nothing'}`,
    }),
  }),
  properties: (on) => ({ oneLease: on.always('at most one lease is unexpired', (s) => s.leases.size <= 1) }),
})

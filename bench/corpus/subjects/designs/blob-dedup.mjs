import { defineModel, ids } from 'counterpoint'

export default defineModel({
  name: 'blob-dedup',
  about: 'Clients upload identical content, which is stored once and swept after a time without references',
  constants: { clients: { default: 2, isBound: true }, session: 2, sweepAfter: 3, horizon: { default: 8, isBound: true } },
  bugs: {
    'silent-dedup': {
      about: 'An upload that finds the content stored does not restart its unreferenced timer',
      source: 'https://github.com/microsoft/FluidFramework/pull/13486',
      violates: 'noDangling',
    },
  },
  state: (c) => ({ now: 0, stored: false, unreferencedAt: null, client: ids(c.clients).map(() => ({ handleAt: null, refers: false })) }),
  boundary: (s, c) => s.now <= c.horizon,
  actions: (on, c, bug) => {
    const referenced = (s) => s.client.some((x) => x.refers)
    return {
      tick: on.action({
        then: (s) => {
          s.now++
        },
      }),
      upload: on.action({
        each: ids(c.clients),
        when: (s, i) => !s.client[i].refers,
        then: (s, i) => {
          if (!s.stored || !bug('silent-dedup')) s.unreferencedAt = null
          s.stored = true
          s.client[i].handleAt = s.now
        },
      }),
      attach: on.action({
        each: ids(c.clients),
        when: (s, i) => s.client[i].handleAt !== null && s.now - s.client[i].handleAt <= c.session,
        then: (s, i) => {
          s.client[i] = { handleAt: null, refers: true }
          s.unreferencedAt = null
        },
      }),
      detach: on.action({
        each: ids(c.clients),
        when: (s, i) => s.client[i].refers,
        then: (s, i) => {
          s.client[i].refers = false
        },
      }),
      mark: on.action({
        when: (s) => s.stored && !referenced(s) && s.unreferencedAt === null,
        then: (s) => {
          s.unreferencedAt = s.now
        },
      }),
      sweep: on.action({
        when: (s) => s.unreferencedAt !== null && s.now - s.unreferencedAt >= c.sweepAfter,
        then: (s) => {
          s.stored = false
          s.unreferencedAt = null
        },
      }),
    }
  },
  properties: (on) => ({
    noDangling: on.always('a referenced blob exists', (s) => s.stored || s.client.every((x) => !x.refers)),
    swept: on.sometimes('an abandoned upload is swept', (s) => !s.stored && s.client.some((x) => x.handleAt !== null)),
  }),
})

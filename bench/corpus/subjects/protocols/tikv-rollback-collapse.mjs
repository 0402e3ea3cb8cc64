// Report: https://github.com/tikv/tikv/issues/7364   Fix: https://github.com/tikv/tikv/pull/7365
// A reader that finds no lock on a transaction's primary key rolls the transaction back there.
// That record was not protected, so a later rollback could collapse it. The transaction could then
// lock the key after all and commit, while the reader rolled back its other keys.
import { cell, cells, defineModel, ids, network, set } from 'counterpoint'

const primary = 0

// The keys are nodes 0 to keys - 1. The transaction's client and a reader follow them.
export default defineModel({
  name: 'tikv-rollback-collapse',
  about: 'A pessimistic Percolator transaction races with a reader that cleans up its locks',
  constants: {
    keys: { default: 3, min: 2 },
    retries: { default: 2, isBound: true },
    cleanups: { default: 2, isBound: true },
    duplicates: { default: 1, isBound: true },
  },
  bugs: { b: 'The rollback of a primary key without a lock can be collapsed' },
  state: (c) => ({
    key: cells(c.keys, { lock: 'none', record: 'none' }),
    phase: cell('start'),
    answered: set(),
    retries: cell(0),
    cleanups: cell(0),
    net: network({ nodes: c.keys + 2, duplicates: c.duplicates }),
  }),
  actions: (on, c, bug) => {
    const [keys, client, reader] = [ids(c.keys), c.keys, c.keys + 1]
    return {
      begin: on.action({
        each: [client],
        when: (s) => s.phase === 'start',
        then: (s) => {
          s.phase = 'lock'
          for (const k of keys) s.net.send(client, k, 'lock')
        },
      }),
      retry: on.action({
        each: [client],
        over: () => keys,
        when: (s, _, k) => (s.phase === 'lock' || s.phase === 'prewrite') && !s.answered.has(k) && s.retries < c.retries,
        then: (s, _, k) => {
          s.retries++
          s.net.send(client, k, s.phase)
        },
      }),
      // The reader meets a lock that looks expired, and asks the primary for the outcome.
      cleanUp: on.action({
        each: [reader],
        when: (s) => s.cleanups < c.cleanups && s.key.some(({ lock }) => lock !== 'none'),
        then: (s) => {
          s.cleanups++
          s.net.send(reader, primary, 'check')
        },
      }),
      // A newer transaction is rolled back on this key, and its record replaces an unprotected one.
      collapse: on.action({
        each: keys,
        when: (s, k) => s.key[k].record === 'rollback',
        then: (s, k) => {
          s.key[k].record = 'none'
        },
      }),
      serve: on.receive('net', {
        when: (_, to) => to < client,
        then: (s, k, request, from) => {
          const key = s.key[k]
          const reply = (answer) => s.net.send(k, from, answer)
          if (request === 'lock') {
            if (key.record !== 'none') return reply('refused')
            if (key.lock === 'none') key.lock = 'pessimistic'
            reply('locked')
          } else if (request === 'prewrite') {
            if (key.lock === 'none') return reply('refused')
            key.lock = 'prewrite'
            reply('prewritten')
          } else if (request === 'commit') {
            if (key.lock === 'prewrite') s.key[k] = { lock: 'none', record: 'commit' }
            if (k === primary) reply(s.key[k].record === 'commit' ? 'committed' : 'refused')
          } else if (request === 'rollback') {
            if (key.record === 'none') s.key[k] = { lock: 'none', record: 'rollback' }
          } else {
            const isProtected = key.lock !== 'none' || !bug('b')
            if (key.record === 'none') s.key[k] = { lock: 'none', record: isProtected ? 'protected' : 'rollback' }
            reply(s.key[k].record === 'commit' ? 'committed' : 'aborted')
          }
        },
      }),
      hear: on.receive('net', {
        when: (_, to) => to >= client,
        then: (s, to, reply, from) => {
          if (to === reader) {
            for (const k of keys.slice(1)) s.net.send(reader, k, reply === 'committed' ? 'commit' : 'rollback')
          } else if (reply === 'refused') {
            if (s.phase !== 'done') s.phase = 'failed'
          } else if (reply === 'committed' && s.phase === 'commit') {
            s.phase = 'done'
            for (const k of keys.slice(1)) s.net.send(client, k, 'commit')
          } else if ((reply === 'locked' && s.phase === 'lock') || (reply === 'prewritten' && s.phase === 'prewrite')) {
            s.answered.add(from)
            if (s.answered.size < c.keys) return
            s.answered.clear()
            s.phase = s.phase === 'lock' ? 'prewrite' : 'commit'
            for (const k of s.phase === 'commit' ? [primary] : keys) s.net.send(client, k, s.phase)
          }
        },
      }),
    }
  },
  properties: (on) => ({
    atomic: on.always(
      'if the primary commits, no key is rolled back',
      (s) => s.key[primary].record !== 'commit' || s.key.every(({ lock, record }) => record === 'commit' || lock === 'prewrite'),
    ),
    commits: on.sometimes('every key commits', (s) => s.key.every(({ record }) => record === 'commit')),
  }),
})

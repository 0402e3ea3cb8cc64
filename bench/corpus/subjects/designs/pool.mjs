// A timeout returns a connection to the pool with its reply unread, and the next caller gets that reply.
// https://github.com/KodeBarinn/kode-bridge/pull/27
import { choose, defineModel, ids } from 'counterpoint'

class Connection {
  user = null
  unread = []
  describe() {
    return this.unread.length > 0 ? 'a dirty connection' : 'a clean connection'
  }
}

export default defineModel({
  name: 'pool',
  about: 'Two clients share a pooled connection',
  bugs: { 'reuse-after-timeout': 'A timed-out connection is reused' },
  state: () => ({ pool: [new Connection()], results: new Map() }),
  roles: () => ({ client: 2 }),
  display: (s) => ({
    client: ids(2).map((i) => ({ result: s.results.get(i) ?? null })),
    connection: s.pool.map(({ user, unread }) => ({ user, unread })),
  }),
  actions: (on, _, bug) => ({
    send: on.action({
      each: ids(2),
      over: (s) => s.pool,
      when: (s, i, conn) => conn.user === null && !s.results.has(i),
      then: (_, i, conn) => {
        conn.user = i
        conn.unread.push(i)
      },
      narrate: (_, __, i, conn) => `client ${i} sends request ${i} on ${conn.describe()}`,
    }),
    finish: on.action({
      each: ids(2),
      over: (s) => s.pool,
      when: (_, i, conn) => conn.user === i,
      then: (s, i, conn) => {
        const outcome = choose(['reply', 'timeout'])
        s.results.set(i, outcome === 'reply' ? conn.unread.shift() : 'timeout')
        conn.user = null
        if (outcome === 'timeout' && !bug('reuse-after-timeout')) s.pool = [new Connection()]
      },
      narrate: (_, __, i, conn, outcome) =>
        `client ${i} ${outcome === 'reply' ? `reads the reply to request ${conn.unread[0]}` : 'times out'}`,
    }),
  }),
  properties: (on) => ({
    ownReply: on.always('a client gets its own reply', (s) => [...s.results].every(([i, r]) => r === 'timeout' || r === i)),
  }),
})

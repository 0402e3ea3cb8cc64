// A Raft candidate counts replies rather than voters, so a duplicated reply fakes a majority.
// https://github.com/butaneprotocol/oracles/pull/18
import { bags, cells, defineModel, ids, network } from 'counterpoint'

const QUORUM = 3

export default defineModel({
  name: 'votes',
  about: 'Two of four servers stand for election in one term',
  bugs: { 'count-duplicates': 'A repeated vote counts again' },
  state: () => ({
    votedFor: cells(4, null),
    votes: bags(4),
    net: network({ nodes: 4, drops: 1, duplicates: 2, narrate: (m) => `a ${m}` }),
  }),
  roles: () => ({ server: 4 }),
  display: (s) => ({ server: ids(4).map((i) => ({ leads: s.votes[i].size >= QUORUM, votedFor: s.votedFor[i], votes: [...s.votes[i]] })) }),
  actions: (on, _, bug) => ({
    stand: on.action({
      each: ids(2),
      when: (s, i) => s.votedFor[i] === null,
      then: (s, i) => {
        s.votedFor[i] = i
        s.votes[i].add(i)
        s.net.broadcast(i, 'request')
      },
      narrate: (_, __, i) => `server ${i} stands for election`,
    }),
    grant: on.receive('net', {
      when: (_, __, m) => m === 'request',
      then: (s, i, _, from) => {
        s.votedFor[i] ??= from
        if (s.votedFor[i] === from) s.net.send(i, from, 'vote')
      },
      narrate: (_, after, i, __, from) => `server ${i} ${after.votedFor[i] === from ? 'votes for' : 'refuses'} server ${from}`,
    }),
    count: on.receive('net', {
      when: (_, __, m) => m === 'vote',
      then: (s, i, _, from) => {
        if (bug('count-duplicates') || !s.votes[i].has(from)) s.votes[i].add(from)
      },
      narrate: (before, after, i, _, from) =>
        `server ${i} gets the vote of server ${from}${before.votes[i].has(from) ? ' again' : ''}, and has ${after.votes[i].size} of ${QUORUM}`,
    }),
  }),
  properties: (on) => ({ oneLeader: on.always('at most one server leads', (s) => s.votes.count((v) => v.size >= QUORUM) <= 1) }),
})

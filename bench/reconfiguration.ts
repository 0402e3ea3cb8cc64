/**
 * A model whose guards read all servers: MongoDB's logless reconfiguration, in which configurations spread by gossip and are ordered by
 * term and version.
 *
 * Source: the protocol specified by MongoLoglessDynamicRaft, github.com/will62794/logless-reconfig.
 */
import { cells, defineModel, type FamilyView, type Id, ids, type Model } from 'counterpoint'

interface Configuration {
  members: readonly Id[]
  term: number
  version: number
}

interface Server {
  term: number
  isPrimary: boolean
  configuration: Configuration
}

const isNewer = (one: Configuration, other: Configuration): boolean =>
  one.term > other.term || (one.term === other.term && one.version > other.version)
const isSame = (one: Configuration, other: Configuration): boolean => one.term === other.term && one.version === other.version
const isMajority = (subset: readonly Id[], members: readonly Id[]): boolean =>
  2 * subset.filter((i) => members.includes(i)).length > members.length

/** Returns whether a majority of the members has installed the primary's configuration and is in the primary's term. */
function isCommitted(servers: FamilyView<Server>, { term, configuration }: Server): boolean {
  const having = configuration.members.filter((j) => servers[j].term === term && isSame(servers[j].configuration, configuration))
  return isMajority(having, configuration.members)
}

export const reconfiguration: Model = defineModel({
  name: 'reconfiguration',
  about: 'Primaries add and remove one server at a time, without a log',
  constants: { servers: { default: 4, min: 1, max: 5 }, maxTerm: { default: 3, min: 1 }, maxVersion: { default: 3, min: 1 } },
  valueSemantics: true,
  state: (c) => ({
    server: cells<Server>(c.servers, { term: 0, isPrimary: false, configuration: { members: ids(c.servers), term: 0, version: 1 } }),
  }),
  actions: (on, c) => {
    const all = ids(c.servers)
    const links = all.flatMap((i) => all.filter((j) => j !== i).map((j): [Id, Id] => [i, j]))
    const subsets = ids(2 ** c.servers).map((mask) => all.filter((i) => ((mask >> i) & 1) === 1))
    return {
      elect: on.action({
        each: all,
        over: (s, i) => {
          const { term, configuration } = s.server[i]
          if (term >= c.maxTerm) return []
          const willing = configuration.members.filter(
            (j) => s.server[j].term <= term && !isNewer(s.server[j].configuration, configuration),
          )
          return subsets.filter(
            (some) => some.includes(i) && some.every((j) => willing.includes(j)) && isMajority(some, configuration.members),
          )
        },
        then: (s, i, voters) => {
          const term = s.server[i].term + 1
          for (const j of voters) Object.assign(s.server[j], { term, isPrimary: j === i })
          s.server[i].configuration.term = term
        },
      }),
      reconfigure: on.action({
        each: links,
        when: (s, [i]) => s.server[i].isPrimary && s.server[i].configuration.version < c.maxVersion && isCommitted(s.server, s.server[i]),
        then: (s, [i, j]) => {
          const { configuration } = s.server[i]
          configuration.members = all.filter((k) => configuration.members.includes(k) !== (k === j))
          configuration.version += 1
        },
      }),
      sendConfiguration: on.action({
        each: links,
        when: (s, [i, j]) => !s.server[j].isPrimary && isNewer(s.server[i].configuration, s.server[j].configuration),
        then: (s, [i, j]) => {
          s.server[j].configuration = s.server[i].configuration
        },
      }),
      updateTerm: on.action({
        each: links,
        when: (s, [i, j]) => s.server[i].term > s.server[j].term,
        then: (s, [i, j]) => {
          Object.assign(s.server[j], { term: s.server[i].term, isPrimary: false })
        },
      }),
    }
  },
  properties: (on) => ({
    electionSafety: on.always('at most one server is primary in a given term', (s) =>
      s.server.every((one, i) => !one.isPrimary || s.server.every((other, j) => i === j || !other.isPrimary || other.term !== one.term)),
    ),
  }),
  done: () => true,
})

/**
 * A load balancer in front of servers that may fail. Session data is stored on one server, replicated asynchronously, or held in a shared
 * store.
 */
import { type Bug, cell, cells, defineModel, type Id, ids, type Model } from '../../checker/index.ts'
import { instancesOf } from '../parts/bugs.ts'
import { crash } from '../parts/failures.ts'
import { rowsOf } from '../parts/tables.ts'

const labels = { holds: 'known', violated: 'lost' }
const bugs = {
  'no-health-checks': {
    about: 'Requests are still routed to a failed server',
    violates: 'served',
    constants: { policy: 'round-robin', clients: 1, requests: 1 },
  },
  'mapped-by-live-servers': {
    about: "Client addresses are hashed over the live servers only, so one failure also moves other servers' sessions",
    violates: 'sessionsKept',
    constants: { servers: 3, policy: 'source-address', sessions: 'one-server' },
  },
  'both-have-the-address': {
    about: 'The active balancer keeps the virtual address after the standby has taken it over',
    source: 'RFC 9568, Virtual Router Redundancy Protocol, section 6.4.2: a backup takes over when advertisements time out',
    violates: 'oneAddress',
    constants: { standbys: 1, misses: 1, crashes: 0, clients: 1, requests: 1 },
  },
} satisfies Record<string, Bug>

/** Load balancers route the requests of sessions to servers that they consider healthy. */
export const loadBalancer: Model = defineModel({
  name: 'load-balancer',
  about: 'Load balancers route the requests of sessions to servers that they consider healthy',
  covers: [
    'Policies with and without session affinity',
    'Sessions stored on one server, replicated, or in a shared store',
    'A standby balancer',
  ],
  omits: { 'Several active balancers': 'each has its own address.', 'Even load distribution': 'no policy guarantees it.' },
  constants: {
    servers: { default: 2, min: 1, max: 3 },
    clients: { default: 2, min: 1, max: 3, isBound: true },
    requests: { default: 2, min: 1, max: 3, isBound: true, about: 'requests per client' },
    policy: { default: 'cookie', oneOf: ['round-robin', 'least-connections', 'source-address', 'cookie'] },
    sessions: { default: 'shared-store', oneOf: ['one-server', 'copied', 'shared-store'], about: 'where session data is stored' },
    crashes: { default: 1, min: 0, max: 1, isBound: true },
    standbys: { default: 0, min: 0, max: 1 },
    misses: { default: 0, min: 0, max: 1, about: 'heartbeats from the live active balancer that the standby misses' },
  },
  bugs,
  valueSemantics: true,
  state: (c) => ({
    server: cells(c.servers, { isUp: true as boolean, sessions: [] as number[] }),
    turn: cell(0),
    /** The server that last answered each client. `asked` is the server that has the client's current request. */
    home: cells<Id | null>(c.clients, null),
    asked: cells<Id | null>(c.clients, null),
    answered: cells(c.clients, 0),
    crashes: cell(c.crashes),
    balancersWithAddress: cell([0]),
    /** Violations observed: a session not found, one not found although its server is up, and a request sent to a failed server. */
    wrong: cell({ isForgotten: false, isLost: false, isUnanswered: false }),
  }),
  actions: (on, c, bug) => ({
    ask: on.action({
      each: ids(c.clients),
      by: 'client',
      when: (s, i) => s.asked[i] === null && s.answered[i] < c.requests,
      then: (s, i) => {
        const up = ids(c.servers).filter((j) => bug('no-health-checks') || s.server[j].isUp)
        // The server that the client's address maps to, or the next live one.
        const mapped = bug('mapped-by-live-servers') ? up[i % up.length] : (up.find((j) => j >= i % c.servers) ?? up[0])
        const load = (j: Id): number => s.asked.count((target) => target === j)
        const chosen = {
          'round-robin': () => up[s.turn % up.length],
          'least-connections': () => up.reduce((a, b) => (load(b) < load(a) ? b : a)),
          'source-address': () => mapped,
          cookie: () => up.find((j) => j === s.home[i]) ?? mapped,
        }[c.policy]() as Id
        s.turn = (s.turn + 1) % (2 * c.servers)
        s.asked[i] = chosen
        s.wrong.isUnanswered ||= !s.server[chosen].isUp
      },
    }),
    answer: on.action({
      each: ids(c.clients),
      by: 'client',
      fair: 'weak',
      when: (s, i) => s.asked[i] !== null,
      then: (s, i) => {
        const j = s.asked[i] as Id
        const [server, home] = [s.server[j], s.home[i]]
        s.asked[i] = null
        // The request is lost, and the client retries.
        if (!server.isUp) return
        s.home[i] = j
        s.answered[i] += 1
        if (c.sessions === 'shared-store' || server.sessions.includes(i)) return
        server.sessions = [...server.sessions, i].sort()
        s.wrong.isForgotten ||= home !== null
        s.wrong.isLost ||= home !== null && s.server[home].isUp
      },
    }),
    ...(c.sessions === 'copied' && {
      copy: on.action({
        each: ids(c.servers),
        by: 'server',
        fair: 'weak',
        over: (s) => ids(c.clients).filter((i) => s.server.some(({ sessions }) => sessions.includes(i))),
        when: (s, j, i) => s.server[j].isUp && !s.server[j].sessions.includes(i),
        then: (s, j, i) => {
          s.server[j].sessions = [...s.server[j].sessions, i].sort()
        },
      }),
    }),
    /** The last server never crashes. */
    crash: on.action({ ...crash({ server: c.servers - 1 }, (server) => Object.assign(server, { sessions: [] })), by: 'server' }),
    ...(c.misses > 0 && {
      takeOver: on.action({
        by: 'balancer',
        when: (s) => c.standbys > 0 && !s.balancersWithAddress.includes(1),
        then: (s) => {
          s.balancersWithAddress = bug('both-have-the-address') ? [0, 1] : [1]
        },
      }),
    }),
  }),
  roles: (c) => ({ server: c.servers, client: c.clients, balancer: null }),
  properties: (on, c) => ({
    sessionsKept: on.always('a session is not lost while its server is up', (s) => !s.wrong.isLost),
    ...(c.sessions !== 'one-server' && {
      sessionsSurvive: on.always('a session survives the failure of its server', (s) => !s.wrong.isForgotten),
    }),
    served: on.always('no request is routed to a server that has already failed', (s) => !s.wrong.isUnanswered),
    oneAddress: on.always('exactly one balancer holds the virtual address', (s) => s.balancersWithAddress.length === 1),
  }),
  tables: {
    sessions: {
      about: "Whether the server that handles a request has the client's session, by policy and session storage",
      columns: {
        'one server': { property: 'sessionsKept', variants: [{ constants: { sessions: 'one-server' } }], labels },
        copied: { property: 'sessionsKept', variants: [{ constants: { sessions: 'copied' } }], labels },
        'copied, server failed': { property: 'sessionsSurvive', variants: [{ constants: { sessions: 'copied' } }], labels },
        'shared store': { property: 'sessionsSurvive', variants: [{ constants: { sessions: 'shared-store' } }], labels },
      },
      ...rowsOf({
        'round robin': [{ policy: 'round-robin' }, 'lost', 'lost', 'lost', 'known'],
        'least connections': [{ policy: 'least-connections' }, 'lost', 'lost', 'lost', 'known'],
        'source address': [{ policy: 'source-address' }, 'known', 'known', 'lost', 'known'],
        cookie: [{ policy: 'cookie' }, 'known', 'known', 'lost', 'known'],
      }),
    },
  },
  instances: instancesOf({ distinct: 110, generated: 204, depth: 12 }, bugs, {
    'no-health-checks': { found: 3, distinct: 11, generated: 11, depth: 6 },
    'mapped-by-live-servers': { found: 6, distinct: 215, generated: 383, depth: 12 },
    'both-have-the-address': { found: 2, distinct: 6, generated: 8, depth: 4 },
  }),
})

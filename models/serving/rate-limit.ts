/** Rate limiting on one or several nodes. A window lasts two ticks. */
import { cell, cells, defineModel, type Id, ids, type Model, perId } from '../../checker/index.ts'
import { rowsOf } from '../parts/tables.ts'

const window = 2

/** Nodes admit a limited number of requests per time window. */
export const rateLimit: Model = defineModel({
  name: 'rate-limit',
  about: 'Nodes admit a limited number of requests per time window',
  source: 'unsourced: the algorithms are common knowledge, and no report of an incident is cited',
  covers: ['Fixed windows, a sliding log and a token bucket', 'A shared counter, and per-node counters'],
  omits: { 'Rejected requests': 'retrying is up to the client.' },
  constants: {
    nodes: { default: 2, min: 1, max: 3, isBound: true },
    limit: { default: 2, min: 1, max: 3 },
    ticks: { default: 4, min: 2, max: 6, isBound: true },
    algorithm: { default: 'sliding-log', oneOf: ['fixed-window', 'sliding-log', 'token-bucket'] },
    counts: { default: 'shared', oneOf: ['shared', 'own'], about: 'whether the nodes share one counter' },
  },
  bugs: {
    'read-then-write': {
      about: 'A node increments the shared counter with a non-atomic read and write',
      violates: 'limited',
      constants: { nodes: 2, limit: 1, ticks: 2 },
    },
  },
  valueSemantics: true,
  state: (c) => ({
    now: cell(0),
    /** Times of the requests admitted in the last window. */
    passed: cell<number[]>([]),
    /** Times of the counted requests, and the remaining tokens: one shared counter, or one per node. */
    counted: cells<readonly number[]>(c.counts === 'own' ? c.nodes : 1, []),
    tokens: cells(c.counts === 'own' ? c.nodes : 1, c.limit),
    /** The counter value that each node has read and not yet written back. Only `read-then-write` uses it. */
    read: cells<readonly number[] | null>(c.nodes, null),
  }),
  actions: (on, c, bug) => {
    const counterOf = (node: Id): Id => (c.counts === 'own' ? node : 0)
    const isInWindow = (at: number, now: number): boolean =>
      c.algorithm === 'fixed-window' ? Math.floor(at / window) === Math.floor(now / window) : at > now - window
    return {
      request: on.action({
        each: ids(c.nodes),
        when: (s, i) => {
          const at = counterOf(i)
          return s.read[i] === null && (c.algorithm === 'token-bucket' ? s.tokens[at] >= 1 : s.counted[at].length < c.limit)
        },
        then: (s, i) => {
          const at = counterOf(i)
          if (bug('read-then-write')) {
            s.read[i] = s.counted[at]
            return
          }
          if (c.algorithm === 'token-bucket') s.tokens[at] -= 1
          else s.counted[at] = [...s.counted[at], s.now]
          s.passed.push(s.now)
        },
      }),
      ...(bug('read-then-write') && {
        writeBack: on.action({
          each: ids(c.nodes),
          when: (s, i) => s.read[i] !== null,
          then: (s, i) => {
            s.counted[counterOf(i)] = [...(s.read[i] ?? []), s.now]
            s.read[i] = null
            s.passed.push(s.now)
          },
        }),
      }),
      tick: on.action({
        when: (s) => s.now < c.ticks,
        then: (s) => {
          s.now += 1
          s.passed = s.passed.filter((at) => at > s.now - window)
          for (const i of ids(s.counted.length)) {
            s.counted[i] = s.counted[i].filter((at) => isInWindow(at, s.now))
            s.tokens[i] = Math.min(c.limit, s.tokens[i] + c.limit / window)
          }
        },
      }),
    }
  },
  symmetry: (c) => ({
    ids: ids(c.nodes),
    in: { read: perId(), ...(c.counts === 'own' && { counted: perId(), tokens: perId() }) },
  }),
  roles: (c) => ({ node: c.nodes }),
  properties: (on, c) => ({
    limited: on.always(
      'the number of requests admitted in any window-length interval is within the limit',
      (s) => s.passed.length <= c.limit || `${s.passed.length} requests were admitted`,
    ),
  }),
  tables: {
    algorithms: {
      about: 'Whether the limit can be exceeded in a window-length interval',
      columns: { 'more than the limit': { property: 'limited', labels: { holds: 'never', violated: 'sometimes' } } },
      ...rowsOf({
        'sliding log': [{}, 'never'],
        'fixed window': [{ nodes: 1, algorithm: 'fixed-window' }, 'sometimes'],
        'token bucket as large as the limit': [{ nodes: 1, algorithm: 'token-bucket' }, 'sometimes'],
        'sliding log, counted by each node': [{ counts: 'own' }, 'sometimes'],
      }),
    },
  },
  instances: [
    { expect: 'holds', distinct: 27, generated: 50, depth: 7 },
    { bugs: ['read-then-write'], expect: 'limited', depth: 5 },
    { constants: { nodes: 2, limit: 1, ticks: 2 }, expect: 'holds', distinct: 8, generated: 12, depth: 4 },
  ],
})

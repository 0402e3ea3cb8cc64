/**
 * Key partitioning schemes, and how many keys move when a node joins or leaves. There is no protocol: a pure function assigns each key to a
 * node.
 */
import { cell, defineModel, ids, type Model, set } from '../../checker/index.ts'
import { memoize, sortBy } from '../../core/collections.ts'
import { hash } from '../parts/hash.ts'
import { rowsOf } from '../parts/tables.ts'

type Scheme = 'modulo' | 'ring' | 'rendezvous' | 'range'

const keys = ids(48)
/** Number of consecutive keys that should not all go to one node. */
const burst = 12
/** The default and the largest cluster. A search of up to 8 nodes includes every smaller cluster. */
const sizes = [{ constants: { nodes: 4 } }, { constants: { nodes: 8 } }]

/** Keys are partitioned across nodes that join and leave. */
export const partitioning: Model = defineModel({
  name: 'partitioning',
  about: 'Keys are partitioned across nodes that join and leave',
  source: 'Karger et al., Consistent Hashing and Random Trees, STOC 1997',
  covers: [
    'Hash modulo the number of nodes, a ring with one or many points per node, rendezvous hashing, and range partitioning',
    'Monotonically increasing keys',
  ],
  omits: {
    'Data migration': 'the redis-cluster model covers it.',
    'Hash slots': 'the operator chooses which slots move, and to which node.',
  },
  constants: {
    scheme: { default: 'ring', oneOf: ['modulo', 'ring', 'rendezvous', 'range'] },
    points: { default: 32, min: 1, max: 64, about: 'ring points (virtual nodes) per node' },
    nodes: { default: 4, min: 2, max: 8 },
  },
  valueSemantics: true,
  state: () => ({
    nodes: set<number>(),
    /** The number of keys that the last membership change moved. `shares` is the larger of the cluster sizes before and after it. */
    moved: cell(0),
    shares: cell(1),
    /** Number of distinct nodes that own the last `burst` keys. */
    spread: cell(0),
  }),
  actions: (on, c) => {
    const owners = memoize(ownersOf(c), String)
    const change = (s: { readonly nodes: Iterable<number>; moved: number; shares: number; spread: number }, act: () => void): void => {
      const before = [...s.nodes]
      act()
      const now = [...s.nodes]
      s.moved = before.length === 0 ? 0 : keys.filter((key) => owners(before)[key] !== owners(now)[key]).length
      s.shares = Math.max(before.length, now.length)
      s.spread = new Set(owners(now).slice(-burst)).size
    }
    return {
      join: on.action({ each: ids(c.nodes), when: (s, i) => !s.nodes.has(i), then: (s, i) => change(s, () => s.nodes.add(i)) }),
      leave: on.action({
        each: ids(c.nodes),
        when: (s, i) => s.nodes.has(i) && s.nodes.size > 1,
        then: (s, i) => change(s, () => s.nodes.delete(i)),
      }),
    }
  },
  roles: (c) => ({ node: c.nodes }),
  properties: (on) => ({
    fewMove: on.always(
      'a join or leave moves at most twice the fair share of keys of one node',
      (s) => s.moved <= (2 * keys.length) / s.shares || `${s.moved} of ${keys.length} keys move, with ${s.shares} nodes`,
    ),
    noHotSpot: on.always(
      `with three or more nodes, the latest ${burst} keys map to more than one node`,
      (s) => s.nodes.size < 3 || s.spread > 1,
    ),
  }),
  tables: {
    schemes: {
      about: 'How many keys move when a node joins or leaves, and whether increasing keys create a hot spot',
      source: 'libmemcached and ketama; Dynamo (virtual nodes); the MongoDB manual on monotonically increasing shard keys',
      columns: {
        'keys that move': {
          property: 'fewMove',
          variants: sizes,
          labels: { holds: 'few', violated: 'many', differs: 'many with 8 nodes' },
        },
        'rising keys': {
          property: 'noHotSpot',
          variants: sizes,
          labels: { holds: 'spread', violated: 'hot spot', differs: 'hot spot with 8 nodes' },
        },
      },
      ...rowsOf({
        'modulo the number of nodes': [{ scheme: 'modulo' }, 'many', 'spread'],
        'ring, 1 point a node': [{ points: 1 }, 'many', 'hot spot with 8 nodes'],
        'ring, 32 points a node': [{}, 'few', 'spread'],
        rendezvous: [{ scheme: 'rendezvous' }, 'few', 'spread'],
        ranges: [{ scheme: 'range' }, 'many with 8 nodes', 'hot spot'],
      }),
    },
  },
  instances: [{ expect: 'holds', distinct: 57, generated: 214, depth: 6 }],
})

/** Returns a function that maps a non-empty, ascending list of nodes to the owner of each key. */
function ownersOf({
  scheme,
  points,
  nodes: count,
}: {
  scheme: Scheme
  points: number
  nodes: number
}): (nodes: readonly number[]) => number[] {
  if (scheme === 'modulo') return (nodes) => keys.map((key) => nodes[Math.floor(2 ** 20 * hash(key, -1)) % nodes.length] as number)
  if (scheme === 'range') return (nodes) => keys.map((key) => nodes[Math.floor((key * nodes.length) / keys.length)] as number)
  // On the ring: the clockwise distance from the key to the node's nearest point, wrapping around.
  const distance = (key: number, node: number): number =>
    scheme === 'rendezvous' ? hash(key, node) : Math.min(...ids(points).map((point) => (hash(point, node) - hash(key, -1) + 1) % 1))
  const preferred = keys.map((key) => sortBy(ids(count), (node) => distance(key, node)))
  return (nodes) => preferred.map((all) => all.find((node) => nodes.includes(node)) as number)
}

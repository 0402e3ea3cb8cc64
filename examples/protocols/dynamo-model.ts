/**
 * Dynamo stores each key on N replicas and has no leader. A put waits for W replicas, and a get for R. If R + W > N, the two groups
 * overlap, so a get sees every put that finished before it began.
 *
 * Nothing orders concurrent puts. Each version carries a vector clock, which records the puts that its writer had seen. A replica discards
 * a version only for one that descends from it. Otherwise it keeps both as siblings, and the next client merges them.
 *
 * The key here is a shopping cart. A writer gets it, adds an item and puts it back; one more client only reads. Clients coordinate their
 * own requests, and clocks count puts per writer, where the paper counts them per coordinating node.
 *
 * Omitted: the ring, deletion, message loss, read repair and anti-entropy. `counterpoint list dynamo` describes the full model.
 * Source: DeCandia et al., Dynamo: Amazon's Highly Available Key-value Store, 2007, section 4.
 */
import { cells, choose, defineModel, id, ids, network } from 'counterpoint'

type Version = { cart: string[]; clock: number[] }
// The owner is the replica that should store the version. At any other node, it serves as a hint.
type Put = { version: Version; owner: number }
type Request =
  // `expected` is for the properties only: the items that were acknowledged when the get began.
  { is: 'get'; replied: number[]; versions: Version[]; expected: string[] } | { is: 'put'; acks: number; item: string }
type Client = { request: Request | null; completed: number }

/** Returns whether the writer of `a` had seen `b`. If neither descends from the other, they are concurrent. */
function descends(a: Version, b: Version): boolean {
  return b.clock.every((count, writer) => (a.clock[writer] ?? 0) >= count)
}

/** The result does not depend on the order in which versions arrive, so replicas converge. */
function addVersion(siblings: Version[], version: Version): Version[] {
  if (siblings.some((sibling) => descends(sibling, version))) return siblings
  const concurrent = siblings.filter((sibling) => !descends(version, sibling))
  return [...concurrent, version].sort((a, b) => (a.clock.join() < b.clock.join() ? -1 : 1))
}

/** Only the application knows how to merge siblings. For carts, it takes the union. */
function mergeCarts(versions: readonly Version[]): string[] {
  return [...new Set(versions.flatMap(({ cart }) => cart))].sort()
}

export default defineModel({
  name: 'my-dynamo',
  about: 'Clients add items to a cart that is replicated with quorums and vector clocks',
  constants: {
    N: { default: 3, min: 1, max: 5, about: 'replicas' },
    R: { default: 2, min: 1, max: 5, about: 'replies that a get needs' },
    W: { default: 2, min: 1, max: 5, about: 'acknowledgements that a put needs' },
    quorum: { default: 'strict', oneOf: ['strict', 'sloppy'], about: 'whether a stand-in may replace an unreachable replica' },
    writers: { default: 2, min: 1, max: 3, isBound: true, about: 'clients that add one item each' },
    reads: { default: 2, min: 1, isBound: true, about: 'gets by the reader' },
  },
  scope: (c) => `${c.writers} put(s) and ${c.writers + c.reads} gets of one key, with delayed messages and no crashes`,
  design: (c) =>
    `${c.quorum} quorums with N=${c.N}, R=${c.R} and W=${c.W}; replicas keep siblings and never crash, and every message arrives`,
  // The defaults miss some mistakes. After a pass, a check also covers the `constants` of each bug, with the bug switched off.
  bugs: {
    'siblings-dropped': { about: 'A replica keeps only one of two concurrent versions', violates: 'durability' },
    'last-message-wins': { about: 'A replica stores the version that arrives last, without comparing clocks', violates: 'convergence' },
    'siblings-capped': {
      about: 'A replica keeps at most two siblings',
      violates: 'durability',
      constants: { N: 2, R: 1, W: 2, writers: 3, reads: 1 },
    },
    'hint-discarded': {
      about: 'The stand-in discards its hints instead of forwarding them',
      violates: 'convergence',
      constants: { quorum: 'sloppy', N: 2, R: 2, W: 2, reads: 1 },
    },
  },

  // `cells` is an array whose elements the checker stores separately and by value, which makes the search much faster.
  valueSemantics: true,
  state: (c) => ({
    replicas: cells<Version[]>(c.N, []),
    hints: [] as Put[], // held by the stand-in
    clients: cells<Client>(c.writers + 1, { request: null, completed: 0 }),
    net: network<Put>({ nodes: c.N + 1 + c.writers, narrate: ({ version }) => `the put of ${formatVersions([version])}` }),
    // The remaining fields record what clients have observed, for the properties.
    acknowledged: [] as string[],
    missed: [] as string[],
    lastRead: [] as string[],
    hasItemVanished: false,
  }),
  // Nodes of the network are numbered in this order.
  roles: (c) => ({ replica: c.N, standIn: null, client: c.writers + 1 }),
  // `display` and `narrate` only affect how a trace is shown.
  display: (s) => ({
    replica: s.replicas.map((versions) => ({ versions: formatVersions(versions) })),
    standIn: { hints: s.hints.map(({ version, owner }) => `${formatVersions([version])} for replica ${owner}`) },
  }),

  actions: (on, c, bug) => {
    const [standIn, firstClient, reader] = [c.N, c.N + 1, c.writers]
    return {
      get: on.action({
        each: ids(c.writers + 1),
        by: 'client',
        when: (s, i) => s.clients[i].request === null && s.clients[i].completed < (i === reader ? c.reads : 1),
        then: (s, i) => {
          s.clients[i].request = { is: 'get', replied: [], versions: [], expected: [...s.acknowledged] }
        },
        narrate: (_, __, i) => `client ${i} starts a get`,
      }),
      // Any R replicas may be the first to reply. A get changes no replica, so its round trip can be one step.
      readReplica: on.action({
        each: ids(c.writers + 1),
        over: () => ids(c.N),
        by: 'client',
        when: (s, i, replica) => {
          const { request } = s.clients[i]
          return request?.is === 'get' && !request.replied.includes(replica)
        },
        then: (s, i, replica) => {
          const { request, completed } = s.clients[i]
          if (request?.is !== 'get') return
          request.replied = [...request.replied, replica].sort()
          request.versions = s.replicas[replica].reduce(addVersion, request.versions)
          if (request.replied.length < c.R) return

          const cart = mergeCarts(request.versions)
          s.missed = request.expected.filter((item) => !cart.includes(item))
          if (i === reader) {
            s.hasItemVanished = s.lastRead.some((item) => !cart.includes(item))
            s.lastRead = cart
            s.clients[i] = { request: null, completed: completed + 1 }
            return
          }
          // The new clock descends from every version that was read, so the put replaces exactly those.
          const seen = ids(c.writers).map((writer) => Math.max(0, ...request.versions.map(({ clock }) => clock[writer] ?? 0)))
          const item = `item ${i}`
          const version = { cart: [...cart, item], clock: seen.map((count, writer) => (writer === i ? count + 1 : count)) }
          // A sloppy quorum stays writable when a replica is unreachable, but it need not overlap with the quorum of a get.
          const unreachable = c.quorum === 'sloppy' ? choose([null, ...ids(c.N)]) : null
          for (const owner of ids(c.N)) s.net.send(firstClient + i, owner === unreachable ? standIn : owner, { version, owner })
          s.clients[i].request = { is: 'put', acks: 0, item }
        },
        narrate: (before, s, i, replica) => {
          const { request } = s.clients[i]
          const read = `client ${i} reads ${formatVersions(before.replicas[replica])} from replica ${replica}`
          if (request === null) return `${read}; the get returns {${s.lastRead.join(', ')}}`
          return request.is === 'put' ? `${read}; it adds ${request.item} and puts the cart` : read
        },
      }),
      // A node stores a put and acknowledges it. The client returns after W acknowledgements, while the other copies are still in flight.
      store: on.receive('net', {
        then: (s, node, put, from) => {
          if (node === standIn) s.hints.push(put)
          else if (bug('last-message-wins')) s.replicas[node] = [put.version]
          else if (bug('siblings-dropped')) s.replicas[node] = addVersion(s.replicas[node], put.version).slice(-1)
          else if (bug('siblings-capped')) s.replicas[node] = addVersion(s.replicas[node], put.version).slice(-2)
          else s.replicas[node] = addVersion(s.replicas[node], put.version)

          const client = from === standIn ? null : s.clients[id(from - firstClient)]
          if (client?.request?.is !== 'put') return
          client.request.acks += 1
          if (client.request.acks < c.W) return
          s.acknowledged = [...s.acknowledged, client.request.item].sort()
          client.request = null
          client.completed += 1
        },
        narrate: (before, s, node, { version, owner }) => {
          const put = formatVersions([version])
          const end = s.acknowledged.length > before.acknowledged.length ? '; the put returns' : ''
          if (node === standIn) return `standIn gets ${put} as a hint for replica ${owner}${end}`
          const [was, now] = [formatVersions(before.replicas[node]), formatVersions(s.replicas[node])]
          if (now === was) return `replica ${node} discards ${put} and keeps ${was}${end}`
          return `replica ${node} stores ${now}${was === 'nothing' || now.includes(was) ? '' : ` in place of ${was}`}${end}`
        },
      }),
      // Hinted handoff: the stand-in forwards its puts once their owners are reachable again.
      ...(c.quorum === 'sloppy' && {
        handOff: on.action({
          by: 'standIn',
          when: (s) => s.hints.length > 0,
          then: (s) => {
            for (const put of s.hints.splice(0)) if (!bug('hint-discarded')) s.net.send(standIn, put.owner, put)
          },
          narrate: (before, s) =>
            `standIn forwards ${s.net.size - before.net.size} and deletes ${before.hints.length - s.hints.length} of its hints`,
        }),
      }),
    }
  },

  properties: (on, c) => ({
    freshReads: on.always('a get sees every put that finished before it began', (s) => s.missed.length === 0 || `a get missed ${s.missed}`),
    durability: on.always('once all puts are delivered, every acknowledged item is on some replica', (s) => {
      if (s.net.size + s.hints.length > 0) return true
      const lost = s.acknowledged.find((item) => !s.replicas.some((versions) => mergeCarts(versions).includes(item)))
      return lost === undefined || `${lost} was acknowledged, but no replica has it`
    }),
    convergence: on.always('once all puts are delivered, the replicas have the same versions', (s) => {
      if (s.net.size + s.hints.length > 0) return true
      return new Set(s.replicas.map((versions) => versions.map(({ clock }) => clock).join(' '))).size === 1 || 'the replicas have diverged'
    }),
    // Witnesses show that the search reaches the interesting cases. Print one with --witness siblings.
    merged: on.sometimes('a single version with all items replaces the others', (s) =>
      s.replicas.every((versions) => s.net.size === 0 && versions.length === 1 && mergeCarts(versions).length === c.writers),
    ),
    ...(c.writers > 1 && { siblings: on.sometimes('a replica has siblings', (s) => s.replicas.some(({ length }) => length > 1)) }),
    // Overlapping quorums are not linearizable: one get may see an unfinished put, and the next may ask replicas that still lack it.
    ...(c.reads > 1 && c.R < c.N && { itemVanishes: on.sometimes('the reader sees an item, and then does not', (s) => s.hasItemVanished) }),
  }),
  done: (s) => s.clients.every(({ request }) => request === null),
})

function formatVersions(versions: readonly Version[]): string {
  return versions.map(({ cart, clock }) => `{${cart.join(', ')}} at clock [${clock}]`).join(' and ') || 'nothing'
}

/** Five specifications as users write them, with no hint to the search except their observers, and a generator of their histories. */
import { type Apply, defineSpec, type HistoryEvent, type Outcome, type Spec, type Value } from 'counterpoint/properties'
import { type Random, seeded } from '../core/random.ts'

type Stock = { readonly available: number; readonly sold: number }

/** The stock of a product, which is the key. */
const inventory = defineSpec<Stock>({
  name: 'inventory',
  initial: { available: 0, sold: 0 },
  operations: {
    restock: (stock, count: number) => ({ state: { ...stock, available: stock.available + count } }),
    sell: ({ available, sold }, count: number) =>
      available < count ? { returns: false } : { state: { available: available - count, sold: sold + count }, returns: true },
    report: ({ available, sold }) => ({ returns: [available, sold] }),
  },
  observers: ['report'],
})

/** The best score of each player. */
const leaderboard = defineSpec<Readonly<Record<string, number>>>({
  name: 'leaderboard',
  initial: {},
  operations: {
    submit: (scores, [player, score]: [string, number]) =>
      score > (scores[player] ?? 0) ? { state: { ...scores, [player]: score }, returns: true } : { returns: false },
    score: (scores, player: string) => ({ returns: scores[player] ?? null }),
    top: (scores) => {
      const ranked = Object.values(scores).sort((a, b) => b - a)
      return { returns: ranked.slice(0, 3) }
    },
  },
  observers: ['score', 'top'],
})

type Jobs = { readonly waiting: readonly number[]; readonly claimed: number }

/** A queue of at most six jobs. */
const jobs = defineSpec<Jobs>({
  name: 'jobs',
  initial: { waiting: [], claimed: 0 },
  operations: {
    submit: (queue, job: number) =>
      queue.waiting.length === 6 ? { returns: false } : { state: { ...queue, waiting: [...queue.waiting, job] }, returns: true },
    claim: ({ waiting: [job, ...waiting], claimed }) =>
      job === undefined ? { returns: null } : { state: { waiting, claimed: claimed + 1 }, returns: job },
    count: ({ waiting, claimed }) => ({ returns: [waiting.length, claimed] }),
  },
  observers: ['count'],
})

type Office = { readonly leader: string | null; readonly term: number }

const election = defineSpec<Office>({
  name: 'election',
  initial: { leader: null, term: 0 },
  operations: {
    campaign: ({ leader, term }, name: string) =>
      leader === null ? { state: { leader: name, term: term + 1 }, returns: term + 1 } : { returns: false },
    resign: ({ leader, term }, name: string) => (leader === name ? { state: { leader: null, term }, returns: true } : { returns: false }),
    leader: ({ leader, term }) => ({ returns: [leader, term] }),
  },
  observers: ['leader'],
})

/** The names of a directory, each with its inode. */
const directory = defineSpec<Readonly<Record<string, number>>>({
  name: 'directory',
  initial: {},
  operations: {
    create: (files, [name, inode]: [string, number]) =>
      name in files ? { returns: false } : { state: { ...files, [name]: inode }, returns: true },
    rename: (files, [from, to]: [string, string]) => {
      const { [from]: inode, ...others } = files
      return inode === undefined ? { returns: false } : { state: { ...others, [to]: inode }, returns: true }
    },
    stat: (files, name: string) => ({ returns: files[name] ?? null }),
  },
  observers: ['stat'],
})

export const customSpecs = { inventory, leaderboard, jobs, election, directory } as unknown as Readonly<Record<string, Spec>>

type Call = readonly [f: string, input: Value, key?: string]

/** Lists the equally likely calls of each specification. `n` counts the calls of the history. */
const workloads: Readonly<Record<string, (random: Random, n: number) => Call[]>> = {
  inventory: (random) => {
    const key = `product ${random(4)}`
    return [
      ['restock', 1 + random(5), key],
      ['sell', 1 + random(3), key],
      ['sell', 1 + random(3), key],
      ['report', null, key],
    ]
  },
  leaderboard: (random, n) => [
    ['submit', [`p${random(8)}`, 1 + n + random(40)]],
    ['submit', [`p${random(8)}`, 1 + n + random(40)]],
    ['score', `p${random(8)}`],
    ['top', null],
  ],
  jobs: (_, n) => [
    ['submit', n],
    ['claim', null],
    ['count', null],
  ],
  election: (random) => [
    ['campaign', `p${random(3)}`],
    ['resign', `p${random(3)}`],
    ['leader', null],
  ],
  directory: (random, n) => [
    ['create', [`p${random(8)}`, n]],
    ['rename', [`p${random(8)}`, `p${random(8)}`]],
    ['stat', `p${random(8)}`],
  ],
}

export interface CustomShape {
  readonly histories: number
  readonly operations: number
  readonly clients: number
  readonly timeoutPercent: number
  /** Whether one read after 80% of the calls is answered from the state after 40%. That is nearly always a violation. */
  readonly isStale: boolean
}

/** Returns JSON Lines with one history, a list of events, on each line. */
export function generateCustomHistories(name: string, shape: CustomShape): string {
  const random = seeded(11)
  return Array.from({ length: shape.histories }, () => `${JSON.stringify(generateHistory(name, shape, random))}\n`).join('')
}

interface Client {
  process: number
  pending: { readonly call: Call; readonly timesOut: boolean; output?: Value } | null
}

/** Runs clients against an atomic object. A call that times out takes effect half of the time. */
function generateHistory(name: string, shape: CustomShape, random: Random): Omit<HistoryEvent, 'index'>[] {
  const spec = customSpecs[name] as Spec
  const events: Omit<HistoryEvent, 'index'>[] = []
  const log = (process: number, type: HistoryEvent['type'], [f, , key]: Call, value: Value): void => {
    events.push({ process, type, f, value, ...(key !== undefined && { key }) })
  }
  const execute = (states: Map<string | undefined, Value>, [f, input, key]: Call): Value => {
    const apply = spec.operations[f] as Apply
    const { state, returns = null } = apply(states.get(key) ?? spec.initial, input as never, undefined as never) as Outcome
    if (state !== undefined) states.set(key, state)
    return returns as Value
  }
  const states = new Map<string | undefined, Value>()
  let oldStates: typeof states | null = null
  const clients = Array.from({ length: shape.clients }, (_, process): Client => ({ process, pending: null }))
  let [started, nextProcess] = [0, shape.clients]
  while (started < shape.operations || clients.some(({ pending }) => pending !== null)) {
    const client = clients[random(shape.clients)] as Client
    const { process, pending } = client
    if (pending === null) {
      if (started === shape.operations) continue
      if (shape.isStale && started === 0.4 * shape.operations) oldStates = new Map(states)
      const calls = workloads[name]?.(random, started++) ?? []
      client.pending = { call: calls[random(calls.length)] as Call, timesOut: random(100) < shape.timeoutPercent }
      log(process, 'invoke', client.pending.call, client.pending.call[1])
    } else if (pending.output === undefined) {
      pending.output = pending.timesOut && random(2) === 0 ? null : execute(states, pending.call)
      if (oldStates === null || started < 0.8 * shape.operations || pending.timesOut || !spec.observers.has(pending.call[0])) continue
      const stale = execute(oldStates, pending.call)
      if (JSON.stringify(stale) !== JSON.stringify(pending.output)) [pending.output, oldStates] = [stale, null]
    } else {
      log(process, pending.timesOut ? 'info' : 'ok', pending.call, pending.timesOut ? pending.call[1] : pending.output)
      if (pending.timesOut) client.process = nextProcess++
      client.pending = null
    }
  }
  return events
}

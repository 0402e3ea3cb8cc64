/** A cluster of real Raft nodes that replicates a register, with the safety properties of Figure 3 of the Raft paper. */
import { z } from 'zod'
import { ids, type Json, type Judgement, type Model, monitor, type Property } from '../../../checker/index.ts'
import { sameJson } from '../../../core/json.ts'
import { history, register } from '../../../properties/index.ts'
import { bookkeeping, defineCluster, type NodeCell } from '../cluster.ts'
import type { Guide } from '../guide.ts'
import type { NodeDriver } from '../node-driver.ts'
import type { NodeInput } from '../protocol.ts'

type RaftEntry = readonly [term: number, value: Json]

interface RaftNodeState {
  readonly role: string
  readonly term: number
  readonly log: readonly RaftEntry[]
  readonly committed: number
  readonly match?: readonly number[] | null | undefined
  readonly next?: readonly number[] | null | undefined
}

interface RaftMemory {
  /** The entries that the node has ever reported as committed, and its term when it last added one. */
  readonly committed: readonly RaftEntry[]
  readonly committedIn: number
  readonly restarts: number
}

type RaftCell = NodeCell<RaftNodeState, RaftMemory>

const index = z.int().nonnegative()
const stateSchema: z.ZodType<RaftNodeState> = z.looseObject({
  role: z.enum(['follower', 'precandidate', 'candidate', 'leader']),
  term: index,
  log: z.array(z.tuple([index, z.custom<Json>()])),
  committed: index,
  match: z.array(z.int()).nullish(),
  next: z.array(z.int()).nullish(),
})

export function createRaftModel(driver: NodeDriver, guide: Guide | null): Model {
  return defineCluster(driver, guide, {
    family: 'raft',
    requests: ['write', 'read', 'members'],
    constants: {
      servers: { default: 3, min: 1, max: 7 },
      isElected: false,
      elections: 2,
      heartbeats: 1,
      writes: 1,
      reads: 0,
      changes: 0,
      compactions: 0,
      restarts: 0,
    },
    nodeCount: (c) => c.servers,
    stateSchema: () => stateSchema,
    remember,
    setup: (c) => (c.isElected ? ['election', 'heartbeat', 'heartbeat'].map((name) => [0, { do: 'timer', name }] as const) : []),
    slots: () => ({ clients: monitor(history(register)) }),
    actions: (send, c) => {
      const accepts = (f: string) => (s: { readonly node: ArrayLike<RaftCell> }, node: number) =>
        driver.greeting.requests.includes(f) && s.node[node]?.role === 'leader'
      const subsets = ids(2 ** c.servers - 1).map((bits) => ids(c.servers).filter((i) => ((bits + 1) >> i) & 1))
      return {
        election: { budget: 'elections', timer: 'election' },
        heartbeat: { budget: 'heartbeats', timer: 'heartbeat' },
        compact: { budget: 'compactions', timer: 'compact' },
        restart: { budget: 'restarts', then: (s, node) => send(s, node, { do: 'restart' }) },
        write: {
          budget: 'writes',
          when: accepts('write'),
          then: (s, node, _, id) => {
            s.clients.invoke(id, 'write', id)
            send(s, node, { do: 'request', id, f: 'write', value: id })
          },
        },
        read: {
          budget: 'reads',
          when: accepts('read'),
          then: (s, node, _, count) => {
            s.clients.invoke(100 + count, 'read')
            send(s, node, { do: 'request', id: 100 + count, f: 'read', value: null })
          },
        },
        members: {
          budget: 'changes',
          over: () => subsets,
          when: accepts('members'),
          then: (s, node, value) => send(s, node, { do: 'request', f: 'members', value }),
        },
      }
    },
    onAnswer: (s, _, { id, value, outcome }) => (outcome === 'ok' ? s.clients.ok(id, value) : s.clients[outcome](id)),
    properties: (on, c) => {
      type View = { readonly node: ArrayLike<RaftCell> }
      const at = (s: View, i: number): RaftCell => s.node[i] as RaftCell
      const eachNode = (sentence: string, check: (node: RaftCell, i: number) => Judgement): Property =>
        on.always(sentence, Object.fromEntries(ids(c.servers).map((i) => [`node ${i}`, (s: View) => check(at(s, i), i)])))
      const pairs = ids(c.servers).flatMap((i) => ids(c.servers).flatMap((j) => (i === j ? [] : [[i, j] as const])))
      const eachPair = (sentence: string, check: (a: RaftCell, b: RaftCell, i: number, j: number) => Judgement): Property =>
        on.always(
          sentence,
          Object.fromEntries(pairs.map(([i, j]) => [`nodes ${i} and ${j}`, (s: View) => check(at(s, i), at(s, j), i, j)])),
        )
      const whileLeading = (sentence: string, check: (before: RaftCell, after: RaftCell) => Judgement): Property =>
        on.step(sentence, 'node', (a: RaftCell, b: RaftCell) => a.role !== 'leader' || b.role !== 'leader' || check(a, b))
      const memory = (node: RaftCell): RaftMemory => node[bookkeeping].memory
      return {
        electionSafety: eachPair(
          'at most one node leads in a given term',
          (a, b, i, j) => a.role !== 'leader' || b.role !== 'leader' || a.term !== b.term || `nodes ${i} and ${j} both lead term ${a.term}`,
        ),
        leaderAppendOnly: whileLeading('a leader never overwrites or deletes entries', (a, b) => firstMissing(a.log, b.log) === 0),
        logMatching: eachPair('two logs with an entry of the same index and term are identical up to it', (a, b) => {
          const shared = a.log.findLastIndex(([term], i) => b.log[i]?.[0] === term) + 1
          return firstMissing(a.log.slice(0, shared), b.log) === 0
        }),
        leaderCompleteness: eachPair('a committed entry is in the logs of the leaders of all later terms', (a, b, i, j) => {
          const missing = a.role === 'leader' && a.term >= memory(b).committedIn ? firstMissing(memory(b).committed, a.log) : 0
          return missing === 0 || `node ${i} leads term ${a.term} without entry ${missing}, which node ${j} has committed`
        }),
        stateMachineSafety: eachPair(
          'no two nodes commit different entries at the same index',
          (a, b) => firstMissing(memory(a).committed.slice(0, memory(b).committed.length), memory(b).committed) === 0,
        ),
        committedStays: eachNode('a node keeps its committed entries', (a, i) => {
          const missing = firstMissing(memory(a).committed, a.log)
          return missing === 0 || `node ${i} has lost committed entry ${missing}`
        }),
        linearizable: on.always('the register is linearizable', (s) => s.clients.linearizable),
        commitsOwnTerm: whileLeading(
          'a leader advances its commit index only to an entry of its own term',
          (a, b) => b.committed <= a.committed || b.log[b.committed - 1]?.[0] === b.term,
        ),
        commitGrows: on.step(
          'the commit index decreases only in a restart',
          'node',
          (a: RaftCell, b: RaftCell) => memory(a).restarts !== memory(b).restarts || b.committed >= a.committed,
        ),
        matchGrows: whileLeading('no match index decreases', (a, b) =>
          (a.match ?? []).every((match, i) => (b.match?.[i] ?? match) >= match),
        ),
        nextBeyondMatch: eachNode('the next index is greater than the match index', (a) =>
          (a.match ?? []).every((match, i) => (a.next?.[i] ?? match + 1) > match),
        ),
      }
    },
  })
}

function remember(before: RaftCell | null, { log, committed, term }: RaftNodeState, input: NodeInput): RaftMemory {
  const past = before?.[bookkeeping].memory ?? { committed: [], committedIn: 0, restarts: 0 }
  const added = log.slice(past.committed.length, committed)
  return {
    committed: [...past.committed, ...added],
    committedIn: added.length > 0 ? term : past.committedIn,
    restarts: past.restarts + (input.do === 'restart' ? 1 : 0),
  }
}

/** Returns the 1-based index of the first of `entries` that `log` lacks, or 0 if they are a prefix of it. */
function firstMissing(entries: readonly RaftEntry[], log: readonly RaftEntry[]): number {
  return entries.findIndex((entry, i) => !sameJson(entry, log[i] ?? null)) + 1
}

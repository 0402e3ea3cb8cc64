/** Sample walks for the built-in replay targets, used by tests that apply to every target. */
import fc from 'fast-check'
import { type Model, program, type Simulation, simulation } from '../../../checker/index.ts'
import {
  cacheAside,
  chubby,
  chubbyCell,
  consumerOffsets,
  dynamo,
  growOnlyCounter,
  raft,
  raftClients,
  redisCluster,
  replication,
  sqs,
  transactions,
} from '../../../models/index.ts'
import { PathArbitrary } from '../../fast-check-paths.ts'
import type { Adapter } from '../../replay/adapter.ts'
import type { Target } from '../../replay/target.ts'
import { targetNamed } from '../../targets/targets.ts'
import type { StatePath } from '../path.ts'

export interface TargetWalks {
  readonly title: string
  readonly target: Target
  /** Installation instructions, or null if the target is available. */
  readonly missing: string | null
  readonly sim: Simulation
  /** Random paths with the same initial state. */
  readonly paths: readonly StatePath[]
}

type Constants = Readonly<Record<string, number | boolean | string>>

const lostUpdate = { control: 'mvcc-read-committed', workload: 'lost-update' }
const locks = { isHeld: true, instantDelivery: true }

/** Target name, model, constants and maximum walk length. */
const configurations: readonly (readonly [name: string, model: Model, constants: Constants, steps: number])[] = [
  ['liferaft', raft, { maxLog: 0, crashes: 0 }, 15],
  ['coaty-raft', raft, { maxLog: 0, maxTerm: 1 }, 15],
  ['yjs', growOnlyCounter, {}, 15],
  ['postgres', transactions, lostUpdate, 15],
  ['mariadb', transactions, lostUpdate, 15],
  ['redis-lock', chubby, locks, 20],
  ['redlock', chubbyCell, { replicas: 3, lease: 1, crashes: 1, instantDelivery: true }, 15],
  ['redis-quorum', dynamo, { reads: 2, crashes: 1 }, 12],
  ['redis-replication', replication, { mode: 'async' }, 10],
  ['redis-cluster', redisCluster, {}, 20],
  ['redis-stream', sqs, { messages: 3 }, 20],
  ['redis-stream', consumerOffsets, { commits: 'after' }, 20],
  ['memcached', cacheAside, { writes: 2 }, 20],
  ['etcd', chubby, locks, 20],
  ['etcd', raftClients, { reads: 'local', isElected: true }, 12],
  ['zookeeper', chubby, locks, 20],
]

export const walksOnAll: readonly TargetWalks[] = configurations.map(([name, model, constants, steps]) => {
  const target = targetNamed(name)
  const missing = target.missing()
  const sim = simulation(program(model, { constants, bugs: [], properties: [] }))
  const arbitrary = new PathArbitrary(sim, { maxLength: steps, needed: () => undefined, isThorough: false })
  const drawn = missing === null ? fc.sample(arbitrary, { seed: 1, numRuns: 10 }) : []
  const [first] = drawn
  const paths = drawn.filter((path) => JSON.stringify(path.states[0]) === JSON.stringify(first?.states[0]))
  const title = `${name}, ${model.name}${missing === null ? '' : ` (skipped: ${missing})`}`
  return { title, target, missing, sim, paths: paths.slice(0, target.isInProcess ? 3 : 2) }
})

/** Returns the first set of walks for the named target. */
export function walksOn(name: string): TargetWalks {
  const found = walksOnAll.find(({ target }) => target.name === name)
  if (found === undefined) throw new Error(`there are no walks on ${name}`)
  return found
}

/** Returns a target whose adapters are wrapped by `change`. */
export function withAdapter(target: Target, change: (adapter: Adapter) => Adapter): Target {
  return {
    ...target,
    open: async (...how) => {
      const open = await target.open(...how)
      return { ...open, adapter: change(open.adapter) }
    },
  }
}

/** Returns a proxy of the adapter with some members overridden. */
export function overrideAdapter(adapter: Adapter, changes: { readonly [name in keyof Adapter]?: Adapter[name] | undefined }): Adapter {
  return new Proxy(adapter, {
    get: (of, name) => {
      if (name in changes) return changes[name as keyof Adapter]
      const value: unknown = Reflect.get(of, name, of)
      return typeof value === 'function' ? value.bind(of) : value
    },
  })
}

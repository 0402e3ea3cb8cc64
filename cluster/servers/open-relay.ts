/** Opens the relay that the option `server` names, and gives it its nodes. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { syncBuiltinESMExports } from 'node:module'
import { RandomStream } from '../../core/random-stream.ts'
import { registerVariable } from '../../core/redact.ts'
import { installClocks, type VirtualClock } from '../../runtime/clocks.ts'
import { Patches } from '../../runtime/patches.ts'
import { installRandomness, type RandomSource } from '../../runtime/randomness.ts'
import type { RelayOptions } from '../../servers/relay/relay.ts'
import { epochMs, type NodeRole } from '../engine/simulator.ts'
import { type ClusterPrograms, findServerKind } from '../programs/options.ts'
import { ReplicaSet } from './replica-set.ts'

/** Whatever `prepare` stores as due now is due when a run begins. */
const preparedAtMs = epochMs - 1

interface ClusterSettings {
  readonly programs: ClusterPrograms
  readonly roles: readonly NodeRole[]
  readonly losesUnsyncedWrites: boolean
  readonly signal: AbortSignal | undefined
}

/** @throws UserError `bad-option` if the server cannot be used, or `prepare` fails */
export async function openRelay(name: string, { programs, roles, losesUnsyncedWrites, signal }: ClusterSettings): Promise<ReplicaSet> {
  const { server = '', prepare } = programs[name] ?? {}
  const kind = findServerKind(server)
  const url = server === kind ? undefined : server
  if (url !== undefined) registerVariable(`${name}_url`, url)
  const primary = roles.findIndex(({ program }) => program === name)
  const ids = [primary, ...roles.flatMap((role, id) => (role.primary === primary ? id : []))] as const
  const [own, ...replicas] = ids.map((id) => {
    const { program, host } = roles[id] as NodeRole
    return { context: `checkCluster: programs.${program}`, host, observe: programs[program]?.observe }
  })
  // `validatePrograms` has checked the types of `prepare` and `observe` for this kind.
  const options = { ...own, url, signal, prepare, preparedAtMs, runPrepare, replicas, losesUnsyncedWrites } as RelayOptions<never, never>
  const relay = await (kind === 'redis'
    ? (await import('../../servers/relay/redis/redis-relay.ts')).openRedisRelay(options)
    : (await import('../../servers/relay/postgres/postgres-relay.ts')).openPostgresRelay(options))
  return new ReplicaSet(relay, ids, !losesUnsyncedWrites ? 'all' : kind === 'redis' ? 'synced' : 'replicated')
}

/** Timers and monotonic clocks stay real, since `prepare` does real I/O. */
async function runPrepare(body: () => unknown): Promise<void> {
  const storage = new AsyncLocalStorage<VirtualClock & RandomSource>()
  const random = new RandomStream(0)
  const source = {
    dateMs: preparedAtMs,
    get uptimeMs(): number {
      return storage.exit(() => performance.now())
    },
    drawNumber: () => random.next(),
    drawEntropy: () => random.next(),
  }
  const patches = new Patches()
  try {
    patches.onRestore(syncBuiltinESMExports)
    installClocks(patches, () => storage.getStore())
    installRandomness(patches, () => storage.getStore())
    syncBuiltinESMExports()
    await storage.run(source, body)
  } finally {
    storage.disable()
    patches.restore()
  }
}

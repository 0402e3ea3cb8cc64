/** The constants of a cluster of real Dynamo nodes. Those that the model `dynamo` also has keep their names and meanings. */
import { UserError } from '../../../checker/index.ts'
import type { Constants } from '../../../checker/internal.ts'
import type { JsonObject, NodeGreeting } from '../protocol.ts'

export const dynamoRequests: readonly string[] = ['read', 'write', 'update', 'delete', 'sync', 'suspect', 'trust', 'wipe']

// Real requests and replies interleave in far more ways than those of the model, so the default cluster is smaller. With three replicas,
// the same workload can take a million states.
const declarations = {
  nodes: { default: 2, min: 1, max: 6, about: 'nodes on the ring' },
  tokens: { default: 1, min: 1, max: 3, about: 'ring positions (virtual nodes) per node' },
  N: { default: 2, min: 1, max: 5, about: 'replicas of the key' },
  R: { default: 2, min: 1, max: 5, about: 'replicas that must reply to a read' },
  W: { default: 1, min: 1, max: 5, about: 'replicas that must store a write' },
  quorum: { default: 'strict', oneOf: ['strict', 'sloppy'], about: 'whether other nodes stand in for suspected replicas' },
  versions: { default: 'lww', oneOf: ['lww', 'vector'], about: 'last writer wins, or vector clocks that keep siblings' },
  stamps: { default: 'clock', oneOf: ['clock', 'query'], about: 'whether a write first queries R nodes for the newest timestamp' },
  skew: { default: 0, max: 2, about: 'maximum clock skew, measured in writes' },
  readRepair: { default: 'none', oneOf: ['none', 'async', 'sync'], about: 'whether a read repairs replicas after or before it returns' },
  antiEntropy: { default: false, about: 'whether the replicas synchronize before their values are compared' },
  writers: { default: 1, max: 3, about: 'clients that write' },
  writes: { default: 2, min: 1, max: 3, about: 'writes per writer' },
  context: { default: false, about: 'whether a writer reads before each write' },
  blind: { default: false, about: 'whether a writer may also ignore the result of that read' },
  deletes: { default: false, about: 'whether the last write of the first writer is a deletion' },
  readers: { default: 1, max: 3, about: 'clients that only read' },
  reads: { default: 1, min: 1, max: 3, about: 'reads per reader' },
  crashes: { default: 1, about: 'crashes, each followed by a restart' },
  losses: { default: 0, about: 'disks that may be lost' },
  suspicions: { default: 0, about: 'times that a node suspects another of having failed' },
  handoffs: { default: 1, about: 'firings of the timer handoff' },
  syncs: { default: 0, about: 'anti-entropy exchanges that may overlap with requests and faults' },
  collections: { default: 1, about: 'firings of the timer collect' },
  drops: { default: 0, about: 'messages that may be lost' },
  check: {
    default: 'auto',
    oneOf: ['auto', 'durability', 'convergence', 'freshness', 'sessions', 'linearizability'],
    about: 'the properties to check; auto selects those that the configuration guarantees',
  },
} as const

export type DynamoConstants = Constants<typeof declarations>

/** Declares the constants, with defaults that use the driver's optional requests. */
export function declareConstants({ requests }: NodeGreeting): typeof declarations {
  const hasOnlySiblings = requests.includes('update') && !requests.includes('write')
  const defaults = {
    versions: hasOnlySiblings ? 'vector' : 'lww',
    context: hasOnlySiblings,
    readers: hasOnlySiblings ? 0 : 1,
    deletes: requests.includes('delete'),
    antiEntropy: requests.includes('sync'),
  }
  const changed = Object.entries(defaults).map(([name, value]) => [
    name,
    { ...declarations[name as keyof typeof defaults], default: value },
  ])
  return { ...declarations, ...Object.fromEntries(changed) }
}

/**
 * Validates the constants against each other and the driver's first line.
 * @throws UserError `bad-constant` if the constants contradict each other, or need a request that the driver does not declare
 */
export function validateConstants(c: DynamoConstants, { name, requests }: NodeGreeting): void {
  const hasSiblings = c.versions === 'vector'
  const conflicts: readonly (readonly [boolean, string])[] = [
    [c.N > c.nodes, `N=${c.N} and nodes=${c.nodes}; N must not exceed nodes`],
    [c.R > c.N || c.W > c.N, `R=${c.R}, W=${c.W} and N=${c.N}; R and W must not exceed N`],
    [
      hasSiblings && c.check === 'linearizability',
      'versions=vector and check=linearizability, but a register has no siblings; use check=freshness',
    ],
    [
      hasSiblings && c.check === 'sessions' && c.deletes,
      'versions=vector and check=sessions, but reads do not show tombstones; set deletes=false',
    ],
    [hasSiblings && (c.skew > 0 || c.stamps === 'query'), 'versions=vector, which uses no timestamps; remove skew and stamps'],
    [c.blind && !c.context, 'blind=true, which has no effect without context=true'],
  ]
  for (const [applies, problem] of conflicts) if (applies) throw new UserError('bad-constant', `dynamo has ${problem}`)

  const needs: readonly (readonly [keyof DynamoConstants, string])[] = [
    ['versions', hasSiblings ? 'update' : 'write'],
    ['readers', 'read'],
    ['context', 'read'],
    ['deletes', 'delete'],
    ['antiEntropy', 'sync'],
    ['syncs', 'sync'],
    ['suspicions', 'suspect'],
    ['suspicions', 'trust'],
    ['losses', 'wipe'],
  ]
  for (const [constant, f] of needs)
    if (c[constant] && !requests.includes(f))
      throw new UserError(
        'bad-constant',
        `${constant}=${c[constant]} needs the request "${f}", which the driver of ${name} does not declare; change the constant or add the request`,
      )
}

/** Returns the `config` of `start`. An optional feature appears only if it is in use, so a driver can reject every field that it does not know. */
export function configOf({ nodes, N, R, W, versions, quorum, tokens, readRepair, stamps }: DynamoConstants): JsonObject {
  return {
    N,
    R,
    W,
    versions,
    ...(nodes > N && { quorum }),
    ...(tokens > 1 && { tokens }),
    ...(readRepair !== 'none' && { readRepair }),
    ...(stamps !== 'clock' && { stamps }),
  }
}

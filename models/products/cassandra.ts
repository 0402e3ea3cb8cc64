/** Apache Cassandra in one datacenter, as checks of the model `dynamo`. */
import { plural } from '../../core/text/quantities.ts'
import { defineCrashSafety, defineGuarantee } from './guarantees.ts'
import type { Configuration, Product, ProductGuarantee, Situation } from './product.ts'
import { rejectSetting, type Setting, type Settings } from './settings.ts'

/** The constants of the model that the settings select. */
type Quorums = Readonly<Record<'nodes' | 'N' | 'R' | 'W', number> & { readRepair: string }>

const model = 'dynamo'
const lightweight = 'lightweight transactions use Paxos'

const consistency: Omit<Setting, 'about'> = {
  default: 'ONE',
  oneOf: ['ONE', 'TWO', 'THREE', 'QUORUM', 'ALL', 'LOCAL_ONE', 'LOCAL_QUORUM', 'EACH_QUORUM'],
  unsupported: { ANY: 'a hint would count as a replica', SERIAL: lightweight, LOCAL_SERIAL: lightweight },
}

export const cassandra: Product = {
  title: 'Apache Cassandra 4.0 and later',
  source: 'Cassandra documentation: Read repair, cassandra.yaml; DataStax documentation for the default consistency level',
  settings: {
    replication_factor: {
      about: 'the number of replicas; the default is an assumption',
      default: '3',
      oneOf: ['2', '3', '4', '5'],
      aliases: ['RF'],
      unsupported: { 1: 'the model needs a second replica to coordinate a request while one is down' },
    },
    write_consistency: {
      ...consistency,
      about: 'the consistency level of writes',
      aliases: ['consistency', 'CL', 'write', 'write_consistency_level'],
    },
    read_consistency: {
      ...consistency,
      about: 'the consistency level of reads',
      aliases: ['consistency', 'CL', 'read', 'read_consistency_level'],
    },
    read_repair: { about: 'whether a read repairs the replicas that it has read', default: 'BLOCKING', oneOf: ['BLOCKING', 'NONE'] },
    commitlog_sync: { about: 'when the commit log is synced', default: 'periodic', oneOf: ['periodic', 'batch', 'group'] },
  },
  configure,
}

/** The consistency levels do not matter here, because nothing orders one client's read and write against those of another. */
const noLostUpdate: ProductGuarantee = {
  name: 'noLostUpdate',
  sentence: 'a SELECT and then an UPDATE lose no other update',
  model: 'stores',
  property: 'noLostUpdate',
  situations: [{ constants: { control: 'none', failover: 'peers', reads: 'quorum', workload: 'two-updates' } }],
}

/** The most replicas with which clock skew is checked. It loses writes at every consistency level, but five replicas can take 50 million states. */
const maxSkewedReplicas = 3

function configure(settings: Settings): Configuration {
  const N = Number(settings.get('replication_factor'))
  const [R, W] = [countReplicas(settings, 'read_consistency', N), countReplicas(settings, 'write_consistency', N)]
  const design = { nodes: N, N, R, W, readRepair: settings.get('read_repair').toLowerCase() }
  const levels = new Set([settings.get('read_consistency'), settings.get('write_consistency')])
  return {
    guarantees: [
      defineCrashSafety(settings.get('commitlog_sync') === 'periodic' ? 'flushed' : 'synced'),
      ...listFaultGuarantees(design),
      ...listReadGuarantees(design),
      noLostUpdate,
    ],
    assumptions: [
      'one datacenter, whose nodes neither join nor leave',
      'the write with the latest timestamp wins',
      'no replica loses data, except in crashSafe and durable',
    ],
    limits: [
      ...(N > maxSkewedReplicas ? [`Unsynchronized clocks are checked with ${maxSkewedReplicas} replicas.`] : []),
      'A write that fails or times out is not rolled back, and may appear later.',
      'Not modelled: lightweight transactions, counters, batches, tombstones after gc_grace_seconds, and several datacenters.',
    ],
    untested: [...levels].flatMap((level) => (level.includes('_') ? [`${level} with clients in different datacenters`] : [])),
  }
}

function listFaultGuarantees(design: Quorums): readonly ProductGuarantee[] {
  const defineAvailability = (name: string, crashes: number): ProductGuarantee => ({
    name,
    sentence: `reads and writes succeed with ${plural(crashes, 'replica')} down`,
    model,
    property: 'availability',
    // A writer that reads first needs both quorums, and has fewer states than two clients.
    situations: [{ constants: { ...design, crashes, readers: 0, context: true } }],
  })
  return [
    {
      name: 'durable',
      sentence: 'acknowledged writes survive the loss of a disk',
      model,
      property: 'durability',
      situations: [{ constants: { ...design, losses: 1, readers: 0 } }],
    },
    defineAvailability('toleratesOneDown', 1),
    ...(design.N > 2 ? [defineAvailability('toleratesTwoDown', 2)] : []),
  ]
}

function listReadGuarantees(design: Quorums): readonly ProductGuarantee[] {
  const writer = { writers: 1, readers: 0, context: true }
  const cap = (count: number): number => Math.min(count, maxSkewedReplicas)
  const capped = { ...design, nodes: cap(design.nodes), N: cap(design.N), R: cap(design.R), W: cap(design.W) }
  // A skew of 2 can give a client's second write an earlier timestamp than its first. The read before its third write reveals that.
  const listSituations = (clients: Situation['constants']): readonly Situation[] => [
    { constants: { ...design, ...clients }, condition: 'with synchronized clocks' },
    { constants: { ...capped, ...writer, writes: 3, skew: 2 } },
  ]
  return [
    { name: 'freshReads', sentence: 'a read sees every acknowledged write', model, property: 'freshReads', situations: listSituations({}) },
    defineGuarantee('readYourWrites', model, listSituations({ ...writer, writes: 2 })),
    defineGuarantee('monotonicReads', model, [{ constants: { ...design, reads: 2 } }]),
    defineGuarantee('linearizable', model, listSituations({ reads: 2 })),
  ]
}

/** Returns how many of the `factor` replicas must answer at the consistency level of a setting. */
function countReplicas(settings: Settings, name: string, factor: number): number {
  const level = settings.get(name)
  const count =
    level === 'ALL' ? factor : level.endsWith('QUORUM') ? Math.floor(factor / 2) + 1 : level === 'THREE' ? 3 : level === 'TWO' ? 2 : 1
  if (count > factor) throw rejectSetting(name, `${level} always fails with replication_factor=${factor}; lower it, or add replicas`)
  return count
}

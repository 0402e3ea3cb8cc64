import { ids } from '../../../checker/index.ts'
import type { Node } from '../../../models/dynamo/node.ts'
import { valuesOf } from '../../../models/dynamo/versions.ts'
import type { FaultBudgets, ProtocolFamily } from '../family.ts'
import { createStagePolicy } from '../nearby/stage-policy.ts'
import { ample, type CheckContext } from '../simulation/preset.ts'
import { createDynamoGuide, keyOfTrace } from './guide.ts'
import { createDynamoModel } from './model.ts'
import { sortValues } from './repair.ts'
import type { DynamoConstants } from './settings.ts'

/** The constants that let timestamps tie. A store that collects tombstones rightly assumes that no later write has an older timestamp. */
const skewedClocks = { skew: 1, collections: 0 } as const

export const dynamoFamily: ProtocolFamily = {
  name: 'dynamo',
  models: ['dynamo'],
  createModel: createDynamoModel,
  simulation: {
    runs: 300,
    configuration: ['nodes', 'tokens', 'N', 'R', 'W', 'quorum', 'versions', 'stamps', 'readRepair', 'antiEntropy', 'context', 'deletes'],
    sizes: [
      { nodes: 2, N: 2, R: 2, W: 1 },
      { nodes: 3, N: 3, R: 2, W: 2 },
    ],
    drawBudgets: ({ greeting: { requests }, constants }, random, run) => ({
      writers: random.pick([1, 2]),
      writes: 3,
      readers: requests.includes('read') ? 2 : 0,
      reads: 3,
      crashes: ample,
      // Without anti-entropy, convergence is checked only in runs without drops.
      drops: random.pick([0, ample]),
      suspicions: requests.includes('suspect') && requests.includes('trust') ? 3 : 0,
      syncs: requests.includes('sync') ? 3 : 0,
      handoffs: ample,
      collections: ample,
      timers: ample,
      ...(usesClocks(constants as DynamoConstants) && run % 3 === 2 && skewedClocks),
    }),
    weights: {
      write: [3, 6],
      delete: [3],
      read: [2, 6],
      suspect: [0, 1],
      trust: [2],
      sync: [0, 1],
      handoff: [1],
      collect: [0, 2],
      timer: [0, 1],
    },
    restarts: ['restart'],
  },
  explainUntested: (_, __, constants) => explainUntestedSessions(constants as DynamoConstants),
  listFaultBudgets,
  listSparedEvents: (_, { nodes, N, quorum }) => (nodes !== N && quorum === 'strict' ? ['requests on nodes that are not replicas'] : []),
  createGuide: createDynamoGuide,
  createPolicy: (guide) => createStagePolicy(guide),
  // Only replicas are compared, because a stand-in may or may not report its hints as values.
  compare: {
    model: (state, trace) =>
      ids(Number(trace.constants['N'])).map((i) => ({
        values: sortValues(valuesOf((state[`server[${i}]`] as unknown as Node).held[keyOfTrace(trace)] ?? [])),
      })),
    real: (nodes, trace) => nodes.slice(0, Number(trace.constants['N'])).map(({ values }) => ({ values: sortValues(values as number[]) })),
  },
}

/** Returns the session guarantees that the clients have too few operations to violate, each with constants that test it. */
function explainUntestedSessions(c: DynamoConstants): Record<string, string> {
  const { versions, context, blind, deletes, writers, writes, readers, reads } = c
  // A deletion does not count, because a read cannot tell it from the initial value.
  const values = writers * writes - Number(deletes)
  // These are the most reads that one client can make after the given number of writes.
  const countWriterReads = (after: number): number => (context ? writes - Math.max(0, after - (writers - 1) * writes) : 0)
  const countReads = (after: number): number => (values < after ? 0 : Math.max(readers > 0 ? reads : 0, countWriterReads(after)))
  // Siblings show a wrong order in one read, and a register only in two.
  const seesOrder = countReads(2) >= (versions === 'lww' ? 2 : 1)
  // A sibling descends from its writer's last read, so another client can miss only what an earlier read returned.
  const canMissRead = versions === 'lww' || blind || (countWriterReads(1) > 1 && writers + readers > 1)
  const order = 'deletes=false, readers=1 and reads=2'
  return {
    ...(countReads(1) < 2 && { monotonicReads: 'it needs writes=2, readers=1 and reads=2' }),
    ...(!(context && writers > 0 && writes > 1) && { readYourWrites: 'it needs context=true and writes=2' }),
    ...(!(seesOrder && writes > 1) && { monotonicWrites: `it needs writes=2, ${order}` }),
    ...(!(seesOrder && context && canMissRead) && {
      writesFollowReads: `it needs context=true, writes=${versions === 'lww' ? 2 : 3}, ${order}`,
    }),
  }
}

/** Returns a search for each kind of fault except a crash, which the main search has. */
function listFaultBudgets({ greeting: { requests }, constants, given }: CheckContext): FaultBudgets {
  const c = constants as DynamoConstants
  // An acknowledged write survives the loss of a disk only if it is on two.
  const W = Number(given['W'] ?? Math.min(2, c.N))
  return {
    ...(usesClocks(c) && { 'clock skew': { crashes: 0, ...skewedClocks } }),
    drop: { crashes: 0, drops: 1 },
    ...(requests.includes('suspect') && requests.includes('trust') && { suspicion: { crashes: 0, suspicions: 1 } }),
    ...(requests.includes('wipe') && W >= 2 && { 'disk loss': { crashes: 0, readers: 0, W, losses: 1 } }),
  }
}

/** Whether the coordinators' clocks alone order the writes. */
function usesClocks({ versions, stamps }: DynamoConstants): boolean {
  return versions === 'lww' && stamps === 'clock'
}

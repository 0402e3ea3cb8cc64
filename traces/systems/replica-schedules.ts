/**
 * The catalogue for replica sets.
 *
 * Sources: Terry et al., Session guarantees, 1994, and the known bugs of the `replication` and `dynamo` models.
 */
import { ids } from '../../checker/index.ts'
import { uniqBy } from '../../core/collections.ts'
import type { ReplicaGuarantee, ReplicaSetSpec } from './contract.ts'
import {
  type Control,
  type KnownAnomaly,
  listValuesRead,
  notEmptyReason,
  type SystemCall,
  type SystemSchedule,
  type SystemStep,
} from './schedule.ts'

type ModelName = ReplicaSetSpec<unknown>['model']

/**
 * An anomaly, the guarantee that forbids it, and its schedules. The steps of a schedule are:
 *
 *     A write x 0    client A writes, reads or deletes x at node 0, or at the current primary if there is no number
 *     cut 01 12      leaves only the links within these groups of nodes; `cut 012` heals everything
 *     settle         lets replication run; `settle x` then reads x at every node, to see whether they agree
 *     failover 1     also `restart 1`
 *
 * `&` starts the next step at the same moment.
 */
type CatalogueEntry = readonly [name: string, violates: ReplicaGuarantee, ...schedules: string[]]

const leakReason = '"cut" did not stop the traffic: a write at node 0 reached another node, although all links of node 0 were cut'

/** The steps that write x and let it reach every node. */
const replicatedWrite = 'A write x 0, settle'

/** The anomalies that apply both with and without a primary. */
const commonAnomalies: readonly CatalogueEntry[] = [
  ['replication-lag', 'regular', 'A write x 0, A read x 1, B read x 2, A write x 0, A read x 2, B read x 0, B read x 1'],
  [
    'stale-read',
    'regular',
    'cut 01, A write x 0, B read x 2',
    `${replicatedWrite}, cut 01, A write x 0, cut 12, B read x 2, B read x 1`,
    'cut 12, A write x 0, B read x 1',
  ],
  [
    'own-write-missed',
    'read-your-writes',
    'cut 01, A write x 0, A read x 2',
    `${replicatedWrite}, A read x 2, cut 01, A write x 0, A read x 2, cut 12, A read x 2`,
    'B write y 0, settle, cut 01, A write x 0, A read y 0, A read y 2, A read x 2',
    'cut 01, A write x 0, settle, A read x 1, A read x 2',
    'cut 12, A write x 0, A read x 1',
  ],
  [
    'backward-read',
    'monotonic-reads',
    'cut 01, A write x 0, settle, B read x 1, B read x 2',
    `${replicatedWrite}, cut 01, A write x 0, B read x 0, B read y 2, B read x 2`,
    'cut 12, A write x 0, cut 01, B read x 0, cut 12, B read x 2',
  ],
  [
    'read-inversion',
    'linearizable',
    `${replicatedWrite}, cut 12, A write x 0, cut 01, B read x 0, cut 12, C read x 2`,
    'cut 01, A write x 0, B read x 1, C read x 0, D read x 2',
  ],
  [
    'writes-reordered',
    'monotonic-writes',
    'cut 01, A write x 0, cut 02, A write y 0, B read y 2, B read x 2, settle, cut 01, B read y 2, B read x 2',
  ],
  [
    'effect-before-cause',
    'writes-follow-reads',
    'cut 01, A write x 0, settle, B read x 1, cut 12, B write y 1, C read y 2, C read x 2, settle, C read y 2, C read x 2',
    'cut 01, A write x 0, B read x 0, cut 02, B write y 0, settle, C read y 2, C read x 2',
  ],
  [
    'missed-update',
    'convergence',
    `${replicatedWrite}, cut 01, A write x 0, A write x 0, A write y 0`,
    'cut 01, A write x 0, A write y 0, cut 012, A write x 0',
    'cut 01, A write x 0, settle, cut 02, settle, cut 01, A write x 0',
  ],
  ['write-race', 'convergence', 'A write x 0 &, B write x 1 &, C write x 2', 'A write x 0 &, B write x 0'],
  [
    'old-value-wins',
    'no-lost-writes',
    `${replicatedWrite}, cut 01, A write x 0, cut 12, B read x 2, settle`,
    'cut 01, A write x 0, A write x 0, settle, cut 12, B read x 2, B write x 2',
    // Versions that are compared as text go wrong between 9 and 10.
    `${'A write x 0, '.repeat(8)}settle, cut 01, A write x 0, A write x 0, A write x 0`,
  ],
  [
    'delete-undone',
    'no-lost-writes',
    `${replicatedWrite}, cut 01, A delete x 0, settle`,
    `${replicatedWrite}, cut 01, A delete x 0, settle, A write x 0`,
  ],
  [
    'lost-in-restart',
    'no-lost-writes',
    'A write x 0, restart 0, restart 1, restart 2',
    `A write x 0, ${replicatedWrite}, restart 0, A write x 0`,
  ],
]

const catalogues: Readonly<Record<ModelName, readonly CatalogueEntry[]>> = {
  replication: [
    ...commonAnomalies,
    [
      'lost-in-failover',
      'no-lost-writes',
      'cut 12, A write x 0, failover 1',
      `${replicatedWrite}, cut 12, A write x 0, failover 1, B write y`,
    ],
    ['laggard-promoted', 'no-lost-writes', 'cut 01, A write x 0, cut 12, failover 2, B write y'],
    ['split-brain', 'no-lost-writes', 'cut 12, failover 1, A write x 0, B write y', 'cut 12, failover 1, B write y, cut 02, A write x 0'],
    ['deposed-read', 'regular', `${replicatedWrite}, cut 12, failover 1, B write x, C read x 0`],
    [
      'session-forgotten',
      'read-your-writes',
      'cut 12, A write x 0, failover 1, B write y, B write y, A read x',
      `${replicatedWrite}, cut 12, failover 1, A write x, A read x 0`,
    ],
    ['read-rolled-back', 'monotonic-reads', 'cut 12, A write x 0, B read x 0, failover 1, C write y, B read x'],
    [
      'divergent-rejoin',
      'convergence',
      `${replicatedWrite}, cut 12, A write x 0, failover 1, B write y`,
      'cut 12, A write x 0, C write x 0, failover 1, B write x, cut 012, settle, B write y',
      'cut 12, A write x 0, failover 1, B write y, cut 012, settle, cut 02, failover 0, C write y',
    ],
  ],
  dynamo: [
    ...commonAnomalies,
    [
      'conflict-unresolved',
      'convergence',
      'cut 12, A write x 0, B write x 1',
      'cut 12, A write x 0 &, B write x 1',
      `${replicatedWrite}, cut 01, A write x 0, cut 12, B write x 2`,
    ],
    ['conflict-loser-returns', 'no-lost-writes', 'cut 12, A write x 0, B write x 1, cut 012, settle x, C read x 0, C delete x 0'],
  ],
}

/** The assignments of real nodes to the numbers of a schedule. Only the first two keep node 0 as the primary. */
const permutations: readonly (readonly number[])[] = [
  [0, 1, 2],
  [0, 2, 1],
  [2, 1, 0],
  [1, 2, 0],
  [1, 0, 2],
  [2, 0, 1],
]

export function listReplicaAnomalies(model: ModelName, nodes: number): readonly KnownAnomaly[] {
  const orders = model === 'dynamo' ? permutations : permutations.slice(0, 2)
  return catalogues[model].map(([name, violates, ...texts]) => {
    const schedules = orders.flatMap((order) => texts.map((text) => parseSchedule(text, nodes, order)))
    return { name, violates, schedules: uniqBy(schedules, (schedule) => JSON.stringify(schedule)) }
  })
}

export function listReplicaControls(model: ModelName, nodes: number): readonly Control[] {
  const createControl = (hook: string | null, text: string): Control => {
    const { steps } = parseSchedule(text, nodes, [0, 1, 2])
    return { hook, schedule: { steps: steps.map((step) => (step.operation === 'read' ? { ...step, predicted: 1 } : step)), nodes } }
  }
  const createProbe = (
    hook: string | null,
    text: string,
    reason: string,
    isBroken: (calls: readonly SystemCall[]) => boolean,
  ): Control => ({
    hook,
    schedule: parseSchedule(text, nodes, [0, 1, 2]),
    allowsRefusals: true,
    diagnose: (calls) => (isBroken(calls) ? reason : null),
  })
  const hasData = (calls: readonly SystemCall[]): boolean => listValuesRead(calls, 'B').length > 0
  // With a primary, reads may be forwarded. The data has crossed only if the node lacked it at first, or has become the primary.
  const leaks =
    model === 'dynamo'
      ? ['cut, A write x 0, settle, B read x 1']
      : ['cut, A write x 0, C read x 1, settle, B read x 1', 'cut 12, A write x 0, settle, failover 1, B read x']
  const hasLeaked = (calls: readonly SystemCall[]): boolean => {
    const untilHealed = calls.slice(
      0,
      calls.findIndex(({ step }) => step.operation === 'heal'),
    )
    const isSequential = untilHealed.every(({ outcome, began, ended }) => outcome.kind === 'ok' && ended === began + 1)
    return isSequential && untilHealed.at(-1)?.step.node !== 0 && hasData(calls) && listValuesRead(calls, 'C').length === 0
  }
  const roundTrip = 'A write x, settle, A read x'
  return [
    createControl(null, roundTrip),
    createProbe(null, 'B read x', notEmptyReason, hasData),
    createControl('cut', `cut, cut 012, settle, ${roundTrip}`),
    createControl('delete', `${roundTrip}, A delete x`),
    createControl('restart', `restart 1, settle, ${roundTrip}`),
    ...(model === 'replication' ? [createControl('failover', `failover 2, settle, ${roundTrip}`)] : []),
    ...leaks.map((text) => createProbe('cut', text, leakReason, hasLeaked)),
  ]
}

/**
 * Parses a schedule of the catalogue, mapping its node numbers through `order`. With two nodes, the last two numbers mean the same node,
 * and any partition separates the two. Further nodes stay with number 1.
 */
function parseSchedule(text: string, nodes: number, order: readonly number[]): SystemSchedule {
  const toNode = (digit: string): number => Math.min(order[Number(digit)] as number, nodes - 1)
  const toGroup = (digits: string): readonly number[] =>
    nodes === 2 && digits.length < 3 ? [] : [...[...digits].map(toNode), ...(digits.includes('1') ? ids(nodes).slice(3) : [])]
  let writes = 0
  const steps = text.split(', ').map((step): SystemStep => {
    const [first = '', ...rest] = step.split(' ')
    if (first === 'settle') return { operation: first, ...(rest[0] !== undefined && { key: rest[0] }) }
    if (first === 'cut') return { operation: first, groups: rest.map(toGroup) }
    if (first === 'failover' || first === 'restart') return { operation: first, node: toNode(rest[0] ?? '') }
    const [operation = '', key = '', digit, overlap] = rest
    return {
      client: first,
      operation,
      key,
      ...(digit !== undefined && { node: toNode(digit) }),
      ...(operation !== 'read' && { value: ++writes }),
      overlapsNext: overlap !== undefined,
    }
  })
  return { steps, nodes }
}

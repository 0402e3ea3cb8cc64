/** Named counterexamples of the `replication` model, for tests. */
import { check } from '../../../../checker/index.ts'
import { replication } from '../../../../models/index.ts'
import { type Replay, replay } from '../../../document/replay.ts'

const pair = { servers: 2, failoverQuorum: 1 }
const oneReader = { failover: 'none', clients: 'w rr' }

/** The constants and bugs that produce each trace. */
const traces: Readonly<Record<string, readonly [constants: Readonly<Record<string, string | number>>, ...bugs: string[]]>> = {
  'a stale read': [{ ...pair, mode: 'async', reads: 'any-replica', ...oneReader, check: 'linearizable' }],
  'reads that go backwards over two replicas': [{ mode: 'async', reads: 'replica', ...oneReader, check: 'monotonicReads' }],
  'an acknowledged write that a failover loses': [{ ...pair, mode: 'async', clients: 'w', check: 'durable' }],
  'a write whose predecessor a failover loses': [{ ...pair, mode: 'async', clients: 'ww', check: 'monotonicWrites' }],
  'two sides that accept writes': [{ ...pair, mode: 'async', failover: 'unfenced', clients: 'w w', check: 'onePrimary' }],
  'two sides that accept writes, each with a replica': [{ mode: 'semi-sync', failover: 'unfenced', clients: 'w w', check: 'onePrimary' }],
  'a read of a write that has too few acknowledgements': [{ ...pair, mode: 'wait', clients: 'w r r', check: 'linearizable' }],
  'a write with enough acknowledgements that is lost': [{ mode: 'wait', failoverQuorum: 1, clients: 'w', check: 'durable' }],
  'a wait for acknowledgements that is given up': [{}, 'semi-sync-timeout'],
  'a write that is acknowledged by its primary alone': [{}, 'acknowledged-before-replicated'],
  'a replica promoted that lags': [{}, 'promotes-the-last'],
  'a lost write that a second failover restores': [
    { mode: 'async', failoverQuorum: 1, failovers: 2, clients: 'w', check: 'noResurrection' },
  ],
  'a statement with a different result on each server': [{}, 'non-deterministic-statement'],
  'a write seen at a replica first': [{ ...pair, mode: 'sync', reads: 'any-replica', ...oneReader, check: 'monotonicReads' }],
  'a client that waits for a replica that is down': [{ ...pair, mode: 'sync', clients: 'w', check: 'available' }],
}

export function traceNamed(name: string): Replay {
  const [constants, ...bugs] = traces[name] ?? []
  const [bug] = bugs
  const ofBug = bug === undefined ? {} : replication.bugs[bug]?.constants
  const [violation] = check(replication, { constants: { ...ofBug, ...constants }, bugs }).violations
  if (violation === undefined) throw new Error(`${name}: the model does not let it happen`)
  return replay(replication, { ...violation.trace, part: violation.part })
}

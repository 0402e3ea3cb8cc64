import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { check, type Id, type Json, program, simulation } from '../../checker/index.ts'
import { referenceExplore } from '../../checker/testing/reference.ts'
import { getSearchVerdict } from '../../checker/testing/search-verdict.ts'
import { programs, type ReplicationClient } from './clients.ts'
import { candidates } from './failover.ts'
import { instances } from './instances.ts'
import { replication } from './replication.ts'
import { newServer, type ReplicationServer, storedEntries, visibleValue } from './server.ts'
import { tables } from './tables.ts'

type Constants = Readonly<Record<string, number | string>>

describe('a write', () => {
  it('is acknowledged and visible at once with asynchronous replication', () => {
    const run = scenario({ mode: 'async', clients: 'wr' })
    run.act('write', [0, 0], 1)
    expect(run.client(0).answers).toBe(1)
    expect(run.shows()).toEqual([1, null, null])
  })

  it('is visible at once but acknowledged later with WAIT', () => {
    const run = scenario({ mode: 'wait', acks: 2, clients: 'wr' })
    run.act('write', [0, 0], 1)
    expect(run.shows()).toEqual([1, null, null])
    run.act('ship', 1)
    expect(run.can('answer', [0, 0])).toBe(false)
    run.act('ship', 2)
    run.act('answer', [0, 0])
    expect(run.client(0).answers).toBe(1)
  })

  it('is invisible at a semi-synchronous primary until acknowledged, but may be visible at a replica', () => {
    const run = scenario({ mode: 'semi-sync', reads: 'any-replica', clients: 'w rr' })
    run.act('write', [0, 0], 1)
    run.act('ship', 1)
    run.act('execute', 1)
    expect(run.shows()).toEqual([null, 1, null])
    run.act('answer', [0, 0])
    expect(run.shows()).toEqual([1, 1, null])
  })

  it('is acknowledged by a synchronous primary once all replicas have executed it, not when they have received it', () => {
    const run = scenario({ mode: 'sync', reads: 'any-replica', clients: 'w rr' })
    run.act('write', [0, 0], 1)
    for (const replica of [1, 2]) run.act('ship', replica)
    expect(run.can('answer', [0, 0])).toBe(false)
    for (const replica of [1, 2]) run.act('execute', replica)
    expect(run.can('answer', [0, 0])).toBe(true)
  })

  it('is indeterminate if its primary is fenced before the acknowledgement', () => {
    const run = scenario({ mode: 'semi-sync', clients: 'w rr' })
    run.act('write', [0, 0], 1)
    run.act('fence', 0)
    expect(run.client(0)).toMatchObject({ answers: 1, waitsAt: null })
    expect(run.can('write', [1, 0])).toBe(false)
  })
})

describe('a session', () => {
  it('with a token waits for a replica that lags', () => {
    const run = scenario({ mode: 'async', reads: 'session-token', failover: 'none', clients: 'wr' })
    run.act('write', [0, 0], 1)
    expect([0, 1, 2].filter((server) => run.can('read', [server, 0]))).toEqual([0])
    run.act('ship', 1)
    expect(run.can('read', [1, 0])).toBe(false)
    run.act('execute', 1)
    expect(run.can('read', [1, 0])).toBe(true)
  })

  it('with a token for a write lost in a failover waits forever, without a deadlock being reported', () => {
    const run = scenario({ mode: 'async', reads: 'session-token', clients: 'wr' })
    run.act('write', [0, 0], 1)
    run.act('fence', 0)
    run.act('promote', 1)
    for (const server of [0, 2]) run.act('follow', server)
    expect(run.enabled()).toEqual([])
    expect(run.findings()).toEqual([])
  })

  it('that is sticky reads at the server to which it has written', () => {
    const run = scenario({ mode: 'async', reads: 'sticky', failover: 'none', clients: 'wr' })
    run.act('write', [0, 0], 1)
    expect([0, 1, 2].filter((server) => run.can('read', [server, 0]))).toEqual([0])
  })
})

describe('a failover', () => {
  it('without fencing leaves the old primary running until it follows the new one and truncates its log', () => {
    const run = scenario({ mode: 'async', failover: 'unfenced', clients: 'w w' })
    run.act('write', [0, 0], 1)
    run.act('promote', 1)
    run.act('write', [1, 1], 2)
    expect(run.logs()).toEqual([[1], [2], []])
    run.act('follow', 0)
    expect(run.logs()).toEqual([[], [2], []])
    run.act('ship', 0)
    expect(run.logs()).toEqual([[2], [2], []])
  })

  it('promotes the most advanced replica, which executes its relay log', () => {
    const run = scenario({ mode: 'semi-sync', reads: 'any-replica', clients: 'w rr' })
    run.act('write', [0, 0], 1)
    run.act('ship', 2)
    run.act('fence', 0)
    expect(run.can('promote', 1)).toBe(false)
    run.act('promote', 2)
    expect(run.shows()).toEqual([null, null, 1])
  })

  it('lets a replica that has missed it acknowledge writes of the old primary', () => {
    const run = scenario({ mode: 'semi-sync', failover: 'unfenced', clients: 'w w' })
    run.act('promote', 1)
    run.act('write', [0, 0], 1)
    run.act('ship', 2)
    expect(run.can('answer', [0, 0])).toBe(true)
    run.act('follow', 2)
    expect(run.can('answer', [0, 0])).toBe(false)
  })

  it('may promote exactly the replicas that are most advanced in some large enough set', () => {
    const server = fc.record({ epochs: fc.array(fc.nat(1), { maxLength: 3 }), isUp: fc.boolean() }).map(
      ({ epochs, isUp }): ReplicationServer => ({
        ...newServer(1),
        isUp,
        log: epochs.sort().map((epoch, i) => ({ id: i, value: i, epoch })),
      }),
    )
    fc.assert(
      fc.property(fc.array(server, { minLength: 1, maxLength: 4 }), fc.integer({ min: 1, max: 4 }), (replicas, quorum) => {
        const servers = [newServer(0), ...replicas]
        expect(candidates(servers, quorum, () => false)).toEqual(candidatesByDefinition(servers, quorum))
      }),
    )
  })
})

describe('the shortest counterexample', () => {
  it.each<[title: string, constants: Constants, bugs: string[], steps: string[]]>([
    ['a lost write', { mode: 'async', clients: 'w', check: 'durable' }, [], ['write 0', 'fence 0', 'promote 1']],
    [
      'a stale read',
      { mode: 'async', reads: 'any-replica', failover: 'none', clients: 'wr', check: 'readYourWrites' },
      [],
      ['write 0', 'read 1'],
    ],
    [
      'non-monotonic reads across the primary and a replica',
      { mode: 'async', reads: 'any-replica', failover: 'none', clients: 'w rr', check: 'monotonicReads' },
      [],
      ['write 0', 'read 0', 'read 1'],
    ],
    [
      'non-monotonic reads across two replicas',
      { mode: 'async', reads: 'replica', failover: 'none', clients: 'w rr', check: 'monotonicReads' },
      [],
      ['write 0', 'ship 1', 'execute 1', 'read 1', 'read 2'],
    ],
    [
      'a client that waits for a replica that is down',
      { mode: 'sync', clients: 'w', check: 'available' },
      [],
      ['fence 0', 'promote 1', 'write 1'],
    ],
    [
      'a split brain',
      { mode: 'async', failover: 'unfenced', clients: 'w w', check: 'onePrimary' },
      [],
      ['promote 1', 'write 0', 'write 1'],
    ],
    ['a resurrected write', {}, ['rejoin-without-truncating'], ['write 0', 'fence 0', 'promote 1', 'follow 0', 'fence 1', 'promote 0']],
    [
      'a read of a write that is pending in WAIT and then lost in a failover',
      { mode: 'wait', check: 'monotonicReads' },
      [],
      ['write 0', 'read 0', 'fence 0', 'promote 1', 'read 1'],
    ],
  ])('is %s', (_, constants, bugs, steps) => {
    const [violation] = check(replication, { constants, bugs }).violations
    expect(violation?.trace.steps.map(({ action, args }) => `${action} ${[args[0]].flat().at(0)}`)).toEqual(steps)
  })
})

describe('the table of guarantees', () => {
  const { rows, columns, expect: expected } = tables['guarantees'] as (typeof tables)[string]
  const names = Object.keys(columns)
  const cells = Object.entries(rows).map(([row, { constants = {} }]) => ({
    ...(constants as { mode: string; reads: string; failover: string }),
    holds: (column: string) => expected[row]?.[names.indexOf(column)] === 'holds',
  }))
  const sessions = names.slice(1, 5)

  it('has all session guarantees hold with session tokens', () => {
    const rowsWithTokens = cells.filter(({ reads }) => reads === 'session-token')
    expect(rowsWithTokens.every(({ holds }) => sessions.every(holds))).toBe(true)
  })

  it('has linearizability only for reads at the primary, with no failover or a fenced and lossless one', () => {
    for (const { mode, reads, failover, holds } of cells) {
      const isSafe = failover === 'none' || (failover === 'fenced' && ['semi-sync', 'sync'].includes(mode))
      expect(holds('linearizable')).toBe(reads === 'primary' && isSafe)
    }
  })

  it('has durability only without failover, with sync mode, or with acknowledgements and fencing', () => {
    for (const { mode, failover, holds } of cells) {
      expect(holds('durable')).toBe(failover === 'none' || mode === 'sync' || (mode !== 'async' && failover === 'fenced'))
      expect(holds('one primary')).toBe(failover !== 'unfenced' || mode === 'sync')
      expect(holds('convergence')).toBe(true)
    }
  })

  it('has no availability after a failover for sticky sessions, tokens of lost writes and sync mode', () => {
    for (const { mode, reads, failover, holds } of cells) {
      if (failover === 'none') expect(holds('available')).toBe(true)
      if (failover === 'fenced' && (mode === 'sync' || reads === 'sticky')) expect(holds('available')).toBe(false)
      if (reads === 'session-token' && !holds('durable')) expect(holds('available')).toBe(false)
      if (mode !== 'sync' && (reads === 'primary' || reads === 'any-replica')) expect(holds('available')).toBe(true)
    }
  })

  it('has all session guarantees hold in every linearizable row', () => {
    for (const { holds } of cells.filter((row) => row.holds('linearizable'))) expect(sessions.every(holds)).toBe(true)
  })

  it.each(['read your writes', 'monotonic reads'])('matches the checker in the column %s', (column) => {
    const { property, variants = [] } = columns[column] as (typeof columns)[string]
    const results = Object.values(rows).map(({ constants }) =>
      check(replication, { constants: { ...constants, ...variants[0]?.constants }, properties: [property] }),
    )
    expect(results.map((result) => getSearchVerdict(result) === 'holds')).toEqual(cells.map(({ holds }) => holds(column)))
  })
})

describe('liveness', () => {
  const constants = { clients: 'w w', check: 'convergence' }
  const results = (property: string, options: Readonly<Record<string, unknown>>) =>
    check(replication, { constants, properties: [property], ...options }).verdict

  it.each(['comeToAgree', 'failoverEnds'])('%s holds under fairness, but not without it', (property) => {
    expect(results(property, {})).toBe('holds')
    expect(results(property, { fairness: false })).toBe('violated')
  })

  it.each([
    ['rejoin-without-truncating', { ...constants, mode: 'async' }],
    ['positions-are-counts', { ...constants, mode: 'async' }],
    ['non-deterministic-statement', { ...constants, shipping: 'statement' }],
    ['applied-out-of-order', { ...constants, reads: 'any-replica' }],
  ])('servers fail to converge with the bug %s', (bug, constants) => {
    expect(results('comeToAgree', { bugs: [bug], constants })).toBe('violated')
  })
})

describe('the declared instance sizes', () => {
  const small = instances.filter(({ distinct = Number.POSITIVE_INFINITY }) => distinct < 500)

  it.each(small.map((instance) => [JSON.stringify(instance.constants ?? {}), instance]))(
    'match the reference explorer: %s',
    (_, instance) => {
      const { constants = {}, bugs = [], distinct, generated, depth } = instance as (typeof small)[number]
      expect(referenceExplore(program(replication, { constants, bugs }))).toMatchObject({ distinct, generated, depth })
    },
  )
})

it('numbers the writes of all programs', () => {
  expect(programs('w rw')).toEqual([
    [{ f: 'write', id: 1 }],
    [
      { f: 'read', id: 0 },
      { f: 'write', id: 2 },
    ],
  ])
})

/** A replica may be promoted iff it is in a set of replicas that are up, large enough, none of which is more advanced. */
function candidatesByDefinition(servers: readonly ReplicationServer[], quorum: number): number[] {
  const rank = ({ log }: ReplicationServer): number => (log.at(-1)?.epoch ?? -1) * 10 + log.length
  const up = [...servers.keys()].filter((i) => servers[i]?.role === 'replica' && servers[i]?.isUp)
  const sets = Array.from({ length: 2 ** up.length }, (_, mask) => up.filter((_, bit) => (mask >> bit) & 1))
  const heard = sets.filter(({ length }) => length >= quorum)
  const isBest = (i: number, set: readonly number[]) =>
    set.every((j) => rank(servers[j] as ReplicationServer) <= rank(servers[i] as ReplicationServer))
  return up.filter((i) => heard.some((set) => set.includes(i) && isBest(i, set)))
}

/** Returns a driver that runs the model step by step. If an action has several choices, it takes the first. */
function scenario(constants: Constants) {
  const model = simulation(program(replication, { constants }))
  let [now = []] = model.initialStates()
  const slot = <T>(name: string): T => model.record(now)[name] as T
  const servers = (): ReplicationServer[] => [0, 1, 2].map((i) => slot<ReplicationServer>(`server[${i}]`))
  const options = (action: string, each: Json) =>
    model.transitions(now).filter((step) => step.action === action && JSON.stringify(step.args[0]) === JSON.stringify(each))
  return {
    act: (action: string, each: Json, id?: number): void => {
      const [taken] = options(action, each)
      if (taken === undefined) throw new Error(`${action} of ${JSON.stringify(each)} is not enabled`)
      if (id !== undefined) expect(taken.args[1]).toMatchObject({ id })
      now = taken.after
    },
    can: (action: string, each: Json): boolean => options(action, each).length > 0,
    enabled: () => model.transitions(now).map(({ action, args }) => ({ action, args })),
    findings: () => model.checkState(now).filter(({ kind }) => kind !== 'sometimes'),
    client: (i: Id): ReplicationClient => slot(`client[${i}]`),
    shows: () => servers().map(visibleValue),
    logs: () => servers().map((server) => storedEntries(server).map(({ id }) => id)),
  }
}

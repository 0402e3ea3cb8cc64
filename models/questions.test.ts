import { describe, expect, it } from 'vitest'
import { check, checkTable, type Model, type ProgramOptions, program } from '../checker/index.ts'
import { chubby, dynamo, raft, raftLeadership, replication, transactions } from './index.ts'

const protocols = [raft, dynamo, transactions, replication, chubby]
const derivedBy = (model: Model, options: ProgramOptions) =>
  Object.assign({}, ...program(model, options).selection.derived.map(({ constants }) => constants))

describe.each(protocols)('$name', (model) => {
  it('includes a fault in its default check, which has no gap', () => {
    expect(program(model)).toMatchObject({ scope: expect.not.stringContaining('no faults'), selection: { gaps: [] } })
  })

  it('has every property that it offers, without an obstacle, and keeps the constants when all are set', () => {
    for (const name of [...program(model).properties.keys(), ...Object.keys(model.spec.questions?.enablers ?? {})]) {
      const { constants, properties, selection } = program(model, { properties: [name] })
      expect([[...properties.keys()], selection.gaps], name).toEqual([[name], []])
      expect(program(model, { constants, properties: [name] }).selection, name).toMatchObject({
        values: constants,
        derived: [],
        gaps: [],
      })
    }
  })

  it('keeps the constants of each bug', () => {
    for (const [bug, { violates = '' }] of Object.entries(model.bugs))
      expect(derivedBy(model, { bugs: [bug], properties: [violates] }), bug).toEqual({})
  })
})

it.each([
  [dynamo, {}, { check: 'freshness', crashes: 1 }],
  [dynamo, { constants: { drops: 1 } }, { check: 'freshness' }],
  [dynamo, { constants: { reads: 2 } }, {}],
  [dynamo, { constants: { readRepair: 'sync' } }, { reads: 2 }],
  [chubby, {}, { failovers: 1 }],
  [chubby, { constants: { deaths: 1 } }, {}],
  [dynamo, { constants: { N: 5, R: 3, W: 3 }, properties: ['freshReads'] }, { check: 'freshness', nodes: 5 }],
  [dynamo, { constants: { quorum: 'sloppy', partitions: 1 }, properties: ['freshReads'] }, { check: 'freshness', nodes: 4 }],
  [dynamo, { constants: { quorum: 'sloppy', W: 3 }, properties: ['freshReads'] }, { check: 'freshness', nodes: 4, crashes: 2 }],
  [dynamo, { constants: { versions: 'vector' } }, { check: 'durability', readers: 0, writers: 2 }],
  [dynamo, { preset: 'thorough', properties: ['readYourWrites'] }, { check: 'sessions', readers: 0, context: true, writes: 2 }],
  [replication, { constants: { servers: 2 } }, { failoverQuorum: 1 }],
  [replication, { bugs: ['sticky-rerouted'], properties: ['monotonicReads'] }, { check: 'monotonicReads', clients: 'w rr' }],
  [chubby, { constants: { driftEvery: 4, assumedDriftEvery: 5 } }, { lease: 4, clients: 1 }],
  [raft, { constants: { servers: 5 }, properties: ['electionSafety'] }, { maxLog: 0, maxTerm: 1, inFlight: 8 }],
])('derives the constants of question %#', (model, options, derived) => {
  expect(derivedBy(model, options)).toEqual(derived)
})

it.each([
  [
    dynamo,
    { constants: { versions: 'vector' }, properties: ['linearizable'] },
    'does not exist with versions=vector; check it with versions=lww',
  ],
  [replication, { properties: ['durable', 'onePrimary'] }, 'onePrimary does not exist with check=durable; check it with check=onePrimary'],
  [chubby, { constants: { outage: 4, deaths: 1 }, properties: ['survival'] }, 'does not exist with deaths=1; check it with deaths=0'],
  [raft, { constants: { down: 1 } }, 'try counterpoint check raft-leadership --set servers=3 --set down=1'],
  [replication, { properties: ['readYourWrite'] }, 'did you mean "readYourWrites"'],
  [transactions, { properties: ['serializable'] }, 'set check=serializable'],
])('explains why property %# cannot be checked', (model, options, message) => {
  expect(() => program(model, options)).toThrow(message)
})

it.each([0, 1, 2])('loses a write under last-writer-wins with skew=%i', (skew) => {
  expect(check(dynamo, { constants: { versions: 'lww', skew }, properties: ['durability'] }).verdict).toBe('violated')
})

it('is inconclusive if reads with a sloppy quorum are fresh for lack of nodes', () => {
  const constants = { quorum: 'sloppy', N: 2, R: 2, W: 2, partitions: 1 }
  const { verdict, gaps } = check(dynamo, { constants, properties: ['freshReads'] })
  expect([verdict, gaps.map((gap) => gap.options?.constants)]).toMatchObject(['inconclusive', [{ nodes: 4 }]])
  expect(check(dynamo, { constants: { ...constants, nodes: 4 }, properties: ['freshReads'] }).verdict).toBe('violated')
})

it('is inconclusive if one workload cannot test all the named properties', () => {
  const { verdict, gaps } = check(transactions, {
    constants: { control: 'snapshot-first-updater-wins' },
    properties: ['P4', 'A5B'],
  })
  expect([verdict, gaps[0]?.cause]).toEqual(['inconclusive', expect.stringContaining('proves little with workload=lost-update')])
  expect(gaps[0]?.options?.constants).toEqual({ workload: 'write-skew' })
})

it.each([
  [{ N: 1 }, [{ N: 2 }]],
  [{ N: 2, crashes: 2 }, [{ N: 3 }]],
  [{ N: 2 }, []],
  [{ N: 1, quorum: 'sloppy' }, []],
])('reports a gap in the availability of %j only if every coordinator can crash', (constants, remedies) => {
  const { verdict, gaps } = check(dynamo, { constants: { ...constants, R: 1, W: 1 }, properties: ['availability'] })
  expect([verdict, gaps.map((gap) => gap.options?.constants)]).toEqual([remedies.length > 0 ? 'inconclusive' : 'holds', remedies])
})

it.each([
  [{ mode: 'async' }, 'readYourWrites', 'inconclusive'],
  [{ mode: 'wait' }, 'monotonicReads', 'inconclusive'],
  [{ mode: 'wait', clients: 'wr rr' }, 'readYourWrites', 'holds'],
  [{ mode: 'async', failover: 'none' }, 'readYourWrites', 'holds'],
  [{ mode: 'async', clients: 'wr' }, 'convergence', 'holds'],
])('reports a gap for session tokens with %j only if %s depends on an endless wait', (constants, property, verdict) => {
  expect(check(replication, { constants: { ...constants, reads: 'session-token' }, properties: [property] }).verdict).toBe(verdict)
})

it.each([
  [dynamo, { constants: { quorum: 'sloppy', crashes: 0 } }],
  [dynamo, { constants: { writers: 0 }, properties: ['availability'] }],
  [dynamo, { constants: { check: 'sessions', context: false } }],
  [chubby, { constants: { outage: 2, failovers: 0 } }],
  [raftLeadership, { constants: { down: 1, isTimely: false } }],
  [transactions, { constants: { workload: 'w[a] c | w[b] c' }, properties: ['serialOutcome'] }],
])('takes the constants of question %# as its scope, because the check can still fail', (model, options) => {
  expect(program(model, options).selection.gaps).toEqual([])
})

it('does not claim that a pass also holds with a bound at which it would have a gap', () => {
  const constants = { nodes: 2, N: 2, R: 1, W: 1, readers: 0 }
  const { probes } = check(dynamo, { constants, properties: ['availability'], probeBounds: true })
  expect(probes).toContainEqual({ raised: { constant: 'crashes', value: 2 }, isComplete: false })
  expect(probes).toContainEqual({ raised: { constant: 'drops', value: 1 }, isComplete: true })
})

it('reports the derived constants of a cell, and no gap for a row that rules a violation out', () => {
  const columns = { durable: { property: 'durable' } }
  const table = { about: '', rows: { none: { constants: { failover: 'none' } } }, columns, expect: { none: ['holds'] } }
  const { cells, gaps } = checkTable({ ...replication, tables: { table } }, 'table')
  expect([cells[0]?.checks[0]?.constants, gaps]).toEqual([{ failover: 'none', check: 'durable', clients: 'w w' }, []])
})

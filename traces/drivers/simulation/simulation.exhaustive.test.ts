import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { checkCluster } from '../../../api/cluster.ts'
import { check, type Trace } from '../../../checker/index.ts'
import { effort } from '../../../core/testing/effort.ts'
import { raft } from '../../../models/index.ts'
import { checkDriver } from '../check-driver.ts'
import type { DriverNode } from '../driver-host.ts'
import { withDriverProcess } from '../driver-process.ts'
import { replayOnDriver } from '../replay-driver.ts'
import { DriverSession } from '../session.ts'
import type { FamilySimulationOptions } from './simulate-family.ts'

const pathOf = (path: string) => fileURLToPath(new URL(path, import.meta.url))
const raftNode = (bug = '') => `'${process.execPath}' '${pathOf('../../../examples/drivers/raft/driver.mjs')}' ${bug}`
const example = (name: string, bug = '') => `python3 -B '${pathOf(`../../../examples/drivers/${name}/driver.py`)}' ${bug}`
const simulate = (model: string, driver: string, options: FamilySimulationOptions = {}) =>
  withDriverProcess({ driver }, (process) => new DriverSession(process, model).simulate({ minimize: false, ...options }))

describe('the simulation of a protocol family', () => {
  it.each([
    ['commits-alone', /leaderCompleteness|stateMachineSafety|committedStays/],
    ['never-wins', /recovers/],
    ['ignores-empty-follower', /recovers/],
    ['campaign-without-snapshot-term', /recovers/],
    ['snapshot-clears-vote', /voteStays/],
    ['follower-reads-locally', /linearizable/],
    ['commit-before-check', /commitWithinLog/],
  ])('finds the Raft bug %s', async (bug, property) => {
    expect((await simulate('raft', raftNode(bug))).trace?.property).toMatch(property)
  })

  it('finds a forwarded read that is answered too early with its swarm walks, and passes the fix', async () => {
    const driver = `'${process.execPath}' '${pathOf('../raft/testing/forwarding-driver.mjs')}'`
    // Without time for simulated runs, only the walks can find anything.
    const options = { timeMs: 0, swarmMs: Number.POSITIVE_INFINITY, constants: { servers: 3 }, properties: ['linearizable'] }
    const { trace } = await simulate('raft', `${driver} reads-early`, { ...options, walks: 1500 })
    expect(trace).toMatchObject({ property: 'linearizable' })
    expect(await simulate('raft', driver, { ...options, walks: 90 })).toMatchObject({ trace: null, swarm: { walks: 30 } })
  })

  it('finds the violation that a skipped property would hide', async () => {
    const driver = raftNode('always-truncates')
    expect((await simulate('raft', driver)).trace?.property).toBe('recovers')
    expect((await simulate('raft', driver, { skipProperties: ['recovers'] })).trace?.property).toMatch(/committedStays|leaderCompleteness/)
  })

  it.each([
    ['dynamo', 'dynamo', 'buffered-writes'],
    ['chubby', 'chubby', 'lease-from-receipt'],
    ['chubby-cache', 'chubby', 'invalidation-not-awaited'],
    ['chubby-cell', 'chubby', 'lease-not-checked'],
  ])('tells the example of %s from one with a bug', async (model, name, bug) => {
    expect((await simulate(model, example(name, bug))).trace).not.toBeNull()
    expect((await simulate(model, example(name), { walks: effort(60) })).trace).toBeNull()
  })
})

describe('checkDriver without budgets', () => {
  it('says what a pass has tested', async () => {
    const { verdict, properties, driver, untested } = await checkDriver('raft', {
      failOnWarning: true,
      driver: raftNode(),
      constants: { servers: 2 },
      walks: 30,
    })
    expect([verdict, properties['recovers']?.verdict, properties['linearizable']?.verdict]).toEqual(['holds', 'holds', 'holds'])
    expect(driver.searches).toMatchObject(['restart', 'duplicate', 'request to a follower'].map((fault) => ({ fault, isExhaustive: true })))
    expect(driver.simulation?.calls['write']?.ok).toBeGreaterThan(30)
    expect(untested.join()).toMatch(/No violation in 30 simulated runs.*a sample.*crash \d+/)
  })

  it('returns a short trace that fails again, and not after the fix', async () => {
    const driver = raftNode('ignores-empty-follower')
    const trace = (await checkDriver('raft', { driver, constants: { servers: 2 } })).violations[0]?.trace as Trace
    expect(trace.steps.length).toBeLessThan(20)
    expect(await replayOnDriver(trace, { driver })).toMatchObject({ property: 'recovers', foundBy: 'trace' })
    expect(await replayOnDriver(trace, { driver: raftNode() })).toMatchObject({ verdict: 'prevented' })
  })

  it('is inconclusive if it is interrupted', async () => {
    const result = await checkDriver('raft', { driver: raftNode(), signal: AbortSignal.abort() })
    expect(result).toMatchObject({ verdict: 'inconclusive', limit: 'interrupted', reason: null })
  })
})

it('does not pass a bounded search in which no leader is elected', async () => {
  const result = await checkDriver('raft', { driver: raftNode('never-wins'), constants: { elections: 1 } })
  expect(result).toMatchObject({ verdict: 'inconclusive', reason: expect.stringContaining('untested-property:electionSafety') })
})

it('simulates if the runs near a trace find nothing', async () => {
  const guide = check(raft, { bugs: ['vote-not-persisted'] }).violations[0]?.trace as Trace
  expect(await replayOnDriver(guide, { driver: raftNode('never-wins') })).toMatchObject({ property: 'recovers', foundBy: 'simulation' })
})

it("checks a driver with the user's calls and properties", async () => {
  const checkNodes = (bug?: string) =>
    checkCluster({
      driver: { command: raftNode(bug), timers: { election: [100, 300], heartbeat: 100, compact: 100_000 } },
      calls: {
        write: (node, value) => (node.state.role === 'leader' ? node.request('write', value) : Promise.reject(new Error('not the leader'))),
      },
      always: {
        replicated: (nodes: DriverNode[]) =>
          nodes.length < 3 || nodes.every(({ state }) => nodes.filter((other) => other.state.log.length >= state.committed).length >= 2),
      },
      ...{ runs: 10, durationMs: 500, settleMs: 100, quiet: true },
    })
  expect(await checkNodes()).toMatchObject({ runs: 10, untested: [], warnings: [] })
  await expect(checkNodes('commits-alone')).rejects.toThrow(/^replicated is violated.*It takes 1 call and 0 faults.*committed: 0 → 1/s)
})

it("shows a driver's stderr at its step", async () => {
  const driver = `echo '{"driver":1,"name":"counter","network":"fifo"}'
    while read -r input; do
      case $input in *start*) n=0;; *) n=$((n + 1)); echo "tick $n" >&2;; esac
      echo '{"timers":["tick"],"state":{"n":'$n'}}'
    done`
  const failure = checkCluster({ driver, nodes: 1, faults: [], always: { small: ([node]) => node?.state.n < 2 } })
  await expect(failure).rejects.toThrow(/^[^"]*0 → 1, console: \+ "tick 1"[^"]*1 → 2, console: \+ "tick 2"[^"]*$/)
})

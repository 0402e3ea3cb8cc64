import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { check, type Model, type Trace } from '../../../checker/index.ts'
import { memoize } from '../../../core/collections.ts'
import { raft, raftClients, raftLeadership, raftMembership, raftSnapshots } from '../../../models/index.ts'
import { checkDriver } from '../check-driver.ts'
import { replayOnDriver } from '../replay-driver.ts'
import { caseSeeds, type ExampleDriver } from '../testing/driver-case.ts'
import { etcdRaft, libraft, plantedEtcdRaft, pySyncObj } from './testing/example-drivers.ts'
import { cases, etcdOptions, maxCaseStates } from './testing/known-bugs.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-raft-drivers-'))
afterAll(() => rmSync(folder, { recursive: true }))

const models = [raft, raftClients, raftLeadership, raftMembership, raftSnapshots]
const allBugs = models.flatMap(({ bugs }) => Object.keys(bugs))

const traceOf = memoize((bug: string): Trace => {
  const model = models.find(({ bugs }) => bug in bugs) as Model
  return check(model, { bugs: [bug] }).violations[0]?.trace as Trace
})

/** Declares the tests of a driver, starting with its known bugs. `command` builds the driver when a test first needs it. */
function describeDriver(title: string, driver: ExampleDriver, declare: (command: (...switches: string[]) => string) => void): void {
  const missing = driver.missing()
  const command = (...switches: string[]): string => [driver.build(folder), ...switches].join(' ')
  describe.skipIf(missing !== null)(`${title}${missing === null ? '' : ` (skipped: ${missing})`}`, () => {
    for (const { bug, switches, maxStates = maxCaseStates, expect: expected } of cases.filter((one) => one.driver === driver))
      it.each(caseSeeds)(`reproduces ${bug} near its trace with seed %i`, async (seed) => {
        const { verdict, property } = await replayOnDriver(traceOf(bug), { driver: command(...switches), maxStates, seed })
        // A case may record a weaker property, beyond which some seeds reach that of the trace.
        expect(verdict).toBe('reproduced')
        expect([expected, { violates: traceOf(bug).property }]).toContainEqual({ violates: property })
      })
    declare(command)
  })
}

it('has a case for every known bug of the Raft models', () => {
  expect(new Set(cases.map(({ bug }) => bug))).toEqual(new Set(allBugs))
})

describeDriver('PySyncObj', pySyncObj, (command) => {
  const pair = { servers: 2, elections: 2, heartbeats: 4, writes: 2, restarts: 0, drops: 1 }

  it.each([
    ['electionSafety', {}, /both lead term 1/],
    ['commitGrows', pair, /commit index of a follower .* falls/],
    ['nextBeyondMatch', pair, /has next\[0\] = \d and match\[0\] = \d/],
    ['matchGrows', { ...pair, elections: 1, heartbeats: 6 }, /match\[0\] .* falls/],
    ['commitsOwnTerm', pair, /leader of term 2 .* which is of term 1/],
  ])('violates %s', async (property, constants, message) => {
    const { violations } = await checkDriver('raft', { driver: command(), constants, properties: [property] })
    expect(violations[0]?.message).toMatch(message)
  })
})

describeDriver('libraft', libraft, (command) => {
  it('commits an entry of an earlier term', async () => {
    const constants = { servers: 2, elections: 3, heartbeats: 1, writes: 1, restarts: 0 }
    const { violations } = await checkDriver('raft', { driver: command(), constants })
    expect(violations).toMatchObject([{ property: 'commitsOwnTerm' }])
  })

  it('violates nothing in one term, although a restart loses its commit index and its pending writes', async () => {
    const constants = { isElected: true, elections: 0, writes: 1, restarts: 1 }
    expect(await checkDriver('raft', { driver: command('--slow-disk'), constants })).toMatchObject({ verdict: 'holds' })
  })

  it('differs from a trace at the restart that keeps its vote, although its terms start at 1', async () => {
    // Runs near the trace also meet the library's known bug, which commits entries of earlier terms.
    const options = { driver: command(), maxStates: maxCaseStates, properties: ['electionSafety'] }
    const { verdict, divergence, reason } = await replayOnDriver(traceOf('vote-not-persisted'), options)
    expect(verdict, reason).toBe('prevented')
    expect(divergence).toMatchObject({ step: 4, differences: [{ path: 'node[1].vote', before: null, after: 0 }] })
  })
})

describeDriver("etcd's Raft library", etcdRaft, (command) => {
  it('panics if a write is applied in a joint configuration', async () => {
    const { violations } = await checkDriver('raft-membership', { driver: command(), strategy: 'bfs' })
    expect(violations).toMatchObject([{ property: 'noFailure', message: "can't leave a non-joint config" }])
  })

  it.each([[[]], [['-pre-vote', '-check-quorum']]])('completes a leadership transfer with the options %j', async (options) => {
    const constants = { servers: 2, writes: 1 }
    const { properties, verdict } = await checkDriver('raft-leadership', { driver: command(...options), constants })
    expect([verdict, properties['transferCompletes']?.verdict]).toEqual(['holds', 'holds'])
  })

  it.each(allBugs)('violates nothing near the trace of %s', async (bug) => {
    const driver = command(...(etcdOptions[bug] ?? []))
    expect(await replayOnDriver(traceOf(bug), { driver, runs: 50 })).toMatchObject({ property: null })
  })
})

describeDriver("etcd's Raft library with planted bugs", plantedEtcdRaft, (command) => {
  it.each([
    ['vote-not-persisted', ['-bug=vote-not-persisted', '-pre-vote'], 'electionSafety'],
    ['vote-without-log-check', ['-bug=vote-for-shorter-log'], 'leaderCompleteness'],
  ])('departs from the trace of %s to show the bug of %j', async (bug, switches, property) => {
    expect(await replayOnDriver(traceOf(bug), { driver: command(...switches) })).toMatchObject({ property, foundBy: 'trace' })
  })

  it('shows a forgotten vote with the default constants', async () => {
    const { violations } = await checkDriver('raft', { driver: command('-bug=vote-not-persisted'), strategy: 'bfs' })
    expect(violations).toMatchObject([{ property: 'electionSafety' }])
  })
})

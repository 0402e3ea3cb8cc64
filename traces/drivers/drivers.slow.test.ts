import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { check, type Trace } from '../../checker/index.ts'
import { hasProcessList, processesOf } from '../../cli/testing/processes.ts'
import { raft } from '../../models/index.ts'
import type { TraceDocument } from '../document/format.ts'
import { checkDriver } from './check-driver.ts'
import { replayOnDriver } from './replay-driver.ts'
import { electionDriver } from './testing/election-command.ts'
// @ts-expect-error The reference is plain JavaScript, like the driver whose node it imports.
import { countStates } from './testing/election-reference.mjs'

const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-drivers-'))
afterAll(() => rmSync(cwd, { recursive: true }))

const small = { servers: 2, elections: 2, restarts: 0 }
const forgottenVote = check(raft, { bugs: ['vote-not-persisted'] }).violations[0]?.trace as Trace

describe('checkDriver', () => {
  it.each([small, { servers: 3, elections: 1, restarts: 0 }])(
    'explores as many states as a brute-force search with %j',
    async (constants) => {
      const result = await checkDriver('raft', { driver: electionDriver(), constants })
      expect([result.verdict, result.distinct]).toEqual(['holds', countStates(constants)])
    },
  )

  it('states its bounds, and that it trusts keys only if they merged states', async () => {
    const keyed = await checkDriver('raft', { driver: electionDriver(), constants: small })
    const keyless = await checkDriver('raft', { driver: electionDriver('no-key'), constants: small })
    expect(keyed.untested.join('\n')).toMatch(/bounds: servers=2.*elections=2[\s\S]*trusts the driver's state keys/)
    expect([keyless.verdict, keyless.driver.trustsKeys]).toEqual(['holds', false])
    expect(keyless.distinct).toBeGreaterThan(keyed.distinct)
  })

  it('explores the same states if the driver skips its replies during a restore', async () => {
    const constants = { ...small, elections: 3 }
    const quiet = await checkDriver('raft', { driver: electionDriver('quiet', 'no-key'), constants })
    const full = await checkDriver('raft', { driver: electionDriver('no-key'), constants })
    expect(quiet.driver.calls).toBeGreaterThan(200)
    expect([quiet.verdict, quiet.distinct]).toEqual(['holds', full.distinct])
  })

  it('does not claim a property whose fields the driver omits', async () => {
    const all = await checkDriver('raft', { driver: electionDriver(), constants: small })
    expect([all.verdict, all.unchecked]).toEqual(['holds', ['matchGrows', 'nextBeyondMatch', 'preVoteKeepsTerms']])
    expect(all.properties['linearizable']).toMatchObject({ verdict: 'inconclusive', message: 'not tested: no read was answered' })
    expect(all.warnings.join()).not.toContain('misspelt')
    const only = await checkDriver('raft', { driver: electionDriver(), constants: small, properties: ['matchGrows'] })
    expect(only.verdict).toBe('inconclusive')
  })

  it('is inconclusive if the driver never reports a message', async () => {
    const result = await checkDriver('raft', { driver: electionDriver('omits-sent'), constants: small })
    expect([result.verdict, result.properties['electionSafety']?.verdict]).toEqual(['inconclusive', 'inconclusive'])
    expect(result.reason).toContain('exchanged no message')
  })

  it('is inconclusive at a limit', async () => {
    expect(await checkDriver('raft', { driver: electionDriver(), maxStates: 20 })).toMatchObject({
      verdict: 'inconclusive',
      limit: 'states',
    })
  })

  it.each(['fifo', 'crlf', 'shuffles'])('accepts a driver with the variation %s', async (variation) => {
    const result = await checkDriver('raft', { driver: electionDriver(variation), constants: { servers: 3, elections: 1 } })
    expect(result.verdict).toBe('holds')
  })

  it("finds a planted bug, and records each node's inputs but not the command", async () => {
    const constants = { servers: 3, elections: 2, restarts: 1 }
    const [violation] = (await checkDriver('raft', { driver: electionDriver('forgets-vote'), constants })).violations
    expect(violation?.message).toMatch(/both le[a]?d term 1/)
    const trace = violation?.trace as TraceDocument
    expect(trace.driver?.inputs.flat()).toHaveLength(3 + 7)
    expect(JSON.stringify(trace)).not.toContain('election-driver')
  })

  it('reports a panic as a violation', async () => {
    const { violations } = await checkDriver('raft', { driver: electionDriver('panics'), constants: small })
    expect(violations).toMatchObject([{ property: 'noFailure', message: 'index out of range' }])
  })

  it.each([
    ['crashes', /^the process exited with status 7: assertion failed: term > 0$/],
    ['is-killed', /was killed by SIGKILL|exited with status 137/],
  ])('reports a violation if the process %s at the same input every time', async (fault, message) => {
    const { violations } = await checkDriver('raft', { driver: electionDriver(fault), constants: small })
    expect(violations).toMatchObject([{ property: 'noFailure', message: expect.stringMatching(message) }])
  })

  it.each([
    ['the end of its input', []],
    ['SIGTERM', ['ignores-end']],
  ])('lets a driver clean up at %s', async (_, switches) => {
    const folder = mkdtempSync(join(cwd, 'exit-'))
    await checkDriver('raft', { driver: electionDriver('says-goodbye', ...switches), cwd: folder, maxStates: 1 })
    expect(existsSync(join(folder, 'goodbye'))).toBe(true)
  })

  it('rejects a model without a protocol family', async () => {
    await expect(checkDriver('paxos', { driver: electionDriver() })).rejects.toThrow(/node drivers support the models raft, .* not paxos/)
  })
})

describe('replayOnDriver', () => {
  it.each([[[]], [['fifo']], [['no-key']]])("reproduces a model's counterexample on a driver with the switches %j", async (switches) => {
    const result = await replayOnDriver(forgottenVote, { driver: electionDriver('forgets-vote', ...switches) })
    expect(result).toMatchObject({ verdict: 'reproduced', property: 'electionSafety' })
  })

  it("reports that a correct driver prevents a model's counterexample", async () => {
    const { verdict, reason } = await replayOnDriver(forgottenVote, { driver: electionDriver(), maxStates: 100_000 })
    expect(verdict).toBe('prevented')
    expect(reason).toMatch(/^prevented: no violation in 300 runs near the trace, of which \d+ reached its decisive step/)
  })

  it.each([
    [{ maxStates: 5 }, 'the limit on states was reached'],
    [{ constants: { restarts: 0 } }, 'the trace needs restarts=1'],
    [{ maxStates: 100_000, skipProperties: ['electionSafety'] }, 'electionSafety, which the trace violates, was not checked'],
  ])('is inconclusive if the options %j hide the bug', async (options, obstacle) => {
    const result = await replayOnDriver(forgottenVote, { driver: electionDriver('forgets-vote'), ...options })
    expect(result).toMatchObject({ verdict: 'not-reproduced', reason: expect.stringContaining(obstacle) })
  })

  it.each([[[]], [['fifo']]])('is inconclusive if nodes with the switches %j never reach the decisive step', async (switches) => {
    const driver = electionDriver('node-2-waits', ...switches)
    expect(await replayOnDriver(forgottenVote, { driver, runs: 20 })).toMatchObject({
      verdict: 'not-reproduced',
      gaps: [{ name: 'event-not-reached', isAccepted: false }],
      limit: null,
    })
    expect((await replayOnDriver(forgottenVote, { driver, runs: 20, accept: ['event-not-reached'] })).verdict).toBe('prevented')
  })

  it("tells another violation from the trace's", async () => {
    expect(await replayOnDriver(forgottenVote, { driver: electionDriver('panics') })).toMatchObject({
      verdict: 'reproduced',
      otherProperty: 'noFailure',
      reason: expect.stringMatching(/^found another violation/),
    })
    expect(await replayOnDriver(forgottenVote, { driver: electionDriver('forgets-vote') })).not.toHaveProperty('otherProperty')
  })

  it('is inconclusive if the nodes do nothing', async () => {
    const greeting = JSON.stringify({ driver: 2, name: 'idle', network: 'unordered' })
    const reply = JSON.stringify({ state: { role: 'follower', term: 0, log: [], committed: 0 }, timers: ['election'] })
    const driver = `echo '${greeting}'; while read line; do echo '${reply}'; done`
    const { trace } = await replayOnDriver(forgottenVote, { driver: electionDriver('forgets-vote') })
    expect((await replayOnDriver(trace as TraceDocument, { driver })).reason).toMatch(/inconclusive: step \d could not be run/)
    expect((await replayOnDriver(forgottenVote, { driver, maxStates: 1000 })).reason).toMatch(/inconclusive: no message was delivered/)
  })

  it('does not take a renamed message for a fix', async () => {
    const driver = electionDriver('forgets-vote')
    const { trace } = await replayOnDriver(forgottenVote, { driver })
    const renamed = JSON.parse(JSON.stringify(trace).replaceAll('requestVoteResult', 'ballot'))
    expect(await replayOnDriver(renamed, { driver })).toMatchObject({ verdict: 'reproduced', property: 'electionSafety' })
  })

  it('names the first step at which a repaired driver differs from a saved trace', async () => {
    const { trace } = await replayOnDriver(forgottenVote, { driver: electionDriver('forgets-vote') })
    const { verdict, divergence } = await replayOnDriver(trace as TraceDocument, { driver: electionDriver() })
    expect(verdict).toBe('prevented')
    expect(trace?.steps[(divergence?.step ?? 0) - 1]?.action).toBe('restart')
    expect(divergence?.differences).toEqual([{ path: 'node[1].vote', before: null, after: 0 }])
  })

  it('repeats a saved trace after the encoding of messages has changed', async () => {
    const { trace } = await replayOnDriver(forgottenVote, { driver: electionDriver('forgets-vote') })
    const again = await replayOnDriver(trace as TraceDocument, { driver: electionDriver('forgets-vote', 'new-encoding') })
    expect(again).toMatchObject({ verdict: 'reproduced', divergence: null })
  })
})

describe('a faulty driver', () => {
  const failureOf = async (driver: string, options = {}) => {
    const error = await checkDriver('raft', { driver, cwd, constants: small, ...options }).catch((thrown) => thrown)
    expect(error).toMatchObject({ code: 'bad-driver' })
    return error.message
  }

  it.each([
    ['exits', /exited with status 0/],
    ['crashes-once', /exited with status 7/],
    ['invalid-json', /not JSON.*\n[\s\S]*← {"state": {oops}/],
    ['logs-before', /not JSON; .*logs to stderr[\s\S]*← INFO got a message/],
    ['logs-after', /not JSON[\s\S]*← INFO handled a message/],
    ['logs-json', /invalid reply: state|answers no input/],
    ['replies-twice', /answers no input/],
    ['misspells-sent', /invalid reply: .*"send"/],
    ['omits-term', /invalid raft state: state\.term/],
    ['unknown-node', /sent a message to node 9; number the nodes from 0 to 1/],
    ['unknown-answer', /answered request 42, which is not pending/],
    ['huge-integer', /integer beyond 2\^53/],
    ['random', /is not deterministic.*reply\.state\.noise was/],
  ])('that %s gets an error with the exchange and its stderr', async (fault, expected) => {
    const message = await failureOf(electionDriver(fault))
    expect(message).toMatch(expected)
    expect(message).toMatch(/→ {"do":"receive"[\s\S]*stderr:\n {2}election driver started/)
  })

  it.each([
    ['hangs', 'did not reply within 3 s'],
    ['omits-newline', 'did not finish its line within 3 s'],
  ])('that %s times out', async (fault, expected) => {
    expect(await failureOf(electionDriver(fault), { driverTimeoutMs: 3000 })).toContain(expected)
  })

  it('with an incomplete key gets an error with both histories', async () => {
    const message = await failureOf(electionDriver('incomplete-key'), { constants: { servers: 4, elections: 1 } })
    expect(message).toMatch(/has an incomplete key[\s\S]*first history:[\s\S]*second history:/)
  })

  it('cannot report a counterexample that a fresh process does not repeat', async () => {
    const replayed = replayOnDriver(forgottenVote, { driver: electionDriver('forgets-vote', 'reports-pid') })
    await expect(replayed).rejects.toThrow(/did not repeat a counterexample in a fresh process: after step 2.*\.pid is/)
  })

  it.each([
    ['./no-such-driver', /exited with status 127; check the command[\s\S]*not found/],
    [electionDriver('version-3'), /invalid first line: driver: expected 1 or 2/],
    ['yes', /not JSON/],
    ["yes | tr -d '\\n'", /a line of more than 16 MiB/],
  ])('is rejected at the start: %s', async (driver, expected) => {
    expect(await failureOf(driver)).toMatch(expected)
  })

  it.skipIf(!hasProcessList)('leaves no process behind, including its own children', async () => {
    await failureOf(electionDriver('spawns-child', 'exits'))
    await checkDriver('raft', { driver: electionDriver('spawns-child'), cwd, constants: small })
    await expect.poll(() => processesOf(cwd)).toEqual([])
  })
})

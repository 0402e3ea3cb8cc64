import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { cell, check, choose, defineModel, ids, type Model, type Trace } from '../../../checker/index.ts'
import { hasProcessList, processesOf } from '../../../cli/testing/processes.ts'
import { fuzzDriver, replayOnImplementation } from './run-implementation.ts'
import { scriptDriver } from './testing/script-driver.ts'

const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-implementation-'))
afterAll(() => rmSync(cwd, { recursive: true }))

/** A payment is requested, retried and charged. A correct service charges once. */
const payments: Model = defineModel({
  name: 'payments',
  about: 'A client retries a payment',
  constants: { limit: 1 },
  bugs: { 'charges-twice': 'a retry is charged again' },
  state: () => ({ requests: cell(0), charged: cell(0), calls: cell(0) }),
  actions: (on, _, bug) => ({
    request: on.action({
      when: (s) => s.requests === 0,
      then: (s) => {
        s.requests = 1
      },
    }),
    charge: on.action({
      when: (s) => s.requests === 1,
      then: (s) => {
        s.requests = 0
        s.calls++
        s.charged = bug('charges-twice') ? s.charged + 1 : 1
      },
    }),
  }),
  properties: (on, c) => ({ chargedOnce: on.always('the payment is charged once', (s) => s.charged <= c.limit) }),
})

const withoutRequest = { actions: { request: null } }
const service = (charge: string, state = '{ charged: s.charged }'): string =>
  scriptDriver(`(input) => { if (input.do === 'step') { s.calls++; ${charge} } return { state: ${state} } }`, withoutRequest)
const correct = service('s.charged = 1')
const buggy = service('s.charged++')
const fuzzPayments = (driver: string, options = {}) => fuzzDriver(payments, { driver, cwd, runs: 2, steps: 6, ...options })

describe('fuzzDriver', () => {
  it('names the variables that it did not compare', async () => {
    expect(await fuzzPayments(correct)).toMatchObject({
      verdict: 'conforms',
      variables: { compared: ['charged'], notCompared: ['requests', 'calls'] },
      untested: [expect.stringContaining('does not report: requests, calls')],
      warnings: [],
    })
  })

  it('reports the step, the path and the steps without a call when the state differs', async () => {
    const { verdict, reason, divergence } = await fuzzPayments(buggy)
    expect([verdict, divergence?.trace.real.at]).toEqual(['diverged', 4])
    expect(reason).toBe('script: charge(): charged is 2, but the model predicts 1; 2 of 4 steps were mapped to no call')
  })

  it('diverges at step 0 if the initial state differs', async () => {
    const { verdict, divergence } = await fuzzPayments(scriptDriver('() => ({ state: { charged: 7 } })'))
    expect([verdict, divergence?.trace.real.at, divergence?.trace.steps]).toEqual(['diverged', 0, []])
  })

  it('diverges if a step without a call changes a reported variable', async () => {
    expect((await fuzzPayments(service('', 's'))).reason).toContain('request(): requests is 0, but the model predicts 1; 1 of 1 step was')
  })

  it('counts a refusal as prevented, and an exception as a divergence', async () => {
    const second = (reply: string) => service(`if (s.charged === 1) return ${reply}; s.charged = 1`)
    expect(await fuzzPayments(second("{ refused: 'busy' }"))).toMatchObject({ verdict: 'inconclusive', prevented: { 'error refused': 2 } })
    expect(await fuzzPayments(second("{ failed: 'KeyError' }"))).toMatchObject({
      verdict: 'diverged',
      reason: expect.stringContaining('KeyError'),
    })
  })

  it.each([
    ['at once', {}],
    ['after steps without a call', withoutRequest],
  ])('is inconclusive if every call is refused %s', async (_, greeting) => {
    const driver = scriptDriver("(input) => input.do === 'start' ? { state: { charged: 0 } } : { refused: 'down' }", greeting)
    expect((await fuzzPayments(driver)).verdict).toBe('inconclusive')
  })
})

describe('an implementation that chooses the outcome', () => {
  const dice: Model = defineModel({
    name: 'dice',
    about: 'A roll shows a face, or the die falls off the table',
    constants: { others: 0 },
    state: () => ({ face: cell(0), rolls: cell(0) }),
    boundary: (s) => s.face !== 4,
    actions: (on, c) => ({
      roll: on.action({
        then: (s) => {
          s.face = choose([1, 2, 3, 4])
          s.rolls++
        },
      }),
      fall: on.action({
        then: (s) => {
          s.face = -1
          s.rolls++
        },
      }),
      wait: on.action({ each: ids(c.others), then: () => {} }),
    }),
    properties: (on) => ({ neverOne: on.always('the face is not 1', (s) => s.face !== 1) }),
  })
  const die = (face: string): string =>
    scriptDriver(`(input) => { if (input.action === 'roll') { s.rolls++; s.face = ${face} } return { state: s } }`, {
      actions: { roll: { args: [] }, fall: { of: 'roll' } },
    })

  it.each([
    ['a value of choose', '2'],
    ['another action', '-1'],
    ['an outcome outside the boundary', '4'],
  ])('conforms if it picks %s', async (_, face) => {
    const result = await fuzzDriver(dice, { driver: die(face), runs: 3, steps: 6 })
    expect([result.verdict, result.runs.conforming, result.branches > 0]).toEqual(['conforms', 3, true])
  })

  it('diverges if it picks an outcome that the model lacks, even if the model has over 1,000 other steps', async () => {
    const result = await fuzzDriver(dice, { driver: die('5'), constants: { others: 1001 }, runs: 1, steps: 2, seed: 2 })
    expect(result).toMatchObject({ verdict: 'diverged', runs: { notComparable: 0 } })
  })

  it('makes the replay of a counterexample inconclusive if its outcome avoids the violation', async () => {
    const trace = check(dice).violations[0]?.trace as Trace
    expect((await replayOnImplementation(dice, trace, { driver: die('1') })).verdict).toBe('reproduced')
    expect((await replayOnImplementation(dice, trace, { driver: die('2') })).verdict).toBe('inconclusive')
  })
})

describe('replayOnImplementation', () => {
  const withBug = check(payments, { bugs: ['charges-twice'] }).violations[0]?.trace as Trace
  const withoutBug = check(payments, { constants: { limit: 0 } }).violations[0]?.trace as Trace
  const onlyCalls = service('s.charged++', '{ calls: s.calls }')

  it.each([
    ['reproduced', withBug, buggy, 'chargedOnce is violated'],
    ['prevented', withBug, correct, 'charge(): charged is 1, but the model predicts 2; 2 of 4 steps were mapped to no call'],
    ['inconclusive', withBug, service('s.charged = 9'), 'charged is 9'],
    ['inconclusive', withBug, onlyCalls, 'the observations would be the same without charges-twice'],
    ['reproduced', withoutBug, correct, 'chargedOnce is violated'],
    ['inconclusive', withoutBug, onlyCalls, 'depends on variables that were not compared; report charged'],
  ])('reports %s (case %#)', async (verdict, trace, driver, reason) => {
    expect(await replayOnImplementation(payments, trace, { driver })).toMatchObject({ verdict, reason: expect.stringContaining(reason) })
  })

  it('throws instead of reporting a verdict if the driver exits', async () => {
    await expect(replayOnImplementation(payments, withBug, { driver: service('process.exit(7)') })).rejects.toMatchObject({
      code: 'bad-driver',
    })
  })
})

describe('a faulty implementation driver', () => {
  const greeting = (fields: object): string => scriptDriver('() => ({ state: s })', fields)

  it.each([
    ['reports no variable', service('', '{}'), /reported no variable.*at least one of requests, charged, calls/],
    ['reports an unknown variable', service('', '{ charge: 0 }'), /"charge", which is not a variable.*did you mean "charged"/],
    ['drops a variable', service('', 's.calls ? {} : { charged: 0 }'), /omitted the variable "charged"/],
    ['adds a variable', service('', 's.calls ? s : { charged: 0 }'), /reported "requests", which its first reply lacks/],
    ['misspells a field', scriptDriver('() => ({ stat: s })'), /invalid reply: .*"stat"/],
    ['sends an empty reply', scriptDriver('() => ({})'), /exactly one of/],
    ['fails to start', scriptDriver("() => ({ failed: 'no database' })"), /could not start the system: no database/],
    [
      'logs to stdout',
      service("console.log('charging')"),
      /not JSON[\s\S]*→ {"do":"step","action":"charge"[\s\S]*stderr:\n {2}script started/,
    ],
    ['exits', service('process.exit(7)'), /exited with status 7/],
    ['has another version', greeting({ implementation: 2 }), /invalid first line: implementation: expected 1/],
    ['maps an unknown action', greeting({ actions: { requests: null } }), /"requests" in its first line.*did you mean "request"/],
    ['maps every action to no call', greeting({ actions: { request: null, charge: null } }), /nothing can be tested/],
    ['selects a missing argument', greeting({ actions: { charge: { args: [0] } } }), /argument 0 of charge\(\), which has 0 arguments/],
  ])('that %s gets an error', async (_, driver, message) => {
    await expect(fuzzPayments(driver)).rejects.toMatchObject({ code: 'bad-driver', message: expect.stringMatching(message) })
  })

  it.skipIf(!hasProcessList)('leaves no process behind when it hangs', async () => {
    const hangs = service('Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)')
    await expect(fuzzPayments(`sleep 600 & ${hangs}`, { driverTimeoutMs: 3000 })).rejects.toThrow('did not reply within 3 s')
    await expect.poll(() => processesOf(cwd)).toEqual([])
  })
})

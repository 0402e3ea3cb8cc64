import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { check, type Model } from '../../index.ts'
import { compileDefinition } from '../../testing/live-walks.ts'
import { Simulator } from '../simulate.ts'

/** A lock that two processes take and release forever. */
const defineLock = (fair: string): Model =>
  compileDefinition(`state: () => ({ holder: null }),
    actions: (on) => ({
      take: on.action({ each: ids(2), fair: '${fair}', when: (s) => s.holder === null, then: (s, i) => { s.holder = i } }),
      release: on.action({ fair: 'weak', then: (s) => { s.holder = null } }),
    }),
    properties: (on) => ({ p: on.alwaysEventually('', (s) => s.holder === 1) })`)

/** Four nodes send heartbeats without waiting for an answer, while a request is sent once or repeatedly. */
const defineRequest = (retries: boolean, options = '', members = ''): Model =>
  compileDefinition(`state: () => ({ isSent: false, isDone: false, net: network({ nodes: 5, drops: 1, ${options} }) }), ${members}
    actions: (on) => ({
      beat: on.action({ each: ids(4), fair: 'weak', then: (s, i) => s.net.send(i, 4, 'ping') }),
      ask: on.action({ fair: 'weak', when: (s) => ${retries} || !s.isSent, then: (s) => { s.isSent = true; s.net.send(0, 4, 'request') } }),
      receive: on.receive('net', { fair: 'each', then: (s, to, m, from) => { s.isDone ||= m === 'request'; if (m === 'ping') s.net.send(to, from, 'pong') } }),
    }),
    properties: (on) => ({ p: on.leadsTo('', (s) => s.isSent, (s) => s.isDone), q: on.step('', (a, b) => b.isDone || !a.isDone) })`)

/** A task of three steps, and a timeout that restarts it. */
const defineTimeouts = (count: number): Model =>
  compileDefinition(`state: () => ({ step: 0, left: ${count} }),
    actions: (on) => ({
      work: on.action({ fair: 'strong', when: (s) => s.step < 3, then: (s) => { s.step++ } }),
      timeout: on.action({ when: (s) => s.step < 3 && s.left !== 0, then: (s) => { s.step = 0; if (s.left > 0) s.left-- } }),
    }),
    properties: (on) => ({ p: on.eventually('', (s) => s.step === 3) })`)

/** Twelve workers choose among no jobs, while a lamp blinks. */
const defineWorkers = (goal: string): Model =>
  compileDefinition(`state: () => ({ jobs: [], isOn: false }),
    actions: (on) => ({
      blink: on.action({ fair: 'weak', then: (s) => { s.isOn = !s.isOn } }),
      take: on.action({ each: ids(12), fair: 'weak', then: (s) => { choose(s.jobs) } }),
    }),
    properties: (on) => ({ p: on.${goal}('', (s) => s.isOn) })`)

const boundary = 'boundary: (s) => s.net.size <= 3,'
const options = { strategy: 'swarm', walks: 200, maxDepth: 100, checkPurity: false } as const

describe.each([
  ['starvation under weak fairness', defineLock('weak'), defineLock('strong')],
  ['a lost request among heartbeats', defineRequest(false), defineRequest(true)],
  ['a lost request in FIFO channels', defineRequest(false, "order: 'fifo'"), defineRequest(true, "order: 'fifo'")],
  ['a lost request within a boundary', defineRequest(false, '', boundary), defineRequest(true, '', boundary)],
  ['many effects that choose from an empty list', defineWorkers('stabilizes'), defineWorkers('alwaysEventually')],
  ['a livelock of timeouts that are not fair', defineTimeouts(-1), defineTimeouts(3)],
])('the fair phase, given %s,', (_, faulty, fixed) => {
  it.each([1, 2, 3])('finds the loop with seed %i', (seed) => {
    const trace = check(faulty, { ...options, seed }).violations[0]?.trace
    expect(trace).toMatchObject({ property: 'p', strategy: 'swarm' })
    expect(trace?.loop).toBeLessThan(trace?.steps.length as number)
  })

  it('suspects no walk of the fixed model, and stays within maxDepth', () => {
    const confirm = vi.spyOn(Simulator.prototype, 'confirm')
    onTestFinished(() => confirm.mockRestore())
    const { verdict, depth } = check(fixed, options)
    expect([verdict, confirm.mock.calls.length]).toEqual(['inconclusive', 0])
    expect(depth).toBeLessThanOrEqual(options.maxDepth + 1)
  })
})

it.each([1, 2, 3])('the fair phase finds a livelock that needs five processes to move in step, with seed %i', (seed) => {
  // Each philosopher takes the left fork, and puts it back if the right one is taken.
  const model = compileDefinition(`state: () => ({ at: ids(5).map(() => 'thinking') }),
    actions: (on) => ({
      step: on.action({ each: ids(5), fair: 'weak', then: ({ at }, i) => {
        if (at[i] === 'thinking') at[i] = at[(i + 4) % 5] === 'eating' ? 'thinking' : 'holding'
        else if (at[i] === 'holding') at[i] = at[(i + 1) % 5] === 'thinking' ? 'eating' : 'yielding'
        else at[i] = 'thinking'
      } }),
    }),
    properties: (on) => ({ p: on.alwaysEventually('', (s) => s.at.includes('eating')) })`)
  expect(check(model, { ...options, seed }).violations).toMatchObject([{ property: 'p' }])
})

it.each(['always((s) => s.n < 120)', "step('', (before, after) => before.n + after.n !== 239)"])('the fair phase checks %s', (property) => {
  const model = compileDefinition(`state: () => ({ n: 0 }), actions: (on) => ({ up: on.action({ fair: 'weak', then: (s) => { s.n++ } }) }),
    properties: (on) => ({ live: on.eventually('', () => false), safe: on.${property} })`)
  // Half of the walks themselves end after 100 steps.
  for (let seed = 1; seed <= 6; seed++)
    expect(check(model, { ...options, seed, walks: 1, maxDepth: 200 }).violations).toMatchObject([{ property: 'safe', depth: 121 }])
})

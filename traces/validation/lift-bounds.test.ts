import { expect, it } from 'vitest'
import { defineModel, ids } from '../../checker/index.ts'
import { raft } from '../../models/index.ts'
import type { LogEvent } from './log.ts'
import { showValidation } from './show-validation.ts'
import { validate } from './validate.ts'

const timeout = { action: 'timeout', args: [0] }

it('raises only the bound that the log exceeds, unless the user has set it', () => {
  const log = Array<LogEvent>(10).fill(timeout)
  const found = validate(raft, log)
  expect([found.verdict, found.lifted]).toEqual(['explained', { maxTerm: 18 }])
  expect(showValidation(found)).toContain('raised to maxTerm=18')
  expect(validate(raft, log, { constants: { maxTerm: 2 } })).toMatchObject({ verdict: 'impossible', explained: 2, lifted: {} })
})

it('adds the faults and the servers that the log names', () => {
  const found = validate(raft, [timeout, { action: 'drop' }, { action: 'timeout', args: [4] }])
  expect([found.verdict, found.lifted]).toEqual(['explained', { drops: 1, servers: 5 }])
})

it('does not explain a leader without votes by adding servers that vote in hidden steps', () => {
  const state = { 'server[0].role.is': 'leader', 'server[1].votedFor': null, 'server[2].votedFor': null }
  const options = { hidden: ['receive'] }
  expect(validate(raft, [timeout, { state }], { ...options, constants: { servers: 5 } }).verdict).toBe('explained')
  expect(validate(raft, [timeout, { state }], options)).toMatchObject({
    verdict: 'impossible',
    untested: [expect.stringContaining('servers')],
  })
})

const clock = defineModel({
  name: 'clock',
  about: 'A clock that ticks, and clients that ring it once each',
  constants: { ticks: { default: 2, isBound: true }, clients: { default: 1, isBound: true } },
  state: () => ({ now: 0, rung: [] as number[] }),
  actions: (on, c) => ({
    tick: on.action({ when: (s) => s.now < c.ticks, then: (s) => void s.now++ }),
    ring: on.action({ each: ids(c.clients), when: (s, id) => !s.rung.includes(id), then: (s, id) => void s.rung.push(id) }),
  }),
  properties: () => ({}),
})

it('adds clients for logged steps that do not name theirs', () => {
  expect(validate(clock, [{ action: 'ring' }, { action: 'ring' }])).toMatchObject({ verdict: 'explained', lifted: { clients: 3 } })
})

it('raises a bound repeatedly for hidden steps', () => {
  expect(validate(clock, [{ state: { now: 1200 } }], { hidden: ['tick'] }).verdict).toBe('explained')
})

it('is inconclusive if larger bounds allow ever more hidden steps', { tags: 'slow' }, () => {
  const found = validate(clock, [{ state: { now: -1 } }], { hidden: ['tick'] })
  expect(found).toMatchObject({ verdict: 'inconclusive', limit: 'bounds', lifted: {} })
  expect(showValidation(found)).toContain('--set')
})

it('compiles the last event of a log equally often, however many times a bound is raised', () => {
  const countReads = (ticks: number): number => {
    let reads = 0
    const last = Object.defineProperty({}, 'action', { enumerable: true, get: () => ++reads && 'ring' })
    expect(validate(clock, [...Array<LogEvent>(ticks).fill({ action: 'tick' }), last]).verdict).toBe('explained')
    return reads
  }
  expect(countReads(150)).toBe(countReads(15))
})

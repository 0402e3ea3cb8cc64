import { describe, expect, it } from 'vitest'
import { type CheckOptions, check, defineModel, ids, type Model } from './index.ts'

const findLowest = (model: Model, options: CheckOptions = {}) => check(model, { probeBounds: true, ...options }).lowestBounds

/** Two clients that both read before either writes lose an update. Only the last `late` clients read, and `quorum` of them must write. */
const counter = defineModel({
  name: 'counter',
  about: '',
  constants: { clients: 4, late: 99, quorum: 2, timeout: 5, rounds: { default: 3, isBound: true }, polls: { default: 900, isBound: true } },
  bugs: { blind: 'A write does not compare' },
  state: (c) => ({ total: 0, writes: 0, polls: 0, read: ids(c.clients).map((): number | null => null) }),
  actions: (on, c, bug) => ({
    read: on.action({
      each: ids(c.clients).filter((i) => i >= c.clients - c.late),
      when: (s, i) => s.read[i] === null && s.writes < c.rounds,
      then(s, i) {
        s.read[i] = s.total
      },
    }),
    write: on.action({
      each: ids(c.clients),
      when: (s, i) => s.read[i] !== null && s.writes < c.rounds,
      then(s, i) {
        if (bug('blind') || s.read[i] === s.total) [s.total, s.writes] = [(s.read[i] as number) + 1, s.writes + 1]
        s.read[i] = null
      },
    }),
    poll: on.action({
      when: (s) => s.polls < Math.min(c.polls, c.timeout),
      then(s) {
        s.polls++
      },
    }),
  }),
  properties: (on, c) => ({ isCounted: on.always((s) => s.writes < c.quorum || s.total === s.writes) }),
})

/** A client sends until it is answered or its attempts are spent. With the bug, it stops after one loss. */
const retry = defineModel({
  name: 'retry',
  about: '',
  constants: { attempts: { default: 5, isBound: true }, losses: { default: 3, isBound: true } },
  bugs: { givesUp: 'A loss ends the retries' },
  state: () => ({ sent: 0, lost: 0, isInFlight: false, isDone: false }),
  actions: (on, c, bug) => ({
    send: on.action({
      fair: 'weak',
      when: (s) => !s.isDone && !s.isInFlight && s.sent < c.attempts && !(bug('givesUp') && s.lost > 0),
      then(s) {
        s.sent++
        s.isInFlight = true
      },
    }),
    lose: on.action({
      when: (s) => s.isInFlight && s.lost < c.losses,
      then(s) {
        s.lost++
        s.isInFlight = false
      },
    }),
    answer: on.action({
      fair: 'weak',
      when: (s) => s.isInFlight,
      then(s) {
        s.isInFlight = false
        s.isDone = true
      },
    }),
  }),
  properties: (on) => ({ isAnswered: on.eventually('the client is answered', (s) => s.isDone) }),
})

describe('lowestBounds', () => {
  it('lowers the bounds and the number of nodes, and leaves the quorum and the timeout', () => {
    const lowered = { clients: 2, rounds: 2, polls: 0 }
    expect(findLowest(counter, { bugs: ['blind'] })).toEqual({ property: 'isCounted', lowered, constants: lowered })
  })

  it.each<[string, CheckOptions]>([
    ['a breadth-first search', {}],
    ['a walk', { strategy: 'swarm' }],
    ['a trace that names the last nodes', { constants: { late: 2, clients: 6 } }],
  ])('names constants that have the bug, prove the fix, and lose the bug if one is lower, after %s', (_, options) => {
    const { constants = {}, lowered = {} } = findLowest(counter, { bugs: ['blind'], ...options }) ?? {}
    const decide = (changes: object, bugs: 'blind'[]) => check(counter as Model, { constants: { ...constants, ...changes }, bugs }).verdict
    expect(Object.keys(lowered).sort()).toEqual(['clients', 'polls', 'rounds'])
    expect(decide({}, ['blind'])).toBe('violated')
    expect(decide({}, [])).toBe('holds')
    for (const name of ['clients', 'rounds']) expect(decide({ [name]: (lowered[name] as number) - 1 }, ['blind'])).not.toBe('violated')
  })

  it('keeps the constants that the user has set among those to check the fix with', () => {
    expect(findLowest(counter, { bugs: ['blind'], constants: { timeout: 2 } })?.constants).toMatchObject({ timeout: 2, clients: 2 })
  })

  it.each<[string, CheckOptions]>([
    ['nothing can be lowered', { constants: { clients: 2, rounds: 2, polls: 0 } }],
    ['probes are off', { probeBounds: false }],
  ])('is absent if %s', (_, options) => {
    expect(findLowest(counter, { bugs: ['blind'], ...options })).toBeUndefined()
  })

  it('lowers the bounds of a liveness violation, but not so far that the fix runs out of attempts', () => {
    const { constants = {} } = findLowest(retry, { bugs: ['givesUp'] }) ?? {}
    expect(constants).toEqual({ attempts: 2, losses: 1 })
    expect(check(retry as Model, { constants }).verdict).toBe('holds')
  })

  it('leaves a stall the bounds that its fix may need, if its bug has no switch', () => {
    const { actions } = retry.spec
    const unswitched = defineModel({
      ...retry.spec,
      bugs: {},
      actions: (on: never, c: never) => actions(on, c, () => true),
    } as never) as Model
    expect(findLowest(unswitched)?.constants).toEqual({ attempts: 5, losses: 1 })
  })

  it('keeps a second node if the counterexample has a crash', () => {
    const store = defineModel({
      name: 'store',
      about: '',
      constants: { replicas: 4 },
      state: (c) => ({ isAcknowledged: false, has: ids(c.replicas).map(() => false) }),
      actions: (on, c) => ({
        write: on.action({
          when: (s) => !s.isAcknowledged,
          then(s) {
            s.isAcknowledged = s.has[0] = true
          },
        }),
        crash: on.action({
          each: ids(c.replicas),
          then(s, i) {
            s.has[i] = false
          },
        }),
      }),
      properties: (on) => ({ isDurable: on.always((s) => !s.isAcknowledged || s.has.includes(true)) }),
    })
    expect(findLowest(store)?.lowered).toEqual({ replicas: 2 })
  })

  it('is absent for a known bug that consists of its constants', () => {
    const { actions } = counter.spec
    const bugs = { hasty: { about: '', constants: { quorum: 1 } } }
    const model = defineModel({
      ...counter.spec,
      bugs,
      actions: (on: never, c: { quorum: number }) => actions(on, c as never, () => c.quorum === 1),
    } as never) as Model
    expect(check(model, { bugs: ['hasty'], probeBounds: true })).toMatchObject({ verdict: 'violated' })
    expect(findLowest(model, { bugs: ['hasty'] })).toBeUndefined()
  })

  it('does not depend on the size of another constant', () => {
    expect(findLowest(counter, { bugs: ['blind'], constants: { timeout: 2 ** 40 } })?.lowered).toEqual({ clients: 2, rounds: 2, polls: 0 })
  })

  it('leaves no gap for an action that only the lowered bounds keep from running', () => {
    const model = defineModel({
      name: 'stairs',
      about: '',
      constants: { steps: { default: 9, isBound: true } },
      state: () => ({ at: 0, isRested: false }),
      actions: (on, c) => ({
        climb: on.action({
          when: (s) => s.at < c.steps,
          then(s) {
            s.at++
          },
        }),
        rest: on.action({
          when: (s) => s.at === 6,
          then(s) {
            s.isRested = true
          },
        }),
      }),
      properties: (on) => ({ isEarned: on.always((s) => !s.isRested || s.at >= 6) }),
    })
    expect(check(model, { constants: { steps: 2 } })).toMatchObject({ verdict: 'holds', gaps: [] })
  })

  it('stops at a value that the model rejects', () => {
    const { state } = counter.spec
    const picky = defineModel({
      ...counter.spec,
      state: (c: { polls: number }, bug: never) => {
        if (c.polls < 7) throw new Error('too few polls')
        return state(c as never, bug)
      },
    } as never) as Model
    expect(findLowest(picky, { bugs: ['blind'] })?.lowered).toMatchObject({ polls: 7 })
  })
})

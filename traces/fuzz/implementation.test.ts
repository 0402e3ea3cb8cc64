import { describe, expect, it, onTestFinished } from 'vitest'
import {
  bag,
  cell,
  cells,
  check,
  defineModel,
  ids,
  type Json,
  type Model,
  processes,
  program,
  type State,
  simulation,
  type Trace,
} from '../../checker/index.ts'
import { noProperty, pathDocument } from '../document/path-document.ts'
import { type Replay, replay } from '../document/replay.ts'
import { replayOn } from '../replay/replayer.ts'
import { ReusableTarget } from '../replay/reusable-target.ts'
import { scenarioOf, type Target } from '../replay/target.ts'
import { fuzz } from './fuzz.ts'
import { type ImplementationSpec, implementation } from './implementation.ts'
import { Lease, lease, leases } from './testing/leases.ts'
import { replayWalk } from './walked-target.ts'

const tally: Model = defineModel({
  name: 'tally',
  about: 'A counter with reads',
  state: () => ({ count: 0, seen: 0 }),
  actions: (on) => ({
    up: on.action({ then: (s) => void s.count++ }),
    look: on.action({ then: (s) => void Object.assign(s, { seen: s.count }) }),
  }),
  properties: () => ({}),
})

/** Returns a counter that overflows at `limit`, so that a diverging walk is long. */
function createTally(limit: number): Target {
  return implementation<{ count: number }, { readonly count: number }>({
    name: 'Tally',
    model: tally,
    start: () => ({ count: 0 }),
    actions: { up: (one) => void one.count++, look: () => {} },
    see: { real: (one) => one.count % limit, model: (s) => s.count },
  })
}

/** A pool of numbers in which `take` may remove any element. */
const pool: Model = defineModel({
  name: 'pool',
  about: 'Numbers are put in, and taken out in any order',
  state: () => ({ next: cell(0), inside: bag<number>() }),
  actions: (on) => ({
    put: on.action({
      when: (s) => s.next < 4,
      then: (s) => {
        s.inside.add(s.next)
        s.next += 1
      },
    }),
    take: on.action({ over: (s) => s.inside, then: (s, one) => s.inside.remove(one) }),
    none: on.action({ when: (s) => s.inside.size === 0, then: () => {} }),
  }),
  properties: () => ({}),
})

class Pool {
  readonly inside: number[] = []
  next = 0

  put(): void {
    this.inside.push(this.next++)
  }

  take(pick: (inside: readonly number[]) => number): number | null {
    const at = pick(this.inside)
    return this.inside.splice(at, 1)[0] ?? null
  }
}

const pooling = (take: (pool: Pool) => unknown): ImplementationSpec<Pool, unknown> => ({
  name: 'a pool',
  model: pool,
  start: () => new Pool(),
  actions: {
    put: (one) => one.put(),
    take: { do: take, with: () => [], returns: ({ args: [one = null] }) => one },
    none: { of: 'take', returns: () => null },
  },
})

it.each([
  [true, 'conforms'],
  [false, 'diverged'],
])('follows the steps and crashes of processes: with restarts that forget (%s), the implementation %s', async (forgets, verdict) => {
  const model = defineModel({
    name: 'adder',
    about: 'A worker gathers 1 and adds it to a total',
    state: () => ({ total: 0, worker: processes(1, { gathered: 0 }, { crashes: 1 }) }),
    actions: (on) =>
      on.steps('worker', {
        gather(_, me) {
          me.gathered++
        },
        add(s, me) {
          s.total += me.gathered
        },
      }),
    properties: () => ({}),
  })
  const adder = implementation({
    name: 'an adder',
    model,
    start: () => ({ total: 0, gathered: 0 }),
    actions: {
      'worker.gather': (one) => Object.assign(one, { gathered: one.gathered + 1 }),
      'worker.add': (one) => Object.assign(one, { total: one.total + one.gathered }),
      'worker.crash': (one) => forgets && Object.assign(one, { gathered: 0 }),
    },
    see: { real: (one) => one.total, model: (s: unknown) => (s as { total: number }).total },
  })
  expect((await fuzz(model, adder, { runs: 40 })).verdict).toBe(verdict)
})

describe('a nondeterministic model', () => {
  it.each([
    ['the oldest element', () => 0],
    ['the newest element', (inside: readonly number[]) => inside.length - 1],
  ])('accepts an implementation that takes %s, by following its branch', { tags: 'slow' }, async (_, pick) => {
    const result = await fuzz(pool, implementation(pooling((one) => one.take(pick))), { runs: 50 })
    expect(result).toMatchObject({ verdict: 'conforms', runs: { taken: 50, conforming: 50 } })
    expect(result.branches).toBeGreaterThan(10)
    expect(result.actions['none']).toBeGreaterThan(0)
  })

  it('predicts each step of a long walk only a few times, although it often switches', { tags: 'slow' }, async () => {
    const model = defineModel({
      name: 'dice',
      about: 'Throws are added up',
      state: () => ({ sum: 0 }),
      actions: (on) => ({ roll: on.action({ over: () => [1, 2], then: (s, pips) => void Object.assign(s, { sum: s.sum + pips }) }) }),
      properties: () => ({}),
    })
    let predictions = 0
    const createDice = (wrongSum: number): Target =>
      implementation<{ sum: number }, { sum: number }>({
        name: 'dice',
        model,
        start: () => ({ sum: 0 }),
        actions: { roll: { do: (one) => Object.assign(one, { sum: one.sum + (one.sum === wrongSum ? 3 : 1) }), with: () => [] } },
        see: {
          real: (one) => one.sum,
          model: ({ sum }) => {
            predictions++
            return sum
          },
        },
      })
    expect(await fuzz(model, createDice(-1), { runs: 1, steps: 300 })).toMatchObject({ verdict: 'conforms', steps: 300 })
    expect(predictions).toBeLessThan(10 * 300)
    expect((await fuzz(model, createDice(20), { runs: 1, steps: 100 })).divergence?.trace.steps).toHaveLength(21)
  })

  it('reports a divergence if the implementation takes an element that is not there', async () => {
    const result = await fuzz(pool, implementation(pooling((one) => (one.inside.length === 2 ? 7 : one.take(() => 0)))))
    expect(result.divergence?.trace.steps.map(({ action }) => action)).toEqual(['put', 'put', 'take'])
    expect(result.divergence?.trace.message).toMatch(/^a pool: take\(\d\): observed 7, but the model predicts \d$/)
  })

  it('reports a divergence if the implementation takes the same element twice', async () => {
    const result = await fuzz(pool, implementation(pooling((one) => (one.inside.length < 2 ? one.take(() => 0) : Math.max(...one.inside)))))
    expect(result.divergence?.trace.steps.map(({ action }) => action)).toEqual(['put', 'put', 'take', 'take'])
  })
})

describe('steps of several processes that make the same call', () => {
  const model = defineModel({
    name: 'lockers',
    about: 'Any free locker is taken, and only its owner opens the office',
    state: () => ({ taken: [false, false], isOpen: false }),
    actions: (on) => ({
      take: on.action({ each: [0, 1], when: (s, i) => !s.taken[i], then: (s, i) => void s.taken.splice(i, 1, true) }),
      open: on.action({ each: [0, 1], then: (s, i) => void Object.assign(s, { isOpen: s.isOpen || i === 0 }) }),
    }),
    properties: () => ({}),
  })
  type Lockers = { next: number; isOpen: boolean }
  const createLockers = (take: (one: Lockers) => number): Target =>
    implementation<Lockers, { isOpen: boolean }>({
      name: 'lockers',
      model,
      start: () => ({ next: 0, isOpen: false }),
      actions: {
        take: { do: take, with: () => [], returns: ({ args: [i] }) => i },
        open: { do: (one) => Object.assign(one, { isOpen: true }), with: () => [] },
      },
      see: { real: (one) => one.isOpen, model: (s) => s.isOpen },
    })
  const options = { runs: 10, skipActions: ['open'] }

  it('are a gap if the code behaves like another of them, and alternatives if that is accepted', async () => {
    const target = createLockers((one) => one.next++)
    const gaps = [{ name: 'ambiguous-call:take', remedy: expect.stringContaining('`over`') }]
    expect(await fuzz(model, target, options)).toMatchObject({ verdict: 'inconclusive', gaps })
    expect(await fuzz(model, target, { ...options, accept: ['ambiguous-call:take'] })).toMatchObject({
      verdict: 'conforms',
      runs: { conforming: 10 },
    })
  })

  it('diverge if the code behaves like none of them', async () => {
    const { divergence } = await fuzz(
      model,
      createLockers(() => 0),
      options,
    )
    expect(divergence?.trace.steps.map(({ action }) => action)).toEqual(['take', 'take'])
  })

  it('diverge if the code lets a process make a change that the model allows only to another', async () => {
    const { divergence } = await fuzz(
      model,
      createLockers((one) => one.next++),
      { runs: 10 },
    )
    expect(divergence?.trace.steps).toMatchObject([{ action: 'open', args: [1] }])
  })
})

/** A token ring in which only the holder may enter. With the bug, the holder passes the token on while inside. */
const ring: Model = defineModel({
  name: 'ring',
  about: 'One at a time',
  bugs: { passes: { about: '', source: '', violates: 'alone', constants: {} } },
  state: () => ({ token: cell(0), inside: cells(2, false as boolean) }),
  actions: (on, _, bug) => ({
    enter: on.action({
      each: ids(2),
      when: (s, i) => s.token === i && !s.inside[i],
      then: (s, i) => {
        s.inside[i] = true
      },
    }),
    pass: on.action({
      each: ids(2),
      when: (s, i) => s.token === i && (bug('passes') || !s.inside[i]),
      then: (s, i) => {
        s.token = 1 - i
      },
    }),
  }),
  properties: (on) => ({
    alone: on.always('one at a time', (s) => !(s.inside[0] && s.inside[1])),
    gone: on.sometimes('the token has been passed on', (s) => s.token === 1),
    enters: on.eventually('somebody enters', (s) => s.inside.some(Boolean)),
  }),
})

class Ring {
  token = 0
  readonly inside = [false, false]
  readonly passes: boolean

  constructor(passes: boolean) {
    this.passes = passes
  }

  enter(i: number): void {
    if (this.token === i) this.inside[i] = true
  }

  pass(i: number): void {
    if (this.token === i && (this.passes || !this.inside[i])) this.token = 1 - i
  }
}

describe('replay on an implementation', () => {
  const replayed = (property: string): Replay => {
    const [violation] = check(ring, { bugs: ['passes'], properties: [property] }).violations
    return replay(ring, violation?.trace as Trace)
  }
  const taken = async (isFaulty: boolean, see: ((one: Ring) => unknown) | null, found = replayed('alone')): Promise<unknown> => {
    const shown = see && { see: { real: see, model: (s: unknown) => see(s as Ring) } }
    const actions = { enter: (one: Ring, i: number) => one.enter(i), pass: (one: Ring, i: number) => one.pass(i) }
    const target = implementation({ name: 'a ring', model: ring, start: () => new Ring(isFaulty), actions, ...shown })
    const scenario = scenarioOf(target, found)
    const { adapter } = await target.open({}, scenario, found)
    const { verdict, reason } = await replayOn(adapter, scenario)
    return [verdict, reason]
  }

  it('reproduces a counterexample if the implementation has the bug, and is prevented otherwise', async () => {
    expect(await taken(true, ({ inside }) => inside)).toEqual(['reproduced', 'alone is violated, as in the counterexample'])
    expect(await taken(false, ({ inside }) => inside)).toEqual([
      'prevented',
      'enter(1): observed state [true, false], but the model predicts state [true, true]',
    ])
  })

  it('reports that the implementation conforms to a witness', async () => {
    const { trace } = check(ring, { witness: 'gone' }).properties['gone'] ?? {}
    expect(await taken(false, ({ token }) => token, replay(ring, trace as Trace))).toEqual(['conforms', 'every step matched the model'])
  })

  it('is inconclusive if the bug is not observable, nothing is observed or the trace is a lasso', async () => {
    const matched = 'every step matched the model, but'
    expect(await taken(true, ({ inside }) => inside[0])).toEqual([
      'inconclusive',
      `${matched} the observations would be the same without passes; expose more state in "see"`,
    ])
    expect(await taken(true, null)).toEqual(['inconclusive', expect.stringMatching(/^no step failed, but no values were compared/)])
    const endless = replayed('enters')
    const round =
      endless.transitions.length > 0
        ? `${matched} a finite run cannot confirm that the loop repeats forever`
        : 'the trace has no steps, so nothing was compared'
    expect(await taken(true, ({ inside }) => inside, endless)).toEqual(['inconclusive', round])
  })
})

it('a saved walk conforms if the implementation takes another allowed branch', async () => {
  const lifo = implementation(pooling((one) => one.take((inside) => inside.length - 1)))
  const sim = simulation(program(pool))
  const steps = ['put', 'put', 'take'].map((action) => ({ action, args: action === 'take' ? [0] : [] }))
  const document = pathDocument(
    sim.program,
    { strategy: 'random', seed: null, ...noProperty, message: '' },
    sim.record(sim.initialStates()[0] as State),
    steps as never,
  )
  const walk = replay(pool, document)
  const target = new ReusableTarget(lifo, {})
  onTestFinished(() => target.close())
  const ready = await target.ready(scenarioOf(lifo, walk), walk)
  expect(await replayWalk(lifo, ready, walk)).toMatchObject({ verdict: 'conforms', steps: { length: 3 } })
})

/** Returns the lease implementation with parts of its specification overridden. */
const leaseWith = (spec: Partial<ImplementationSpec<Lease, unknown>>) => {
  const acquire = (one: Lease, client: number): unknown => one.acquire(client)
  return implementation<Lease, unknown>({
    name: 'a lease',
    model: leases,
    start: () => new Lease(2, 'none'),
    actions: { acquire, release: (one) => one.release(), tick: (one) => one.tick() },
    ...spec,
  })
}

const holders = { real: (one: Lease) => one.holder, model: (s: unknown) => (s as { holder: Json }).holder }

class Busy extends Error {
  readonly code = 'BUSY'
}

describe('errors from an implementation', () => {
  const acquire = (one: Lease, client: number): boolean => {
    if (one.holder !== null) throw new Busy('try again')
    return one.acquire(client)
  }
  const actions = { acquire, release: (one: Lease) => one.release(), tick: (one: Lease) => one.tick() }

  it('count as prevented walks if isRefusal accepts them', { tags: 'slow' }, async () => {
    const refusing = { actions, isRefusal: (error: unknown) => error instanceof Busy }
    const result = await fuzz(leases, leaseWith({ ...refusing, see: holders }), { runs: 20 })
    expect(result).toMatchObject({ verdict: 'inconclusive', runs: { taken: 20, prevented: 20 }, prevented: { 'error BUSY': 20 } })
    const short = await fuzz(leases, leaseWith({ ...refusing, see: holders }), { runs: 20, steps: 2 })
    expect(short).toMatchObject({ verdict: 'conforms', warnings: [], prevented: { 'error BUSY': expect.any(Number) } })
    // Without `see`, there is nothing to compare.
    expect(await fuzz(leases, leaseWith(refusing), { runs: 20, steps: 2 })).toMatchObject({
      verdict: 'inconclusive',
      reason: expect.stringMatching(/^no step failed, but no values were compared; add "see"/),
    })
  })

  it('make the result inconclusive if every step is refused', async () => {
    const refuse = (): never => {
      throw new Busy('closed')
    }
    const closed = leaseWith({ actions: { acquire: refuse, release: refuse, tick: refuse }, isRefusal: () => true })
    expect(await fuzz(leases, closed, { runs: 20 })).toMatchObject({
      verdict: 'inconclusive',
      reason: expect.stringMatching(/^20 of 20 walks ended early.* at acquire: /),
      runs: { taken: 20, prevented: 20 },
    })
  })

  it('are divergences without isRefusal', async () => {
    const result = await fuzz(leases, leaseWith({ actions }), { runs: 20 })
    expect(result).toMatchObject({
      verdict: 'diverged',
      reason: expect.stringMatching(/^a lease: acquire\(\d\): error BUSY: try again; the model allows ok$/),
    })
    expect(result.divergence?.trace.steps).toHaveLength(2)
  })

  it('make the result inconclusive if start throws, and reject if see returns non-JSON data', async () => {
    const broken = leaseWith({
      start: () => {
        throw new Error('no room')
      },
    })
    expect(await fuzz(leases, broken)).toMatchObject({ verdict: 'inconclusive', reason: 'no room', runs: { taken: 0 } })
    const shows = leaseWith({ see: { real: () => new Map(), model: () => null } })
    await expect(fuzz(leases, shows)).rejects.toThrow('a lease: the result of see.real is a Map, but only JSON can be compared; convert it')
  })
})

describe('walks', () => {
  it('start a new system each time, and always stop it', async () => {
    let [started, stopped] = [0, 0]
    const start = (): Lease => {
      started += 1
      return new Lease(2, 'never-expires')
    }
    const result = await fuzz(leases, leaseWith({ start, see: holders, stop: () => void stopped++ }), { runs: 20 })
    expect(result.verdict).toBe('diverged')
    expect([started > 2, stopped]).toEqual([true, started])
  })

  it('stop when the signal is aborted, and report partial results', async () => {
    const controller = new AbortController()
    const onWalk = ({ walks }: { walks: number }): void => (walks === 5 ? controller.abort() : undefined)
    const result = await fuzz(leases, lease(), { runs: 20, signal: controller.signal, onWalk })
    expect(result).toMatchObject({ verdict: 'inconclusive', interrupted: true, reason: 'the run was interrupted', runs: { taken: 5 } })
  })

  it('report the shortest diverging walk so far if the signal is aborted during the shrinking', async () => {
    const controller = new AbortController()
    const lengths: number[] = []
    const onDivergence = ({ steps }: Trace): void => (lengths.push(steps.length) === 4 ? controller.abort() : undefined)
    const { divergence, warnings } = await fuzz(tally, createTally(40), { steps: 200, signal: controller.signal, onDivergence })
    expect(divergence?.trace.steps.length).toBe(lengths[3])
    expect(divergence?.trace.steps.length).toBeLessThan(divergence?.stepsBefore ?? 0)
    expect(warnings).toEqual(['An interruption ended the shrinking, so a shorter walk may diverge too.'])
  })

  it('shrink in a number of attempts that is linear in their length', { tags: 'slow' }, async () => {
    let attempts = 0
    const { divergence } = await fuzz(tally, createTally(64), { steps: 200, onWalk: () => void attempts++ })
    expect(divergence?.trace.steps).toHaveLength(64)
    expect(attempts).toBeLessThan(5 * (divergence?.stepsBefore ?? 0))
  })

  it('count as not comparable if they reach an action that the implementation lacks', async () => {
    const { release: _, ...some } = {
      acquire: (one: Lease, client: number) => one.acquire(client),
      release: null,
      tick: (one: Lease) => one.tick(),
    }
    const result = await fuzz(leases, leaseWith({ actions: some }), { runs: 10 })
    const reason = 'a lease: action release of leases is missing; add it to "actions", as null if it needs no call'
    expect(result).toMatchObject({
      verdict: 'inconclusive',
      reason: `10 of 10 walks ended early at release: ${reason}`,
      runs: { taken: 10, notComparable: 10 },
      notComparable: { [reason]: 10 },
    })
  })
})

describe('an invalid implementation', () => {
  it.each<readonly [string, ImplementationSpec<Lease, unknown>['actions'], string]>([
    [
      'an outcome of an unknown action',
      { acquire: { of: 'take' } },
      'a lease: action acquire: "of" refers to take, which has no function; name an action that has one',
    ],
    [
      'a misspelt option',
      { acquire: { do: (one: Lease) => one.release(), retuns: () => 1 } as never },
      'a lease: action acquire: unknown option "retuns"; did you mean "returns"?',
    ],
    ['an undefined function', { acquire: { do: undefined } as never }, 'a lease: action acquire: do must be a function'],
    ['an action with neither do nor of', { acquire: {} as never }, 'a lease: action acquire has neither "do" nor "of"; add one of them'],
    [
      'returns on only one outcome of a call',
      { acquire: (one) => one.release(), release: { of: 'acquire', returns: () => 1 } },
      'a lease: only one of the actions acquire and release has "returns"; add it to both or neither',
    ],
  ])('is rejected for %s', (_, actions, message) => {
    expect(() => leaseWith({ actions })).toThrow(message)
  })

  it.each(['name', 'model', 'actions'])('is rejected without %s', (option) => {
    const spec = { name: 'a pool', model: pool, start: () => ({}), actions: {}, [option]: undefined }
    expect(() => implementation(spec)).toThrow(`implementation: the option "${option}" is missing; add it`)
  })

  it('is rejected by fuzz if it is for another model', async () => {
    await expect(fuzz(pool, lease())).rejects.toThrow('none supports the models leases, not pool')
  })
})

import { describe, expect, it } from 'vitest'
import { check, defineModel, type Model } from '../../checker/index.ts'
import { selfContained } from '../drawing/drawable.ts'
import { replayOnImplementation } from '../drivers/implementation/run-implementation.ts'
import { scriptDriver } from '../drivers/implementation/testing/script-driver.ts'
import { type ImplementationSpec, implementation } from '../fuzz/implementation.ts'
import { replayOnTarget } from '../fuzz/walked-target.ts'
import { replayOn } from '../replay/replayer.ts'
import type { Target } from '../replay/target.ts'
import { adaptTrace } from './adapt-trace.ts'
import type { TraceDocument } from './format.ts'
import { replay } from './replay.ts'

type Account = { count: number }
type Effect = (account: Account) => void
type Actions = Readonly<Record<string, { when?: (s: Account) => boolean; over?: () => object[]; then: Effect }>>
type Spec = Partial<ImplementationSpec<Account, Account>>

const add: Effect = (s) => void s.count++
const ignore: Effect = () => {}
const setTo =
  (count: number): Effect =>
  (s) =>
    void Object.assign(s, { count })
const isUnpaid = (s: Account): boolean => s.count === 0

function fail(): never {
  throw new Error('no')
}

/** Defines one version of the model that the tests edit. */
function defineBilling(actions: Actions, addedState: object = {}): Model {
  return defineModel({
    name: 'billing',
    about: 'A card is charged',
    state: () => ({ count: 0, ...addedState }),
    actions: (on) =>
      Object.fromEntries(Object.entries(actions).map(([name, action]) => [name, on.action({ ...action, fair: 'weak' } as never)])),
    done: (s) => s.count < 0,
    properties: (on) => ({
      once: on.always('it is charged at most once', (s) => s.count <= 1),
      closes: on.eventually('the account is closed', (s) => s.count < 0),
    }),
  })
}

function findTrace(model: Model, property: string): TraceDocument {
  return check(model, { properties: [property] }).violations[0]?.trace as TraceDocument
}

function createTarget(model: Model, spec: Spec): Target {
  const see = { real: (s: Account) => s.count, model: (s: Account) => s.count }
  return implementation({ name: 'account', model, start: () => ({ count: 0 }), actions: { charge: add }, see, ...spec })
}

async function findVerdict(model: Model, trace: TraceDocument, spec: Spec): Promise<string> {
  return (await replayOnTarget(model, trace, createTarget(model, spec))).verdict
}

const faulty = defineBilling({ charge: { then: add } })
const idempotent = defineBilling({ charge: { then: setTo(1) } })
const guarded = defineBilling({ charge: { when: isUnpaid, then: add } })
const found = findTrace(faulty, 'once')
const saved = selfContained(replay(faulty, found))

describe.each<readonly [string, Model, TraceDocument]>([
  ['changes an effect', idempotent, saved],
  ['adds a guard', guarded, saved],
  ['adds a guard, if the trace records no effects', guarded, found],
  ['adds a guard and changes the effect', defineBilling({ charge: { when: isUnpaid, then: setTo(1) } }), saved],
  ['adds state', defineBilling({ charge: { then: setTo(1) } }, { key: null }), saved],
  ['removes a bug and a constant', idempotent, { ...saved, bugs: ['twice'], constants: { retries: 1 } }],
  [
    'adds a field to an argument',
    defineBilling({ charge: { over: () => [{ id: 1, key: 2 }], then: setTo(1) } }),
    findTrace(defineBilling({ charge: { over: () => [{ id: 1 }], then: add } }), 'once'),
  ],
])('after a fix that %s', (_, model, trace) => {
  it('a fixed adapter conforms, and a faulty one diverges', async () => {
    expect(await findVerdict(model, trace, { actions: { charge: setTo(1) } })).toBe('conforms')
    expect(await findVerdict(model, trace, {})).toBe('diverged')
  })

  it.each([
    ['conforms', 's.count = 1'],
    ['diverged', 's.count++'],
  ])('the verdict is %s for a driver that runs %s', { tags: 'slow' }, async (verdict, effect) => {
    const driver = scriptDriver(`(input) => { if (input.do === 'step') ${effect}; return { state: s } }`)
    expect(await replayOnImplementation(model, trace, { driver })).toMatchObject({ verdict })
  })
})

describe('a call that the model now disables', () => {
  const see = { real: () => 0, model: () => 0 }
  const throwing = { charge: (s: Account) => (isUnpaid(s) ? add(s) : fail()) }

  it.each<readonly [string, string, Spec]>([
    ['conforms', 'is refused', { actions: throwing, isRefusal: () => true, see }],
    ['diverged', 'throws another error', { actions: throwing }],
    ['conforms', 'returns another result', { actions: { charge: { do: (s) => s.count++ === 0, returns: () => true } }, see }],
    ['diverged', 'returns the former result', { actions: { charge: { do: () => true, returns: () => true } }, see }],
    ['inconclusive', 'changes only state that is not compared', { see }],
  ])('has the verdict %s if it %s', async (verdict, _, spec) => {
    expect(await findVerdict(guarded, saved, spec)).toBe(verdict)
  })

  it.each([
    ['conforms', -1],
    ['inconclusive', 2],
  ])('has the verdict %s if its other outcome sets the count to %i', async (verdict, count) => {
    const model = defineBilling({ charge: { when: isUnpaid, then: add }, repeat: { then: setTo(count) } })
    const charge: Effect = (s) => (isUnpaid(s) ? add : setTo(count))(s)
    expect(await findVerdict(model, saved, { actions: { charge, repeat: { of: 'charge' } } })).toBe(verdict)
  })
})

it.each(['noDeadlock', 'closes'])('code must leave the state in which a counterexample of %s was stuck', async (property) => {
  const trace = findTrace(guarded, property)
  const model = defineBilling({ charge: { when: isUnpaid, then: add }, close: { then: setTo(-1) } })
  const verdicts = [setTo(-1), ignore, fail].map((close) =>
    findVerdict(model, trace, { actions: { charge: add, close }, isRefusal: () => true }),
  )
  expect(await Promise.all(verdicts)).toEqual(['conforms', 'diverged', 'diverged'])
})

it('a lasso is a walk only if the edit breaks its loop', async () => {
  const toggle: Effect = (s) => setTo(1 - s.count)(s)
  const close: Effect = (s) => setTo(isUnpaid(s) ? 1 : -1)(s)
  const trace = findTrace(defineBilling({ charge: { then: toggle } }), 'closes')
  const model = defineBilling({ charge: { then: close } })
  expect(await findVerdict(model, trace, { actions: { charge: close } })).toBe('conforms')
  expect(await findVerdict(model, trace, { actions: { charge: toggle } })).toBe('diverged')
  expect(adaptTrace(defineBilling({ charge: { then: toggle } }, { key: null }), trace).finding).toMatchObject({ property: 'closes' })
})

it.each<readonly [string, Effect, object]>([
  ['only adds state', add, { key: null }],
  ['moves the violation to an earlier step', (s) => setTo(2 - s.count)(s), {}],
])('a counterexample is still reproduced if the edit %s', async (_, charge, state) => {
  expect(await findVerdict(defineBilling({ charge: { then: charge } }, state), saved, { actions: { charge } })).toBe('reproduced')
})

it('a trace is rejected if the model has lost one of its actions', () => {
  expect(() => adaptTrace(defineBilling({ pay: { then: add } }), saved)).toThrow('unknown action charge')
})

it.each([
  ['conforms', setTo(1)],
  ['diverged', add],
])('replayOn reports %s for the plan of a fixed counterexample', async (verdict, charge) => {
  const target = createTarget(idempotent, { actions: { charge } })
  const replayed = replay(idempotent, saved)
  const scenario = target.plan(replayed)
  const { adapter } = await target.open({}, scenario, replayed)
  expect(await replayOn(adapter, scenario)).toMatchObject({ verdict })
})

it.each<readonly [string, Spec]>([
  ['an action', { actions: { charge: fail } }],
  ['a callback', { actions: { charge: () => new Promise((_, reject) => setImmediate(() => reject(new Error('no')))) } }],
  ['with', { actions: { charge: { do: add, with: fail } } }],
  ['start', { start: fail }],
  ['see.real', { see: { real: fail, model: () => 0 } }],
  ['stop', { stop: fail }],
])('an error in %s of an adapter shows its location', async (_, spec) => {
  const text = await replayOnTarget(faulty, saved, createTarget(faulty, spec)).then(({ reason }) => reason, String)
  expect(text).toMatch(/adapt-trace\.test\.ts:\d+:\d+/)
})

it('code diverges if it refuses a step to which the fix has added a field', async () => {
  const trace = findTrace(defineBilling({ charge: { over: () => [{ id: 1 }], then: add } }), 'once')
  const model = defineBilling({ charge: { over: () => [{ id: 1, key: 2 }], then: setTo(1) } })
  expect(await findVerdict(model, trace, { actions: { charge: fail }, isRefusal: () => true })).toBe('diverged')
})

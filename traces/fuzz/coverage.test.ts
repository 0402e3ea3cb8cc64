import { expect, it } from 'vitest'
import { assertConforms } from '../../api/assert.ts'
import { defineModel } from '../../checker/index.ts'
import { fuzz } from './fuzz.ts'
import { type ImplementationSpec, implementation } from './implementation.ts'

const quota = defineModel({
  name: 'quota',
  about: 'A quota that can be reset once it is used up',
  constants: { limit: 12, resetsAt: 12, notes: 0 },
  state: () => ({ used: 0, isPaused: false, notes: 0 }),
  actions: (on, c) => ({
    use: on.action({ when: (s) => !s.isPaused && s.used < c.limit, then: (s) => void s.used++ }),
    undo: on.action({ when: (s) => !s.isPaused && s.used > 0, then: (s) => void s.used-- }),
    toggle: on.action({ then: (s) => void Object.assign(s, { isPaused: !s.isPaused, notes: Math.min(c.notes, s.notes + 1) }) }),
    reset: on.action({ when: (s) => s.used === c.resetsAt, then: (s) => void Object.assign(s, { used: 0 }) }),
  }),
  properties: () => ({}),
})

type Quota = { used: number }

function createQuota(reset: ImplementationSpec<Quota, Quota>['actions'][string] | undefined) {
  return implementation<Quota, Quota>({
    name: 'Quota',
    model: quota,
    start: () => ({ used: 0 }),
    actions: { use: (one) => one.used++, undo: (one) => one.used--, toggle: null, ...(reset && { reset }) },
    isRefusal: (error) => error instanceof RangeError,
    see: { real: (one) => one.used, model: (s) => s.used },
  })
}

const correct = createQuota((one) => Object.assign(one, { used: 0 }))
const refusing = createQuota(() => Promise.reject(new RangeError('quota exhausted')))

it('finds a bug in an action that random walks miss, and again with the reported seed', async () => {
  const faulty = createQuota(() => {})
  const { divergence, runs } = await fuzz(quota, faulty, { runs: 5, seed: 7 })
  expect([runs.taken, divergence?.trace.steps.length]).toEqual([6, 13])
  const again = await fuzz(quota, faulty, { runs: 1, seed: divergence?.seed as number })
  expect(again.divergence?.trace.steps).toEqual(divergence?.trace.steps)
})

it('exceeds the default number of steps to reach an action, but not one that is set', async () => {
  const options = { runs: 3, constants: { limit: 40, resetsAt: 40 } }
  expect(await fuzz(quota, correct, options)).toMatchObject({ verdict: 'conforms', gaps: [], untested: [] })
  expect(await fuzz(quota, correct, { ...options, steps: 30 })).toMatchObject({
    verdict: 'inconclusive',
    gaps: [{ name: 'never-compared:reset', cause: expect.stringContaining('41 steps') }],
  })
})

it('has a gap if the code always refuses an action, unless that is accepted or the action is skipped', async () => {
  const name = 'always-refused:reset'
  await expect(assertConforms(quota, refusing, { runs: 3 })).rejects.toThrow(`accept: ["${name}"]`)
  expect(await fuzz(quota, refusing, { runs: 3, accept: [name] })).toMatchObject({
    verdict: 'conforms',
    summary: expect.stringContaining(`accepted gap: ${name}`),
  })
  expect(await fuzz(quota, refusing, { runs: 3, skipActions: ['reset'] })).toMatchObject({ verdict: 'conforms', gaps: [] })
})

it('has a gap if a deep action has no mapping', async () => {
  expect((await fuzz(quota, createQuota(undefined), { runs: 3 })).gaps).toMatchObject([{ name: 'never-compared:reset' }])
})

it('has no gap if the constants rule out an action', async () => {
  const { verdict, untested } = await fuzz(quota, correct, { runs: 3, constants: { resetsAt: 13 } })
  expect([verdict, untested]).toEqual(['conforms', ['the action reset, because the model cannot take it with these constants']])
})

it('has a gap if the model is too large to rule out an action', async () => {
  const { gaps } = await fuzz(quota, correct, { runs: 3, constants: { limit: 1, resetsAt: 2, notes: 1000 } })
  expect(gaps).toMatchObject([{ name: 'never-compared:reset', cause: expect.stringContaining('limited search') }])
})

import { describe, expect, it } from 'vitest'
import { check, defineModel } from '../index.ts'
import { compileModel } from '../testing/text-model.ts'

describe('an object outside the state', () => {
  const defineJob = (createJob: () => { done: boolean }) =>
    defineModel({
      name: 'job',
      about: '',
      state: () => ({ job: null as { done: boolean } | null }),
      actions: (on) => ({
        store: on.action({
          then: (s) => {
            s.job = createJob()
          },
        }),
      }),
      properties: (on) => ({ done: on.always((s) => s.job?.done !== false) }),
    })

  it('causes a warning if a helper changes it before any state holds it', () => {
    const defaults = { job: { done: false } }
    const { warnings } = check(defineJob(() => Object.assign(defaults.job, { done: true })))
    expect(warnings).toEqual([expect.stringContaining('The model changes defaults and stores it')])
  })

  it('causes a warning if an effect changes it and stores it in a cell', () => {
    const { warnings } = check(compileModel('x: cell(null)', ['s.x = Object.assign(A, { n: 1 })']))
    expect(warnings).toEqual([expect.stringContaining('The model changes A and stores it')])
  })

  it.each<[string, (job: { done: boolean }) => () => { done: boolean }]>([
    [
      'many functions',
      (job) =>
        Array.from({ length: 50 }).reduce<() => { done: boolean }>(
          (inner) => () => inner(),
          () => job,
        ),
    ],
    [
      'a long list',
      (job) =>
        (
          (jobs) => () =>
            jobs[0]
        )(Array(2000).fill(job)),
    ],
  ])('is reported as untested if the model reaches it through %s', (_, hide) => {
    const findJob = hide({ done: false })
    const result = check(defineJob(() => Object.assign(findJob(), { done: true })))
    expect(result).toMatchObject({ verdict: 'holds', warnings: [], untested: [expect.stringContaining('not watched for changes')] })
  })

  it('is not reported as untested if it was watched', () => {
    const job = { done: true }
    expect(check(defineJob(() => job)).untested).toBeUndefined()
  })

  it('causes no warning if it is a cache of unchanging objects', () => {
    const cache = new Map<string, { done: boolean }>()
    const lookUp = () => cache.get('job') ?? (cache.set('job', { done: true }).get('job') as { done: boolean })
    expect(check(defineJob(lookUp))).toMatchObject({ verdict: 'holds', warnings: [] })
  })
})

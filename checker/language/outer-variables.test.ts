import { types } from 'node:util'
import { describe, expect, it } from 'vitest'
import { cell, cells, check, defineModel, set } from '../index.ts'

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

  it('causes no warning if it is a cache of unchanging objects', () => {
    const cache = new Map<string, { done: boolean }>()
    const lookUp = () => cache.get('job') ?? (cache.set('job', { done: true }).get('job') as { done: boolean })
    expect(check(defineJob(lookUp))).toMatchObject({ verdict: 'holds', warnings: [] })
  })
})

describe('a built-in function that was saved before the check', () => {
  it('clones cells and the members of families', () => {
    const clone = structuredClone
    const model = defineModel({
      name: 'copy',
      about: '',
      state: () => ({ log: cells(2, { entries: [0] }), backup: cell({ entries: [0] }) }),
      actions: (on) => ({
        append: on.action({
          when: (s) => clone(s.backup).entries.length < 3,
          then: (s) => {
            s.log[0].entries.push(1)
            s.backup = clone(s.log[0])
          },
        }),
      }),
      properties: (on) => ({ copied: on.always((s) => s.backup.entries.length === s.log[0].entries.length) }),
    })
    expect(check(model)).toMatchObject({ verdict: 'holds', distinct: 3, warnings: [] })
  })

  it('causes a warning if it is isSet', () => {
    const { isSet } = types
    const model = defineModel({
      name: 'sets',
      about: '',
      state: () => ({ seen: set<number>() }),
      actions: (on) => ({ add: on.action({ when: (s) => isSet(s.seen), then: (s) => s.seen.add(1) }) }),
      properties: (on) => ({ empty: on.always((s) => s.seen.size === 0) }),
    })
    expect(check(model).warnings).toEqual([expect.stringContaining('holds the original isSet')])
  })
})

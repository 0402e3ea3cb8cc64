import { inspect, types } from 'node:util'
import { describe, expect, it } from 'vitest'
import { bag, cell, cells, check, defineModel, fifo, monitor, network, set } from '../index.ts'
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

  const defineQueues = (observe: (state: object) => unknown) =>
    defineModel({
      name: 'queues',
      about: '',
      state: () => ({
        family: cells(2, { n: 0 }),
        queue: fifo([1]),
        bag: bag([2]),
        set: set([3]),
        net: network<number>({ nodes: 2 }),
        log: monitor({ name: 'log', initial: 0, events: { note: (n: number) => n + 1 }, questions: { count: (n: number) => n } }),
        seen: cell(''),
      }),
      actions: (on) => ({
        go: on.action({
          when: (s) => s.seen === '',
          then: (s) => {
            s.family[1] = { n: s.family.count(({ n }) => n === 0) }
            s.queue.push(4, 5)
            s.queue.shift()
            s.bag.add(6)
            s.log.note()
            s.seen = inspect(observe(s), { depth: 9 })
          },
        }),
      }),
      properties: (on) => ({ unseen: on.always((s) => s.seen === '' || s.seen) }),
    })

  it.each(['family', 'queue', 'bag', 'log', 'the whole state'])('clones %s as the wrapper does, also inside `try`', (name) => {
    const select = (s: object): unknown => (name in s ? Reflect.get(s, name) : s)
    const clone = structuredClone
    const tryClone = (s: object): unknown => {
      try {
        return clone(select(s))
      } catch {
        return null
      }
    }
    const observe = (copy: (s: object) => unknown): unknown => check(defineQueues(copy)).violations[0]?.message
    const expected = observe((s) => structuredClone(select(s)))
    expect(expected).toMatch(/\d/)
    expect([observe((s) => clone(select(s))), observe(tryClone)]).toEqual([expected, expected])
  })

  it('does not let the model resize a collection directly', () => {
    const clone = structuredClone
    const model = defineQueues((s) => [clone(s), Reflect.set(Reflect.get(s, 'queue'), 'length', 0)])
    expect(() => check(model)).toThrow('adds or deletes a member')
  })

  it.each(['directly', 'through a helper'])('recognizes a set slot if it is isSet, called %s', (how) => {
    const isSet =
      how === 'directly'
        ? types.isSet
        : (
            (saved) => (value: unknown) =>
              saved(value)
          )(types.isSet)
    const model = defineModel({
      name: 'sets',
      about: '',
      state: () => ({ seen: set<number>() }),
      actions: (on) => ({ add: on.action({ when: (s) => isSet(s.seen), then: (s) => s.seen.add(1) }) }),
      properties: (on) => ({ empty: on.always((s) => s.seen.size === 0) }),
    })
    expect(check(model)).toMatchObject({ verdict: 'violated', warnings: [] })
  })
})

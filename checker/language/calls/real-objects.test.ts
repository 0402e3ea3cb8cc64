import { inspect, types } from 'node:util'
import { describe, expect, it } from 'vitest'
import { bag, cell, cells, check, defineModel, fifo, monitor, network, set } from '../../index.ts'
import { compileModel } from '../../testing/text-model.ts'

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
        log: monitor({ name: 'log', initial: 0, events: { note: (n: number) => n + 1 }, queries: { count: (n: number) => n } }),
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

  it.each(['family', 'queue', 'bag', 'log'])('clones %s as the wrapper does, also inside `try`', (name) => {
    const select = (s: object): unknown => Reflect.get(s, name)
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

  it('clones a state with a network as the wrapper does', () => {
    const [wrapped, saved] = [(s: object) => structuredClone(s), structuredClone].map((clone) => check(defineQueues(clone)))
    expect(saved).toMatchObject({ violations: [{ message: wrapped?.violations[0]?.message }], warnings: [] })
  })

  it('does not let the model resize a collection directly', () => {
    const clone = structuredClone
    const model = defineQueues((s) => [clone(s), Reflect.set(Reflect.get(s, 'queue'), 'length', 0)])
    expect(() => check(model)).toThrow('adds or deletes a member')
  })

  type Test = (value: unknown) => unknown
  const succeeds =
    (test: Test): Test =>
    (value) => {
      try {
        test(value)
        return true
      } catch {
        return false
      }
    }

  /** The model is violated if `test` accepts its set, as it does on plain data. */
  const defineSet = (test: Test) =>
    defineModel({
      name: 'sets',
      about: '',
      state: () => ({ seen: set<number>() }),
      actions: (on) => ({ add: on.action({ when: (s) => test(s.seen) === true, then: (s) => s.seen.add(1) }) }),
      properties: (on) => ({ empty: on.always((s) => s.seen.size === 0) }),
    })

  it.each<[string, Test]>([
    ['isSet', types.isSet],
    ['structuredClone, whose error is caught', succeeds(structuredClone)],
    ['a method of Set, whose error is caught', succeeds(Function.prototype.call.bind(Set.prototype.has))],
  ])('gets real objects if it is %s', (_, saved) => {
    expect(check(defineSet(saved))).toMatchObject({ verdict: 'violated', warnings: [] })
  })

  it('gets real objects if the model calls a method of Set.prototype inside `try`', () => {
    const model = compileModel('x: set()', [], 'always((s) => { try { return Set.prototype.has.call(s.x, 1) } catch { return true } })')
    expect(check(model).verdict).toBe('violated')
  })
})

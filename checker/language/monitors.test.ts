import { describe, expect, it } from 'vitest'
import { cell, check, defineModel, ids, type Model, monitor, program, simulation } from '../index.ts'
import type { MonitorView } from './monitors.ts'
import type { Property, PropertyBuilder } from './properties.ts'

/** A monitor that sums amounts, saturating just above a limit, and reports whether the limit was exceeded. */
const meter = (limit: number) => ({
  name: 'meter',
  initial: { total: 0 },
  events: {
    add: ({ total }: { total: number }, amount: number, times = 1) => ({ total: Math.min(limit + 1, total + amount * times) }),
  },
  queries: {
    isWithin: ({ total }: { total: number }): true | string => total <= limit || `more than ${limit}`,
    total: ({ total }: { total: number }) => total,
  },
})

function metered(limit: number): Model {
  return defineModel({
    name: 'metered',
    about: 'Two clients add to a meter',
    state: () => ({ meter: monitor(meter(limit)), left: cell(3) }),
    actions: (on) => ({
      add: on.action({
        each: ids(2),
        when: (s) => s.left > 0,
        then: (s, i) => {
          s.left -= 1
          if (i === 0) s.meter.add(1)
          else s.meter.add(1, 2)
        },
      }),
    }),
    properties: (on) => ({
      within: on.always('the meter is within its limit', (s) => s.meter.isWithin),
      sum: on.sometimes('four are counted', (s) => s.meter.total === 4),
    }),
  })
}

describe('a failed query', () => {
  const definition = {
    ...meter(1),
    queries: { ...meter(1).queries, phase: ({ total }: { total: number }) => (total > 0 ? 'in use' : 'new') },
  }
  type View = { readonly meter: MonitorView<typeof definition.queries> }
  const define = (properties: (on: PropertyBuilder<{ meter: ReturnType<typeof createSlot> }>) => Property): Model =>
    defineModel({
      name: 'm',
      about: '',
      state: () => ({ meter: createSlot() }),
      actions: (on) => ({ add: on.action({ then: (s) => s.meter.add(1) }) }),
      properties: (on) => ({ p: properties(on) }),
    })
  const createSlot = () => monitor(definition)

  it.each<[string, (s: View) => boolean | string, string]>([
    ['&&', (s) => s.meter.isWithin && s.meter.total >= 0, 'more than 1'],
    ['a conditional', (s) => (s.meter.isWithin ? s.meter.total >= 0 : false), 'more than 1'],
    ['every', (s) => [s.meter].every(({ isWithin }) => isWithin), 'more than 1'],
    ['a message of its own', (s) => s.meter.isWithin || `full: ${s.meter.explain('isWithin')}`, 'full: more than 1'],
  ])('is false, and its message reaches the report, in a property with %s', (_, test, message) => {
    for (const model of [define((on) => on.always(test)), define((on) => on.step('', (_, after) => test(after)))])
      for (const strategy of ['bfs', 'swarm'] as const)
        expect(check(model, { strategy })).toMatchObject({ violations: [{ message, depth: 3 }], warnings: [] })
  })

  it('is no witness', () => {
    expect(check(define((on) => on.sometimes((s) => s.meter.isWithin && s.meter.total === 2))).verdict).toBe('violated')
  })

  it('differs from a query that answers with text from the start', () => {
    expect(check(define((on) => on.always((s) => ['new', 'in use'].includes(s.meter.phase)))).verdict).toBe('holds')
  })
})

describe('a monitor', () => {
  it('records events and answers queries about them', () => {
    const result = check(metered(6))
    expect(result.verdict).toBe('holds')
    expect(result.distinct).toBe(1 + 2 + 3 + 4)
  })

  it('supplies the message of a violation', () => {
    const [violation] = check(metered(5)).violations
    expect(violation).toMatchObject({ property: 'within', message: 'more than 5', depth: 4 })
  })

  it('records events without being read, so an effect is cached across monitor values', () => {
    const result = check(metered(6), { checkPurity: false })
    expect(result.slots).toMatchObject({ meter: 7 })
    expect(result.modelRuns).toBeLessThan(30)
  })

  it('behaves the same in the interpreter', () => {
    const run = simulation(program(metered(6)))
    const [first = []] = run.initialStates()
    const [, second] = run.transitions(first)
    expect(second?.after).toEqual([{ total: 2 }, 2])
    expect(second?.effects[0]).toMatchObject({ kind: 'operate', operation: 'add', argument: [1, 2] })
  })

  it('rejects an event in a guard', () => {
    const model = defineModel({
      name: 'told-in-a-guard',
      about: 'A guard tells a monitor something',
      state: () => ({ meter: monitor(meter(1)) }),
      actions: (on) => ({
        look: on.action({
          when: (s) => {
            // @ts-expect-error a guard only asks
            s.meter.add(1)
            return true
          },
          then: () => {},
        }),
      }),
      properties: (on) => ({ within: on.always('within', (s) => s.meter.isWithin) }),
    })
    expect(() => check(model)).toThrow('only `then` may change the state')
  })
})

describe('the types of a monitor', () => {
  it('are inferred from its events and queries', () => {
    defineModel({
      name: 'typed',
      about: 'Events and queries are inferred',
      state: () => ({ meter: monitor(meter(1)) }),
      actions: (on) => ({
        add: on.action({
          then: (s) => {
            s.meter.add(s.meter.total)
            // @ts-expect-error an amount is a number
            s.meter.add('1')
            // @ts-expect-error there is no such event
            s.meter.remove(1)
          },
        }),
      }),
      properties: (on) => ({ within: on.always('within', (s) => s.meter.isWithin) }),
    })
  })
})

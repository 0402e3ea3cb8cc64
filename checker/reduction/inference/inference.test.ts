import range from 'lodash/range.js'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { finish } from '../../../core/generators.ts'
import { cell, cells, check, defineModel, ids, type Model, network, perId, program } from '../../index.ts'
import { prepareSearch } from '../../run-search.ts'
import { DeadMessages } from './dead-messages.ts'
import { Handlers } from './handlers.ts'
import type { Inference } from './inference.ts'

afterEach(() => {
  vi.restoreAllMocks()
})

/**
 * One node gets a message after its phase has passed 0, and ignores it. If `wraps`, the phases can return to 0 once `delay` steps have
 * passed, and the node then accepts the message, which breaks the invariant.
 */
function createPhases(nodes: number, wraps: boolean, delay = 0): Model {
  return defineModel({
    name: 'phases',
    about: '',
    state: () => ({ phase: cells(nodes, 0), time: cell(-1), isHit: cell(false), net: network<number>({ nodes }) }),
    symmetry: () => ({ ids: ids(nodes), in: { phase: perId(), net: {} } }),
    actions: (on) => ({
      send: on.action({
        each: ids(nodes),
        when: (s, i) => s.time < 0 && s.phase[i] === 1,
        then: (s, i) => {
          s.time = 0
          s.net.send(i, i, 7)
        },
      }),
      wait: on.action({ when: (s) => s.time >= 0 && s.time < delay, then: (s) => void s.time++ }),
      advance: on.action({
        each: ids(nodes),
        when: (s, i) => (s.phase[i] as number) < 2 || (wraps && s.time === delay),
        then: (s, i) => {
          s.phase[i] = ((s.phase[i] as number) + 1) % 3
        },
      }),
      accept: on.receive('net', {
        when: (s, i) => s.phase[i] === 0,
        then: (s) => {
          s.isHit = true
        },
      }),
    }),
    properties: (on) => ({ missed: on.always((s) => !s.isHit) }),
  })
}

function infer(model: Model, symmetry = false) {
  const { search, run } = prepareSearch(program(model), { reduce: 'infer', symmetry, maxViolations: Number.POSITIVE_INFINITY })
  const result = finish(run)
  const { machine, table } = search.space
  const states = range(table.size).map((id) => search.space.peek(id).slice())
  return { result, machine, states, inference: search.inference as Inference, inboxes: machine.program.networks[0]?.slots ?? [] }
}

describe.each([false, true])('inference with `symmetry: %s`', (symmetry) => {
  it('stores no message that stays ignored, and tells which inboxes have held one', () => {
    const { result, machine, states, inference, inboxes } = infer(createPhases(3, false), symmetry)
    const { values } = machine
    expect(result.verdict).toBe('holds')
    expect(states.flatMap((state) => inboxes.flatMap((slot) => values.valueOf(slot, state[slot] as number)))).toEqual([])
    const filtered = inboxes.map((slot) => inference.listFilteredValues(slot).flatMap((id) => values.valueOf(slot, id)))
    expect(filtered.flat().length).toBeGreaterThanOrEqual(symmetry ? 1 : 3)
    expect(filtered).toEqual(filtered.map(({ length }, from) => (length > 0 ? [{ from, message: 7 }] : [])))
    expect([inference.listFilteredValues(0), inference.hasRefutedGuess]).toEqual([[], false])
  })

  it.each([0, 1, 2, 5, 20])(
    'finds the delivery of a message that is revived %i steps after it was discarded',
    { tags: 'slow' },
    (delay) => {
      for (const nodes of [1, 2, 3])
        expect(check(createPhases(nodes, true, delay), { reduce: 'infer', symmetry })).toMatchObject({
          verdict: 'violated',
          reduce: { isInferred: true },
        })
    },
  )
})

it('gives the scopes of all nodes the same graph, although a symmetric search moves only some of the nodes', () => {
  const discard = vi.spyOn(DeadMessages.prototype, 'discard')
  const { inference, machine } = infer(createPhases(4, false), true)
  const all = [...new Set(discard.mock.contexts as DeadMessages[])]
  const graphs = all.map(({ scope: { slots, examples, successors } }) => {
    const phaseOf = (value: number): unknown => slots.map((slot) => machine.values.valueOf(slot, examples[value]?.[slot] as number))
    return successors.flatMap((targets, from) => targets.map((to) => `${phaseOf(from)}>${phaseOf(to)}`)).sort()
  })
  expect(graphs).toEqual(range(4).map(() => ['0>1', '1>2']))
  expect(inference.verdictCount).toBe(all.reduce((sum, { work }) => sum + work, 0))
})

it.each([0, 1, 2])('gives every inbox a scope by symmetry if the sample has messages only for node %i', (node) => {
  const { sampleStates } = Handlers.prototype
  vi.spyOn(Handlers.prototype, 'sampleStates').mockImplementation(function (this: Handlers, initial, boundary) {
    const others = this.inboxes.toSpliced(node, 1)
    return sampleStates.call(this, initial, boundary).filter((state) => others.every((slot) => state[slot] === initial(0)[slot]))
  })
  const discard = vi.spyOn(DeadMessages.prototype, 'discard')
  const { values } = infer(createPhases(3, false), true).machine
  const scopes = [...new Set(discard.mock.contexts as DeadMessages[])].map(({ inboxes, scope }) =>
    [...inboxes, ...scope.slots].map((slot) => values.nameOf(slot)).join(' '),
  )
  expect(scopes.sort()).toEqual(range(3).map((i) => `net.inbox[${i}] phase[${i}]`))
})

import meanBy from 'lodash/meanBy.js'
import range from 'lodash/range.js'
import { describe, expect, it } from 'vitest'
import { UserError } from '../../../core/errors.ts'
import { polling, recoverLimit } from '../../../core/halt.ts'
import { Boundary } from '../../engine/boundary.ts'
import { Machine } from '../../engine/machine.ts'
import { bag, cell, choose, defineModel, ids, network, program } from '../../index.ts'
import { initialValues } from '../../language/program.ts'
import type { StateDraft } from '../../language/state.ts'
import { MismatchError } from '../../memo/tiers.ts'
import { Handlers, runUnlessFailing } from './handlers.ts'

const createState = (options: object = {}) => ({
  a: cell(0),
  b: cell(0),
  record: cell({ x: 0 }),
  log: bag<number>(),
  net: network<number>({ nodes: 2, ...options }),
  acks: network<number>({ nodes: 1, duplicates: Number.POSITIVE_INFINITY }),
  ordered: network<number>({ nodes: 1, order: 'fifo' }),
})
type State = StateDraft<ReturnType<typeof createState>>

interface Handler {
  readonly when?: (s: State, node: number, message: number) => boolean
  readonly then?: (s: State, node: number, message: number) => unknown
}

/** Creates a model with these handlers on `net`. `start` is an action that may be taken in any of ten ways. */
function createHandlers(all: readonly Handler[], options: object = {}, start: Handler['then'] = () => {}, spec: object = {}) {
  const model = defineModel({
    name: 'm',
    about: '',
    state: () => createState(options),
    actions: (on) => ({
      start: on.action({ each: ids(10), then: (s, i) => void start(s, i, 0) }),
      ack: on.receive('acks', { then: (s) => void s.b++ }),
      ...Object.fromEntries(
        all.map(({ when = () => true, then }, i) => [
          `on${i}`,
          on.receive('net', { when: when as never, then: (s, node, message) => void then?.(s, node, message) }),
        ]),
      ),
    }),
    properties: () => ({}),
    ...spec,
  })
  const machine = new Machine(program(model), { checkPurity: false, memoize: true, skipsIdleSteps: true })
  const initial = Int32Array.from(machine.program.shape.slots, (slot, at) =>
    machine.values.intern(at, initialValues(machine.program, slot)[0]),
  )
  return { machine, initial, handlers: new Handlers(machine) }
}

/** Returns the names of the slots on which it depends that the second node ignores the message 7 initially, or `null` if it does not. */
function findReads(all: readonly Handler[], options: object = {}): string | null {
  const { machine, initial, handlers } = createHandlers(all, options)
  const { values } = machine
  const slots = handlers.findReadsIfIgnored(handlers.inboxes[1] as number, values.argument({ from: 0, message: 7 }), initial)
  return slots && [...new Set(slots.map((slot) => values.nameOf(slot)))].sort().join()
}

describe.each([{}, { duplicates: 1 }, { duplicates: Number.POSITIVE_INFINITY }, { drops: 1 }])(
  'a message on a network with %o',
  (options) => {
    const refuse: Handler = { when: (s) => s.a > 0, then: (s) => s.b++ }
    const accept: Handler = { then: (s) => s.b++ }

    it.each<[string, Handler[], string]>([
      ['no handler exists', [], ''],
      ['the guard refuses it', [refuse], 'a'],
      ['each handler refuses it or returns', [refuse, { then: (s) => s.b > 0 && s.a++ }], 'a,b'],
      ['only other nodes and messages have an effect', [{ then: (s, node, message) => (node !== 1 || message !== 7) && s.a++ }], ''],
      ['a cell gets the value that it has', [{ then: (s) => (s.b = 0) }], 'b'],
      ['a member gets the value that it has', [{ then: (s) => (s.record.x = 0) }], 'record'],
    ])('is ignored if %s', (_, all, reads) => {
      expect(findReads(all, options)).toBe(reads)
    })

    it.each<[string, Handler[]]>([
      ['the first handler accepts it', [accept, refuse, {}]],
      ['the last handler accepts it', [refuse, {}, accept]],
      ['a member changes', [{ then: (s) => (s.record.x = 1) }]],
      ['a bag grows', [{ then: (s) => s.log.add(1) }]],
      ['the first of two choices has an effect', [{ then: (s) => (s.a = choose([1, 0])) }]],
      ['the second of two choices has an effect', [{ then: (s) => (s.a = choose([0, 1])) }]],
      ['it is sent again', [{ then: (s) => s.net.send(0, 1, 7) }]],
      ['the handler throws', [{ then: () => expect.unreachable() }]],
    ])('is not ignored if %s', (_, all) => {
      expect(findReads(all, options)).toBeNull()
    })
  },
)

it('does not ignore a message whose reply is already in flight, since that copy may be discarded', () => {
  const { machine, initial, handlers } = createHandlers([{ then: (s) => s.a === 0 && s.acks.send(0, 0, 1) }])
  const { values } = machine
  expect(handlers.inboxes.map((slot) => values.nameOf(slot))).toEqual(['net.inbox[0]', 'net.inbox[1]', 'acks.inbox[0]'])
  const [inbox = 0, , acks = 0] = handlers.inboxes
  initial[acks] = values.intern(acks, [{ from: 0, message: 1 }])
  expect(handlers.findReadsIfIgnored(inbox, values.argument({ from: 0, message: 7 }), initial)).toBeNull()
})

describe('the sample of states', () => {
  /** Returns the values of the cells `a` and `b` in each state of each walk. */
  function listWalks(all: readonly Handler[], start: Handler['then'], spec: object = {}): { a: number; b: number }[][] {
    const { machine, initial, handlers } = createHandlers(all, { drops: 1 }, start, spec)
    const walks: { a: number; b: number }[][] = []
    for (const state of handlers.sampleStates(() => initial, Boundary.of(machine))) {
      if (state === initial) walks.push([])
      walks.at(-1)?.push(machine.record(state) as never)
    }
    return walks
  }

  it.each<[string, Handler['then'], object, number]>([
    ['60 steps', (s) => s.a++, {}, 61],
    ['the last step that changes the state', (s) => s.a < 3 && s.a++, {}, 4],
    ['the boundary', (s) => s.a++, { boundary: (s: State) => s.a < 5 }, 5],
    ['an error', (s) => s.a++ === 2 && expect.unreachable(), {}, 3],
  ])('has 32 walks that end at %s', { tags: 'slow' }, (_, start, spec, length) => {
    expect(listWalks([], start, spec).map((walk) => walk.map(({ a }) => a))).toEqual(range(32).map(() => range(length)))
  })

  it('takes no disabled step, drops no message and delivers none that is ignored', () => {
    const walks = listWalks([{}, { when: () => false, then: (s) => s.b++ }], (s) => s.a === 0 && [s.a++, s.net.send(0, 1, 7)])
    expect(new Set(walks.map(({ length }) => length))).toEqual(new Set([2]))
  })

  it('gives each delivery the weight of a whole other action', () => {
    const start: Handler['then'] = (s) => {
      if (s.a++ === 0) for (const message of range(3)) s.net.send(0, 1, message)
    }
    const resend: Handler = { then: (s, node, message) => [s.b++, s.net.send(0, node, message)] }
    const walks = listWalks([resend], start, { boundary: (s: State) => s.a + s.b <= 16 })
    // After the first step, three deliveries compete with the ten instances of `start`.
    expect(meanBy(walks, (walk) => walk.at(-1)?.b) / 15).toBeCloseTo(3 / 4, 1)
  })

  it('varies the instance of an action that it takes', () => {
    const walks = listWalks([], (s, i) => {
      s.a ||= 1 + i
    })
    expect(new Set(walks.map((walk) => walk[1]?.a)).size).toBeGreaterThan(5)
  })
})

describe('runUnlessFailing', () => {
  const runFailing = (error: Error) => () =>
    runUnlessFailing(() => {
      throw error
    })

  it('hides only the errors that a search would report for the model', () => {
    expect(runFailing(new UserError('model-threw', 'boom'))()).toBeUndefined()
    for (const error of [new Error('bug'), new UserError('impure', 'random'), new MismatchError('bad-option', 'mismatch')])
      expect(runFailing(error)).toThrow(error)
  })

  it('continues a halt', () => {
    polling.pending = 'time'
    try {
      expect(runFailing(new UserError('model-threw', 'boom'))).toThrow('stopping')
    } finally {
      recoverLimit(null)
    }
  })
})

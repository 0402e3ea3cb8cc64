import { describe, expect, it } from 'vitest'
import { type CheckOptions, type CheckResult, cell, check as checkWithAudit, defineModel, type Model, network } from '../index.ts'
import type { NetworkOptions, NetworkView } from '../language/network/network.ts'
import { withSettings } from '../settings.ts'
import { checkWithResumes, MemoryJournal } from '../testing/memory-journal.ts'
import { inWebAssembly, smallMemory } from '../testing/settings.ts'

/** The audit would take most of the time of these small checks. */
const check = (model: Model, options: CheckOptions = {}): CheckResult => checkWithAudit(model, { ...options, checkPurity: false })

interface View {
  readonly sent: number
  readonly net: NetworkView<unknown>
}

interface Variation {
  readonly net?: Partial<NetworkOptions<unknown>>
  readonly invariant?: (s: View) => boolean
  readonly hasPlainField?: boolean
  readonly spec?: object
}

/** Node 0 sends the messages to node 1 in turn, whose only handler has the given guard. */
function createModel<M>(messages: readonly M[], when: (s: View, to: number, message: M) => boolean, variation: Variation = {}): Model {
  const { net = {}, invariant = () => true, hasPlainField = true, spec = {} } = variation
  return defineModel({
    name: 'messages',
    about: '',
    state: () => ({ sent: cell(0), ...(hasPlainField && { plain: 0 }), net: network<unknown>({ nodes: 2, ...net }) }),
    actions: (on) => ({
      send: on.action({ when: (s) => s.sent < messages.length, then: (s) => s.net.send(0, 1, messages[s.sent++]) }),
      receive: on.receive('net', { when: when as (s: View, to: number, message: unknown) => boolean, then: () => {} }),
    }),
    properties: (on) => ({ safe: on.always(invariant), other: on.always(() => true) }),
    ...spec,
  })
}

const describeUnhandled = (kind: string): string => `No handler of net ever accepts a message ${kind}, although one is sent.`
const phases = ['prepare', 'commit', 'rollback']
const acceptsTwo = (_s: View, _to: number, message: string): boolean => message === 'prepare' || message === 'commit'
const listCauses = ({ gaps }: CheckResult) => gaps.flatMap(({ name, cause }) => (name.startsWith('unhandled-message:') ? cause : []))
const ofRollback = [describeUnhandled('"rollback"')]

class Ping {
  round = 1
}
class Pong {
  round = 1
}

describe('a complete search warns of a kind of message that no handler accepts', () => {
  it.each<[string, Model]>([
    ['"rollback"', createModel(phases, acceptsTwo)],
    ['"rollback"', createModel<string>(phases, (...given) => acceptsTwo(...given))],
    ['with kind "no"', createModel([{ kind: 'yes' }, { kind: 'no', why: 'late' }], (_s, _to, m) => m.kind === 'yes')],
    ['with type 1', createModel([{ type: 0 }, { type: 1 }], (_s, _to, m) => m.type === 0)],
    [
      'with verb "put"',
      createModel(
        ['get', 'put'].map((verb) => ({ key: 'x', verb })),
        (_s, _to, m) => m.verb === 'get',
      ),
    ],
    [
      '["put", ...]',
      createModel(
        ['get', 'put'].map((verb) => [verb, 1]),
        (_s, _to, m) => m[0] === 'get',
      ),
    ],
    ['of class Pong', createModel([new Ping(), new Pong()], (_s, _to, m) => m instanceof Ping)],
    ['with the fields { ack }', createModel<object>([{ write: 1 }, { ack: 1 }], (_s, _to, m) => 'write' in m)],
  ])('and describes it as a message %s', (kind, model) => {
    expect(listCauses(check(model))).toEqual([describeUnhandled(kind)])
  })

  it.each<[string, Variation, CheckOptions]>([
    ['it can be dropped', { net: { drops: 1 } }, {}],
    ['the search is reduced', { net: { drops: 1 } }, { reduce: true }],
    ['effects run without labels', {}, { memoize: false }],
    ['the model has only slots', { hasPlainField: false }, {}],
    ['the search runs in WebAssembly', {}, withSettings({ ...inWebAssembly, ...smallMemory, tier: 'cached' }, {})],
    ['the search uses symmetry', { net: { nodes: 4 }, spec: { symmetry: () => ({ ids: [2, 3], in: {} }) } }, { symmetry: true }],
    ['messages stay in flight after delivery', { net: { duplicates: Number.POSITIVE_INFINITY } }, {}],
    ['the boundary reads the size of the network', { spec: { boundary: (s: View) => s.net.size < 3 } }, {}],
    ['a property reads the messages to another node', { invariant: (s) => s.net.pending(0).length === 0 }, {}],
  ])('if %s', (_, variation, options) => {
    expect(listCauses(check(createModel(phases, acceptsTwo, variation), options))).toEqual(ofRollback)
  })

  it('but not of the messages that wait behind it in a channel', () => {
    expect(listCauses(check(createModel(phases.toReversed(), acceptsTwo, { net: { order: 'fifo' } })))).toEqual(ofRollback)
  })

  it('but not of the messages that were accepted before a resume', () => {
    const model = createModel(phases, (_s, _to, message) => !message.startsWith('r'))
    expect(listCauses(checkWithResumes(model, { checkPurity: false }, [100]))).toEqual(ofRollback)
  })
})

describe('a sample', () => {
  /** The counters make the search too large to finish. The handler accepts a commit once the first has reached `from`. */
  const sample = (from: number): CheckResult =>
    check(
      defineModel({
        name: 'counters',
        about: '',
        state: () => ({ sent: 0, counts: { 0: 0, 1: 0, 2: 0, 3: 0, 4: 0, 5: 0 }, net: network<string>({ nodes: 2 }) }),
        actions: (on) => ({
          send: on.action({ when: (s) => s.sent < 2, then: (s) => s.net.send(0, 1, phases[s.sent++] as string) }),
          count: on.action({ each: [0, 1, 2, 3, 4, 5] as const, when: (s, i) => s.counts[i] < 30, then: (s, i) => void s.counts[i]++ }),
          receive: on.receive('net', { when: (s, _to, message) => message === phases[0] || s.counts[0] >= from, then: () => {} }),
        }),
        properties: (on) => ({ safe: on.always((s) => s.sent < 3) }),
      }),
      withSettings({ sampleSeconds: 0.2 }, { requireExhaustive: false }),
    )

  it('is not accepted if a message is never handled', { tags: 'slow' }, () => {
    const result = sample(31)
    expect([result.sample?.isAccepted, listCauses(result)]).toEqual([false, [describeUnhandled('"commit" in the sample')]])
  })

  it('is accepted if only walks get far enough to handle it', { tags: 'slow' }, () => {
    const result = sample(30)
    expect(result.sample).toMatchObject({ isAccepted: true, depth: expect.toSatisfy((depth: number) => depth < 30) })
  })
})

describe('there is no gap for an unaccepted message', () => {
  const readsReplies: Variation = { invariant: (s) => s.net.pending(1).length < 4 }
  const terms = [1, 0].map((term) => ({ kind: 'vote', term, value: `v${term}` }))

  it.each<[string, Model, CheckOptions]>([
    ['other messages of its kind are accepted', createModel(terms, (_s, _to, m) => m.term > 0), {}],
    ['a guard names it and waits for a state beyond the bounds', createModel(['retry'], (s, _to, m) => m === 'retry' && s.sent > 1), {}],
    ['the guards ignore the message', createModel(phases, (s, _to, _message) => s.sent < 3), {}],
    ['the model reads it with pending', createModel(phases, acceptsTwo, readsReplies), {}],
    ['the property that reads it is not selected', createModel(phases, acceptsTwo, readsReplies), { properties: ['other'] }],
    ['it is sent only outside the boundary', createModel(phases, acceptsTwo, { spec: { boundary: (s: View) => s.sent < 3 } }), {}],
    ['it is obsolete', createModel(phases, acceptsTwo, { net: { obsolete: (_s, _to, m) => m === 'rollback' } }), {}],
    ['a partition only delays it', createModel(phases.slice(0, 2), acceptsTwo, { net: { partitions: 1 } }), {}],
    ['the search is incomplete', createModel(phases.toReversed(), acceptsTwo), { maxStates: 3 }],
  ])('if %s', (_, model, options) => {
    expect(listCauses(check(model, options))).toEqual([])
  })

  it('if the model read it with pending before a resume', () => {
    expect(listCauses(checkWithResumes(createModel(phases, acceptsTwo, readsReplies), { checkPurity: false }, [100]))).toEqual([])
  })

  it('if the checkpoint does not record the accepted messages', () => {
    const model = createModel(phases.slice(0, 2), (_s, _to, message) => message.length > 0)
    const journal = new MemoryJournal()
    check(model, { journal })
    const { checkpoint, states } = journal.saved as NonNullable<MemoryJournal['saved']>
    const withoutMessages = { saved: { checkpoint: { ...checkpoint, messages: undefined }, states }, save: () => {} }
    expect(listCauses(check(model, { journal: withoutMessages }))).toEqual([])
  })
})

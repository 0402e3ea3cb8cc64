import omit from 'lodash/omit.js'
import { describe, expect, it } from 'vitest'
import { type CheckOptions, type CheckResult, check, type Model, program, type Trace, traceOfError } from '../../index.ts'
import { withSettings } from '../../settings.ts'
import { compileDefinition } from '../../testing/live-walks.ts'
import { checkWithResumes } from '../../testing/memory-journal.ts'
import { expectRepeatable } from '../../testing/repeatable.ts'
import { replay } from '../../testing/replay.ts'
import { eagerWalks, FakeWalkThread, type ThreadBehaviour } from '../../testing/walk-threads.ts'

/** Appends one of three digits in each of twelve steps, so that a breadth-first search of 2,000 states completes only six. */
function defineDigits(properties: string, members = '', length = 12): Model {
  return compileDefinition(`state: () => ({ digits: '' }),
    actions: (on) => ({ add: on.action({ each: ids(3), fair: 'weak', when: (s) => s.digits.length < ${length}, then: (s, i) => { s.digits += i } }) }),
    properties: (on) => ({ ${properties} }), ${members}`)
}
const isRare = "s.digits.length === 12 && s.digits.endsWith('012')"
const deepBug = defineDigits(`p: on.always((s) => !(${isRare}))`)
const deepWitness = defineDigits(`p: on.always(() => true), w: on.sometimes((s) => ${isRare})`)

const eager = (options: CheckOptions = {}): CheckOptions => withSettings(eagerWalks, { maxStates: 2000, checkPurity: false, ...options })
const comparable = (result: CheckResult): object => omit(result, 'seconds', 'statesPerSecond', 'memoryBytes', 'modelRuns')

describe('the default search', () => {
  it('finds a deep bug that a breadth-first search does not reach within the same states', () => {
    const plain = check(deepBug, eager({ strategy: 'bfs' }))
    expect(plain).toMatchObject({ verdict: 'inconclusive', limit: 'states' })
    expect(plain.swarm).toBeUndefined()
    const { verdict, limit, strategy, violations } = expectRepeatable(deepBug, eager)
    const trace = violations[0]?.trace as Trace
    expect([verdict, limit, strategy, trace.strategy]).toEqual(['violated', null, 'bfs', 'swarm'])
    expect(replay(program(deepBug), trace).findings).toHaveLength(1)
    expect(check(deepBug, { strategy: 'swarm', seed: trace.seed as number }).violations[0]?.trace).toEqual(trace)
  })

  it.each([
    ['deadlock', defineDigits('', `done: (s) => !(${isRare})`), 'noDeadlock'],
    ['violation of liveness', defineDigits(`p: on.stabilizes('', (s) => !(${isRare}))`), 'p'],
    ['violation of liveness that every walk has', defineDigits("p: on.eventually('', () => false)"), 'p'],
  ])('finds a deep %s', (_, model, property) => {
    expect(check(model, eager()).violations).toMatchObject([{ property, depth: 13, trace: { strategy: 'swarm' } }])
  })

  it('ends a witness search with a deep witness, and otherwise reports one at a limit', () => {
    const witnessed = { w: { verdict: 'holds', depth: 13 } }
    expect(check(deepWitness, eager({ witness: 'w' }))).toMatchObject({ verdict: 'holds', limit: null, properties: witnessed })
    const properties = { ...witnessed, p: { verdict: 'inconclusive' } }
    expect(check(deepWitness, eager())).toMatchObject({ verdict: 'inconclusive', limit: 'states', properties })
  })

  it('reports the witnesses of its walks along with their violation', () => {
    const model = defineDigits(`p: on.always((s) => !(${isRare})), w: on.sometimes((s) => s.digits.length === 11)`)
    expect(check(model, eager()).properties).toMatchObject({ p: { verdict: 'violated' }, w: { verdict: 'holds' } })
  })

  it('takes few walks in the last levels of a tree', () => {
    const tree = defineDigits('p: on.always(() => true)', '', 9)
    const { verdict, generated, swarm } = check(tree, eager({ maxStates: 100_000 }))
    expect(verdict).toBe('holds')
    expect(swarm?.steps).toBeLessThan(generated / 2)
  })

  it('throws a deep error with its trace', () => {
    const model = defineDigits(`p: on.always((s) => !(${isRare}) || s.digits.no.such.field)`)
    const trace = (() => {
      try {
        return check(model, eager())
      } catch (error) {
        return traceOfError(error)
      }
    })()
    expect(trace).toMatchObject({ endsInError: true, strategy: 'swarm', steps: { length: 12 } })
  })

  it('takes no walk beyond maxDepth', () => {
    expect(check(deepBug, eager({ maxDepth: 4 }))).toMatchObject({ limit: 'depth', violations: [], swarm: { longest: 4 } })
  })

  it.each<[string, CheckOptions]>([
    ['it is small', { maxStates: 2000 }],
    ['it lists several violations', eager({ maxStates: 200, maxViolations: 2 })],
  ])('takes no walk if %s', (_, options) => {
    expect(check(deepBug, options).swarm).toBeUndefined()
  })

  it('is interrupted while it waits for its thread', () => {
    const interruption = new AbortController()
    const receive = (): 'pending' => {
      interruption.abort()
      return 'pending'
    }
    const result = check(deepBug, eager({ signal: interruption.signal, walkThread: { submit: () => true, receive } }))
    expect(result).toMatchObject({ verdict: 'inconclusive', limit: 'interrupted' })
  })
})

describe('a complete default search', () => {
  /** Two nodes take turns to lead. The class of a message and the constant in `last` first occur after eight steps. */
  const defineTurns = (guard = 'true'): Model =>
    compileDefinition(
      `state: () => {
        const node = ids(2).map(() => ({ turns: 0 }))
        return { node, all: { node }, leader: null, last: null, net: network({ nodes: 2, drops: 1 }) }
      },
      symmetry: () => ({ ids: ids(2), in: { node: perId(), net: {} } }),
      actions: (on) => ({
        lead: on.action({ each: ids(2), when: (s, i) => s.node[i].turns < 4, then: (s, i) => { s.node[i].turns++; s.leader = s.node[i] } }),
        send: on.action({
          each: ids(2),
          when: (s) => s.last === null && s.node.every(({ turns }) => turns === 4) && ${guard},
          then: (s, i) => { s.last = sent; s.net.send(i, 1 - i, new Note()) },
        }),
        receive: on.receive('net', { then: (s, to, note) => { s.leader = note instanceof Note ? null : 'broken' } }),
      }),
      properties: (on) => ({ p: on.always((s) => s.leader !== 'broken'), w: on.sometimes((s) => s.last === sent) })`,
      'class Note { n = 0 }; const sent = { isSent: true }',
    )

  it.each<[string, Model, CheckOptions]>([
    ['no reduction', defineTurns(), {}],
    ['symmetry', defineTurns(), { symmetry: true }],
    ['reduce', defineTurns(), { reduce: true }],
    ['a reduction that makes it start again', defineTurns('s.net.size === 0'), { reduce: true }],
  ])('has the result of a breadth-first search, with %s', (_, model, options) => {
    const { swarm, ...result } = check(model, eager({ ...options, checkPurity: true }))
    expect(swarm?.walks).toBeGreaterThan(0)
    expect(result.verdict).toBe('holds')
    expect(comparable(result)).toEqual(comparable(check(model, eager({ ...options, checkPurity: true, strategy: 'bfs' }))))
  })

  it('can be resumed after its walks have been the first to send an instance of a class', () => {
    const model = defineTurns()
    const { distinct } = check(model, eager({ strategy: 'bfs' }))
    expect(checkWithResumes(model, eager(), [distinct - 1])).toMatchObject({ verdict: 'holds', distinct })
  })
})

describe('the thread of the default search', () => {
  const behaviours: Readonly<Record<string, ThreadBehaviour>> = {
    'takes every order': {},
    'is slow': { accepts: (order) => order % 3 === 2, delay: 2 },
    fails: { failsAfter: 10 },
  }

  describe.each([
    ['counterexample', deepBug],
    ['witness', deepWitness],
  ])('changes no %s and no count', (_, model) => {
    it.each(Object.keys(behaviours))('if it %s', (behaviour) => {
      const options = eager({ maxStates: 600 })
      const walkThread = new FakeWalkThread(model, options, behaviours[behaviour])
      const expected = check(model, options)
      expect(Object.values(expected.properties).some(({ trace }) => trace?.strategy === 'swarm')).toBe(true)
      expect(comparable(check(model, { ...options, walkThread }))).toEqual(comparable(expected))
      expect(walkThread.walks).toBeGreaterThan(0)
    })
  })

  it('loses no witness if the search starts again', () => {
    const options = eager({ maxStates: 600 })
    const walkThread = new FakeWalkThread(deepWitness, options)
    const [first, second] = [1, 2].map(() => comparable(check(deepWitness, { ...options, walkThread })))
    expect(second).toEqual(first)
  })
})

import { describe, expect, it } from 'vitest'
import { clock } from '../core/clock.ts'
import { finish, observeYields } from '../core/generators.ts'
import {
  type CheckOptions,
  cell,
  cells,
  check,
  defineModel,
  explore,
  ids,
  type Model,
  network,
  perId,
  program,
  traceOfError,
} from './index.ts'
import { withSettings } from './settings.ts'
import { MemoryJournal } from './testing/memory-journal.ts'
import { replay } from './testing/replay.ts'

const lastTerm = 4

interface Variation {
  /** Whether a node that has seen the last term may forget it, which revives the messages of earlier terms. */
  readonly restarts?: boolean
  readonly onDelivery?: (term: number, own: number) => void
  // biome-ignore lint/suspicious/noExplicitAny: the tests add properties of every kind
  readonly properties?: (on: any) => object
  readonly spec?: object
}

/** Any node starts the next term and tells the others, who ignore the terms that they have passed. */
function createTerms({ restarts = false, onDelivery = () => {}, properties = () => ({}), spec = {} }: Variation = {}): Model {
  return defineModel({
    name: 'terms',
    about: '',
    state: () => ({
      term: cells(3, 0),
      last: cell(0),
      hasRegressed: cell(false),
      isRestarted: cell(false),
      net: network<number>({ nodes: 3 }),
    }),
    symmetry: () => ({ ids: ids(3), in: { term: perId(), net: {} } }),
    actions: (on) => ({
      start: on.action({
        each: ids(3),
        when: (s) => s.last < lastTerm,
        then: (s, i) => {
          s.term[i] = ++s.last
          for (const j of ids(3)) if (j !== i) s.net.send(i, j, s.last)
        },
      }),
      restart: on.action({
        each: ids(3),
        when: (s) => restarts && !s.isRestarted && ids(3).every((i) => s.term[i] === lastTerm),
        then: (s, i) => {
          s.term[i] = 0
          s.isRestarted = true
        },
      }),
      learn: on.receive('net', {
        then: (s, i, term) => {
          if (term <= (s.term[i] as number)) return
          onDelivery(term, s.term[i] as number)
          s.term[i] = term
          if (s.isRestarted) s.hasRegressed = true
        },
      }),
    }),
    properties: (on) => ({
      monotonic: on.always((s) => !s.hasRegressed),
      agreed: on.sometimes((s) => ids(3).every((i) => s.term[i] === lastTerm)),
      ...properties(on),
    }),
    ...spec,
  })
}

const terms = createTerms()
const inferring: CheckOptions = { reduce: 'infer' }
const inferred = { status: 'applied', isInferred: true }

describe("reduce: 'infer'", () => {
  it('proves a protocol with fewer states than reduce, and fewer again with symmetry', () => {
    const result = check(terms, inferring)
    expect(result).toMatchObject({ verdict: 'holds', reduce: inferred, warnings: [] })
    expect(result.distinct).toBeLessThan(check(terms, { reduce: true }).distinct / 2)
    const symmetric = check(terms, { ...inferring, symmetry: true })
    expect(symmetric).toMatchObject({ verdict: 'holds', reduce: inferred, warnings: [] })
    expect(symmetric.distinct).toBeLessThan(result.distinct / 3)
  })

  it.each([false, true])('finds the violation by a message that a restart revives, with symmetry: %s', (symmetry) => {
    const model = createTerms({ restarts: true })
    const { violations } = check(model, { ...inferring, symmetry })
    expect(violations.map(({ trace }) => replay(program(model), trace).findings.map(({ property }) => property))).toEqual([
      expect.arrayContaining(['monotonic']),
    ])
  })

  it('gives the trace to an error of the model', () => {
    const onDelivery = (term: number, own: number): void => {
      if (term === 3 && own === 2) throw new Error('boom')
    }
    const model = createTerms({ onDelivery })
    expect.assertions(1)
    try {
      check(model, inferring)
    } catch (error) {
      expect(traceOfError(error)?.steps.length).toBeGreaterThanOrEqual(3)
    }
  })

  const acts = createTerms({
    properties: (on) => ({ acts: on.step('', (a: { last: number }, b: { last: number }) => a.last < lastTerm || a.last !== b.last) }),
  })
  it.each<[string, Model, CheckOptions]>([
    ['only to the strategy bfs', terms, { strategy: 'dfs' }],
    ['cannot stop at a depth', terms, { maxDepth: 50 }],
    ['a checkpoint does not record', terms, { journal: new MemoryJournal() }],
    ['the property acts would fail', acts, {}],
  ])('falls back to reduce with a warning: %s', (reason, model, options) => {
    const { reduce, warnings } = check(model, { ...inferring, ...options })
    expect(reduce).toEqual({ status: 'applied', notInferred: expect.stringContaining(reason) })
    expect(warnings).toEqual([expect.stringContaining(reason)])
  })

  it('rejects another string', () => {
    expect(() => check(terms, { reduce: 'inferred' as 'infer' })).toThrow("true, false or 'infer'")
  })
})

describe('a default search', () => {
  const asLarge = (options: CheckOptions = {}): CheckOptions =>
    withSettings({ companionFrom: { states: 64, work: 1e9 }, proofFrom: { states: 2000, projected: 0, trialStates: 10_000 } }, options)
  const { distinct: allStates } = check(terms, { strategy: 'bfs' })
  const { distinct: provingStates } = check(terms, inferring)

  it('keeps its counts if it is small', () => {
    const result = check(terms)
    expect([result.distinct, result.reduce, result.proof]).toEqual([allStates, undefined, undefined])
  })

  it.each([{}, { requireExhaustive: false }])('ends with the proof if it is large, given %o', (options) => {
    expect(check(terms, asLarge(options))).toMatchObject({
      verdict: 'holds',
      limit: null,
      distinct: provingStates,
      reduce: inferred,
      warnings: [],
    })
  })

  it.each<CheckOptions>([{ reduce: false }, { strategy: 'bfs' }, { maxStates: 1_000_000 }])('tries no proof with %o', (options) => {
    expect(check(terms, asLarge(options)).distinct).toBe(allStates)
  })

  it('reports the violation that the proof has found', () => {
    const model = createTerms({ restarts: true })
    const { verdict, reduce, violations } = check(model, asLarge())
    expect([verdict, reduce]).toEqual(['violated', inferred])
    expect(replay(program(model), violations[0]?.trace as never).findings).not.toEqual([])
  })

  it('drops the proof if a safety property reads the network', () => {
    const model = createTerms({ properties: (on) => ({ few: on.always((s: { net: { size: number } }) => s.net.size < 99) }) })
    expect(check(model, asLarge())).toMatchObject({ verdict: 'holds', distinct: allStates, warnings: [] })
  })

  describe('with a deadlock check', () => {
    const model = createTerms({ spec: { done: (s: { net: { size: number } }) => s.net.size === 0 } })

    it('goes on after the proof, and decides the rest', () => {
      const result = check(model, asLarge())
      expect([result.verdict, result.distinct, result.proof]).toEqual(['holds', allStates, undefined])
    })

    it('says what is proved and what is open if it is stopped', () => {
      const signal = { aborted: false }
      // Every reading of this clock makes a progress report due.
      let now = 0
      const run = explore(model, withSettings({ clock: { ...clock, now: () => (now += 1000) } }, asLarge({ signal })))
      const result = finish(observeYields(run, ({ proof }) => (signal.aborted ||= Boolean(proof?.proved.length))))
      expect(result).toMatchObject({
        verdict: 'inconclusive',
        proof: { distinct: provingStates, proved: ['monotonic', 'agreed'] },
        properties: { monotonic: { verdict: 'holds' }, noDeadlock: { verdict: 'inconclusive' } },
      })
    })
  })
})

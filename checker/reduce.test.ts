import { describe, expect, it } from 'vitest'
import { finish } from '../core/generators.ts'
import {
  type CheckOptions,
  type CheckResult,
  cell,
  cells,
  check as checkWithAudit,
  defineModel,
  explore,
  ids,
  type Model,
  network,
  perId,
  program,
} from './index.ts'
import type { NetworkOptions, NetworkView } from './language/network/network.ts'
import { withSettings } from './settings.ts'
import { checkWithResumes, comparableResult, MemoryJournal } from './testing/memory-journal.ts'
import { inWebAssembly, smallMemory } from './testing/settings.ts'
import { traverseGraph } from './traverse-graph.ts'

/** The audit would take most of the time of these small checks. */
const check = (model: Model, options: CheckOptions = {}): CheckResult => checkWithAudit(model, { ...options, checkPurity: false })

interface Variation {
  readonly voters?: number
  readonly net?: Partial<NetworkOptions<string>>
  /** An invariant, which also receives the number of votes that have been cast. */
  readonly invariant?: (net: NetworkView<string>, cast: number) => boolean
  readonly spec?: object
}

/** Voters send a vote each to node 0, which counts only the first that arrives. */
function createElection({ voters = 3, net = {}, invariant = () => true, spec = {} }: Variation = {}): Model {
  return defineModel({
    name: 'election',
    about: '',
    constants: { voters: { default: voters, isBound: true } },
    state: (c) => ({ hasVoted: cells(c.voters + 1, false), isDecided: cell(false), net: network<string>({ nodes: c.voters + 1, ...net }) }),
    symmetry: (c) => ({ ids: ids(c.voters + 1).slice(1), in: { hasVoted: perId() } }),
    actions: (on, c) => ({
      vote: on.action({
        each: ids(c.voters + 1).slice(1),
        when: (s, i) => !s.hasVoted[i],
        then: (s, i) => {
          s.hasVoted[i] = true
          s.net.send(i, 0, 'vote')
        },
      }),
      decide: on.receive('net', {
        when: (s) => !s.isDecided,
        then: (s) => {
          s.isDecided = true
        },
      }),
      ignore: on.receive('net', { when: (s) => s.isDecided, then: () => {} }),
    }),
    properties: (on) => ({ safe: on.always((s) => invariant(s.net, s.hasVoted.filter(Boolean).length)) }),
    ...spec,
  })
}

const election = createElection()
/** `election` has 8 states before the decision and 19 after it. In 12 of those, every vote but the deciding one is still in flight. */
const [allStates, reducedStates] = [27, 20]
/** Violated only after every vote has been delivered or ignored, and the network is not read before all are cast. */
const readsLate: Variation['invariant'] = (net, cast) => cast < 3 || net.size > 0
const readReason = 'the model reads net.size or net.pending, or compares net across a step, so it matters when a message is removed'
const saving = (options: CheckOptions): CheckOptions => withSettings({ checkpointIntervalMs: 0 }, options)

describe('reduce', () => {
  it('leaves out the states that differ only by ignored messages, and says so', () => {
    expect(checkWithAudit(election, { reduce: true })).toMatchObject({
      distinct: reducedStates,
      reduce: { status: 'applied' },
      warnings: [],
    })
    const full = check(election)
    expect([full.distinct, full.reduce]).toEqual([allStates, undefined])
  })

  it("follows the model's default unless the option is given", () => {
    const model = createElection({ spec: { reduceByDefault: true } })
    expect([check(model).distinct, check(model, { reduce: false }).distinct]).toEqual([reducedStates, allStates])
  })

  it('reports neither drop nor a handler that only ignores as unused, even after a resume', () => {
    const model = createElection({ net: { drops: 1 } })
    for (const result of [check(model, { reduce: true }), checkWithResumes(model, { reduce: true, checkPurity: false }, [15])]) {
      expect(result).toMatchObject({ distinct: reducedStates, ineffective: [], terminal: 0 })
      expect(Object.values(result.actions).map(({ enabled }) => enabled)).not.toContain(0)
    }
  })

  it('combines with symmetry', () => {
    expect(check(election, { reduce: true, symmetry: true }).symmetry).toEqual({ orbits: 7, states: reducedStates })
  })

  it('combines with obsolete messages', () => {
    const model = createElection({ net: { drops: 1, obsolete: (s: { isDecided: boolean }) => s.isDecided } })
    expect(check(model, { reduce: true, accept: ['dead-action:ignore'] })).toMatchObject({
      verdict: 'holds',
      distinct: 15,
      reduce: { status: 'applied' },
      warnings: [],
    })
  })

  it('gives the same result on several threads', { tags: 'slow' }, () => {
    const model = createElection({ voters: 5, net: { drops: 1 } })
    const parallel = { ...inWebAssembly, ...smallMemory, statesPerWorker: 1, threadsMax: 2, roundsMin: 1, roundStates: 3, isPaced: false }
    const result = check(model, withSettings({ ...parallel, tier: 'cached' }, { reduce: true, workers: 2 }))
    expect(comparableResult(result)).toEqual({ ...comparableResult(check(model, { reduce: true })), workers: 2 })
  })

  it('exports a graph of the reduced states without the skipped steps', () => {
    const actions = new Set<string>()
    const summary = finish(
      traverseGraph(program(election), check(election, { reduce: true }), {}, ({ edges }) => {
        for (const { action } of edges) actions.add(action)
      }),
    )
    expect(summary).toMatchObject({ states: reducedStates, partial: [expect.stringContaining('--reduce')] })
    expect([...actions]).toEqual(['vote', 'decide'])
  })

  it('claims nothing beyond a bound if the model reads the network only there', () => {
    const model = createElection({ voters: 2, invariant: readsLate, spec: { reduceByDefault: true } })
    const { beyondBounds, probes = [] } = check(model, { probeBounds: true })
    expect(beyondBounds?.within.reduce).toEqual({ status: 'applied' })
    expect(probes.map(({ isComplete }) => isComplete === true)).toEqual([false])
  })
})

describe('reduce is declined', () => {
  const eventually = (on: { eventually(sentence: string, test: () => boolean): unknown }) => ({ live: on.eventually('', () => true) })
  const initial = [{ from: 1, to: 0, message: 'vote' }]
  it.each<[string, Variation, CheckOptions, string]>([
    ['a fifo network', { net: { order: 'fifo' } }, {}, 'no unordered network'],
    ['random walks', {}, { strategy: 'random', walks: 3 }, 'only to the strategies bfs and dfs'],
    ['liveness', { spec: { properties: eventually } }, {}, 'liveness property live'],
    ['done', { spec: { done: () => false } }, {}, 'deadlock check'],
    ['an equivalence', { spec: { equivalence: () => ({ name: 'phase', parts: ['isDecided'] }) } }, {}, 'combined with phase'],
    ['initial messages that may be obsolete', { net: { initial, obsolete: () => false } }, {}, '`initial` messages and `obsolete`'],
    ['a boundary that reads size', { spec: { boundary: (s: { net: NetworkView<string> }) => s.net.size < 2 } }, {}, readReason],
    ['a late read of size', { invariant: readsLate }, {}, readReason],
    ['a late read without caches', { invariant: readsLate }, { memoize: false }, readReason],
    ['a late read in a depth-first search', { invariant: readsLate }, { strategy: 'dfs' }, readReason],
    ['a late read in WebAssembly', { invariant: readsLate }, withSettings({ ...inWebAssembly, ...smallMemory }, {}), readReason],
    ['a read of pending', { invariant: (net, cast) => cast < 3 || net.pending(0).length > 0 }, {}, readReason],
    ['a network that is serialized', { invariant: (net, cast) => cast < 3 || JSON.stringify(net).includes('vote') }, {}, readReason],
  ])('for %s, with a warning only if the user asked', (_, variation, options, reason) => {
    const model = createElection({ ...variation, spec: { ...variation.spec, reduceByDefault: true } })
    const full = check(model, { ...options, reduce: false })
    const expected = { ...comparableResult(full), reduce: { status: 'declined', reason: expect.stringContaining(reason) } }
    const [byDefault, asked] = [check(model, options), check(model, { ...options, reduce: true })]
    expect([comparableResult(byDefault), comparableResult(asked)]).toEqual([expected, expected])
    expect(byDefault.warnings).toEqual(full.warnings)
    expect(asked.warnings).toEqual([...full.warnings, expect.stringMatching(/^--reduce has no effect: /)])
  })

  it('for a refinement mapping that passes on the network', () => {
    const model = createElection({ spec: { refines: { model: election, view: (s: object) => s } } })
    expect(check(model, { reduce: true })).toMatchObject({ distinct: allStates, reduce: { status: 'declined', reason: readReason } })
  })

  it('if the first read comes after a resume, and the search then starts again', () => {
    const model = createElection({ invariant: readsLate })
    const journal = new MemoryJournal()
    expect(check(model, saving({ reduce: true, journal, maxDepth: 1 })).reduce).toEqual({ status: 'applied' })
    expect(check(model, saving({ reduce: true, journal }))).toMatchObject({ verdict: 'violated', reduce: { status: 'declined' } })
    expect(journal.saved?.checkpoint.isReduced).toBeUndefined()
  })

  it('for a checkpoint that was saved without it', () => {
    const journal = new MemoryJournal()
    check(election, saving({ journal, maxStates: 5 }))
    expect(check(election, { reduce: true, journal })).toMatchObject({
      distinct: allStates,
      warnings: ['--reduce has no effect: the checkpoint was saved without it.'],
    })
  })
})

it('a checkpoint of a reduced search cannot be resumed without reduce', () => {
  const journal = new MemoryJournal()
  check(election, saving({ reduce: true, journal, maxStates: 5 }))
  expect(() => check(election, { journal })).toThrow('the checkpoint was saved with --reduce; resume with --reduce, or start a new search')
})

describe('reduce is suggested', () => {
  const limited = { maxStates: 600 }

  it('for an unfinished search with many steps that it would skip', () => {
    expect(check(createElection({ voters: 6 }), limited).reduce).toEqual({ status: 'suggested' })
  })

  it.each<[string, Variation, CheckOptions]>([
    ['the user has turned it off', { voters: 6 }, { reduce: false }],
    ['the model reads the network', { voters: 6, invariant: (net) => net.size >= 0 }, {}],
    ['delivery removes no message', { voters: 9, net: { duplicates: Number.POSITIVE_INFINITY } }, {}],
  ])('unless %s', (_, variation, options) => {
    const { limit, reduce } = check(createElection(variation), { ...limited, ...options })
    expect([limit, reduce]).toEqual(['states', undefined])
  })

  it('in the progress of a long search', { tags: 'slow' }, () => {
    const run = explore(createElection({ voters: 12, net: { drops: Number.POSITIVE_INFINITY } }), { maxStates: 400_000 })
    let step = run.next()
    while (!step.done && step.value.suggestsReduce === undefined) step = run.next()
    expect(step.done).toBe(false)
    run.return(undefined as never)
  })
})

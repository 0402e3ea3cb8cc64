import { describe, expect, it } from 'vitest'
import { type CheckOptions, cells, defineModel, ids, type Program, perId, program } from './index.ts'
import { type Downgrade, downgradeReason, findWorkersConflict, planSearch } from './plan.ts'
import { MemoryJournal } from './testing/memory-journal.ts'

const model = defineModel({
  name: 'flags',
  about: 'Two processes raise a flag each',
  state: () => ({ raised: cells(2, false as boolean) }),
  symmetry: () => ({ ids: ids(2), in: { raised: perId() } }),
  actions: (on) => ({
    raise: on.action({
      each: ids(2),
      then: (s, i) => {
        s.raised[i] = true
      },
    }),
  }),
  properties: (on) => ({
    safe: on.always((s) => s.raised.length === 2),
    live: on.eventually('both are raised', (s) => s.raised.every(Boolean)),
  }),
})

const safety = program(model, { properties: ['safe'] })
const liveness = program(model)
/** Makes a program request symmetry itself, as a TLA+ configuration does with SYMMETRY. */
const requestingSymmetry = (base: Program): Program => ({
  ...base,
  model: { ...base.model, spec: { ...base.model.spec, symmetryByDefault: true } },
})
const programs = {
  safety,
  liveness,
  asymmetric: { ...safety, symmetry: null },
  VIEW: { ...safety, alikeBy: { name: 'VIEW Flags', parts: [] } },
  SYMMETRY: requestingSymmetry(safety),
  'SYMMETRY with liveness': requestingSymmetry(liveness),
} satisfies Record<string, Program>
type ProgramName = keyof typeof programs

const disk = { journal: new MemoryJournal(true) }
const manyWalks = { strategy: 'random', walks: 50_000, workers: 4 } as const

describe('planSearch', () => {
  it.each<[ProgramName, string, CheckOptions, summary: string, downgrades: Downgrade['option'][]]>([
    ['safety', 'no options', {}, 'bfs none memory 1', []],
    ['safety', 'workers', { workers: 4 }, 'bfs none memory 4', []],
    ['safety', 'walk options', { seed: 1, walks: 2, bugDepth: 3 }, 'bfs none memory 1', ['walks', 'bugDepth']],
    ['safety', 'a witness and maxViolations', { witness: 'safe', maxViolations: 2 }, 'bfs none memory 1', ['maxViolations']],
    ['safety', 'dfs and workers', { strategy: 'dfs', workers: 4 }, 'dfs none memory 1', ['workers']],
    ['safety', 'symmetry and workers', { symmetry: true, workers: 4 }, 'bfs symmetry memory 4', []],
    ['safety', 'a readable journal', { ...disk, workers: 4 }, 'bfs none spillable 4', []],
    ['safety', 'a write-only journal', { journal: { saved: null, save: () => {} } }, 'bfs none checkpointed 1', []],
    ['safety', 'many walks', manyWalks, 'random none memory 4', []],
    ['safety', 'few walks', { ...manyWalks, walks: 5 }, 'random none memory 1', ['workers']],
    ['safety', 'many walks and maxStates', { ...manyWalks, maxStates: 9 }, 'random none memory 1', ['workers']],
    ['safety', 'fairness turned off', { fairness: false }, 'bfs none memory 1', ['fairness']],
    ['liveness', 'fairness turned off', { fairness: false }, 'bfs none memory 1', []],
    ['liveness', 'many walks', manyWalks, 'random none memory 1', ['workers']],
    ['liveness', 'a readable journal', disk, 'bfs none checkpointed 1', ['disk']],
    ['VIEW', 'workers', { workers: 4 }, 'bfs view memory 1', ['workers']],
    ['VIEW', 'a journal', disk, 'bfs view spillable 1', []],
    ['VIEW', 'symmetry', { symmetry: true }, 'bfs symmetry memory 1', []],
    ['VIEW', 'dfs', { strategy: 'dfs' }, 'dfs none memory 1', ['view']],
    ['SYMMETRY', 'no options', {}, 'bfs symmetry memory 1', []],
    ['SYMMETRY', 'symmetry turned off', { symmetry: false }, 'bfs none memory 1', []],
    ['SYMMETRY', 'dfs', { strategy: 'dfs' }, 'dfs none memory 1', ['symmetry']],
    ['SYMMETRY', 'a journal', disk, 'bfs symmetry spillable 1', []],
    ['SYMMETRY', 'a journal and explicit symmetry', { ...disk, symmetry: true }, 'bfs symmetry spillable 1', []],
    ['SYMMETRY with liveness', 'workers', { workers: 4 }, 'bfs none memory 4', ['symmetry']],
  ])('plans a %s program with %s', (name, _, options, summary, downgrades) => {
    const plan = planSearch(programs[name], options, { hasWalkThreads: true })
    expect(`${plan.strategy} ${plan.reduction.kind} ${plan.storage} ${plan.workers}`).toBe(summary)
    expect(plan.downgrades.map(({ option }) => option)).toEqual(downgrades)
  })

  it.each<[ProgramName, string, CheckOptions]>([
    ['safety', 'require --strategy bfs', { ...disk, strategy: 'dfs' }],
    ['asymmetric', 'declares no `symmetry`', { symmetry: true }],
    ['safety', 'needs the strategy bfs', { symmetry: true, strategy: 'pct' }],
    ['liveness', 'cannot decide live', { symmetry: true }],
    ['safety', 'workers must be an integer', { workers: 0 }],
    ['safety', 'walks must be an integer', { strategy: 'random', walks: 1.5 }],
  ])('rejects options for a %s program with "%s"', (name, message, options) => {
    expect(() => planSearch(programs[name], options)).toThrow(message)
  })

  it('fills in the defaults of walks', () => {
    expect(planSearch(safety, { strategy: 'pct' }).walks).toEqual({ seed: 1, count: 10_000, maxDepth: 100, bugDepth: 3 })
  })

  it('runs walks on one thread unless the caller can start threads', () => {
    expect(planSearch(safety, manyWalks).workers).toBe(1)
  })

  it('downgrades workers with dfs for the reason that the CLI gives', () => {
    const options: CheckOptions = { strategy: 'dfs', workers: 2 }
    expect(downgradeReason(planSearch(safety, options), 'workers')).toBe(findWorkersConflict(options))
  })

  it('drops optional symmetry after a failed attempt, and reports the failure', () => {
    const plan = planSearch(programs.SYMMETRY, {}, { symmetryFailure: 'not symmetric' })
    expect([plan.reduction.kind, downgradeReason(plan, 'symmetry')]).toEqual(['none', 'not symmetric'])
  })
})

import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { cell, check, defineModel, type Model, network, type ProgramOptions, type Violation } from '../../checker/index.ts'
import { finish } from '../../core/generators.ts'
import { effort } from '../../core/testing/effort.ts'
import { findExamples, withExamples } from '../../core/testing/examples.ts'
import { counters, election } from '../testing/models.ts'
import { type NamedStep, pathOf, walkTo } from '../testing/paths.ts'
import { randomModel } from '../testing/random-model.ts'
import type { TraceDocument } from './format.ts'
import { minimize, minimizeFindings, minimizing } from './minimize.ts'
import { replay } from './replay.ts'

/** Tests by plain replay whether a trace runs and establishes its claim. */
function establishesClaim(model: Model, trace: TraceDocument): boolean {
  try {
    return replay(model, trace).finding !== null
  } catch {
    return false
  }
}

function expectMinimal(model: Model, trace: TraceDocument): void {
  expect(establishesClaim(model, trace)).toBe(true)
  for (const i of trace.steps.keys())
    expect(establishesClaim(model, { ...trace, steps: trace.steps.toSpliced(i, 1) }), `step ${i + 1} can go`).toBe(false)
}

/** Minimizes random walks that end in a violation, and asserts that each result is 1-minimal. */
function expectWalksMinimized(model: Model, options: ProgramOptions & { readonly property: string }, numRuns: number): void {
  let minimized = 0
  const seeds = fc.integer({ min: 1, max: 1e6 })
  const violating = findExamples(fc.tuple(seeds), Math.floor(numRuns / 6) + 1, ([seed]) => walkTo(model, options, seed) !== null)
  fc.assert(
    fc.property(seeds, (seed) => {
      const trace = walkTo(model, options, seed)
      if (trace === null) return
      minimized++
      const minimal = minimize(model, trace)
      expect(minimal.steps.length).toBeLessThanOrEqual(trace.steps.length)
      expect(minimal).toMatchObject({
        property: trace.property,
        kind: trace.kind,
        seed: trace.seed,
        constants: trace.constants,
        initial: trace.initial,
      })
      expect(minimal.part).toBe(replay(model, trace).finding?.part)
      expectMinimal(model, minimal)
    }),
    withExamples(numRuns, violating),
  )
  expect(minimized, 'enough walks find a violation').toBeGreaterThan(numRuns / 6)
}

describe('a minimized counterexample', () => {
  it('is 1-minimal in a model with network faults', { tags: 'slow' }, () => {
    const faults = { drops: 3, duplicates: 10, partitions: 3 }
    expectWalksMinimized(election, { constants: { ...faults, nodes: 3 }, bugs: ['votes-twice'], property: 'oneLeader' }, 12)
    expectWalksMinimized(election, { constants: { ...faults, order: 'fifo' }, bugs: ['votes-twice'], property: 'oneLeader' }, 12)
  })

  it('is 1-minimal for properties with parts and for step properties', { tags: 'slow' }, () => {
    expectWalksMinimized(counters, { property: 'goals' }, 25)
    expectWalksMinimized(counters, { property: 'slowly' }, 25)
  })

  it('is 1-minimal in random models', () => {
    fc.assert(
      fc.property(randomModel, fc.integer({ min: 1, max: 1e6 }), (model, seed) => {
        const trace = walkTo(model, { property: 'avoided' }, seed, 60)
        if (trace !== null) expectMinimal(model, minimize(model, trace))
      }),
      { numRuns: effort(150) },
    )
  })

  it('violates the same part of the property as the original', () => {
    const trace = pathOf(counters, { property: 'goals' }, [
      ['raise', 0],
      ['raise', 1],
      ['look', 2],
      ['raise', 1],
      ['raise', 0],
      ['raise', 1],
    ])
    const minimal = minimize(counters, trace)
    expect(minimal.steps.map(({ args }) => args)).toEqual([[1], [1], [1]])
    expect(minimal).toMatchObject({ part: 'others', message: 'others: another counter is there' })
  })

  it('ends at the first violation, even if that is the initial state', () => {
    const steps: [string, number][] = [
      ['raise', 0],
      ['raise', 0],
      ['raise', 0],
    ]
    const trace = pathOf(counters, { property: 'goals', constants: { goal: 3 } }, [...steps, ['look', 1], ['raise', 1]])
    expect(minimize(counters, trace).steps).toHaveLength(3)
    expect(minimize(counters, pathOf(counters, { property: 'goals', constants: { goal: 0 } }, [['look', 1]])).steps).toHaveLength(0)
  })

  it('has fewer than 20 steps for a walk of over 100', { tags: 'slow' }, () => {
    const walks = [1, 2, 3, 4, 5, 6, 7, 8].map((seed) =>
      walkTo(
        election,
        { constants: { nodes: 5, duplicates: 100, partitions: 20 }, bugs: ['votes-twice'], property: 'oneLeader' },
        seed,
        1000,
      ),
    )
    const longest = walks.reduce((a, b) => ((b?.steps.length ?? 0) > (a?.steps.length ?? 0) ? b : a)) as TraceDocument
    expect(longest.steps.length).toBeGreaterThan(100)
    const minimal = minimize(election, longest)
    expect(minimal.steps.length).toBeLessThan(20)
    expectMinimal(election, minimal)
  })
})

describe('minimization', () => {
  it.each([
    ['unordered', 1],
    ['fifo', 1],
    ['unordered', Number.POSITIVE_INFINITY],
  ] as const)('follows renumbered messages through a network that is %s with %d duplicates', (order, duplicates) => {
    const model = defineModel({
      name: 'versions',
      about: '',
      state: () => ({
        version: cell(0),
        writes: cell(0),
        seen: cell<number[]>([]),
        net: network<number>({ nodes: 2, order, duplicates, drops: 1 }),
      }),
      actions: (on) => ({
        skip: on.action({ then: (s) => void s.version++ }),
        write: on.action({
          then: (s) => {
            s.writes++
            s.net.send(0, 1, ++s.version)
          },
        }),
        receive: on.receive('net', { then: (s, _to, version) => void s.seen.push(version) }),
      }),
      properties: (on) => ({
        once: on.always(
          '',
          (s) =>
            s.seen.length < 2 ||
            s.seen.some((version) => version !== s.version) ||
            s.writes < 2 ||
            s.net.pending(1).some(({ message }) => message < s.version),
        ),
      }),
    })
    const buildTrace = (skips: number): TraceDocument => {
      const handle = (action: string, nth: number): NamedStep => [action, order === 'fifo' ? [1, 0] : 1, { from: 0, message: skips + nth }]
      return pathOf(model, { property: 'once' }, [
        ...Array.from({ length: skips }, (): NamedStep => ['skip']),
        ['write'],
        ['write'],
        handle('drop', 1),
        ...(duplicates === 1 ? [handle('duplicate', 2)] : []),
        handle('receive', 2),
        handle('receive', 2),
      ])
    }
    expect(minimize(model, buildTrace(1)).steps).toEqual(buildTrace(0).steps)
  })

  it('follows a renumbered message that is kept in a cell', () => {
    const model = defineModel({
      name: 'mail',
      about: '',
      state: () => ({ version: cell(0), mail: cell<{ version: number }[]>([]), isRead: cell<boolean>(false) }),
      actions: (on) => ({
        write: on.action({ then: (s) => void s.mail.push({ version: ++s.version }) }),
        read: on.action({ over: (s) => s.mail, then: (s) => void Object.assign(s, { isRead: true }) }),
      }),
      properties: (on) => ({ unread: on.always('', (s) => !s.isRead) }),
    })
    const trace = pathOf(model, { property: 'unread' }, [['write'], ['write'], ['write'], ['read', { version: 3 }]])
    expect(minimize(model, trace).steps.map(({ args }) => args)).toEqual([[], [{ version: 1 }]])
  })

  it('rejects a candidate in which the model throws', () => {
    const model = defineModel({
      name: 'fragile',
      about: '',
      state: () => ({ opened: cell(0), used: cell(0) }),
      actions: (on) => ({
        open: on.action({ then: (s) => void s.opened++ }),
        use: on.action({
          then: (s) => {
            if (s.opened === 0) throw new Error('not open')
            s.used++
          },
        }),
      }),
      properties: (on) => ({ unused: on.always('', (s) => s.used === 0) }),
    })
    const trace = pathOf(model, { property: 'unused' }, [['open'], ['open'], ['use']])
    expect(minimize(model, trace).steps).toEqual(trace.steps.slice(1))
  })

  it('returns a valid counterexample that is not called minimal if the budget runs out', () => {
    const found = check(election, { constants: { duplicates: 20 }, bugs: ['votes-twice'], strategy: 'random' })
    const { result, isMinimal } = finish(minimizeFindings(election, found, 5))
    expect(isMinimal).toBe(false)
    expect(establishesClaim(election, (result.violations[0] as Violation).trace)).toBe(true)
    expect(finish(minimizeFindings(election, found)).isMinimal).toBe(true)
  })

  it('throws if the trace does not violate its property', () => {
    const trace = pathOf(election, { property: 'oneLeader' }, [['timeout', 0]])
    expect(() => minimize(election, trace)).toThrow(
      'the trace neither violates nor witnesses its property, oneLeader; there is nothing to minimize',
    )
  })

  it('returns a valid counterexample when stopped early', () => {
    const { trace } = check(election, { constants: { duplicates: 20 }, bugs: ['votes-twice'], strategy: 'random' })
      .violations[0] as Violation
    const run = minimizing(election, trace)
    run.next()
    const stopped = run.next('stop')
    expect(stopped.done && establishesClaim(election, stopped.value)).toBe(true)
  })

  it('minimizes every counterexample of a check result and updates its property results', () => {
    const result = check(election, { bugs: ['votes-twice'], strategy: 'random', maxViolations: 3 })
    const run = minimizeFindings(election, result)
    let next = run.next()
    while (!next.done) next = run.next()
    const { violations, properties } = next.value.result
    expect(violations).toHaveLength(3)
    for (const { trace, depth, message } of violations) {
      expectMinimal(election, trace)
      expect(depth).toBe(trace.steps.length + 1)
      expect(message).toBe(trace.message)
    }
    expect(properties['oneLeader']).toMatchObject({ verdict: 'violated', trace: violations[0]?.trace, depth: violations[0]?.depth })
    expect(properties['elected']).toEqual(result.properties['elected'])
  })
})

/**
 * Compares searches that infer obsolete messages with the reference explorer, which takes every step of random protocols. A hidden state
 * would be a wrong proof, so the two must reach the same values outside the unordered inboxes.
 *
 * For a longer run: FUZZ_SEED=7 EFFORT=30 npx vitest run checker/infer.reference.test.ts
 */
import { afterEach, describe, expect, it, vi } from 'vitest'
import { finish } from '../core/generators.ts'
import { canonicalKey, type Json } from '../core/json.ts'
import { effort } from '../core/testing/effort.ts'
import { check } from './check.ts'
import { simulation } from './interpreter/simulation.ts'
import type { Model } from './language/model.ts'
import { type Program, program } from './language/program.ts'
import { CoverIndex } from './reduction/inference/cover-index.ts'
import { DeadMessages } from './reduction/inference/dead-messages.ts'
import { Handlers } from './reduction/inference/handlers.ts'
import { Inference } from './reduction/inference/inference.ts'
import { Scope } from './reduction/inference/scope.ts'
import { SymmetryError } from './reduction/symmetry/symmetry-error.ts'
import { prepareSearch } from './run-search.ts'
import { type CheckResult, isInferred } from './search/result.ts'
import { withSettings } from './settings.ts'
import type { CheckOptions } from './strategies/check-options.ts'
import { createNetworkModel } from './testing/random-network-model.ts'
import { createTermProtocol } from './testing/random-term-protocol.ts'
import { type ReferenceResult, referenceExplore } from './testing/reference.ts'
import { replay } from './testing/replay.ts'
import { eagerCaches } from './testing/settings.ts'

const seed = Number(process.env['FUZZ_SEED'] ?? 2027)
/** Larger models are skipped, because the reference explorer is slow. */
const statesMax = 600
const inferring: CheckOptions = { reduce: 'infer', maxViolations: Number.POSITIVE_INFINITY, checkPurity: false }

interface Subject {
  readonly model: Model
  readonly source: string
  readonly instance: Program
  readonly reference: ReferenceResult
}

function* listSubjects(create: (seed: number) => Pick<Subject, 'model' | 'source'>, from: number): Generator<Subject, never> {
  for (let number = from; ; number++) {
    const { model, source } = create(number)
    const instance = program(model)
    const reference = referenceExplore(instance, statesMax)
    if (reference.complete) yield { model, source: `seed ${number}: ${source}`, instance, reference }
  }
}

type Slots = Record<string, Json>

/** The counters of drops and duplicates are omitted too, since a message that stays or is discarded needs neither. */
function omitInboxes(slots: Slots): string {
  return canonicalKey(Object.entries(slots).filter(([name]) => !/\.(inbox|drop|duplicate)/.test(name)))
}

/** Describes what the states of an orbit have in common, apart from the network. */
function omitOrder(slots: Slots): string {
  const entries = Object.entries(slots).filter(([name]) => !/^net|^acks/.test(name))
  const nodes = entries.flatMap(([name, value]) => (name.startsWith('node') ? [value].flat() : []))
  return canonicalKey([nodes.map((node) => canonicalKey(node)).sort(), entries.filter(([name]) => !name.startsWith('node'))])
}

/** Expects the stored states of a search to have the same descriptions as those of the reference explorer. */
function expectSameStates({ instance, reference, source }: Subject, options: CheckOptions, describe: (slots: Slots) => string): number {
  const { search, run } = prepareSearch(instance, options)
  const { distinct } = finish(run)
  const { table, machine } = search.space
  const { record } = simulation(instance)
  const stored = Array.from({ length: table.size }, (_, id) => describe(machine.record(search.space.peek(id))))
  const expected = [...reference.states.values()].map((state) => describe(record(state)))
  expect(new Set(stored), source).toEqual(new Set(expected))
  return distinct
}

function expectSameVerdicts({ instance, reference, source }: Subject, result: CheckResult): void {
  for (const [name, { kind, verdict, trace }] of Object.entries(result.properties)) {
    const unwitnessed = reference.outside > 0 ? 'inconclusive' : 'violated'
    const [ifFound, otherwise] = kind === 'sometimes' ? ['holds', unwitnessed] : ['violated', 'holds']
    expect(verdict, `${name}, ${source}`).toBe(name in reference.found ? ifFound : otherwise)
    if (trace !== null) expect(replay(instance, trace).findings, `${name}, ${source}`).not.toEqual([])
  }
}

/** Checks a model in each mode of evaluation, and returns the result of the first. */
function expectSameValues(subject: Subject): CheckResult {
  const { model, reference, source } = subject
  const result = check(model, { ...inferring, checkPurity: true })
  expect(result.summary, source).not.toMatch(/plain JavaScript/)
  expectSameVerdicts(subject, result)
  if (!isInferred(result)) return result
  const listNeverEnabled = (actions: CheckResult['actions']): string[] =>
    Object.keys(actions).filter((name) => actions[name]?.enabled === 0 && !['first', 'second', 'ack', 'drop', 'duplicate'].includes(name))
  expect(listNeverEnabled(result.actions), source).toEqual(listNeverEnabled(reference.actions))
  for (const options of [inferring, withSettings({ tier: 'cached', ...eagerCaches }, inferring), { ...inferring, memoize: false }])
    expect(expectSameStates(subject, options, omitInboxes), source).toBe(result.distinct)
  return result
}

afterEach(() => {
  vi.restoreAllMocks()
})

it.each([
  ['whose effects often change nothing', createNetworkModel],
  ['whose messages expire and revive', createTermProtocol],
])('inference reaches the verdicts and values of the reference explorer on protocols %s', (_, create) => {
  let [compared, shrunk] = [0, 0]
  for (const subject of listSubjects(create, 100_000 * seed)) {
    const result = expectSameValues(subject)
    if (result.distinct < check(subject.model, { ...inferring, reduce: true }).distinct) shrunk++
    if (++compared >= effort(20) && shrunk > 0) break
  }
})

it('inference with symmetry reaches the verdicts of the reference explorer, and an image of each of its values', () => {
  let compared = 0
  for (const subject of listSubjects(createTermProtocol, 100_000 * seed + 50_000)) {
    const options = { ...inferring, symmetry: true }
    const result = check(subject.model, options)
    expectSameVerdicts(subject, result)
    if (!isInferred(result)) continue
    expectSameStates(subject, options, omitOrder)
    if (++compared >= effort(15)) break
  }
})

it('inference stores the same states without the cache, although a boundary prunes some', () => {
  const { model } = createTermProtocol(202_701_906)
  const options = { ...inferring, properties: ['reached'] }
  expect(check(model, { ...options, memoize: false }).distinct).toBe(check(model, options).distinct)
})

it.each(['handler', 'step property'] as const)('inference refuses a symmetry that a %s breaks, or else loses nothing', (part) => {
  let [compared, refused] = [0, 0]
  for (const subject of listSubjects((number) => createTermProtocol(number, `lopsided ${part}`), 100_000 * seed + 60_000)) {
    const options = { ...inferring, symmetry: true }
    try {
      const result = check(subject.model, options)
      expectSameVerdicts(subject, result)
      if (isInferred(result)) expectSameStates(subject, options, omitOrder)
    } catch (error) {
      if (!(error instanceof SymmetryError)) throw error
      refused++
    }
    if (++compared >= effort(refused > 0 ? 16 : 400)) break
  }
  expect(refused).toBeGreaterThan(0)
})

it('inference reaches the verdicts of the reference explorer if a step property compares two networks', () => {
  let [compared, violated] = [0, 0]
  for (const subject of listSubjects((number) => createTermProtocol(number, 'compared networks'), 100_000 * seed + 70_000)) {
    expectSameVerdicts(subject, check(subject.model, inferring))
    if ('useful' in subject.reference.found) violated++
    if (++compared >= effort(violated > 0 ? 12 : 400)) break
  }
  expect(violated).toBeGreaterThan(0)
})

describe('the comparison notices a fault', () => {
  const { findReadsIfIgnored } = Handlers.prototype
  const { add } = CoverIndex.prototype
  let inboxSlots = new Set<number>()
  const faults: Readonly<Record<string, () => unknown>> = {
    'a guess is not verified on a new edge': () => vi.spyOn(DeadMessages.prototype, 'verifyEdge').mockReturnValue(),
    'no step is repeated after a wrong guess': () => {
      const { takeSuspects } = Inference.prototype
      vi.spyOn(Inference.prototype, 'takeSuspects').mockImplementation(function (this: Inference) {
        takeSuspects.call(this)
        return () => false
      })
    },
    'a revival does not reach the earlier values': () => {
      const { addEdge } = Scope.prototype
      vi.spyOn(Scope.prototype, 'addEdge').mockImplementation(function (this: Scope, from, to) {
        const isNew = addEdge.call(this, from, to)
        this.predecessors[to]?.splice(0)
        return isNew
      })
    },
    'a read outside the scope goes unnoticed': () =>
      vi.spyOn(Handlers.prototype, 'findReadsIfIgnored').mockImplementation(function (this: Handlers, ...args) {
        return findReadsIfIgnored.apply(this, args)?.slice(0, 1) ?? null
      }),
    'a state covers one with more messages': () =>
      vi.spyOn(CoverIndex.prototype, 'add').mockImplementation(function (this: CoverIndex, state, id) {
        return add.call(this, id % 2 === 0 ? state : state.map((value, slot) => (inboxSlots.has(slot) ? 0 : value)), id)
      }),
  }
  /** For each fault, the first protocol from number 100,000 on that exposes it. */
  const exposing = [100_021, 100_021, 100_062, 100_000, 100_045]

  it.each(Object.keys(faults).map((name, i) => [name, exposing[i] as number] as const))('if %s', (name, number) => {
    const subject = listSubjects(createTermProtocol, number).next().value
    inboxSlots = new Set(subject.instance.shape.slots.flatMap(({ family }, slot) => (family === 'net.inbox' ? [slot] : [])))
    expectSameStates(subject, inferring, omitInboxes)
    faults[name]?.()
    expect(() => expectSameStates(subject, inferring, omitInboxes)).toThrow('to deeply equal')
  })
})

import { describe, expect, it } from 'vitest'
import { type CheckOptions, cell, check, defineModel, explore, type Model } from './index.ts'
import { withSettings } from './settings.ts'
import { compileDefinition } from './testing/live-walks.ts'
import { MemoryJournal } from './testing/memory-journal.ts'
import { counters, smallSample } from './testing/samples.ts'
import { createSteppingClock } from './testing/settings.ts'

const sample = (options: CheckOptions = {}, model: Model = counters) => check(model, { ...smallSample, ...options })

it('accepts a sample whose witness and trigger only walks reach, without saying that it holds', () => {
  const result = sample()
  expect(result).toMatchObject({ verdict: 'inconclusive', limit: 'walks', warnings: [], unchecked: [] })
  expect(result.sample).toEqual({ isAccepted: true, depth: result.levels.length - 1, walks: result.swarm?.walks })
  expect(result.depth).toBeLessThan(40)
  expect(Object.keys(result.properties)).toEqual(['positive', 'reached', 'advances'])
  expect(result.summary).toMatch(/sample accepted, with no violation in a search to \d+ steps and \d+ walks? of/)
})

it('the sample depends on the seed, and not on the speed of the machine', { tags: 'slow' }, () => {
  const { distinct, swarm, properties } = sample()
  expect(check(counters, withSettings({ clock: createSteppingClock(3) }, smallSample))).toMatchObject({ distinct, swarm })
  const other = sample({ seed: 2 })
  expect(other.warnings).toEqual([])
  expect(other.properties['reached']?.trace?.steps).not.toEqual(properties['reached']?.trace?.steps)
})

it.each([
  ['overflow', 'positive'],
  ['idle', 'advances'],
])('a sample finds the bug %s', (bug, property) => {
  const result = sample({ bugs: [bug], constants: { trigger: 1 } })
  expect([result.verdict, result.violations[0]?.property, result.sample]).toEqual(['violated', property, undefined])
})

it.each<[CheckOptions, string]>([
  [{ constants: { goal: 1e6 } }, 'reached has no witness'],
  [{ constants: { goal: 1e6 }, witness: 'reached' }, 'reached has no witness'],
  [{ constants: { trigger: 1e6 } }, 'no state satisfied the first condition of advances'],
  [{ maxStates: 10 }, 'states limit'],
  [{ maxDepth: 2 }, 'depth limit'],
])('rejects a sample with %j', (options, reason) => {
  expect(sample(options)).toMatchObject({ verdict: 'inconclusive', sample: { isAccepted: false }, reason: expect.stringContaining(reason) })
})

it.each<[string, CheckOptions]>([
  ['time', { timeMs: 1000 }],
  ['memory', { memoryBytes: 1 }],
  ['interrupted', { signal: { aborted: true } }],
])('accepts no sample that ends with the limit %s', (limit, options) => {
  const result = check(counters, withSettings({ clock: createSteppingClock(70) }, { ...smallSample, ...options, properties: ['positive'] }))
  expect([result.limit, result.sample?.isAccepted ?? false]).toEqual([limit, false])
})

it('accepts no sample whose final search for lassos is interrupted', () => {
  const { distinct } = sample()
  const signal = { aborted: false }
  const onProgress = (text: string): void => {
    signal.aborted ||= text === `${distinct.toLocaleString('en')} states`
  }
  const result = check(counters, withSettings({ clock: createSteppingClock(70) }, { ...smallSample, signal, onProgress }))
  expect(result).toMatchObject({ distinct, limit: 'interrupted', sample: { isAccepted: false } })
})

it('reports its walks, and its progress through the budget', () => {
  const reports = [...explore(counters, withSettings({ clock: createSteppingClock(70) }, smallSample))]
  const shares = reports.flatMap(({ budgetSpent }) => budgetSpent ?? [])
  expect(shares).toEqual(shares.toSorted((a, b) => a - b))
  expect([(shares[0] as number) < 0.5, (shares.at(-1) as number) > 0.5]).toEqual([true, true])
  expect(reports.some(({ walks = 0 }) => walks > 0)).toBe(true)
})

describe('a sample with a liveness property', () => {
  /** Appends up to `length` digits, and then stops. */
  const defineDigits = (length: number, members: string): Model =>
    compileDefinition(`state: () => ({ digits: '' }), ${members},
      actions: (on) => ({ add: on.action({ each: ids(3), fair: 'weak', when: (s) => s.digits.length < ${length}, then: (s, i) => { s.digits += i } }) }),
      properties: (on) => ({ safe: on.always(() => true), full: on.eventually('', (s) => s.digits.length === ${length}) })`)
  const impossible = 'fair: () => ({ undo: { weak: () => false, enabled: () => true } })'

  it.each([
    ['a fairness condition cannot be met', defineDigits(30, impossible)],
    ['every fair execution leaves the boundary', defineDigits(30, 'boundary: (s) => s.digits.length < 30')],
    [
      'every fair execution leaves a boundary that is ignored',
      defineDigits(30, "boundary: (s) => s.digits.length < 30, ignoreOutside: 'why'"),
    ],
    ['every fair execution leaves a boundary that is explored completely', defineDigits(30, 'boundary: (s) => s.digits.length < 3')],
  ])('is rejected if %s', (_, model) => {
    const { sample: judged, reason, summary } = sample({}, model)
    expect([judged?.isAccepted, reason]).toEqual([false, expect.stringContaining('no fair execution was found')])
    expect(summary).toContain(reason)
    expect(sample({ properties: ['safe'] }, model).sample?.isAccepted).not.toBe(false)
  })

  it.each([
    ['a fairness condition', 'fair: () => ({ undo: { weak: () => false, enabled: (s) => s.digits.length < 30 } })'],
    ['a boundary', "boundary: (s) => !s.digits.endsWith('000')"],
  ])('is accepted if only a walk reaches a fair execution under %s', (_, members) => {
    expect(sample({}, defineDigits(30, members))).toMatchObject({ violations: [], limit: 'walks', sample: { isAccepted: true } })
  })
})

it('rejects a sample of a model without properties', () => {
  const result = sample({}, { ...counters, spec: { ...counters.spec, properties: () => ({}) } })
  expect(result).toMatchObject({ sample: { isAccepted: false }, reason: expect.stringContaining('nothing was checked') })
})

it('a search that finishes within the budget has its usual result', () => {
  const toggle = defineModel({
    name: 'toggle',
    about: 'A bit that flips',
    state: () => ({ bit: cell(0) }),
    actions: (on) => ({
      flip: on.action({
        then: (s) => {
          s.bit = 1 - s.bit
        },
      }),
    }),
    properties: (on) => ({
      recovers: on.leadsTo(
        'it recovers',
        (s) => s.bit === 2,
        (s) => s.bit === 0,
      ),
    }),
  })
  const { verdict, properties, summary } = check(toggle)
  const result = sample({}, toggle)
  expect([result.verdict, result.properties, result.summary, result.sample]).toEqual([verdict, properties, summary, undefined])
})

it('failOnWarning applies to an accepted sample', () => {
  expect(() => sample({ bugDepth: 2, failOnWarning: true })).toThrow('failOnWarning is set')
})

it.each<[CheckOptions, string]>([
  [{ strategy: 'bfs' }, 'requires the default search'],
  [{ strategy: 'swarm' }, 'requires the default search'],
  [{ maxViolations: 2 }, 'stops at the first violation'],
  [{ journal: new MemoryJournal(true) }, 'cannot be combined with checkpoints'],
  [{ requireExhaustive: 'false' as never }, 'true or false'],
])('throws for options that cannot give a sample (%#)', (options, message) => {
  expect(() => sample(options)).toThrow(message)
})

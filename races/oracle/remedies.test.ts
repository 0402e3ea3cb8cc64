import { expect, it } from 'vitest'
import type { RaceExecution } from '../executor.ts'
import type { AnyRaceOptions } from '../options.ts'
import { explainRetries, suggestConflict, suggestIgnoringResults } from './remedies.ts'

class BusyError extends Error {}

const longText = 'try again\n'.repeat(9)

it.each<[unknown, string]>([
  ['busy', "(result) => result === 'busy'"],
  [null, '(result) => result === null'],
  [new BusyError('busy'), 'BusyError'],
  [Object.assign(new BusyError('busy'), { code: 7 }), '(result) => result?.code === 7'],
  [new Error('busy'), "(result) => result?.message === 'busy'"],
  [{ message: 'busy', ok: false }, "(result) => result?.message === 'busy'"],
  [{ code: null, cause: { code: '40001' } }, "(result) => result?.cause?.code === '40001'"],
  [{ error: { text: 'busy' }, success: false }, '(result) => result?.success === false'],
  [{ count: 1, 'is-busy': true, '2x': true, isRetryable: true }, '(result) => result?.isRetryable === true'],
  [{ reason: longText }, `(result) => result?.reason === '${longText.replaceAll('\n', '\\n')}'`],
  [{ count: 1 }, '(result) => ...'],
])('suggests a mark that recognizes %o', (result, mark) => {
  expect(suggestConflict('pay', result)).toBe(
    `If this result of pay means "busy, try again", mark it as a conflict: results: { conflict: ${mark} }`,
  )
})

it('suggests ignoring results without replacing an option results that is already there', () => {
  expect(suggestIgnoringResults({} as AnyRaceOptions)).toMatch(/add results: \{ ignore: true \}$/)
  expect(suggestIgnoringResults({ results: {} } as AnyRaceOptions)).toMatch(/add ignore: true to the option results$/)
})

const [longerLease, mark] = ['pay still fails after 59 minutes', "result === 'busy'"]

it.each<[string, { kind?: string; value?: unknown; isNew?: boolean; isExhausted?: boolean }, string[]]>([
  ['a known result', {}, []],
  ['a new result', { isNew: true }, [mark]],
  ['a new result after a lost reply', { kind: 'lostReply', isNew: true }, [mark]],
  ['a new response, whose status already says what it means', { value: { status: 202 }, isNew: true }, []],
  ['a duplicate', { kind: 'duplicate', isNew: true }, []],
  ['refusals only', { isExhausted: true, isNew: true }, [longerLease]],
])('explains retries with %s', (_, { kind = 'crash', value = 'busy', isNew = false, isExhausted = false }, expected) => {
  const run = {
    fault: { kind, call: { name: 'pay', outcome: { value } } },
  }
  const execution = { run, hasExhaustedRetries: isExhausted } as unknown as RaceExecution
  expect(explainRetries(execution, isNew)).toEqual(expected.map((part) => expect.stringContaining(part)))
})

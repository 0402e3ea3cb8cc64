/**
 * Textbook histories with the verdicts that the names of the levels promise. Unlike the brute-force references, the table shares no
 * definition with the checkers. Its verdicts are model-labelled, and testing/litmus-notation.ts describes its histories.
 */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import {
  type IsolationLevel,
  type LevelName,
  type Spec,
  specs,
  tableOf,
  transactionsOf,
  type VerifyOptions,
  verify,
  verifyIsolation,
} from './index.ts'
import { parseLitmus } from './testing/litmus-notation.ts'

interface LitmusTest {
  readonly name: string
  /** The name of a specification, or `txn`. */
  readonly model: string
  readonly history: string
  readonly options?: VerifyOptions
  /** The verdict of each level. */
  readonly expect: Readonly<Record<string, string>>
}

const table = readFileSync(new URL('testing/litmus.jsonl', import.meta.url), 'utf8')
const tests = table
  .trim()
  .split('\n')
  .map((line): LitmusTest => JSON.parse(line))

/** A textbook history often has only stale reads. */
const accept = ['unread-updates']

function decide({ model, history, options }: LitmusTest, level: string): string | undefined {
  const events = parseLitmus(history)
  if (model !== 'txn') return verify(events, specs.get(model) as Spec, { ...options, accept, level: level as LevelName }).verdict
  return verifyIsolation(tableOf(transactionsOf(events)), { ...options, levels: [level as IsolationLevel] }).levels[0]?.verdict
}

it.each(tests.map((test) => [test.model, test.name, test] as const))('gives the textbook verdicts for %s: %s', (_model, _name, test) => {
  const verdicts = Object.keys(test.expect).map((level) => [level, decide(test, level)])
  expect(Object.fromEntries(verdicts), test.history).toEqual(test.expect)
})

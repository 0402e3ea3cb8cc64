import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { type HistoryEvent, register, verify } from '../../properties/index.ts'
import { parseLitmus } from '../../properties/testing/litmus-notation.ts'
import { recorder } from '../recording/recorder.ts'
import { type FileVerdict, type VerifyFileOptions, verifyFile } from './verify-file.ts'

const blindWrite = parseLitmus('0 w 0; 1 w 1; 1 r -> 0')
const edit = parseLitmus('0 w 0; 1 r -> 0; 1 w 1; 1 r -> 0')

function verifyEvents(events: readonly HistoryEvent[], options: VerifyFileOptions = {}): FileVerdict {
  const folder = mkdtempSync(join(tmpdir(), 'write-order-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'history.jsonl')
  writeFileSync(file, events.map((event) => JSON.stringify(event)).join('\n'))
  return verifyFile(file, { levels: ['read-your-writes'], ...options })
}

it('names the assumption in a proof that depends on real time, so that it can be told from a sequential pass', () => {
  expect(verifyEvents(blindWrite, { levels: ['sequential', 'read-your-writes'] }).results).toMatchObject([
    { verdict: 'holds' },
    { verdict: 'violated', decision: { sentence: expect.stringMatching(/ordered by real time.*--versions sequential/) } },
  ])
  expect(verifyEvents(blindWrite, { versions: 'sequential' })).toMatchObject({ results: [{ verdict: 'holds' }], warnings: [] })
})

it('does not suggest causal order if the violation would remain', () => {
  expect(verifyEvents(edit).results).toMatchObject([
    { verdict: 'violated', decision: { sentence: expect.not.stringContaining('--versions') } },
  ])
})

it('orders writes causally if the history has only completions', () => {
  const isCompletion = ({ type }: HistoryEvent): boolean => type === 'ok'
  expect(verifyEvents(blindWrite.filter(isCompletion)).results).toMatchObject([{ verdict: 'holds' }])
  expect(verifyEvents(edit.filter(isCompletion)).results).toMatchObject([{ verdict: 'violated' }])
  expect(verifyEvents(edit.filter(isCompletion), { versions: 'real-time' }).results).toMatchObject([{ verdict: 'inapplicable' }])
})

it('warns if no checked level uses the option versions', () => {
  const warnings = [expect.stringContaining('versions had no effect')]
  expect(verifyEvents(edit, { levels: ['causal'], versions: 'sequential' }).warnings).toEqual(warnings)
  expect(verify(edit, register, { versions: 'sequential' }).warnings).toEqual(warnings)
})

it.each([
  [true, 'violated'],
  [false, 'holds'],
])('counts a stale read as a loss only if the recorder marks it (final: %s)', async (final, verdict) => {
  const record = recorder()
  await record.client().call('write', 1, () => null)
  await record.client().call('read', null, () => null, { final })
  await record.client().call('read', null, () => 1, { final })
  expect(verify(record.history, register, { level: 'no-lost-writes' }).verdict).toBe(verdict)
})

/** Verifies the histories in the guide to consistency levels. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { runCli } from '../cli/testing/io.ts'
import { levelNames } from '../properties/levels/names.ts'

const page = readFileSync(join(import.meta.dirname, 'how-to/choose-a-consistency-level.md'), 'utf8')
const rows = [...page.matchAll(/^\| `(.+)` \| (.+) \| `(.+)` \|$/gm)].map(([, violated = '', history = '', satisfied = '']) => ({
  violated,
  history,
  satisfied,
}))

/** Converts a history such as "A writes x=1, B reads x=0" to events, with times in nanoseconds. */
function parseHistory(history: string): object[] {
  const events: object[] = []
  let time = 0
  for (const step of history.split(', ')) {
    if (step.endsWith(' seconds pass')) {
      time += Number.parseInt(step, 10) * 1e9
      continue
    }
    const operations = step.replace('starts writing', 'writes').split(' while ').map(parseOperation)
    for (const { invocation } of operations) events.push({ ...invocation, time: time++ })
    if (step.includes('starts')) continue
    for (const { completion } of operations) events.push({ ...completion, time: time++ })
  }
  return events
}

function parseOperation(text: string): { readonly invocation: object; readonly completion: object } {
  const match = /^([ABC]) (finally )?(\w+)s (?:(\w)=)?(\S+)$/.exec(text)
  if (match === null) throw new Error(`cannot parse "${text}"`)
  const [, client = '', final, f, key, json = ''] = match
  const value: unknown = JSON.parse(json)
  const shared = { process: 'ABC'.indexOf(client), f, key, ...(final !== undefined && { 'final?': true }) }
  return {
    invocation: { ...shared, type: 'invoke', value: f === 'write' || f === 'enqueue' ? value : null },
    completion: { ...shared, type: 'ok', value },
  }
}

it('the guide has a violation of every level', () => {
  expect(new Set(rows.map(({ violated }) => violated.split(' ')[0]))).toEqual(new Set(levelNames))
})

it.each(rows)('the history that violates $violated satisfies $satisfied', async ({ violated, history, satisfied }) => {
  const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-levels-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  writeFileSync(join(cwd, 'history.json'), JSON.stringify(parseHistory(history)))
  const model = history.includes('enqueues') ? 'queue' : 'register --initial 0'
  for (const [level, expectedStatus] of Object.entries({ [violated]: 1, [satisfied]: 0 })) {
    const { status, stdout, stderr } = await runCli(
      `verify history.json --model ${model} --level ${level} --accept unread-updates`.split(' '),
      { cwd },
    )
    expect(status, stdout + stderr).toBe(expectedStatus)
  }
})

import { expect, it } from 'vitest'
import { textWidth } from '../../core/text/text.ts'
import type { RecordedRow } from '../document/recorded-run.ts'
import type { Adapter } from './adapter.ts'
import { recordedRun } from './recorded-run.ts'
import { replayOn } from './replayer.ts'
import type { Scenario } from './scenario.ts'
import { showRun } from './show-run.ts'

/** Returns the lines of the table, starting with its heading. */
function showTable(rows: readonly RecordedRow[], width: number): string[] {
  const text = showRun(
    { target: 't', scenario: 's', verdict: 'conforms', reason: 'r', at: null, rows, seconds: 0 },
    { width, colours: false },
  )
  return text.slice(text.search(/^ +model/m), text.indexOf('\n\n✓')).split('\n')
}

it('wraps each cell of a long row within its column', () => {
  const model = 'follower 1, no vote or follower 1, vote 0'
  expect(showTable([{ of: 2, text: 'server 0 sends requestVote to 1', model, real: 'follower 1', isAllowed: true }], 60)).toEqual([
    '                            model                 observed',
    '   2  server 0 sends        follower 1, no vote   follower 1',
    '        requestVote to 1    or follower 1, vote',
    '                            0',
  ])
})

it.each([1, 40, 80, 200])('loses no character of any cell at the width %i', (width) => {
  const cells = { text: 'ß'.repeat(90), model: '界 界界 '.repeat(40), real: '😀😀😀 '.repeat(150) }
  const lines = showTable([{ of: 1, ...cells, isAllowed: false }], width)
  for (const [name, character] of [
    ['text', 'ß'],
    ['model', '界'],
    ['real', '😀'],
  ] as const)
    expect(lines.join('').split(character).length).toBe(cells[name].split(character).length)
  expect(Math.max(...lines.map((line) => textWidth(line)))).toBeLessThanOrEqual(Math.max(width, 40))
})

it('does not call the violation of another property reproduced', async () => {
  const adapter: Adapter = {
    name: 'store',
    capabilities: new Set(['operation']),
    setup: async () => {},
    step: async () => ({ outcome: { kind: 'ok', value: null }, completed: [] }),
    teardown: async () => {},
  }
  const scenario: Scenario = {
    name: 'fresh of store',
    steps: [{ step: { kind: 'operation', actor: 'A', operation: 'read', argument: null }, text: 'read', of: 1, allowed: [{ kind: 'ok' }] }],
    history: () => [],
    judge: () => ({ violated: true, otherProperty: 'durable', text: 'durable violated' }),
  }
  const run = await replayOn(adapter, scenario)
  expect(run).toMatchObject({ verdict: 'reproduced', otherProperty: 'durable' })
  expect(showRun(recordedRun(run, scenario), { width: 80, colours: false })).toContain('✗ found another violation: durable violated')
})

import { describe, expect, it } from 'vitest'
import type { RecordedRow, RecordedRun } from '../../traces/document/recorded-run.ts'
import type { ReportHeader, ReportSummary } from './document.ts'
import { replayHeader } from './replay-view.ts'

const opening: ReportSummary = { what: 'counterexample', bugs: ['b'], headline: 'h', rule: null, about: ['it forgets'], step: 3, next: [] }
const header: ReportHeader = { title: 'raft', tone: 'bad', sentence: 's', facts: [], command: null }
const row = (of: number, real: string | null, isAllowed = true): RecordedRow => ({ of, text: `step ${of}`, model: 'ok', real, isAllowed })

function headerOf(run: Pick<RecordedRun, 'verdict' | 'reason' | 'at' | 'rows'>): ReportHeader {
  return replayHeader(header, opening, { target: 'a system', scenario: 's', seconds: 1, ...run })
}

describe('the summary of a replay', () => {
  it.each<[string, string, RecordedRun['verdict'], string, number | null, RecordedRow[]]>([
    [
      'step 2: error; the model allows ok',
      'Diverged at step 2: 2 of 3 steps were taken',
      'diverged',
      'step 2: error',
      2,
      [row(1, 'ok'), row(2, 'error', false), row(3, null)],
    ],
    [
      'step 1: x is 2, but 1 in the model',
      'Diverged at step 1: 1 of 2 steps were taken',
      'diverged',
      'step 1: x is 2, but 1 in the model',
      1,
      [row(1, 'ok'), row(1, '2', false), row(2, null)],
    ],
    ['two lead', 'Reproduced: all 2 steps were taken', 'reproduced', 'two lead', null, [row(1, 'ok'), row(2, 'ok')]],
    ['blocked', 'Prevented: 2 of 3 steps were taken', 'prevented', 'blocked', null, [row(1, 'ok'), row(3, 'ok'), row(2, null)]],
    ['no server', 'Inconclusive: 0 of 1 steps were taken', 'inconclusive', 'no server', null, [row(1, null)]],
  ])('gives the outcome and the number of steps taken: %s', (headline, rule, verdict, reason, at, rows) => {
    const { title, opening: first } = headerOf({ verdict, reason, at, rows })
    expect([title, first?.headline, `${first?.rule?.name} ${first?.rule?.text}`]).toEqual(['raft on a system', headline, rule])
    // The model's bug descriptions do not apply to the real system.
    expect(first?.about).toEqual([])
  })
})

import { describe, expect, it } from 'vitest'
import { defineSystem } from './define-system.ts'
import { type SystemResult, showSystem } from './show-system.ts'
import type { AnomalyResult } from './system-check.ts'
import { connectLock } from './testing/locks.ts'

const checkFaultyLock = () => defineSystem(connectLock('owner in memory')).check({ only: 'grant-forgotten' })
const findViolation = async () => (await checkFaultyLock()).anomalies[0] as AnomalyResult

function createRow(name: string, verdict: AnomalyResult['verdict'], changes: Partial<AnomalyResult> = {}): AnomalyResult {
  return { name, verdict, isForbidden: true, reason: 'a reason', schedules: 0, run: null, ...changes }
}

function show(verdict: SystemResult['verdict'], rows: readonly AnomalyResult[], { width = 80, colours = false } = {}): string[] {
  return showSystem(
    { name: 'locker', guarantees: ['a', 'b'], verdict, anomalies: rows, gaps: [], warnings: [], untested: [], summary: '' },
    { width, colours },
  )
    .trimEnd()
    .split('\n')
}

const everyVerdict = [
  createRow('first', 'not-run'),
  createRow('second', 'not-run'),
  createRow('third', 'not-run', { reason: 'another reason' }),
  createRow('absent', 'prevented'),
  createRow('allowed', 'reproduced', { isForbidden: false }),
  createRow('unwanted', 'skipped'),
  createRow('forbidden', 'reproduced', { reason: 'two holders' }),
  createRow('other', 'reproduced', { violatedClaim: 'b' }),
]

describe('the report of a system', () => {
  it('has a row for each anomaly, and ends with the first violation', () => {
    expect(show('violated', everyVerdict)).toEqual([
      'locker · claims a, b',
      '',
      '? first      not run: a reason',
      '? second     not run: as above',
      '? third      not run: another reason',
      '✓ absent     prevented',
      '· allowed    reproduced, which the claim allows',
      '· unwanted   skipped: a reason',
      '✗ forbidden  reproduced',
      '✗ other      its schedule violates b',
      '',
      '✗ two holders',
    ])
  })

  it('lists the steps of a violation with their results, without colours', async () => {
    const { text } = await checkFaultyLock()
    expect(text.trimEnd().split('\n').slice(4)).toEqual([
      'grant-forgotten:',
      '  A: acquire            granted: 0',
      '  the service restarts  ok',
      '  B: acquire            granted: 1',
      '',
      '✗ fencing violated: A and B hold the lock at once',
      expect.stringMatching(/^replay: 's1\.[\w-]+'$/),
    ])
  })

  it('lists the steps of the first violation, or else of the first failed run or the only anomaly', async () => {
    const violation = await findViolation()
    const { run } = violation
    const [prevented, failed] = [createRow('prevented', 'prevented', { run }), createRow('failed', 'not-run', { run })]
    const findHeading = (...rows: AnomalyResult[]) => show('inconclusive', rows).find((line) => line.endsWith(':'))
    expect(findHeading(failed, violation)).toBe('grant-forgotten:')
    expect(findHeading(createRow('unhooked', 'not-run'), prevented, failed)).toBe('failed:')
    expect(findHeading(prevented)).toBe('prevented:')
    expect(findHeading(prevented, prevented)).toBeUndefined()
  })

  it.each<readonly [SystemResult['verdict'], readonly AnomalyResult[], string]>([
    ['holds', [2, 3].map((schedules) => createRow('a', 'prevented', { schedules })), '✓ no forbidden anomaly in 5 schedules'],
    ['inconclusive', [createRow('a', 'skipped')], '? inconclusive: nothing was run'],
    ['inconclusive', everyVerdict.slice(2, 4), '? inconclusive: 1 anomaly could not be run'],
    ['inconclusive', everyVerdict.slice(0, 4), '? inconclusive: 3 anomalies could not be run'],
  ])('sums up a verdict of %s (%#)', (verdict, rows, summary) => {
    expect(show(verdict, rows).at(-1)).toBe(summary)
  })

  it('wraps long reasons beside their labels', () => {
    const reason = 'one two three four five six seven eight nine'
    expect(
      show('violated', [createRow('long', 'skipped', { reason }), createRow('bad', 'reproduced', { reason })], { width: 36 }).slice(2),
    ).toEqual([
      '· long  skipped: one two three four',
      '        five six seven eight nine',
      '✗ bad   reproduced',
      '',
      '✗ one two three four five six seven',
      '  eight nine',
    ])
  })

  it('gives each mark its own colour, and emphasizes the headings', async () => {
    const violation = await findViolation()
    const lines = [
      ...show('violated', [...everyVerdict.toReversed().slice(2), violation, ...everyVerdict.slice(-1)], { colours: true }),
      ...(['holds', 'inconclusive'] as const).flatMap((verdict) => show(verdict, everyVerdict.slice(3, 4), { colours: true })),
    ]
    const marked = lines.filter((line) => line !== '' && !line.startsWith(' '))
    expect(new Set(marked.map((line) => /^.\[(\d+)m(.)/.exec(line)?.slice(1).join(' ')))).toEqual(
      new Set(['1 l', '1 g', '2 ·', '31 ✗', '32 ✓', '33 ?']),
    )
  })
})

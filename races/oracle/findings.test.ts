import { expect, it } from 'vitest'
import { OracleFindings } from './findings.ts'
import type { RaceOutcome } from './outcome.ts'
import { RaceOutcomePattern } from './outcome-pattern.ts'

it('notes an assumed match only while its pattern is in use', () => {
  const outcome: RaceOutcome = { results: {}, state: {}, clock: { firstMs: 0, lastMs: 0, virtualMs: 0 } }
  const [assumed, other] = [new RaceOutcomePattern(outcome, [outcome]), new RaceOutcomePattern(outcome, [outcome])]
  const findings = new OracleFindings()
  findings.assumed.add(assumed)
  expect(findings.listNotes([other, assumed])).toEqual([expect.stringContaining('Too many rows are alike')])
  expect(findings.listNotes([other])).toEqual([])
})

it('names the aborted calls in alphabetical order', () => {
  const findings = new OracleFindings()
  findings.aborted.add('ship').add('pay')
  expect(findings.listNotes([])).toEqual([expect.stringContaining('refused as a conflict: pay, ship.')])
})

it('notes an overlap once, which is a gap unless check decides', () => {
  const findings = new OracleFindings()
  for (let run = 0; run < 2; run++) findings.addOverlap('pay', 'a job')
  const overlap = [expect.stringContaining('pay seems to wait for a job')]
  expect([findings.listNotes([]), findings.listGaps(false), findings.listGaps(true)]).toMatchObject([
    overlap,
    [{ name: 'overlapping-calls:pay' }],
    [],
  ])
})

it('shortens a long list of generated values to the names of their fields in a report', () => {
  const generated = new Set(['a', 'b', 'c', 'table t'].flatMap((name) => [`${name}.id`, `${name}.createdAt`]))
  const patterns = [{ generated } as unknown as RaceOutcomePattern]
  expect(new OracleFindings().listNotes(patterns, true)).toEqual(['8 values were treated as generated, in fields named id and createdAt.'])
  expect(new OracleFindings().listNotes(patterns)).toEqual([expect.stringContaining([...generated].join(', '))])
})

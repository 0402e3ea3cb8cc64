import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { showIsolation, tableOf, verifyFile } from '../../api/histories.ts'
import { simulateTransfers } from '../../properties/isolation/testing/transfers.ts'
import { parseTransactions } from '../../properties/isolation/testing/written-transactions.ts'
import type { IsolationOptions } from '../../properties/isolation/verify-isolation.ts'
import { reviewUserTransactions } from './review-isolation.ts'

const ofFile = { initial: undefined, hasOneClock: false }

function check(lines: readonly string[], options: IsolationOptions = {}, source = ofFile) {
  const table = tableOf(parseTransactions(lines.join('\n')))
  const { result, caveats } = reviewUserTransactions(table, { levels: ['serializable'], ...options }, source)
  const text = showIsolation(result, { model: 'rw-register', width: 1000 })
  return { verdict: result.levels[0]?.verdict, text, ...caveats }
}

describe('on rows that were inserted one by one', () => {
  const seeds = ['s0 0-1: w x 50', 's0 2-3: w y 50']
  const readSkew = [...seeds, 's1 5-6: w x 40, w y 60', 's2 4-7: r x 50, r y 60']

  it('read skew is formally serializable, with a scope that names the anomaly and the option', () => {
    expect(check(readSkew, { timeMs: 60_000 })).toMatchObject({
      verdict: 'holds',
      untested: [expect.stringMatching(/--versions real-time.*violated by \w/)],
    })
  })

  it('read skew is a violation if real time orders the writes, and the proof names that assumption', () => {
    const { verdict, text } = check(readSkew, { versions: 'real-time' })
    expect([verdict, text]).toEqual(['violated', expect.stringContaining('writes are assumed to be ordered by real time')])
  })

  it("read skew is a violation by a recorder's clock, which names the option that turns it off", () => {
    const recorded = { ...ofFile, hasOneClock: true }
    expect(check(readSkew, {}, recorded)).toMatchObject({ verdict: 'violated', warnings: [expect.stringContaining("versions: 'any'")] })
    expect(check(readSkew, { versions: 'any' }, recorded)).toMatchObject({ verdict: 'holds', untested: [], warnings: [] })
    expect(check([...seeds, 's1 4-6: r x 50, w x 1', 's2 5-7: r x 50, w x 2'], {}, recorded)).toMatchObject({
      verdict: 'violated',
      warnings: [],
    })
  })

  it('a stale snapshot passes, and states that as scope only if its own client has committed a later write', () => {
    const checkReader = (client: string) => check([...seeds, 's1 4-5: w x 40, w y 60', `${client} 6-7: r x 50, r y 50`])
    expect(checkReader('s2')).toMatchObject({ verdict: 'holds', untested: [] })
    expect(checkReader('s1')).toMatchObject({
      verdict: 'holds',
      untested: [expect.stringContaining('--level strong-session-serializable')],
    })
  })
})

describe('rows that predate the history', () => {
  it.each([
    ['unknown', 'is overwritten', ['s1 0-1: r x 100, w x 90', 's2 2-3: r x 90']],
    ['unknown', 'is written again', ['s1 0-1: r x 100, w x 90', 's2 2-3: r x 90, w x 100', 's1 4-5: r x 100']],
    ['violated', 'is overwritten twice', ['s1 0-2: r x 100, w x 90', 's2 1-3: r x 100, w x 90']],
    ['violated', 'is not the only one', ['s1 0-1: r x 100', 's2 2-3: r x 70']],
    ['violated', 'appears only after a write', ['s1 0-1: w x 1', 's2 2-3: r x 100']],
  ])('make the verdict %s if their value %s', (verdict, _, lines) => {
    expect(check(lines).verdict).toBe(verdict)
    expect(check(lines).text.includes('--never-written ignored')).toBe(verdict === 'unknown')
    expect(check(lines, { neverWritten: 'violation' }).verdict).toBe('violated')
  })

  it('do not hide write skew', () => {
    const lines = ['s1 0-2: r x 1, w y 2', 's2 1-3: r y 1, w x 2']
    expect(check(lines).text).toContain('write-skew')
    expect(check(lines, { neverWritten: 'ignored', versions: 'real-time' }).text).toContain('write-skew')
    expect(check(lines, { neverWritten: 'ignored' })).toMatchObject({ verdict: 'holds', untested: [expect.stringContaining('write-skew')] })
  })

  it.each([1, 2, 3, 4, 5, 6, 7, 8])('cause no false alarm in transfers that restore their balances (seed %i)', (seed) => {
    const table = tableOf(simulateTransfers({ count: 60, accounts: 3, maxAmount: 1, seed }).filter(({ process }) => process !== 'setup'))
    expect(reviewUserTransactions(table, {}, ofFile).result.levels[0]?.verdict).not.toBe('violated')
    expect(
      reviewUserTransactions(table, { levels: ['serializable'], neverWritten: 'ignored', versions: 'real-time' }, ofFile).result.levels[0]
        ?.verdict,
    ).toBe('holds')
  })
})

it('a file whose calls all have one timestamp has a gap at the levels that need real time', () => {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-tie-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const checkRows = (end: number) => {
    writeFileSync(join(folder, 'h.csv'), `client,op,value,start,end\n1,write,1,5,5\n2,read,1,5,${end}\n`)
    const { results, gaps } = verifyFile(join(folder, 'h.csv'), { levels: ['linearizable', 'sequential'] })
    return [...results.map(({ verdict }) => verdict), ...gaps.map(({ name }) => name)]
  }
  expect(checkRows(5)).toEqual(['unknown', 'holds', 'unordered-calls'])
  expect(checkRows(6)).toEqual(['holds', 'holds'])
})

it('skipped reads of nil are a gap only if they would be a violation, and the user has not chosen their meaning', () => {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-nil-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const listGaps = (calls: readonly string[], reading = {}) => {
    const lines = calls.flatMap((call) => {
      const [f, value] = call.split(' ')
      return [`:invoke :f :${f} :value ${f === 'read' ? 'nil' : value}`, `:ok :f :${f} :value ${value}`]
    })
    writeFileSync(join(folder, 'history.edn'), lines.map((line) => `{:process 0 :type ${line}}\n`).join(''))
    const { results, gaps } = verifyFile(join(folder, 'history.edn'), { reading, timeMs: 60_000 })
    expect(results[0]?.verdict).toBe(gaps.length > 0 ? 'unknown' : 'holds')
    return gaps.map(({ cause }) => cause)
  }
  expect(listGaps(['write 1', 'read nil', 'read 1'])).toEqual([expect.stringContaining('If nil is a value, linearizable is violated')])
  expect(listGaps(['write 1', 'read nil', 'read 1'], { nil: 'unknown' })).toEqual([])
  expect(listGaps(['read nil', 'write 1', 'read 1'])).toEqual([])
})

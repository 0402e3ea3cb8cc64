import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { useSteppingClock } from '../../core/testing/clock.ts'
import { simulateRegister } from '../../properties/testing/busy-register.ts'
import { verifyFile } from './verify-file.ts'

const directory = mkdtempSync(join(tmpdir(), 'stream-fallback-'))
afterAll(() => rmSync(directory, { recursive: true }))

function writeHistory(endsStale: boolean): string {
  const path = join(directory, `${endsStale}.jsonl`)
  const events = simulateRegister({ clients: 20, operations: 2000, timeouts: 0.1, values: 5, endsStale })
  writeFileSync(path, events.map((event) => `${JSON.stringify(event)}\n`).join(''))
  return path
}

describe('a streamed check that stalls', () => {
  it.each([
    ['holds', false],
    ['violated', true],
  ])('reaches the verdict %s in memory if the history fits', (verdict, endsStale) => {
    const { results, warnings } = verifyFile(writeHistory(endsStale), { stream: true, timeMs: 30_000 })
    expect(results).toMatchObject([{ verdict }])
    expect(warnings).toContainEqual(expect.stringContaining('checked in memory'))
  })

  it('keeps streaming if the history exceeds the memory limit', () => {
    useSteppingClock(10)
    const { results, operations } = verifyFile(writeHistory(false), { stream: true, timeMs: 500, memoryBytes: 2 ** 20 })
    expect(results).toMatchObject([{ verdict: 'unknown' }])
    expect(operations).toBeNull()
  })
})

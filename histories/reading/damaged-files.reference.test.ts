/**
 * Damages one line or field of a file by dropping, moving or renaming it. The file must be rejected, or get the verdict that the
 * brute-force reference `checkByBruteForce` gives to the damaged content.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import type { FormatName } from '../formats/formats.ts'
import { applyDamage, damages, type Fields, histories } from '../testing/damaged-records.ts'
import { errorOf } from '../testing/read-text.ts'
import { checkByBruteForce } from '../testing/reference-reader.ts'
import { verifyFile } from '../verdicts/verify-file.ts'

const folder = mkdtempSync(join(tmpdir(), 'damaged-'))
afterAll(() => rmSync(folder, { recursive: true }))

interface FormatWriter {
  /** Adapts an undamaged register event to this format. */
  readonly event?: (event: Fields) => Fields
  readonly line: (event: Fields) => string
  readonly file?: (lines: readonly string[]) => string
  readonly initial?: string
  readonly nilIsValue: boolean
  /** Whether the format skips lines that are not events. */
  readonly hasNoise?: true
}

const names = new Set(['invoke', 'ok', 'info', 'fail', 'read', 'write', 'get', 'put'])
const edn = (event: Fields): string =>
  `{${Object.entries(event)
    .map(([name, value]) => `:${name} ${value === null ? 'nil' : names.has(String(value)) ? `:${value}` : JSON.stringify(value)}`)
    .join(', ')}}`

const formats: Partial<Record<FormatName, FormatWriter>> = {
  'jepsen-edn': { line: edn, nilIsValue: false },
  'jepsen-json': { line: (event) => JSON.stringify(event), nilIsValue: false },
  counterpoint: {
    line: (event) => JSON.stringify(event),
    file: (lines) => `{"counterpoint": "history", "version": 1, "events": [${lines.join(',\n')}]}`,
    nilIsValue: true,
  },
  'porcupine-kv': {
    event: ({ process = 0, type = '', f, value = null }) => ({
      process,
      type,
      f: f === 'read' ? 'get' : 'put',
      key: 'x',
      // A missing key reads as the empty string.
      value: value === null ? (type === 'ok' ? '' : null) : String(value),
    }),
    line: edn,
    initial: '',
    nilIsValue: true,
  },
  'jepsen-log': {
    event: ({ time: _, ...event }) => event,
    line: ({ process, type, f, value }) =>
      // Fields are separated by tabs.
      `INFO  jepsen.util - ${[process, type && `:${type}`, f && `:${f}`, value === null ? 'nil' : value].filter((field) => field !== undefined).join('\t')}`,
    nilIsValue: true,
    hasNoise: true,
  },
}

describe.each(Object.entries(formats))('a damaged file in %s', (format, { event, line, file, initial = null, nilIsValue, hasNoise }) => {
  it('gets the reference verdict, or is rejected', () => {
    const seen = { holds: 0, violated: 0, refused: 0, unknown: 0 }
    fc.assert(
      fc.property(histories, damages, (history, damage) => {
        const lines = applyDamage(event === undefined ? history : history.map(event), damage)
        const text = file?.(lines.map(line)) ?? lines.map((one) => `${line(one)}\n`).join('')
        const path = join(folder, 'history')
        writeFileSync(path, text)
        let found: { verdict: string; operations: number } | undefined
        const error = errorOf(() => {
          const options = {
            reading: { nil: nilIsValue ? 'value' : 'unknown' },
            accept: ['no-reads', 'no-updates', 'unread-updates', 'unordered-calls'],
          } as const
          const { results } = verifyFile(path, { file: 'h', format: format as FormatName, evidence: 'any', ...options })
          found = { verdict: results[0]?.verdict ?? '', operations: results[0]?.operations ?? 0 }
        })
        // In a log, a line without an operation is not an event.
        const whole = checkByBruteForce(hasNoise ? lines.filter(({ f }) => f !== undefined) : lines, initial, nilIsValue)
        const right =
          whole === 'unclear' && hasNoise ? checkByBruteForce(lines.toSpliced(damage.line % lines.length, 1), initial, nilIsValue) : whole
        if (found === undefined) {
          seen.refused++
          expect(damage.kind === 'none' ? `${error}\n${text}` : '').toBe('')
          return
        }
        seen[found.verdict as keyof typeof seen]++
        expect({ text, ...found }).toEqual({ text, ...(right === 'unclear' ? { verdict: 'unclear' } : right) })
      }),
      { seed: 7, numRuns: effort(400) },
    )
    // Each outcome must occur often enough for the test to be meaningful.
    for (const count of [seen.holds, seen.violated, seen.refused]) expect(count).toBeGreaterThan(effort(15))
  })
})

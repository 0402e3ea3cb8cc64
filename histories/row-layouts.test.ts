/** One simulated run, written as a table in every layout and with Go's zero values, must get the verdict of a brute-force search. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, expect, it } from 'vitest'
import { effort } from '../core/testing/effort.ts'
import { isHistoryError } from '../properties/index.ts'
import { type FieldMap, parseFieldMap } from './formats/field-map.ts'
import { isLinearizable, type SimulatedOperation, simulatedRuns } from './testing/simulated-run.ts'
import { verifyFile } from './verdicts/verify-file.ts'

const folder = mkdtempSync(join(tmpdir(), 'row-layouts-'))
afterAll(() => rmSync(folder, { recursive: true }))

type Cells = Record<string, string | number | boolean | null>

const layouts = fc.record({
  container: fc.constantFrom('csv', 'tsv', 'lines', 'array', 'wrapped', 'nested'),
  values: fc.constantFrom('one column', 'two columns'),
  times: fc.constantFrom('end', 'duration', 'events'),
  outcome: fc.constantFrom('error', 'status'),
  /** Whether unused fields hold Go's zero values instead of null. */
  hasZeroValues: fc.boolean(),
  /** A flag that only one operation sets. */
  flag: fc.constantFrom(null, 'found', 'applied', 'swapped'),
})

type Layout = typeof layouts extends fc.Arbitrary<infer T> ? T : never

function toCells({ client, f, key, value, start, end, timedOut }: SimulatedOperation, layout: Layout): Cells {
  const none = layout.hasZeroValues ? '' : null
  const flags = { found: f === 'get' && value !== null, applied: f === 'put' && !timedOut, swapped: false }
  return {
    client,
    op: f,
    key,
    ...(layout.values === 'one column'
      ? { value: value ?? none }
      : { input: f === 'put' ? value : none, output: f === 'get' ? (value ?? none) : none }),
    start: start + 1,
    ...(layout.times === 'duration' ? { duration: end - start } : { end: end + 1 }),
    ...(layout.outcome === 'error' ? { error: timedOut ? 'timeout' : none } : { status: timedOut ? 'timeout' : 'ok' }),
    ...(layout.flag !== null && { [layout.flag]: flags[layout.flag] }),
  }
}

/** Splits a row into an invocation and a completion. */
function toEvents({ start, end, error, status, found, applied, swapped, ...call }: Cells): Cells[] {
  const timedOut = error === 'timeout' || status === 'timeout'
  const hidden = call['op'] === 'get' && ('value' in call ? { value: null } : { output: null })
  return [
    { ...call, ...hidden, type: 'invoke', time: start ?? null },
    { ...call, type: timedOut ? 'info' : 'ok', time: end ?? null },
  ]
}

function writeTable(run: readonly SimulatedOperation[], layout: Layout): string {
  const operations = run.map((operation) => toCells(operation, layout))
  const rows = layout.times === 'events' ? operations.flatMap(toEvents) : operations
  const { container } = layout
  if (container === 'array') return JSON.stringify(rows, null, 1)
  if (container === 'wrapped') return JSON.stringify({ seed: 7, operations: rows }, null, 1)
  if (container === 'csv' || container === 'tsv') {
    const names = Object.keys(rows[0] ?? {})
    const lines = [names, ...rows.map((row) => names.map((name) => row[name] ?? ''))]
    return lines.map((cells) => cells.join(container === 'csv' ? ',' : '\t')).join('\n')
  }
  const nest = ({ op, key, input, output, ...rest }: Cells): object =>
    input === undefined ? { request: { op, key }, ...rest } : { request: { op, key, value: input }, response: { value: output }, ...rest }
  return rows.map((row) => JSON.stringify(container === 'nested' ? nest(row) : row)).join('\n')
}

it('gets the right verdict in every layout, after at most the first option that an error suggests', () => {
  const counts = { holds: 0, violated: 0, questions: 0 }
  const path = join(folder, 'table')
  const runs = simulatedRuns.filter((run) => run.some(({ f, value }) => f === 'get' && value !== null))
  fc.assert(
    fc.property(runs, layouts, (run, layout) => {
      const text = writeTable(run, layout)
      writeFileSync(path, text)
      const isJson = layout.container !== 'csv' && layout.container !== 'tsv'
      const hasFoundFlag = layout.flag === 'found' && layout.times !== 'events'
      const check = (map?: FieldMap): string | undefined =>
        verifyFile(path, {
          ...((map !== undefined || layout.times === 'events') && { map: { ...map, ...(layout.times === 'events' && { type: 'type' }) } }),
          ...(isJson && layout.hasZeroValues && !hasFoundFlag && { initial: '' }),
        }).judgements[0]?.verdict
      const right = isLinearizable(run, true) ? 'holds' : 'violated'
      let verdict: string | undefined
      try {
        verdict = check()
      } catch (error) {
        const entries = isHistoryError(error) ? /add --map (\S+)/.exec(error.message)?.[1] : undefined
        if (entries === undefined) throw new Error(text, { cause: error })
        counts.questions++
        verdict = check(parseFieldMap(entries))
      }
      // Equal times can leave the order of a client's operations among the others open.
      const hasTies = run.some((a) => run.some((b) => a !== b && a.client === b.client && a.end === b.start))
      expect(hasTies ? [right, 'unknown'] : [right], text).toContain(verdict)
      counts[verdict === right ? right : 'questions']++
    }),
    { numRuns: effort(400) },
  )
  expect(Math.min(counts.holds, counts.violated)).toBeGreaterThan(0)
  expect(counts.questions).toBeLessThan((counts.holds + counts.violated) / 4)
})

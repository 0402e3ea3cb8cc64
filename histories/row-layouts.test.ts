/** One simulated run, written as a table in every layout and with Go's zero values, must get the verdict of a brute-force search. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, expect, it } from 'vitest'
import { effort } from '../core/testing/effort.ts'
import { withExamples } from '../core/testing/examples.ts'
import { isHistoryError, type Spec, specs } from '../properties/index.ts'
import { type FieldMap, parseFieldMap } from './formats/field-map.ts'
import { isLinearizable, type SimulatedOperation, simulatedRuns } from './testing/simulated-run.ts'
import { isVersionedLinearizable, type VersionedOperation, versionedRuns } from './testing/versioned-run.ts'
import { verifyFile } from './verdicts/verify-file.ts'

const folder = mkdtempSync(join(tmpdir(), 'row-layouts-'))
afterAll(() => rmSync(folder, { recursive: true }))

type Cells = Record<string, string | number | boolean | null>

const containers = ['csv', 'tsv', 'lines', 'array', 'wrapped', 'nested'] as const

const layouts = fc.record({
  container: fc.constantFrom(...containers),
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
  return writeRows(layout.times === 'events' ? operations.flatMap(toEvents) : operations, layout.container)
}

function writeRows(rows: readonly Cells[], container: (typeof containers)[number]): string {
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

/** Checks a table, and again with an option that an error suggests: the true meaning of `applied`, or else the first. */
function checkWithHint(check: (map?: FieldMap) => string | undefined, text: string, counts: { questions: number }): string | undefined {
  try {
    return check()
  } catch (error) {
    const message = isHistoryError(error) ? error.message : ''
    const entries = (/--map (flag\.applied=put) /.exec(message) ?? /add --map (\S+)/.exec(message))?.[1]
    if (entries === undefined) throw new Error(text, { cause: error })
    counts.questions++
    return check(parseFieldMap(entries))
  }
}

it('gets the right verdict in every layout, after at most one option that an error suggests', { tags: 'slow' }, () => {
  const counts = { holds: 0, violated: 0, questions: 0 }
  const path = join(folder, 'table')
  const runs = simulatedRuns.filter((run) => run.some(({ f, value }) => f === 'get' && value !== null))
  // These cases are the same with every seed, which steadies the share of questions.
  const examples = fc.sample(fc.tuple(runs, layouts), { seed: 1, numRuns: 200 })
  fc.assert(
    fc.property(runs, layouts, (run, layout) => {
      const text = writeTable(run, layout)
      writeFileSync(path, text)
      const isJson = layout.container !== 'csv' && layout.container !== 'tsv'
      const hasFoundFlag = layout.flag === 'found' && layout.times !== 'events'
      const check = (map?: FieldMap): string | undefined => {
        const options = {
          ...((map !== undefined || layout.times === 'events') && { map: { ...map, ...(layout.times === 'events' && { type: 'type' }) } }),
          ...(isJson && layout.hasZeroValues && !hasFoundFlag && { initial: '' }),
        }
        const [result] = verifyFile(path, options).results
        // A violation may depend on the assumption that keys start without a value.
        if (result?.decision.verdict !== 'unknown' || result.decision.limit !== 'initial') return result?.verdict
        counts.questions++
        return verifyFile(path, { initial: null, ...options }).results[0]?.verdict
      }
      const right = isLinearizable(run, true) ? 'holds' : 'violated'
      const verdict = checkWithHint(check, text, counts)
      // Equal times can leave the order of a client's operations among the others open.
      const hasTies = run.some((a) => run.some((b) => a !== b && a.client === b.client && a.end === b.start))
      expect(hasTies ? [right, 'unknown'] : [right], text).toContain(verdict)
      counts[verdict === right ? right : 'questions']++
    }),
    withExamples(effort(400), examples),
  )
  expect(Math.min(counts.holds, counts.violated)).toBeGreaterThan(0)
  expect(counts.questions).toBeLessThan((counts.holds + counts.violated) / 4)
})

it('offers to apply a flag that is never true only to updates', () => {
  const path = join(folder, 'refused.csv')
  writeFileSync(path, 'client,op,key,value,applied,start,end\n0,put,x,a,false,1,2\n1,get,x,a,false,3,4\n')
  expect(() => verifyFile(path)).toThrow('--map flag.applied=put if it applies only to updates')
  expect(verifyFile(path, { map: parseFieldMap('flag.applied=put,failures=fail') }).results[0]?.verdict).toBe('violated')
})

const versionLayouts = fc.record({
  container: fc.constantFrom(...containers),
  /** The names of the condition, of the version that a get returns, and of the one that a put returns if that is recorded. */
  columns: fc.constantFrom<readonly [string, string, string?]>(
    ['version', 'version'],
    ['expected_version', 'version'],
    ['expected_version', 'version', 'version'],
    ['version', 'version', 'new_version'],
    ['request.version', 'response.version', 'response.version'],
    ['etag', 'etag'],
    ['if_match', 'etag'],
    ['if_match', 'etag', 'etag'],
  ),
  values: fc.constantFrom('one column', 'two columns'),
  outcome: fc.constantFrom('error', 'http', 'ok', 'applied'),
  hasZeroValues: fc.boolean(),
  hasNumbers: fc.boolean(),
  hasFoundFlag: fc.boolean(),
  isModelGiven: fc.boolean(),
})

type VersionLayout = typeof versionLayouts extends fc.Arbitrary<infer T> ? T : never

function toVersionedCells({ client, f, stored, expected, outcome, start, end }: VersionedOperation, layout: VersionLayout): Cells {
  const [condition, read, returned] = layout.columns
  const usesTags = read === 'etag'
  const none = layout.hasZeroValues ? '' : null
  const zero = layout.hasZeroValues ? 0 : null
  const noVersion = usesTags ? none : zero
  const spell = (version: number): Cells[string] => (version === 0 ? noVersion : usesTags ? `tag${version}` : version)
  const [isPut, isMissing] = [f === 'put', stored.value === null]
  const error = outcome === 'timeout' ? 'timeout' : none
  const outcomes: Record<VersionLayout['outcome'], Cells> = {
    error: { error: outcome === 'refused' ? 'ErrVersion' : isMissing ? 'ErrNoKey' : error },
    http: { status: outcome === 'refused' ? 412 : isMissing ? 404 : outcome === 'ok' ? 200 : zero, error },
    ok: { ok: outcome === 'ok', error },
    applied: { applied: isPut ? outcome === 'ok' : layout.hasZeroValues ? false : null, error },
  }
  const noValue = layout.hasNumbers ? zero : none
  const value = isMissing ? noValue : layout.hasNumbers ? stored.value : `v${stored.value}`
  return {
    client,
    op: f,
    key: 'x',
    ...(layout.values === 'one column' ? { value } : { input: isPut ? value : noValue, output: isPut ? noValue : value }),
    ...Object.fromEntries(layout.columns.map((name) => [name, noVersion])),
    ...(isPut ? { [condition]: usesTags ? spell(expected ?? 0) : expected } : { [read]: spell(stored.version) }),
    ...(isPut && outcome === 'ok' && returned !== undefined && { [returned]: spell(stored.version) }),
    ...(usesTags && { if_none_match: isPut && expected === 0 ? '*' : none }),
    ...outcomes[layout.outcome],
    ...(layout.hasFoundFlag && { found: isPut ? (zero === null ? null : false) : !isMissing }),
    start,
    end,
  }
}

it('gets the right verdict for conditional puts in every layout, or says that versions were not checked', { tags: 'slow' }, () => {
  const counts = { holds: 0, violated: 0, questions: 0 }
  const path = join(folder, 'versions')
  const runs = versionedRuns.filter(
    (run) => run.some(({ f, stored }) => f === 'get' && stored.value !== null) && run.some(({ expected }) => expected !== null),
  )
  fc.assert(
    fc.property(runs, versionLayouts, (run, layout) => {
      const text = writeRows(
        run.map((operation) => toVersionedCells(operation, layout)),
        layout.container,
      )
      writeFileSync(path, text)
      const usesTags = layout.columns[1] === 'etag'
      const spec = specs.get(usesTags ? 'tagged-key-value' : 'versioned-key-value') as Spec
      // Without a put that succeeded, a file need not show that its tags are conditions.
      const showsTags = usesTags && run.some(({ f, outcome }) => f === 'put' && outcome === 'ok')
      const check = (map?: FieldMap): string | undefined => {
        const options = { ...(map && { map }), accept: ['no-updates', 'unread-updates'] }
        try {
          const { results, gaps, untested } = verifyFile(path, layout.isModelGiven ? { ...options, spec } : options)
          const verdict = results[0]?.verdict
          // Without the model, the zero value of a missing key may be an initial value, which makes the verdict unknown.
          const mayNeedModel = !layout.isModelGiven && (!showsTags || (layout.hasZeroValues && verdict === 'unknown'))
          if (!mayNeedModel || ![...gaps.map(({ cause }) => cause), ...untested].some((text) => /versions.* were not checked/i.test(text)))
            return verdict
        } catch (error) {
          if (!isHistoryError(error) || !error.message.includes(`--model ${spec.name}`)) throw error
        }
        counts.questions++
        return verifyFile(path, { ...options, spec }).results[0]?.verdict
      }
      const right = isVersionedLinearizable(run, usesTags, layout.columns[2] !== undefined) ? 'holds' : 'violated'
      expect(checkWithHint(check, text, counts), text).toBe(right)
      counts[right]++
    }),
    { numRuns: effort(300) },
  )
  expect(Math.min(counts.holds, counts.violated)).toBeGreaterThan(0)
  expect(counts.questions).toBeLessThan((counts.holds + counts.violated) / 4)
})

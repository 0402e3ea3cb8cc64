/** One simulated run, written as many home-made harnesses would write it, must get the right verdict or be rejected. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, describe, expect, it } from 'vitest'
import { effort } from '../core/testing/effort.ts'
import { isHistoryError, keyValue } from '../properties/index.ts'
import { isLinearizable, type SimulatedOperation, simulatedRuns } from './testing/simulated-run.ts'
import { type VerifyFileOptions, verifyFile } from './verdicts/verify-file.ts'
import { verifyTransactionsFile } from './verdicts/verify-transactions.ts'

const folder = mkdtempSync(join(tmpdir(), 'dialects-'))
afterAll(() => rmSync(folder, { recursive: true }))

type Fields = Record<string, unknown>
type Run = readonly SimulatedOperation[]

/** Writes each text to a file, and returns the verdict of their merged history, or `rejected`. */
function check(texts: readonly string[], verdictOf: (path: string, merge: { path: string; file: string }[]) => string | undefined): string {
  const [first, ...merge] = texts.map((text, i) => {
    const path = join(folder, `part-${i}`)
    writeFileSync(path, text)
    return { path, file: `part-${i}` }
  })
  try {
    return String(verdictOf(first?.path ?? '', merge))
  } catch (error) {
    if (isHistoryError(error)) return 'rejected'
    throw error
  }
}

/** The gaps that a short generated run has by chance. */
const accept = ['no-reads', 'no-updates', 'unread-updates', 'unordered-calls']

function checkOperations(texts: readonly string[], options: VerifyFileOptions): string {
  return check(texts, (path, merge) => verifyFile(path, { spec: keyValue, ...options, merge, accept }).results[0]?.verdict)
}

/** Counts the answers, and fails on a wrong one. A plain dialect must get a verdict. */
class Tally {
  readonly counts = { holds: 0, violated: 0, other: 0 }

  add(found: string, isCorrect: boolean, isPlain: boolean, texts: readonly string[]): void {
    const right = isCorrect ? 'holds' : 'violated'
    expect(isPlain ? [right] : [right, 'rejected', 'unknown'], texts.join('\n---\n')).toContain(found)
    this.counts[found === right ? right : 'other']++
  }

  requireBothVerdicts(): void {
    const { holds, violated, other } = this.counts
    expect(Math.min(holds, violated)).toBeGreaterThan(10)
    expect(other).toBeLessThan(2 * (holds + violated))
  }
}

const runs = simulatedRuns.filter((run) => run.some(({ timedOut }) => !timedOut))
const clientRanks = fc.shuffledSubarray([0, 1, 2], { minLength: 3 })
const layouts = fc.constantFrom('by time', 'by client', 'merged', 'streamed')

interface Line {
  readonly client: number
  readonly time: number
  readonly text: string
}

/** The files of a run. Lines with equal times are ordered by the rank of their client, and each client keeps its order. */
function layOut(lines: readonly Line[], layout: string, ranks: readonly number[]): string[] {
  const byClient = ranks.map((rank) => lines.filter(({ client }) => client === rank)).filter((some) => some.length > 0)
  const files =
    layout === 'merged' ? byClient : [layout === 'by client' ? byClient.flat() : byClient.flat().sort((a, b) => a.time - b.time)]
  return files.map((file) => file.map(({ text }) => `${text}\n`).join(''))
}

function toEdn(fields: Fields): string {
  const show = (name: string, value: unknown): string =>
    value === null ? 'nil' : name === 'type' || name === 'f' ? `:${value}` : JSON.stringify(value)
  return `{${Object.entries(fields)
    .map(([name, value]) => `:${name} ${show(name, value)}`)
    .join(', ')}}`
}

/** The first choice of each list is plain: the documentation defines it. */
const eventDialects = {
  missing: [
    { value: null },
    { value: null, found: false },
    { value: '', exists: false },
    { value: null, status: 404 },
    { value: '' },
    { value: 'NOT_FOUND' },
    { type: 'fail', value: null, error: 'no such key' },
  ],
  timeout: [
    { type: 'info' },
    { type: 'fail', error: 'timeout' },
    { type: 'fail', timed_out: true },
    { status: 'timeout' },
    { success: false },
  ],
  time: [
    ['time', 'time'],
    ['timestamp_ns', 'timestamp_ns'],
    ['at', 'at'],
    ['start_ms', 'end_ms'],
  ],
  result: ['echo', 'null', 'OK', 'previous'],
} as const

const irrelevant = fc.constantFrom<(i: number) => Fields>(
  () => ({}),
  (i) => ({ host: `n${i % 2}`, request_id: 100 - i }),
  (i) => ({ latency_ms: (7 * i) % 5, error: null }),
)

/** Picks the plain choice half of the time. */
function choice<T>(values: readonly T[]): fc.Arbitrary<T> {
  return fc.oneof(fc.constant(values[0] as T), fc.constantFrom(...values))
}

describe('a run of a map', () => {
  it("gets the right verdict or a rejection in every dialect of Jepsen's events", () => {
    const tally = new Tally()
    const dialects = fc.record({
      missing: choice<Fields>(eventDialects.missing),
      timeout: choice<Fields>(eventDialects.timeout),
      time: choice(eventDialects.time),
      result: choice(eventDialects.result),
      extra: irrelevant,
      syntax: fc.constantFrom<(fields: Fields) => string>(JSON.stringify, toEdn),
    })
    fc.assert(
      fc.property(runs, dialects, layouts, clientRanks, (run, dialect, layout, ranks) => {
        const lines = run.flatMap(({ client, f, key, value, previous, start, end, timedOut }, i): Line[] => {
          const call = { process: client, type: 'invoke', f, key, value: f === 'put' ? value : null, ...dialect.extra(i) }
          const result = { echo: value, null: null, OK: 'OK', previous }[dialect.result]
          const outcome = timedOut ? dialect.timeout : f !== 'get' ? { value: result } : value === null ? dialect.missing : { value }
          return [
            { client, time: start, text: dialect.syntax({ ...call, [dialect.time[0]]: start }) },
            { client, time: end, text: dialect.syntax({ ...call, type: 'ok', ...outcome, [dialect.time[1]]: end }) },
          ]
        })
        const texts = layOut(lines, layout, ranks)
        const format = dialect.syntax === toEdn ? 'jepsen-edn' : 'jepsen-json'
        const isPlain = (['missing', 'timeout', 'time', 'result'] as const).every((name) => dialect[name] === eventDialects[name][0])
        // With "found" or "status", null is a value whatever the default is.
        const reading = Object.keys(dialect.missing).length === 1 ? ({ nil: 'value' } as const) : {}
        const found = checkOperations(texts, { format, reading, stream: layout === 'streamed', ...(isPlain && { initial: null }) })
        tally.add(found, isLinearizable(run, true), isPlain, texts)
      }),
      { numRuns: effort(1000) },
    )
    tally.requireBothVerdicts()
  })

  it('gets the right verdict or a rejection in every dialect of Porcupine', () => {
    const tally = new Tally()
    const numberings = [
      { get: 'get', put: 'put', delete: 'delete' },
      { get: 'Get', put: 'Put', delete: 'Delete' },
      { get: 0, put: 1, delete: 2 },
      { get: 1, put: 0, delete: 2 },
      { get: 1, put: 2, delete: 3 },
    ]
    const missing = [{ Value: '' }, { Value: null }, { Value: '', Err: 'ErrNoKey' }, { Value: '', Found: false }, { Status: 'not_found' }]
    const unclear = [{ Value: '', Ok: false }, { Value: 0 }, { Value: '<nil>' }]
    const dialects = fc.record({
      names: choice<Fields>(numberings),
      missing: fc.constantFrom<Fields>(...missing, ...unclear),
      timeout: fc.constantFrom<Fields>(
        { Err: 'timeout' },
        { Unknown: true },
        { Status: 'timeout' },
        { TimedOut: true },
        { Success: false },
      ),
      success: fc.constantFrom<Fields>({}, { Err: 'OK' }, { Status: 200 }, { Success: true }, { Err: 0 }),
      returnsPrevious: fc.boolean(),
      isReversed: fc.boolean(),
    })
    fc.assert(
      fc.property(runs, dialects, layouts, clientRanks, (run, dialect, layout, ranks) => {
        const lines = run.map(({ client, f, key, value, previous, start, end, timedOut }): Line => {
          const result = f === 'get' ? value : dialect.returnsPrevious ? (previous ?? '') : ''
          const Output = timedOut ? dialect.timeout : result === null ? dialect.missing : { Value: result, ...dialect.success }
          const Input = { Op: dialect.names[f], Key: key, Value: f === 'put' ? value : '' }
          return { client, time: start, text: JSON.stringify({ ClientId: client, Input, Call: start, Output, Return: end }) }
        })
        const texts = layOut(dialect.isReversed ? lines.toReversed() : lines, layout, ranks)
        const isPlain =
          typeof dialect.names['get'] === 'string' &&
          !unclear.some((one) => one === dialect.missing) &&
          !dialect.returnsPrevious &&
          !('Success' in dialect.timeout) &&
          (layout === 'by time' || layout === 'by client')
        const found = checkOperations(texts, { stream: layout === 'streamed', ...(isPlain && { initial: '' }) })
        tally.add(found, isLinearizable(run, false), isPlain, texts)
      }),
      { numRuns: effort(1000) },
    )
    tally.requireBothVerdicts()
  })

  it('is strictly serializable as single-step transactions if and only if it is linearizable', () => {
    const tally = new Tally()
    const withoutDeletes = runs.filter((run: Run) => run.every(({ f }) => f !== 'delete'))
    const dialects = fc.record({ timeout: choice<Fields>(eventDialects.timeout), time: choice(eventDialects.time), extra: irrelevant })
    fc.assert(
      fc.property(withoutDeletes, dialects, layouts, clientRanks, (run, { timeout, time, extra }, layout, ranks) => {
        const lines = run.flatMap(({ client, f, key, value, start, end, timedOut }, i): Line[] => {
          const steps = (read: unknown): unknown => [f === 'put' ? ['w', key, value] : ['r', key, read]]
          const call = { process: client, type: 'invoke', f: 'txn', value: steps(null), ...extra(i) }
          const completion = { ...call, type: 'ok', value: steps(value), ...(timedOut && timeout), [time[1]]: end }
          return [
            { client, time: start, text: JSON.stringify({ ...call, [time[0]]: start }) },
            { client, time: end, text: JSON.stringify(completion) },
          ]
        })
        const texts = layOut(lines, layout, ranks)
        const found = check(
          texts,
          (path, merge) => verifyTransactionsFile(path, { merge, accept, levels: ['strict-serializable'] }).result.levels[0]?.verdict,
        )
        tally.add(found, isLinearizable(run, true), timeout === eventDialects.timeout[0] && time[0] === 'time', texts)
      }),
      { numRuns: effort(500) },
    )
    tally.requireBothVerdicts()
  })
})

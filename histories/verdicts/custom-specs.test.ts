import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { type Completion, defineSpec, type HistoryEvent, type Spec, taggedKeyValue, type Value, verify } from '../../properties/index.ts'
import { acceptUnread } from '../testing/read-text.ts'
import { type FileVerdict, type VerifyFileOptions, verifyFile } from './verify-file.ts'

const folder = mkdtempSync(join(tmpdir(), 'custom-specs-'))
afterAll(() => rmSync(folder, { recursive: true }))

type Step = readonly [f: string, input: Value, output?: Value, type?: Completion, key?: string]

function sequence(...steps: readonly Step[]): HistoryEvent<Value>[] {
  return steps.flatMap(([f, input, output = input, type = 'ok', key = 'k'], i): HistoryEvent<Value>[] => [
    { index: 2 * i, process: 0, type: 'invoke', f, key, value: input },
    { index: 2 * i + 1, process: 0, type, f, key, value: output },
  ])
}

function check(records: readonly object[], spec: object, options: VerifyFileOptions = {}): FileVerdict {
  const path = join(folder, 'h')
  writeFileSync(path, records.map((record) => JSON.stringify(record)).join('\n'))
  return verifyFile(path, { spec: spec as Spec, ...options })
}

describe('the failures of a custom specification', () => {
  const refusal = { completes: 'fail' } as const
  const tank = defineSpec({
    name: 'tank',
    initial: 0,
    operations: { fill: (level, n: number) => (level + n <= 100 ? { state: level + n } : refusal) },
  }) as unknown as Spec
  const fill: Step = ['fill', 1]
  const failedFill: Step = ['fill', 1, 1, 'fail']
  const fills = (count: number): Step[] => Array.from({ length: count }, () => fill)

  it.each([false, true])('are reported as omitted if no run shows a refusal (stream: %s)', (stream) => {
    const history = sequence(fill, failedFill)
    expect(check(history, tank, { stream }).untested).toEqual([expect.stringContaining('--fail fill=observed')])
    expect(check(history, tank, { stream, reading: { fail: 'did-not-happen' } }).untested).toEqual([])
    expect(check(history, tank, { stream, reading: { fail: 'observed' } }).results[0]?.verdict).toBe('violated')
  })

  it('are reported as omitted by verify', () => {
    expect(verify(sequence(fill, failedFill), tank, { accept: ['unread-updates'] }).untested).toEqual([
      expect.stringContaining('The failures of fill were omitted'),
    ])
    expect(verify(sequence(fill, failedFill), tank, { reading: { fail: 'did-not-happen' }, accept: ['unread-updates'] }).untested).toEqual(
      [],
    )
  })

  it('are checked if the first refusal comes late in the history', () => {
    expect(check(sequence(...fills(100), failedFill), tank)).toMatchObject({ untested: [], warnings: [] })
    const table = [...fills(99), failedFill, fill, failedFill].map(([op, input, , type], i) => ({
      ...{ client: 1, op, input, start: 10 * i, end: 10 * i + 5 },
      status: type === 'fail' ? 'conflict' : 'ok',
    }))
    expect(check(table, tank).results[0]?.verdict).toBe('violated')
  })
})

it('checks a field of a Porcupine file that the specification reads in another function', () => {
  const isRefused = (output: Value): boolean => (output as { Err: string }).Err === 'ErrFull'
  const spec = defineSpec({ name: 'sink', initial: 0, operations: { pour: () => ({ returns: (output) => !isRefused(output) }) } })
  const pour = (Err: string, i: number): object => ({
    ClientId: 1,
    Input: { op: 'pour' },
    Call: 10 * i,
    Output: { Err },
    Return: 10 * i + 5,
  })
  const verdicts = ['OK', 'ErrFull'].map((last) => check(['OK', last].map(pour), spec).results[0]?.verdict)
  expect(verdicts).toEqual(['holds', 'violated'])
})

it('refuses a missing partition if a streamed check stops at a violation', () => {
  const spec = defineSpec({
    name: 'names',
    initial: 0,
    operations: { name: (_, __, { key = null }) => ({ returns: key }) },
    observers: ['name'],
  })
  const history = sequence(['name', null, 'a', 'ok', 'a'], ['name', null, 'a', 'ok', 'b'])
  expect(() => check(history, spec, { stream: true })).toThrow('partition: () => null')
})

const reading = { fail: 'observed' } as const

describe.each<[string, (history: HistoryEvent<Value>[]) => string | undefined]>([
  ['verify', (history) => verify(history, taggedKeyValue, acceptUnread({ reading })).verdict],
  ['a file', (history) => check(history, taggedKeyValue, acceptUnread({ reading })).results[0]?.verdict],
  ['a stream', (history) => check(history, taggedKeyValue, acceptUnread({ reading, stream: true })).results[0]?.verdict],
])('the status 409 in %s', (_, verdictOf) => {
  const create: Step = ['put', ['a', null], { etag: 'e1' }]

  it.each<Value>([409, '409 Conflict', { status: 409 }])('decides nothing if the tag matched: %j', (status) => {
    for (const type of ['ok', 'fail'] as const) {
      expect(verdictOf(sequence(create, ['put', ['b', 'e0'], status, type]))).toBe('holds')
      expect(verdictOf(sequence(create, ['put', ['b', 'e1'], status, type]))).toBe('unknown')
      expect(verdictOf(sequence(create, ['put', ['b', 'e0'], 412, type], ['put', ['b', 'e1'], status, type]))).toBe('holds')
    }
  })

  it('hides no other violation', () => {
    expect(verdictOf(sequence(create, ['put', ['b', 'e1'], { status: 412 }, 'fail']))).toBe('violated')
    expect(verdictOf(sequence(create, ['put', [409, 'e1'], [409, 'e1'], 'fail']))).toBe('violated')
    expect(verdictOf(sequence(create, ['put', ['b', 'e1'], 409], ['get', null, ['b', 'e2']]))).toBe('violated')
    expect(verdictOf(sequence(create, ['put', ['b', 'e1'], 409], ['put', ['b', 'e1'], 412]))).toBe('violated')
  })
})

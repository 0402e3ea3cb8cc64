import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { useSteppingClock } from '../../core/testing/clock.ts'
import { casRegister, HistoryError } from '../../properties/index.ts'
import { type FileVerdict, type VerifyFileOptions, verifyFile } from './verify-file.ts'

const folder = mkdtempSync(join(tmpdir(), 'verify-file-'))
afterAll(() => rmSync(folder, { recursive: true }))

function verifyText(text: string, options: VerifyFileOptions = {}): FileVerdict {
  const path = join(folder, 'history.txt')
  writeFileSync(path, text)
  return verifyFile(path, { file: 'history.txt', ...options })
}

const edn = (...rows: string[]): string => rows.map((row) => `[${row}]`).join('\n')
const fresh = edn('0 :invoke :write 1', '0 :ok :write 1', '1 :invoke :read nil', '1 :ok :read 1')
const stale = edn('0 :invoke :write 1', '0 :ok :write 1', '1 :invoke :read nil', '1 :ok :read 0')
const keyed = edn('0 :invoke :write [:x 1]', '0 :ok :write [:x 1]', '1 :invoke :read [:y nil]', '1 :ok :read [:y 1]')

describe('verifyFile', () => {
  it('keeps no summary of a violation that another initial value explains', () => {
    const [result] = verifyText(edn('0 :invoke :read nil', '0 :ok :read 7', '0 :invoke :write 1', '0 :ok :write 1')).results
    expect(result).toMatchObject({ verdict: 'unknown', decision: { limit: 'initial' } })
    expect(result).not.toHaveProperty('summary')
  })

  it('infers the specification from the operations', () => {
    expect(verifyText(fresh)).toMatchObject({
      file: 'history.txt',
      format: 'jepsen-edn',
      model: 'register',
      events: 4,
      annotations: 0,
      results: [{ verdict: 'holds', level: 'linearizable', operations: 2 }],
    })
    expect(verifyText(stale)).toMatchObject({ results: [{ verdict: 'violated', decision: { failing: { f: 'read', output: 0 } } }] })
    expect(verifyText(edn('0 :invoke :cas [0 1]', '0 :ok :cas [0 1]'), { initial: 0, accept: ['unread-updates'] })).toMatchObject({
      model: 'cas-register',
      results: [{ verdict: 'holds' }],
    })
    expect(verifyText('# queue\nenq 1 0 5\ndeq 1 6 7\n')).toMatchObject({ model: 'queue', results: [{ verdict: 'holds' }] })
  })

  it('rejects a Porcupine history in which only requests or only results have an extra field', () => {
    const operations = (written: object, read: object): string =>
      [
        { ClientId: 0, Input: { op: 'put', key: 'x', ...written }, Call: 0, Output: { ok: true }, Return: 5 },
        { ClientId: 1, Input: { op: 'get', key: 'x' }, Call: 10, Output: read, Return: 15 },
      ]
        .map((operation) => JSON.stringify(operation))
        .join('\n')
    const versioned = { value: 'a', version: 3 }
    expect(verifyText(operations(versioned, versioned))).toMatchObject({ results: [{ verdict: 'holds' }] })
    expect(verifyText(operations(versioned, { ...versioned, version: 2 }))).toMatchObject({ results: [{ verdict: 'violated' }] })
    expect(verifyText(operations(versioned, { value: '' }))).toMatchObject({ results: [{ verdict: 'violated' }] })
    expect(() => verifyText(operations(versioned, { value: 'a' }))).toThrow(
      'history.txt:2: get returned a, but {value: a, version: 3} was written: the field version occurs only in written values; remove it',
    )
    expect(() => verifyText(operations({ value: 'a' }, { term: 1, value: 'a' }))).toThrow(
      'the field term occurs only in read values; remove it',
    )
  })

  it('chooses etcd only if an operation is unique to it', () => {
    const put = ['0 :invoke :put {:key "a", :value 1}', '0 :ok :put {:revision 2}']
    const txn = '{:compare [["a" :version := 1]], :success [[:range "a"]]}'
    const read = [`0 :invoke :txn ${txn}`, '0 :ok :txn {:succeeded true, :responses [{:kvs [{:value 1}]}]}']
    expect(verifyText(edn(...put, ...read, '0 :invoke :range "a"', '0 :ok :range {:revision 2, :count 1}'))).toMatchObject({
      model: 'etcd',
      results: [{ verdict: 'holds', operations: 3 }],
    })
    expect(verifyText(edn(...put))).toMatchObject({ model: 'key-value' })
  })

  it('checks every requested level against the requested specification', () => {
    const { model, results } = verifyText(stale, { spec: casRegister as never, levels: ['sequential', 'linearizable'] })
    expect(model).toBe('cas-register')
    expect(results.map(({ level, verdict }) => [level, verdict])).toEqual([
      // The read may be ordered first, if the initial value was 0.
      ['sequential', 'unknown'],
      ['linearizable', 'violated'],
    ])
  })

  it.each([false, true])("uses the format's defaults unless options override them; streamed: %s", (stream) => {
    const nil = edn('0 :invoke :write 1', '0 :ok :write 1', '1 :invoke :read nil', '1 :ok :read nil')
    const verdict = (text: string, options: VerifyFileOptions): string => `${verifyText(text, { stream, ...options }).results[0]?.verdict}`
    expect(verdict(nil, {})).toBe('unknown')
    expect(verdict(nil, { reading: { nil: 'unknown' }, accept: ['no-reads'] })).toBe('holds')
    expect(verdict(nil, { reading: { nil: 'value' } })).toBe('violated')
    expect(verdict(stale, {})).toBe('violated')
    const failed = edn('0 :invoke :cas [0 1]', '0 :fail :cas [0 1]')
    expect(verdict(failed, { initial: 0 })).toBe('unknown')
    expect(verdict(failed, { initial: 0, reading: { fail: 'observed' } })).toBe('violated')
    expect(verdict(fresh.replace(':read 1', ':read 0').replace('1 :ok', '0 :invoke :write 0]\n[1 :ok'), { initial: 0 })).toBe('holds')
    expect(verdict(edn('0 :invoke :read nil', '0 :ok :read 7'), { reading: { initial: 7 } })).toBe('holds')
    expect(verdict(edn('0 :invoke :read nil', '0 :ok :read 7'), { reading: { initial: 8 } })).toBe('violated')
  })

  it.each([false, true])('splits a history by key, and names the failing key; streamed: %s', (stream) => {
    const { independent, results, operations } = verifyText(keyed, { stream, independent: true, initial: null })
    expect(independent).toBe(true)
    expect(results).toMatchObject([{ verdict: 'violated', key: ':y', objects: 2 }])
    expect(operations?.length ?? null).toBe(stream ? null : 2)
  })

  it('gives the same result when streaming', () => {
    for (const text of [fresh, stale]) {
      const [held] = verifyText(text).results
      const [streamed] = verifyText(text, { stream: true }).results
      expect(streamed).toMatchObject({
        verdict: held?.verdict,
        operations: held?.operations,
        objects: held?.objects,
        level: 'linearizable',
      })
    }
  })

  it('reports progress', () => {
    const shares: number[] = []
    verifyText(fresh, { onProgress: (share) => shares.push(share) })
    expect(shares.at(-1)).toBe(1)
  })

  it('returns unknown at the time limit', { tags: 'slow' }, () => {
    useSteppingClock(10)
    const many = (f: string, values: (i: number) => string): string[] => Array.from({ length: 24 }, (_, i) => `${i} ${f} ${values(i)}`)
    const hard = edn(
      ...many(':invoke :enqueue', (i) => `${i % 6}`),
      ...many(':ok :enqueue', (i) => `${i % 6}`),
      ...many(':invoke :dequeue', () => 'nil'),
      ...many(':ok :dequeue', (i) => `${i === 23 ? 0 : i % 6}`),
    )
    for (const stream of [false, true])
      expect(verifyText(hard, { stream, algorithm: 'general', timeMs: 100 }).results).toMatchObject([
        { verdict: 'unknown', decision: { limit: 'time' } },
      ])
  })

  it.each<[string, string, VerifyFileOptions]>([
    ['history.txt: event 0: cas-register: unknown operation "erase"', edn('0 :invoke :erase 1'), { spec: casRegister as never }],
    ['history.txt:2: cas takes two values [from to], found 1', edn('0 :invoke :read nil', '1 :invoke :cas 1'), {}],
    [
      'history.txt:3: cas takes two values',
      edn('0 :invoke :read nil', '0 :ok :read nil', '1 :invoke :cas 1', '1 :ok :cas 1'),
      { stream: true },
    ],
    ['history.txt: cannot infer the specification (its operations are erase)', edn('0 :invoke :erase 1'), {}],
    ['history.txt: cannot infer the specification (its operations are peek)', edn('0 :invoke :peek nil'), {}],
    ['history.txt', edn('1 :invoke :read nil', '0 :ok :read 1'), {}],
    ['history.txt', edn('0 :invoke :read nil', '0 :invoke :read nil'), {}],
    ['history.txt', 'neither this nor that', {}],
  ])('throws an error that names the file: %s', (message, text, options) => {
    expect(() => verifyText(text, options)).toThrow(HistoryError)
    expect(() => verifyText(text, options)).toThrow(message)
  })
})

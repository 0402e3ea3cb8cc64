/** Regression tests for inputs that could be misread and get a wrong verdict. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, describe, expect, it } from 'vitest'
import { linearizable } from '../api/fast-check.ts'
import {
  counter,
  multiRegister,
  operationsOf,
  queue,
  register,
  type Spec,
  verify,
  verifyOperations,
  witnessError,
} from '../properties/index.ts'
import { recorder } from './recording/recorder.ts'
import { acceptUnread, errorOf, readText } from './testing/read-text.ts'
import { type VerifyFileOptions, verifyFile } from './verdicts/verify-file.ts'

const folder = mkdtempSync(join(tmpdir(), 'misreadings-'))
afterAll(() => rmSync(folder, { recursive: true }))

function verdictOf(text: string | Buffer, options: VerifyFileOptions = {}): string {
  const path = join(folder, 'history')
  writeFileSync(path, text)
  return errorOrVerdict(() => verifyFile(path, { file: 'h', ...acceptUnread(options) }).results[0]?.verdict)
}

function errorOrVerdict(run: () => unknown): string {
  let verdict: unknown
  const error = errorOf(() => {
    verdict = run()
  })
  return error === 'no error' ? String(verdict) : error
}

const txn = (...steps: readonly string[]): string =>
  steps
    .map(
      (step, process) =>
        `{:process ${process}, :type :invoke, :f :txn, :value ${step}}\n{:process ${process}, :type :ok, :f :txn, :value ${step}}\n`,
    )
    .join('')

describe('a history', () => {
  it('of list-append transactions is rejected rather than read as registers', () => {
    expect(verdictOf(txn('[[:append :x 1]]', '[[:append :x 2]]', '[[:r :x [1 2]]]'))).toMatch(
      /^history-operation h: .*append.* is not a step/,
    )
    expect(verdictOf(txn('[[:w :x 1]]', '[[:r :x 1]]'))).toBe('holds')
    expect(verdictOf(txn('[[:w :x 1]]', '[[:r :x 2]]'))).toBe('violated')
    const reads = txn('[[:r 0 1] [:r 1 nil]]').replaceAll(':txn', ':read')
    expect(verdictOf(reads)).toMatch(/^option h: its values are transactions/)
  })

  it('is rejected if a reading option does not apply to its operations', () => {
    const failed = '{:process 0, :type :invoke, :f :cas, :value [0 1]}\n{:process 0, :type :fail, :f :cas, :value [0 1]}\n'
    expect(verdictOf(failed, { reading: { fail: { cas: 'observed' }, initial: 0 } })).toBe('violated')
    expect(verdictOf(failed, { reading: { fail: { CAS: 'observed' }, initial: 0 } })).toMatch(/^option .*CAS/)
    expect(verdictOf(txn('[[:w :x 1]]'), { reading: { nil: 'value' } })).toMatch(/^option .*nil always means an unknown result/)
    expect(verdictOf(txn('[[:w :x 1]]'), { spec: multiRegister as unknown as Spec, reading: { nil: 'unknown' } })).toBe('holds')
  })

  it('keeps its verdict when a recorder saves it', async () => {
    const record = recorder()
    const client = record.client()
    await client.call('write', 1, async () => {})
    await client.call('read', null, async () => null)
    expect(verify(record.history, register).verdict).toBe('violated')
    for (const name of ['saved.edn', 'saved.json']) {
      record.save(join(folder, name))
      expect(verifyFile(join(folder, name)).results[0]?.verdict).toBe('violated')
    }
  })

  it('is rejected if it is not valid UTF-8', () => {
    const bytes = Buffer.from('{"process":0,"type":"invoke","f":"read"}\n{"process":0,"type":"ok","f":"read","value":"ab"}\n')
    bytes[bytes.length - 5] = 0xff
    expect(verdictOf(bytes)).toMatch(/^history-syntax h:2:46: found bytes that are not valid text at or after .*convert the file to UTF-8/)
  })

  it('compares EDN sets regardless of their order', () => {
    const { history } = readText(
      '{:process 0, :type :invoke, :f :write, :value #{1 2}}\n{:process 0, :type :ok, :f :write, :value #{2 1}}\n{:process 0, :type :invoke, :f :read, :value nil}\n{:process 0, :type :ok, :f :read, :value #{2 1}}\n',
    )
    expect(verify(history, register).verdict).toBe('holds')
  })

  it('is rejected if its indexes do not increase', () => {
    const event = { process: 0, f: 'write', value: 1 } as const
    const repeated = [
      { ...event, index: 0, type: 'invoke' as const },
      { ...event, index: 0, type: 'ok' as const },
    ]
    expect(errorOf(() => verify(repeated, register))).toMatch(/^history-events event 0: its index is not greater than the previous one/)
  })

  it('of a queue with initial elements is linearizable, but exactly-once does not apply', () => {
    const history = readText('{"process":0,"type":"invoke","f":"dequeue"}\n{"process":0,"type":"ok","f":"dequeue","value":1}\n').history
    expect(verify(history, queue, { initial: [1], accept: ['unread-updates'] }).verdict).toBe('holds')
    expect(verify(history, queue, { initial: [1], level: 'exactly-once' }).verdict).toBe('inapplicable')
  })

  it('has a witness that is valid for a fresh copy of its operations', () => {
    const history = readText(txn('[[:w :x 1]]').replaceAll(':txn', ':write')).history
    const { decision } = verifyOperations(operationsOf(history, register), register)
    expect(decision.verdict === 'holds' && witnessError(decision.witness ?? [], operationsOf(history, register), register, null)).toBeNull()
  })

  it('cannot be generated from commands that the specification lacks', () => {
    expect(
      errorOf(() => linearizable(counter, { commands: { raed: fc.constant(null) }, system: () => ({ raed: async () => null }) })),
    ).toMatch(/^option commands: counter: unknown operation "raed"/)
  })
})

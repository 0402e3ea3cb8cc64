/** A client keeps its session and its locks when its calls overlap or time out, in memory and in files. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { type LevelName, type Spec, verify } from '../../properties/index.ts'
import { register, specs } from '../../properties/specs/index.ts'
import { parseLitmus } from '../../properties/testing/litmus-notation.ts'
import { errorOf, readText } from '../testing/read-text.ts'
import { verifyFile } from '../verdicts/verify-file.ts'
import { verifyTransactionsFile } from '../verdicts/verify-transactions.ts'
import { recorder } from './recorder.ts'
import { saveHistory } from './save-history.ts'
import { transactionRecorder } from './transaction-recorder.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-'))
afterAll(() => rmSync(folder, { recursive: true }))

const path = join(folder, 'history')
const formats = ['jepsen-edn', 'jepsen-json', 'counterpoint'] as const

function checkText(lines: readonly string[], level: LevelName): string | undefined {
  writeFileSync(path, `${lines.join('\n')}\n`)
  return verifyFile(path, { spec: register, levels: [level], accept: ['unread-updates'] }).results[0]?.verdict
}

describe('a recorded client', () => {
  it('must read what it wrote in parallel, even after an indeterminate call', async () => {
    const record = recorder()
    const client = record.client()
    await Promise.all(['a', 'b'].map((key) => client.call('write', 1, () => {}, { key })))
    await expect(client.call('read', null, () => Promise.reject(new Error('lost')), { key: 'a' })).rejects.toThrow('lost')
    await client.call('read', null, () => null, { key: 'a' })
    expect(verify(record.history, register, { level: 'read-your-writes' }).verdict).toBe('violated')
  })

  it.each(['causal', 'causal-convergence', 'pram'] as const)('is checked for %s after many parallel calls', async (level) => {
    const record = recorder()
    const client = record.client()
    await Promise.all(Array.from({ length: 40 }, (_, key) => client.call('write', 1, () => {}, { key })))
    await client.call('read', null, () => 1, { key: 7 })
    expect(verify(record.history, register, { level }).verdict).toBe('holds')
    await client.call('read', null, () => null, { key: 8 })
    expect(verify(record.history, register, { level }).verdict).toBe('violated')
  })

  it.each(formats)('alone owns the locks that it took in parallel, also in a stream of %s', async (format) => {
    for (const isOwner of [true, false]) {
      const record = recorder()
      const client = record.client('A')
      await Promise.all(['a', 'b'].map((key) => client.call('acquire', null, () => {}, { key })))
      await (isOwner ? client : record.client()).call('release', null, () => {}, { key: 'b' })
      record.save(path, format)
      for (const stream of [true, false])
        expect(verifyFile(path, { spec: specs.get('mutex') as Spec, stream }).results[0]?.verdict).toBe(isOwner ? 'holds' : 'violated')
    }
  })

  it.each([
    ['committed', 'violated'],
    ['open', 'holds'],
    ['indeterminate', 'holds'],
  ])('that misses its own %s transaction gets the verdict %s', (state, verdict) => {
    const record = transactionRecorder()
    const [first, second] = [record.begin('A'), record.begin('A')]
    first.append('x', 1)
    second.append('y', 1)
    first.commit()
    if (state === 'committed') second.commit()
    if (state === 'indeterminate') second.unknown()
    const reader = record.begin('A')
    if (state === 'open') second.commit()
    reader.read('y', [])
    reader.commit()
    const auditor = record.begin('B')
    auditor.read('y', [1])
    auditor.commit()
    for (const format of formats) {
      record.save(path, format)
      expect(verifyTransactionsFile(path, { levels: ['strong-session-serializable'] }).result.levels[0]?.verdict).toBe(verdict)
    }
  })
})

type Case = readonly [level: LevelName, history: string, verdict: string, model?: string]

const cases: readonly Case[] = [
  ...(['sequential', 'causal', 'causal-convergence', 'pram', 'read-your-writes'] as const).flatMap((level): Case[] => [
    [level, 'A w.x 1 @0-3; A/2 w.y 1 @1-2; A r.y -> null', 'violated'],
    [level, 'A w.x 1 @0-2; A/2 w.y 1 @1-4; A r.y -> null @3-5', 'holds'],
    [level, 'A w 1; A w 2 ?; A/2 r -> null', 'violated'],
    [level, 'A w 1; A w 2 ?; A/2 r -> 1; A/2 r -> 2', 'holds'],
  ]),
  ['read-your-writes', 'A w 1 @0-3; A/2 r -> null @1-2', 'inapplicable'],
  ['causal', 'A w 0; A cas [0,1] @20-23; A/2 cas [0,2] @21-22', 'violated', 'cas-register'],
  ['causal', 'A w 0; A cas [1,2] @20-23; A/2 cas [0,1] @21-22; B cas [0,3]', 'holds', 'cas-register'],
  ['monotonic-reads', 'B add 1; A r -> [] @20-23; A/2 r -> [1] @21-22; A r -> []', 'violated', 'set'],
  ['monotonic-reads', 'B add 1; A r -> [1] @20-22; A/2 r -> [] @21-23; A r -> [1]', 'holds', 'set'],
  ['monotonic-reads', 'B add 1; C remove 1 @0-90; A r -> [] @20-23; A/2 r -> [1] @21-22; A r -> []; A r -> [1]', 'violated', 'set'],
  ['eventual', 'B w 1; A r -> null @20-22; A/2 r -> 1 @21-23', 'unknown'],
  ['eventual', 'B w 1; A r -> 1 @20-22; A/2 r -> null @21-23; A r -> 1', 'holds'],
  ['eventual', 'B w 1; A r -> 1; A/2 r -> null; A r -> 1', 'unknown'],
]

for (const [level, text, verdict, model = 'register'] of cases)
  it(`${level} on "${text}" is ${verdict}, in memory and in every written format`, () => {
    const spec = specs.get(model) as Spec
    const history = parseLitmus(text)
    expect(verify(history, spec, { level, accept: ['unread-updates'] }).verdict).toBe(verdict)
    for (const format of formats) {
      saveHistory(history, path, format)
      expect(verifyFile(path, { spec, levels: [level], accept: ['unread-updates'] }).results[0]?.verdict).toBe(verdict)
    }
  })

describe('a client in a file', () => {
  it('keeps its session after rows that overlap', () => {
    const rows = ['client,op,key,value,start,end', 'A,write,x,1,0,3', 'A,write,y,1,1,5']
    expect(checkText([...rows, 'A,read,y,,6,7'], 'read-your-writes')).toBe('violated')
    expect(checkText([...rows, 'A,read,y,,4,7'], 'read-your-writes')).toBe('holds')
  })

  it('keeps the order of calls that touch, even if real time does not order them', () => {
    const lines = [
      '{"ClientId": 1, "Input": {"op": "write", "value": 1}, "Call": 0, "Output": null, "Return": 5}',
      '{"ClientId": 1, "Input": {"op": "read"}, "Call": 5, "Output": null, "Return": 9}',
    ]
    expect(checkText(lines, 'linearizable')).toBe('holds')
    expect(checkText(lines, 'read-your-writes')).toBe('violated')
  })

  it('must be named by an integer or a name', () => {
    expect(errorOf(() => readText('{:process 1, :type :invoke, :f :read, :client-process [0]}'))).toContain('found the client process [0]')
  })
})

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, describe, expect, it } from 'vitest'
import { counter, type HistoryEvent, type Value, verify } from '../../properties/index.ts'
import { anyDocument, levelVerdicts } from './any-verdict.ts'
import { inferWorkload } from './infer-workload.ts'
import { type VerifyWorkloadOptions, verifyWorkloadFile, type WorkloadVerdict } from './verify-workload.ts'

const folder = mkdtempSync(join(tmpdir(), 'verify-workload-file-'))
afterAll(() => rmSync(folder, { recursive: true }))

function verifyText(text: string | Uint8Array, options: VerifyWorkloadOptions = {}): WorkloadVerdict {
  const path = join(folder, 'history.txt')
  writeFileSync(path, text)
  return verifyWorkloadFile(path, { file: 'history.txt', ...options })
}

const set = '[0 :invoke :add 1]\n[0 :ok :add 1]\n[:nemesis :info :kill nil]\n[1 :invoke :read nil]\n[1 :ok :read #{}]\n'

describe('verifyWorkloadFile', () => {
  it.each([
    ['set', undefined, 'violated', []],
    ['set', 'value', 'violated', []],
    ['set', 'unknown', 'holds', ['1 read returned nil and could not be checked.']],
    ['counter', undefined, 'unknown', []],
    ['counter', 'unknown', 'holds', ['1 read returned nil and could not be checked.']],
    ['counter', 'value', 'violated', []],
  ] as const)('interprets a last read of nil from a %s, given nil: %s', (model, nil, verdict, untested) => {
    const reads = [model === 'set' ? '[1]' : '1', 'nil'].map((value) => `[0 :invoke :read nil]\n[0 :ok :read ${value}]\n`)
    const found = verifyText(`[0 :invoke :add 1]\n[0 :ok :add 1]\n${reads.join('')}`, { model, ...(nil && { nil }) })
    expect(found).toMatchObject({ decision: { verdict }, untested })
  })

  it('suggests the mapping for all unknown operations, which then works', () => {
    const text = '[0 :invoke :Add 1]\n[0 :ok :Add 1]\n[0 :invoke :Read nil]\n[0 :ok :Read 1]\n'
    expect(() => verifyText(text, { model: 'counter' })).toThrow('add --map f.Add=add,f.Read=read)')
    expect(verifyText(text, { model: 'counter', map: { 'f.Add': 'add', 'f.Read': 'read' } }).decision.verdict).toBe('holds')
  })

  it('returns the verdict with its model and evidence', () => {
    const found = verifyText(set)
    expect(found).toMatchObject({ kind: 'workload', file: 'history.txt', format: 'jepsen-edn', model: 'set', annotations: 1, options: {} })
    expect(levelVerdicts(found)).toEqual(['violated'])
    expect(anyDocument(found)).toMatchObject({
      model: 'set',
      level: 'invariant',
      verdict: 'violated',
      operations: 2,
      events: 4,
      annotations: 1,
      evidence: {
        note: '1 read of a set with 1 acknowledged element: 0 present at the end',
        counts: { 'lost-element': 1 },
        findings: [
          {
            name: 'lost-element',
            violates: [],
            events: [
              { index: 1, process: 0, type: 'ok', f: 'add', value: 1 },
              { index: 3, process: 1, type: 'ok', f: 'read', value: [] },
            ],
          },
        ],
      },
    })
  })

  it.each([
    ['nil', 'violated', []],
    ['{:messages nil}', 'violated', []],
    ['[1 1]', 'holds', ['Reads returned 1 message more than once, which Maelstrom allows.']],
  ])('reports a broadcast whose last read returns %s as %s', (result, verdict, warnings) => {
    const text = `[0 :invoke :broadcast 1]\n[0 :ok :broadcast 1]\n[1 :invoke :read nil]\n[1 :ok :read ${result}]\n`
    expect(verifyText(text)).toMatchObject({ decision: { verdict }, warnings })
  })

  it('has a gap for messages that no client tried to poll', () => {
    const send = (n: number): string => `[0 :invoke :send [[:send :x ${n}]]]\n[0 :ok :send [[:send :x [${n} ${n}]]]]\n`
    const { decision, gaps } = verifyText(`${send(0)}[1 :invoke :poll [[:poll]]]\n[1 :ok :poll [[:poll {:x [[0 0]]}]]]\n${send(1)}`)
    expect([decision.verdict, gaps[0]?.cause]).toEqual([
      'unknown',
      expect.stringContaining('The polls ended before 1 acknowledged message'),
    ])
  })

  it('checks only the final reads of a counter if the file marks them', () => {
    const call = (f: string, input: string, output: string, mark = ''): string =>
      `{:process 0, :type :invoke, :f :${f}, :value ${input}${mark}}\n{:process 0, :type :ok, :f :${f}, :value ${output}${mark}}\n`
    const start = call('add', '2', '2') + call('read', 'nil', '0')
    expect(verifyText(start + call('read', 'nil', '2', ', :final? true'))).toMatchObject({ decision: { verdict: 'holds' }, warnings: [] })
    expect(verifyText(start + call('read', 'nil', '2')).decision.verdict).toBe('violated')
    // Without a mark, the last reads of the two processes disagree, which lag may or may not explain.
    const lagging = call('add', '2', '2') + call('read', 'nil', '0').replaceAll(':process 0', ':process 1')
    const eventual = (mark: string): string =>
      verify(verifyText(lagging + call('read', 'nil', '2', mark)).history, counter, { level: 'eventual' }).verdict
    expect([eventual(', :final? true'), eventual('')]).toEqual(['holds', 'unknown'])
    expect(verifyText(start + call('read', 'nil', '9') + call('read', 'nil', '2', ', :final? true'))).toMatchObject({
      decision: {
        verdict: 'violated',
        findings: [{ name: 'impossible-read' }],
        note: expect.stringContaining('2 other reads not checked'),
      },
    })
  })

  it('reads gzipped JSON, and reports progress', () => {
    const shares: number[] = []
    const lines = ['invoke', 'ok'].map((type) => `{"process": 0, "type": "${type}", "f": "increment", "value": null}\n`).join('')
    const found = verifyText(gzipSync(lines), { onProgress: (share) => shares.push(share), accept: ['no-reads'] })
    expect([found.format, found.model, found.decision.verdict]).toEqual(['jepsen-json', 'counter', 'holds'])
    expect(shares.at(-1)).toBe(1)
  })

  it('rejects a truncated or empty file with a location', () => {
    expect(() => verifyText(set.slice(0, -3))).toThrow(/^history\.txt:5:/)
    expect(() => verifyText('')).toThrow(/^history\.txt:1:1: the file is empty/)
  })
})

describe('the inferred workload', () => {
  const events = (...all: readonly (readonly [HistoryEvent['type'], string, Value])[]): HistoryEvent<Value>[] =>
    all.map(([type, f, value], index) => ({ index, process: 0, type, f, value }))

  it.each<[string | null, string, HistoryEvent<Value>[]]>([
    ['bank', 'transfers', events(['invoke', 'transfer', null])],
    ['bank', 'reads of a map', events(['invoke', 'read', null], ['ok', 'read', { a: 1 }])],
    ['counter', 'decrements', events(['invoke', 'decrement', 1])],
    ['counter', 'reads of a number', events(['invoke', 'add', 1], ['fail', 'add', 1], ['invoke', 'read', null], ['ok', 'read', 0])],
    ['counter', 'reads of a large number', events(['invoke', 'read', null], ['ok', 'read', 2n ** 64n])],
    ['set', 'adds and reads of a list', events(['invoke', 'add', 1], ['invoke', 'read', null], ['ok', 'read', []])],
    ['set', 'elements that look like steps', events(['invoke', 'add', ['r', 1]], ['ok', 'add', ['r', 1]], ['ok', 'read', [['r', 1]]])],
    ['long-fork', 'transactions', events(['invoke', 'write', [['w', 1, 1]]])],
    [null, 'adds alone', events(['invoke', 'add', 1], ['ok', 'add', 1])],
    [null, 'adds, and reads of null', events(['invoke', 'add', 1], ['ok', 'read', null])],
    [null, 'adds, and reads of a map', events(['invoke', 'add', 1], ['ok', 'read', { a: 1 }])],
    [null, 'reads of a list alone', events(['invoke', 'read', null], ['ok', 'read', [1]])],
    [null, 'nothing', []],
  ])('is %s for %s', (name, _, history) => {
    expect(inferWorkload(history)).toBe(name)
  })
})

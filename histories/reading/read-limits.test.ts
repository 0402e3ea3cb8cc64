import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, describe, expect, it } from 'vitest'
import { measureLiveMemory } from '../../core/testing/memory.ts'
import { fileChunks } from './file-chunks.ts'
import { openHistory, type ReadOptions, readHistory } from './read.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-'))
afterAll(() => rmSync(folder, { recursive: true }))

const json = '{"process":0,"type":"invoke","f":"write","value":'
const csv = 'client,op,value,start,end\n0,write,1,0,1\n'
const edn = '{:process 0 :type :invoke :f :write :value '

/** Reads a file that never ends, so the test passes only if a limit stops the reading. */
function readEndless(start: string, repeated: string, limits: Partial<ReadOptions> = {}): void {
  const chunk = Buffer.from(repeated.repeat(2 ** 18))
  function* chunks(): Generator<Uint8Array> {
    yield Buffer.from(start)
    for (;;) yield chunk
  }
  readHistory(chunks(), { file: 'h', ...limits })
}

describe('reading', () => {
  it.each([
    ['a JSON string', `${json}"`, 'a', 1],
    ['a JSON list', `${json}[`, '[],', 1],
    ['an EDN list', `${edn}[`, '1 ', 1],
    ['a nested EDN field', `${edn}1 :other `, '[', 1],
    ['a line', '# queue\nenq 1 0 5\nenq ', '1 ', 3],
    ['a CSV row', `${csv}0,write,`, 'a', 3],
    ['a quoted CSV cell of many lines', `${csv}0,write,"`, '0,write,1,0,1\n', 3],
  ])('stops at the time and memory limits inside %s', { tags: 'slow' }, (_, start, repeated, line) => {
    expect(() => readEndless(start, repeated, { memoryBytes: 10 * 2 ** 20 })).toThrow(
      `h:${line}:1: reading was stopped by the memory limit`,
    )
    expect(() => readEndless(start, repeated, { timeMs: Number.MIN_VALUE })).toThrow(`h:${line}:1: reading was stopped by the time limit`)
  })

  it.each([
    ['CSV', 'client,op,value,start,end\n', '0,write,1,0,1\n'],
    ['JSON Lines', '', '{"op":"write","start":0,"end":1}\n'],
    ['a list inside an object', '{"rows": [', '{"op":"write","start":0,"end":1},'],
  ])('stops at the memory limit in a table of %s', { tags: 'slow' }, (_, start, row) => {
    expect(() => readEndless(start, row, { memoryBytes: 50 * 2 ** 20 })).toThrow(
      'stopped by the memory limit; raise --memory, add --stream',
    )
  })

  it('streams a table in less memory than its events would need', { tags: 'slow' }, () => {
    const rows = Array.from({ length: 50_000 }, (_, i) => `0,write,${String(i).padStart(80, 'v')},${2 * i},${2 * i + 1}\n`)
    const chunks = [Buffer.from(`client,op,value,start,end\n${rows.join('')}`)]
    const options = { file: 'h', memoryBytes: 40 * 2 ** 20 }
    expect(() => readHistory(chunks, options)).toThrow('memory limit')
    expect([...openHistory(chunks, options).events]).toHaveLength(100_000)
  })

  it('rejects a value beyond a fixed limit with its location', { tags: 'slow' }, () => {
    expect(() => readEndless(`${json}"`, 'a')).toThrow('h:1:1: the line or value that starts here has more than 64 MiB')
    expect(() => readEndless(`${json}[`, '1,')).toThrow('h:1:1: the line or value that starts here has more than 10,000,000 elements')
    expect(() => readEndless(edn, '^')).toThrow('nested more than 512 levels deep')
    for (const start of [json, edn])
      expect(() => readHistory([Buffer.from(`${start}${'1'.repeat(10_001)}}`)], { file: 'h' })).toThrow('more than 10,000 characters')
  })

  it.each([
    [',', readHistory],
    ['\t', openHistory],
  ])('rejects an unclosed quote in a table separated by %j with little more memory than its text', { tags: 'slow' }, (delimiter, read) => {
    const chunk = Buffer.from('0,write,1,0,1\n'.replaceAll(',', delimiter).repeat(2 ** 16))
    const before = measureLiveMemory().heapUsed
    function* chunks(): Generator<Uint8Array> {
      yield Buffer.from(`${csv}0,write,"1,0,1\n`.replaceAll(',', delimiter))
      for (let i = 0; ; i++) {
        if (i === 20) expect(measureLiveMemory().heapUsed - before).toBeLessThan(2 * i * chunk.length)
        yield chunk
      }
    }
    expect(() => read(chunks(), { file: 'h' })).toThrow(
      'h:3:1: the line or value that starts here has more than 64 MiB; close any open quote',
    )
  })

  it('reads a record whose lines each close and open a quote in linear time', { tags: 'slow' }, () => {
    const text = `${csv}0,write,"\n${'","\n'.repeat(200_000)}`
    expect(() => readHistory([Buffer.from(text)], { file: 'h' })).toThrow('h:3:1: found a quoted cell that does not end properly')
  })

  it('keeps every line of a long quoted cell', () => {
    const value = Array.from({ length: 10_000 }, (_, i) => `line "${i}",`).join('\n')
    const text = `${csv}0,write,"${value.replaceAll('"', '""')}",2,3\n`
    expect(readHistory([Buffer.from(text)], { file: 'h' }).history[2]?.value).toBe(value)
  })

  it.each([',', '|'])('counts the empty cells between %j as elements', { tags: 'slow' }, (delimiter) => {
    const text = `${csv.replaceAll(',', delimiter)}0${delimiter.repeat(10_000_001)}\n`
    expect(() => readHistory([Buffer.from(text)], { file: 'h' })).toThrow(
      'h:3:1: the line or value that starts here has more than 10,000,000',
    )
  })

  it('reports an unknown format for endless brackets or comments', { tags: 'slow' }, () => {
    for (const repeated of ['[', ';\n']) expect(() => readEndless('', repeated)).toThrow('unknown format')
  })

  it.each([json, edn])('accepts a million elements within 100 MiB after %s', { tags: 'slow' }, (start) => {
    const text = `${start}[${Array.from({ length: 1e6 }, (_, i) => i).join(',')}]}`
    expect(readHistory([Buffer.from(text)], { file: 'h', memoryBytes: 100 * 2 ** 20 }).history[0]?.value).toHaveLength(1e6)
  })

  it.each([
    [`${json}"${'a'.repeat(50_000)}"}`, ','],
    [`${edn}"${'a'.repeat(50_000)}"}`, ' '],
  ])('does not count the collection of all events as one value (%#)', { tags: 'slow' }, (event, separator) => {
    const text = `[${Array.from({ length: 120 }, (_, i) => event.replace('0', String(i))).join(separator)}]`
    expect(readHistory([Buffer.from(text)], { file: 'h', memoryBytes: 2 ** 20 }).history).toHaveLength(120)
  })

  it('decompresses a large gzip file in small chunks, and detects its truncation', { tags: 'slow' }, () => {
    const path = join(folder, 'large.gz')
    const bytes = Buffer.alloc(20 * 2 ** 20, 'abcdefg')
    const packed = gzipSync(bytes, { level: 1 })
    writeFileSync(path, packed)
    const chunks = [...fileChunks(path)]
    expect(chunks.every(({ length }) => length <= 2 ** 20)).toBe(true)
    expect(Buffer.concat(chunks).equals(bytes)).toBe(true)
    writeFileSync(path, packed.subarray(0, -4))
    expect(() => [...fileChunks(path)]).toThrow('its gzip data is damaged or truncated')
  })
})

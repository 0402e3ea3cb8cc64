import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, describe, expect, it } from 'vitest'
import { errorOf, summarizeEvents } from '../testing/read-text.ts'
import { fileChunks } from './file-chunks.ts'
import { readHistoryFile } from './read.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-'))
afterAll(() => rmSync(folder, { recursive: true }))

describe('fileChunks', () => {
  const bytes = Buffer.from(Array.from({ length: 3_000_000 }, (_, i) => i % 251))

  it('yields the bytes of a file in chunks of 1 MiB', () => {
    writeFileSync(join(folder, 'plain'), bytes)
    const chunks = [...fileChunks(join(folder, 'plain'))]
    expect(chunks.map(({ length }) => length)).toEqual([1048576, 1048576, 902848])
    expect(Buffer.concat(chunks).equals(bytes)).toBe(true)
  })

  it('decompresses gzip regardless of the file name', { tags: 'slow' }, () => {
    const noise = Buffer.from(Array.from({ length: 2_000_000 }, (_, i) => (Math.sin(i) * 1e6) & 255))
    const packed = gzipSync(noise)
    expect(packed.length).toBeGreaterThan(1 << 20)
    writeFileSync(join(folder, 'packed.edn'), packed)
    expect(Buffer.concat([...fileChunks(join(folder, 'packed.edn'))]).equals(noise)).toBe(true)
  })

  it('feeds readHistoryFile, whose errors name the file', () => {
    const path = join(folder, 'h.log')
    writeFileSync(path, gzipSync('# queue\nenq 1 0 5\n'))
    expect(summarizeEvents(readHistoryFile(path).history)).toEqual(['0 invoke enqueue 1', '0 ok enqueue null'])
    writeFileSync(path, '# queue\nenq 1 6 5\n')
    expect(errorOf(() => readHistoryFile(path))).toContain(`history-syntax ${path}:2:1: found enq`)
    expect(errorOf(() => readHistoryFile(path, { file: 'shown' }))).toContain('history-syntax shown:2:1: found enq')
  })

  it('throws a one-line error if the file cannot be read', () => {
    const missing = join(folder, 'missing')
    expect(errorOf(() => [...fileChunks(missing)])).toBe(`history-syntax cannot read ${missing}: no such file`)
    expect(errorOf(() => [...fileChunks(folder)])).toBe(`history-syntax cannot read ${folder}: it is a directory`)
    const broken = join(folder, 'broken.gz')
    writeFileSync(broken, gzipSync('something').subarray(0, 15))
    expect(errorOf(() => [...fileChunks(broken)])).toMatch(
      /^history-syntax cannot read .*broken\.gz: its gzip data is damaged or truncated \(.*\)$/,
    )
  })
})

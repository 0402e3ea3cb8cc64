import { closeSync, ftruncateSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { seeded } from '../../core/random.ts'
import { ChecksummedFile } from './checksummed-file.ts'

const random = seeded(1)

/** A file of about 600 kB, appended in pieces that start and end anywhere in a page. */
function createFile() {
  const directory = mkdtempSync(join(tmpdir(), 'counterpoint-checksummed-'))
  const fd = openSync(join(directory, 'file'), 'w+')
  onTestFinished(() => {
    closeSync(fd)
    rmSync(directory, { recursive: true })
  })
  const file = new ChecksummedFile(fd, { write: (action) => action(), damaged: () => new Error('damaged') })
  const pieces = [1, 2047, 2048, 16, 300_001, 5, 299_000].map((length) => new Uint8Array(length).map(() => random(256)))
  for (const piece of pieces) file.append(piece)
  return { fd, file, content: Buffer.concat(pieces) }
}

it('returns the appended bytes for any range', () => {
  const { file, content } = createFile()
  for (const start of [0, 2048, content.length - 1, ...Array.from({ length: 50 }, () => random(content.length))])
    for (const length of [1, 1 + random(content.length - start), content.length - start]) {
      const read = new Uint8Array(length)
      file.read(start, read)
      expect(content.subarray(start, start + length).equals(read)).toBe(true)
    }
})

it('detects a flipped bit wherever it is read', () => {
  const { fd, file, content } = createFile()
  for (const offset of [0, content.length - 1, ...Array.from({ length: 50 }, () => random(content.length))]) {
    writeSync(fd, Uint8Array.of((content[offset] as number) ^ (1 << random(8))), 0, 1, offset)
    expect(() => file.read(offset, new Uint8Array(1))).toThrow('damaged')
    expect(() => file.read(0, new Uint8Array(content.length))).toThrow('damaged')
    writeSync(fd, content, offset, 1, offset)
  }
})

it('detects truncation, also when later writes fill the gap with zeros', () => {
  const { fd, file } = createFile()
  ftruncateSync(fd, 5000)
  expect(() => file.read(10_000, new Uint8Array(4))).toThrow('damaged')
  file.append(new Uint8Array(8))
  expect(() => file.read(10_000, new Uint8Array(4))).toThrow('damaged')
})

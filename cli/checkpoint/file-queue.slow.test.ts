import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, expect, it } from 'vitest'
import { seeded } from '../../core/random.ts'
import { FileQueue } from './file-queue.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-queue-'))
afterAll(() => rmSync(folder, { recursive: true }))

it('behaves like an array, and leaves no file behind', () => {
  const queue = new FileQueue(folder, { write: (action) => action(), damaged: () => new Error('damaged') })
  const random = seeded(1)
  const lengths = fc.oneof(fc.nat(100_000), fc.constantFrom(2 ** 15, 2 ** 16))
  fc.assert(
    fc.property(fc.array(fc.option(lengths, { freq: 3 }), { minLength: 10 }), (steps) => {
      const waiting: Uint8Array[] = []
      queue.clear()
      for (const length of steps) {
        const piece = length === null ? waiting.shift() : new Uint8Array(length).map(() => random(256))
        if (piece === undefined) continue
        if (length === null) {
          const room = new Uint8Array(100_001)
          expect(queue.shift(room)).toBe(piece.length)
          expect(Buffer.compare(room, Buffer.concat([piece], room.length))).toBe(0)
        } else {
          queue.push(piece)
          waiting.push(piece)
        }
      }
    }),
    { numRuns: 20 },
  )
  expect(readdirSync(folder)).toEqual([])
})

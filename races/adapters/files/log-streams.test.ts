import { once } from 'node:events'
import { createWriteStream, type WriteStream } from 'node:fs'
import { devNull } from 'node:os'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { checkRaces, controlled } from '../../../api/races.ts'

it.each<[string, string[], (stream: WriteStream) => unknown]>([
  ['lines that nobody awaits', [], (stream) => ['a', 'b', 'c'].map((line) => stream.write(line))],
  ['the output of a console', [], (stream) => new console.Console(stream).log('line')],
  ['a write with a callback', ['file system calls'], (stream) => new Promise((resolve) => stream.write('line', resolve))],
  ['a promisified write', ['file system calls'], (stream) => promisify(stream.write.bind(stream, 'line', 'utf8'))()],
])('if a stream that was opened before setup gets %s, names %j as uncontrolled', async (_, uncontrolled, write) => {
  const stream = createWriteStream(devNull)
  onTestFinished(() => void stream.end())
  await once(stream, 'ready')
  const call = async () => {
    await write(stream)
    await controlled(async () => {})()
  }
  const result = await checkRaces({ setup: () => {}, calls: { call, other: () => {} }, check: () => true })
  expect(result).toMatchObject({ uncontrolled, exhausted: uncontrolled.length === 0 })
})

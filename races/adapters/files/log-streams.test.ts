import { Console } from 'node:console'
import { once } from 'node:events'
import { appendFileSync, createWriteStream, mkdtempSync, readFileSync, rmSync, type WriteStream, writeFileSync } from 'node:fs'
import { devNull, tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { checkRaces, controlled } from '../../../api/races.ts'

it.each<[string, string[], (stream: WriteStream) => unknown]>([
  ['lines that nobody awaits', [], (stream) => ['a', 'b', 'c'].map((line) => stream.write(line))],
  ['the output of a console', [], (stream) => new Console(stream).log('line')],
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
  const result = await checkRaces({ setup: () => {}, calls: { call, other: () => {} }, check: () => true, accept: ['not-reordered'] })
  expect(result).toMatchObject({ uncontrolled, exhausted: uncontrolled.length === 0 })
})

it.each<[string, string[], (stream: WriteStream) => unknown]>([
  ['ledger.csv', [expect.stringContaining('not compared: file ledger.csv')], (stream) => stream.write('line')],
  ['app.log', [], (stream) => stream.write('line')],
  ['log.txt', [], (stream) => stream.write('line')],
  ['console.txt', [], (stream) => new Console(stream).log('line')],
])('has a gap for a stream to %s that was opened before setup only if it may hold data', async (name, causes, write) => {
  const directory = mkdtempSync(join(tmpdir(), 'counterpoint-streams-'))
  const stream = createWriteStream(join(directory, name))
  onTestFinished(async () => {
    await once(stream.end(), 'close')
    rmSync(directory, { recursive: true })
  })
  await once(stream, 'ready')
  const call = async (app: { count: number }) => {
    write(stream)
    return controlled(() => ++app.count)()
  }
  const result = await checkRaces({ setup: () => ({ count: 0 }), calls: { a: call, b: call }, accept: ['not-compared'] })
  expect(result).toMatchObject({ gaps: causes.map((cause) => ({ cause })), exhausted: causes.length === 0 })
})

it('compares a file named like a log only if the calls read it', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'counterpoint-streams-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const file = join(directory, 'events.log')
  function check(countEvents: (app: { count: number }) => number) {
    const call = async (app: { count: number }) => {
      const count = countEvents(app)
      await controlled(async () => {})()
      appendFileSync(file, `event ${count} of ${++app.count}\n`)
      return { isStored: true }
    }
    const setup = () => {
      writeFileSync(file, '')
      return { count: 0 }
    }
    return checkRaces({ setup, calls: { a: call, b: call }, accept: ['nothing-ran'] })
  }
  await check(({ count }) => count)
  await expect(check(() => readFileSync(file, 'utf8').split('\n').length)).rejects.toThrow('file events.log')
})

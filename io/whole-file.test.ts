import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { streamFileAtomically } from './whole-file.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-whole-file-'))
afterAll(() => rmSync(folder, { recursive: true }))

describe('streamFileAtomically', () => {
  const path = join(folder, 'file')
  const long = 'é'.repeat(100_000)

  it('writes text as it arrives, but replaces the file only at the end', async () => {
    writeFileSync(path, 'old')
    await streamFileAtomically(path, async (write) => {
      write(long)
      expect(readdirSync(folder).map((name) => statSync(join(folder, name)).size)).toEqual([200_000, 3])
      write('end')
      return true
    })
    expect(readFileSync(path, 'utf8')).toBe(`${long}end`)
  })

  it.each([
    ['fails', () => Promise.reject(new Error('failed')), 'failed'],
    ['gives up', () => Promise.resolve(null), null],
  ])('keeps the old file and leaves no other if the producer %s', async (_, finish, outcome) => {
    writeFileSync(path, 'old')
    const written = streamFileAtomically(path, (write) => {
      write(long)
      return finish()
    })
    expect(await written.catch(({ message }: Error) => message)).toBe(outcome)
    expect(readdirSync(folder)).toEqual(['file'])
    expect(readFileSync(path, 'utf8')).toBe('old')
  })
})

it('writeFileAtomically keeps the old file if only a part of the text fits', { tags: 'slow' }, () => {
  const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-whole-file-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const path = join(cwd, 'file')
  writeFileSync(path, 'old')
  const script = `import { writeFileAtomically } from './whole-file.ts'; writeFileAtomically(process.argv[1], 'x'.repeat(4 << 20))`
  const node = [process.execPath, '--import', 'tsx', '--input-type=module', '--eval', script, path]
  const { stderr } = spawnSync('sh', ['-c', 'ulimit -f 2048 && exec "$@"', 'sh', ...node], { cwd: import.meta.dirname, encoding: 'utf8' })
  expect(stderr).toContain('EFBIG')
  expect([readdirSync(cwd), readFileSync(path, 'utf8')]).toEqual([['file'], 'old'])
})

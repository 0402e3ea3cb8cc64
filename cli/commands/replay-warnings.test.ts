import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { lastWriterWinsRegister } from '../../models/index.ts'
import { type CliResult, runCli } from '../testing/io.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-replay-warnings-'))
afterAll(() => rmSync(folder, { recursive: true }))

const replay = (...args: readonly string[]): Promise<CliResult> => runCli(['replay', ...args], { cwd: folder })

it('warns in text, JSON and HTML if --level has no effect', async () => {
  const [bug = ''] = Object.keys(lastWriterWinsRegister.bugs)
  await runCli(['check', 'last-writer-wins-register', '--bug', bug, '--out', 'register.json'], { cwd: folder })
  const args = ['--on', 'yjs', '--level', 'one entry']
  const warning = '--level has no effect on last-writer-wins-register'
  expect((await replay('register.json', ...args, '--html', 'register.html')).stdout).toContain(`warning: ${warning}`)
  expect(readFileSync(join(folder, 'register.html'), 'utf8')).toContain(warning)
  for (const command of [
    ['replay', 'register.json'],
    ['fuzz', 'last-writer-wins-register', '--runs', '1'],
  ]) {
    const { stdout } = await runCli([...command, ...args, '--json'], { cwd: folder })
    expect(JSON.parse(stdout).warnings).toEqual([expect.stringContaining(warning)])
  }
  expect(await replay('register.json', ...args, '--fail-on-warning')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('1 warning'),
  })
  expect(JSON.parse((await replay('register.json', '--on', 'yjs', '--json')).stdout).warnings).toEqual([])
})

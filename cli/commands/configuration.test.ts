import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { runCli } from '../testing/io.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-configuration-'))
afterAll(() => rmSync(folder, { recursive: true }))

const inFolder = (name: string): string => join(folder, name)
const [lease, other, trace, log] = [inFolder('Lease.tla'), inFolder('other.cfg'), inFolder('trace.json'), inFolder('log.jsonl')]
copyFileSync('examples/tla/Lease.tla', lease)
writeFileSync(other, readFileSync('examples/tla/Lease.cfg', 'utf8').replace('Fencing = TRUE', 'Fencing = FALSE'))

it('list, check, show, replay and validate use the configuration that --config names', async () => {
  expect(await runCli(['list', lease])).toMatchObject({ status: 2, stderr: expect.stringContaining('Lease.cfg: file not found') })
  expect(await runCli(['list', lease, '--config', other])).toMatchObject({ status: 0, stdout: expect.stringMatching(/Fencing\W+false/) })
  expect((await runCli(['check', lease, '--config', other, '--out', trace])).status).toBe(1)
  const model = ['--model', lease, '--config', other]
  expect(await runCli(['show', trace, ...model])).toMatchObject({ stderr: '', stdout: expect.stringContaining('InOrder') })
  expect(await runCli(['replay', trace, ...model])).toMatchObject({ stderr: '', stdout: expect.stringContaining('InOrder') })
  writeFileSync(log, '{"action": "Acquire", "args": ["c1"]}\n')
  expect(await runCli(['validate', log, ...model])).toMatchObject({ status: 0, stderr: '' })
})

it.each([
  [['show', trace], '--config requires a TLA+ specification; add --model with the .tla file'],
  [['explore', 'raft'], '--config applies only to TLA+ specifications (.tla files); remove it'],
  [['list'], '--config applies only to TLA+ specifications (.tla files); remove it'],
])('%j rejects --config without a TLA+ specification', async (command, message) => {
  expect(await runCli([...command, '--config', other])).toMatchObject({ status: 2, stderr: `error: ${message}\n` })
})

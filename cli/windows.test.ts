/** Tests the commands with `process.platform` set to `win32`. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { type CliResult, runCli } from './testing/io.ts'

const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-windows-'))
beforeAll(() => runCli(['check', 'transactions', '--bug', 'snapshot-at-first-read', '--out', 'trace.json'], { cwd }))
afterAll(() => rmSync(cwd, { recursive: true }))

async function runOnWindows(command: string): Promise<CliResult> {
  const { platform } = process
  Object.defineProperty(process, 'platform', { value: 'win32' })
  try {
    return await runCli(command.split(' '), { cwd })
  } finally {
    Object.defineProperty(process, 'platform', { value: platform })
  }
}

it.each(['replay trace.json --on postgres', 'fuzz chubby --on zookeeper', 'maelstrom --bin node.js --workload echo'])(
  'rejects %s with a one-line error',
  async (command) => {
    const { status, stderr } = await runOnWindows(command)
    expect(stderr).toMatch(/^error: [^\n]* requires Linux or macOS; on Windows, [^\n]*WSL\n$/)
    expect(status).toBe(2)
  },
)

it.each([
  ['replay trace.json', /still violated/],
  ['fuzz grow-only-counter --on yjs --runs 1', /conforms/],
  // The URL is rejected only after the target has been accepted.
  ['replay trace.json --on redis-transactions --target redis://127.0.0.1/jobs', /the database must be a number/],
])('does not reject %s for the platform', async (command, expected) => {
  const { stdout, stderr } = await runOnWindows(command)
  expect(stdout + stderr).toMatch(expected)
})

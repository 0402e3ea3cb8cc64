/** Finds a counterexample and replays it through the command line. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runCli } from '../../../cli/testing/io.ts'

/**
 * Returns `VERDICT: REASON`, or the error message if the replay is rejected.
 *
 * @param check The arguments of `counterpoint check`, in which `NAME=VALUE` sets a constant.
 */
export async function checkAndReplay(check: string, ...options: readonly string[]): Promise<string> {
  const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-replay-'))
  try {
    const args = check.split(' ').flatMap((word) => (word.includes('=') ? ['--set', word] : [word]))
    await runCli(['check', ...args, '--workers', '1', '--out', 'trace.json'], { cwd })
    const { status, stdout, stderr } = await runCli(['replay', 'trace.json', ...options, '--json'], { cwd })
    if (status === 2) return stderr
    const { verdict, reason } = JSON.parse(stdout) as Readonly<Record<string, string>>
    return `${verdict}: ${reason}`
  } finally {
    rmSync(cwd, { recursive: true })
  }
}

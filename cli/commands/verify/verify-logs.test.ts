/** Tests that `verify` reports skipped log lines for every kind of history. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { runCli } from '../../testing/io.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-logs-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** Writes a log with two lines that contain no event, followed by events that each have a different logger name. */
function log(name: string, ...events: readonly string[]): void {
  const lines = events.map((event, i) => `10:00:0${i} INFO [worker] suite.log${i}: ${event.replaceAll(' | ', '\t')}\n`)
  writeFileSync(join(folder, name), `\n10:00:00 INFO [main] suite: ready\n10:00:00 INFO [main] suite: go\n${lines.join('')}`)
}

log('register.log', '0 | :invoke | :write | 1', '0 | :ok | :write | 1', '1 | :invoke | :read | nil', '1 | :ok | :read | 2')
log('queue.log', '0 | :invoke | :enqueue | 1', '0 | :ok | :enqueue | 1', '1 | :invoke | :dequeue | nil', '1 | :ok | :dequeue | 2')
log(
  'append.log',
  '0 | :invoke | :txn | [[:append 1 1]]',
  '0 | :ok | :txn | [[:append 1 1]]',
  '1 | :invoke | :txn | [[:r 1 nil]]',
  '1 | :ok | :txn | [[:r 1 [1]]]',
)
log('set.log', '0 | :invoke | :add | 1', '0 | :ok | :add | 1', '1 | :invoke | :read | nil', '1 | :ok | :read | #{}')

describe('a log', () => {
  it.each([
    [1, ['register.log']],
    [1, ['register.log', '--stream']],
    [1, ['register.log', '--level', 'all']],
    [1, ['queue.log', '--model', 'queue']],
    [0, ['append.log']],
    [0, ['append.log', '--level', 'serializable']],
    [0, ['append.log', '--level', 'all']],
    [1, ['set.log', '--level', 'invariant']],
  ])('exits with %i and reports the skipped lines: %j', async (status, argv) => {
    const shown = await runCli(['verify', ...argv], { cwd: folder })
    expect(shown).toMatchObject({ status, stderr: '' })
    expect(shown.stdout).toContain('\n2 lines skipped, the first at line 2: 10:00:00 INFO [main] suite: ready\n')
    const { stdout } = await runCli(['verify', ...argv, '--json'], { cwd: folder })
    expect(JSON.parse(stdout).setAside).toEqual({ lines: 2, first: { line: 2, text: '10:00:00 INFO [main] suite: ready' } })
  })

  it('has its skipped lines counted in a multi-file summary', async () => {
    const { stdout } = await runCli(['verify', 'register.log', 'append.log'], { cwd: folder })
    expect(stdout).toMatch(/^✗ register\.log: not linearizable, 2 operations, 2 lines skipped, /)
    expect(stdout).toMatch(/^✓ append\.log: strictly serializable, 2 transactions, 2 lines skipped, /m)
  })
})

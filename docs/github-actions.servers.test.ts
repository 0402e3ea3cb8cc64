/** Runs the shell steps of the documented workflow, with the options that GitHub gives to bash. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { binary, root } from '../cli/testing/process.ts'

const page = readFileSync(join(root, 'docs/how-to/github-actions.md'), 'utf8')
const steps = [...page.matchAll(/^(?: {8}if: (.*)\n)? {8}run: \|\n((?: {10}.*\n)+)/gm)].map(([, condition = '', script = '']) => ({
  runsAfterFailure: condition.includes('!cancelled()'),
  script,
}))

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-actions-'))
afterAll(() => rmSync(folder, { recursive: true }))

// Stands in for `npx --no counterpoint`, since the package is not installed in the temporary project.
mkdirSync(join(folder, 'bin'))
writeFileSync(join(folder, 'bin/npx'), '#!/bin/sh\nshift 2\nexec "$NODE" "$BINARY" "$@"\n', { mode: 0o755 })
writeFileSync(join(folder, 'good.edn'), '{:process 0, :type :invoke, :f :write, :value 1}\n{:process 0, :type :ok, :f :write, :value 1}\n')

it.each([
  { model: 'two-phase-commit', history: join(folder, 'good.edn'), statuses: [0, 0, 0], mark: '✓', traces: [] },
  {
    model: join(root, 'examples/lost-update.ts'),
    history: join(root, 'examples/stale-read.edn'),
    statuses: [1, 1, 0],
    mark: '✗',
    traces: ['trace.json'],
  },
])('the workflow writes the reports and the summary if its steps exit with $statuses', ({ model, history, statuses, mark, traces }) => {
  const cwd = mkdtempSync(join(folder, 'job-'))
  const env = {
    ...process.env,
    PATH: `${join(folder, 'bin')}${delimiter}${process.env['PATH']}`,
    NODE: process.execPath,
    BINARY: binary,
    MODEL: model,
    HISTORY: history,
    GITHUB_STEP_SUMMARY: join(cwd, 'summary.md'),
  }
  const actual: (number | null)[] = []
  for (const { runsAfterFailure, script } of steps)
    if (runsAfterFailure || actual.every((status) => status === 0))
      actual.push(spawnSync('bash', ['--noprofile', '--norc', '-eo', 'pipefail', '-c', script], { cwd, env }).status)
  expect(actual).toEqual(statuses)
  expect(readdirSync(join(cwd, 'counterpoint-reports'))).toEqual(['check.html', 'check.txt', ...traces, 'verify.html', 'verify.txt'])
  const summary = readFileSync(env.GITHUB_STEP_SUMMARY, 'utf8')
  expect(summary).toMatch(new RegExp(`^## counterpoint check\n.*${mark}.*\n## counterpoint verify\n.*${mark}`, 's'))
  expect(summary.split('\n').filter((line) => !/^(## | {4}|$)/.test(line))).toEqual([])
})

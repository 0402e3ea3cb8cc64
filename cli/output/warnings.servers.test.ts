/** Tests the warnings of sweeps. Their threads need the built CLI. */
import { tmpdir } from 'node:os'
import { expect, it } from 'vitest'
import { start } from '../testing/process.ts'

it.each([
  ['--sweep nodes=2..3', []],
  ['--sweep nodes=2..3 --strategy random --walks 3 --workers 2 --fail-fast', []],
  ['--sweep nodes=2..3 --walks 3', ['--walks']],
  ['--sweep nodes=4..5 --sweep nodes=2 --workers 2 --fail-fast', ['--sweep', '--workers', '--fail-fast']],
  ['--strategy pct --walks 3 --seeds 1..2 --seed 9', ['--seed']],
])('a sweep with %s warns once of each of %j', async (options, flags) => {
  const { stdout } = await start(['check', 'token-ring', ...options.split(' '), '--json'], tmpdir())
  const { warnings } = JSON.parse(stdout) as { warnings: string[] }
  expect(warnings.map((warning) => warning.split(' ')[0])).toEqual(flags)
})

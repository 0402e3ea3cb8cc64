import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { runCli } from '../testing/io.ts'

it('resumes with the saved constants, also those that the model would derive from other saved ones', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-saved-constants-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const check = ['check', 'dynamo', '--workers', '1', '--no-probe-bounds', '--json']
  await runCli([...check, '--set', 'check=linearizability', '--set', 'reads=1', '--disk', 'saved', '--max-states', '100'], { cwd })
  const { stdout } = await runCli([...check, '--resume', 'saved'], { cwd })
  expect(JSON.parse(stdout)).toMatchObject({ verdict: 'holds', distinct: 304, warnings: [] })
})

/** Tests replays on in-process libraries. Replays on servers are tested in the `.servers.test.ts` files. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { targets } from '../../api/drivers.ts'
import { readTrace } from '../../api/traces.ts'
import { runCli } from '../testing/io.ts'

/** The other libraries are devDependencies. */
const missing = targets.find(({ name }) => name === 'coaty-raft')?.missing() ?? null
const skipNote = missing === null ? '' : ` (skipped: ${missing})`

describe('counterpoint replay --on', () => {
  let folder = ''
  const replay = (file: string, ...args: readonly string[]) => runCli(['replay', file, ...args], { cwd: folder })
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'counterpoint-replay-on-'))
    for (const bug of ['votes-counted-not-voters', 'vote-not-persisted', 'truncate-committed'])
      await runCli(['check', 'raft', '--bug', bug, '--out', `${bug}.json`], { cwd: folder })
    await runCli(['check', 'grow-only-counter', '--bug', 'one-entry', '--out', 'one-entry.json'], { cwd: folder })
  })
  afterAll(() => rmSync(folder, { recursive: true }))

  it('exits with 1 if the trace is reproduced, and 0 if it is prevented', async () => {
    expect(await replay('votes-counted-not-voters.json', '--on', 'liferaft')).toMatchObject({ status: 1, stderr: '' })
    expect(await replay('truncate-committed.json', '--on', 'liferaft')).toMatchObject({ status: 0, stderr: '' })
  })

  it.skipIf(missing !== null)(`exits with 0 if the trace is prevented${skipNote}`, async () => {
    expect(await replay('votes-counted-not-voters.json', '--on', 'coaty-raft')).toMatchObject({ status: 0, stderr: '' })
  })

  it('exits with 1 if a violation follows a harmless difference', async () => {
    const { status, stdout } = await replay('vote-not-persisted.json', '--on', 'liferaft')
    expect(status).toBe(1)
    expect(stdout.replace(/\s+/g, ' ')).toContain('both led term 1; the run first differed from the model at step 4')
  })

  it('prints the steps as JSON and saves the observed history', async () => {
    const { stdout } = await replay('one-entry.json', '--on', 'yjs', '--level', 'one entry', '--json', '--out', 'seen.edn')
    const { verdict, steps, finding } = JSON.parse(stdout) as { verdict: string; steps: { isAllowed: boolean }[]; finding: object }
    expect({ verdict, finding }).toEqual({
      verdict: 'reproduced',
      finding: { violated: true, text: 'at the end, the replicas count 1 and 1 of 2 increments' },
    })
    expect(steps.every(({ isAllowed }) => isAllowed)).toBe(true)
    expect(readFileSync(join(folder, 'seen.edn'), 'utf8')).toContain('{:process "replica 1", :type :ok, :f :read, :value 1, :index 11}')
  })

  it.skipIf(missing !== null)(`records the run as a trace that show and replay accept, and as an HTML report${skipNote}`, async () => {
    const args = ['--on', 'coaty-raft', '--record', 'real.json', '--html', 'real.html']
    const { stdout } = await replay('votes-counted-not-voters.json', ...args)
    const { real } = readTrace(readFileSync(join(folder, 'real.json'), 'utf8'), 'real.json')
    expect(real).toMatchObject({ verdict: 'prevented', at: expect.any(Number) })
    expect(real?.rows.find(({ isAllowed }) => !isAllowed)?.real).not.toBeNull()
    const [picture = ''] = stdout.split('trace with observed outcomes:')
    expect((await runCli(['show', 'real.json'], { cwd: folder })).stdout).toContain(picture)
    expect(await replay('real.json')).toMatchObject({ status: 1 })
    expect(readFileSync(join(folder, 'real.html'), 'utf8')).toContain('"kind":"replay"')
  })

  it.each([
    [['one-entry.json', '--on', 'liferaft'], '--on liferaft supports only traces of raft; this is a trace of grow-only-counter'],
    [['one-entry.json', '--on', 'yjs', '--level', 'two'], 'yjs: unknown level "two"; expected one of entry per replica, one entry'],
    [['one-entry.json', '--on', 'yjs', '--target', 'http://localhost'], 'yjs runs in this process; remove --target'],
    [['one-entry.json', '--on', 'yjs', '--keep'], 'yjs runs in this process; remove --keep'],
    [['vote-not-persisted.json', '--on', 'liferaft', '--level', 'any'], 'liferaft: unknown level "any"; none are declared'],
  ])('rejects %j', async ([file = '', ...args], message) => {
    const { status, stderr } = await replay(file, ...args)
    expect(status).toBe(2)
    expect(stderr).toContain(message)
  })
})

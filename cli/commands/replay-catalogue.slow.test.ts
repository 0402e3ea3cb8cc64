import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { runCli } from '../testing/io.ts'

const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-catalogue-'))
afterAll(() => rmSync(cwd, { recursive: true }))
const run = (command: string) => runCli(command.split(' '), { cwd })

writeFileSync(
  join(cwd, 'lock.mjs'),
  `import { defineSystem } from 'counterpoint/drivers'
export default defineSystem({
  model: 'chubby',
  guarantee: 'fencing',
  start: () => ({ owner: null }),
  acquire: (lock, client) => (lock.owner ??= client) === client,
  release: (lock, client) => { if (lock.owner === client) lock.owner = null },
  use: () => {},
  expire: (lock) => { lock.owner = null },
})`,
)

it.each([
  ['replay --on lock.mjs', 1, 'reproduce: counterpoint replay --on lock.mjs --only late-write'],
  ['replay --on lock.mjs --level mutual-exclusion', 3, 'step 2 needs "restart"'],
  ['replay --on lock.mjs --level mutual-exclusion --skip grant-forgotten', 0, 'reproduced, which the claim allows'],
  ['replay --on lock.mjs --only acquire-race --schedules 2 --json', 0, '"schedules": 2'],
  ['replay --on lock.mjs --html report.html', 2, '--html requires a trace'],
  ['replay trace.json --on lock.mjs --replay s1.', 2, '--replay cannot be combined with a trace'],
  ['replay trace.json --only late-write', 2, '--only can be combined with a trace only on the result of defineSystem'],
  ['replay --on postgres', 2, 'give a trace file'],
  ['replay', 2, 'give a trace file'],
  ['fuzz chubby --on lock.mjs', 2, 'use counterpoint replay'],
])('%s exits with %i', async (command, expected, text) => {
  const { status, stdout, stderr } = await run(command)
  expect(stdout + stderr).toContain(text)
  expect(status).toBe(expected)
})

it('replays a trace on a system, and saves what it observed', async () => {
  await run('check chubby --bug no-sequencer-check --out trace.json')
  const replayed = await run('replay trace.json --on lock.mjs --runs 2 --record real.json --out history.json')
  expect(replayed).toMatchObject({ status: 1, stdout: expect.stringContaining('2 runs: 2 reproduced') })
  expect(readFileSync(join(cwd, 'history.json'), 'utf8')).toContain('use')
  expect((await run('show real.json')).stdout).toContain('reproduced')
})

it('searches once before it calls a trace prevented, and says which search found a violation', async () => {
  const source = readFileSync(join(cwd, 'lock.mjs'), 'utf8')
  const fenced = source.replace('use: () => {}', 'use: (lock, client) => lock.owner === client, restart: null')
  writeFileSync(join(cwd, 'fenced.mjs'), fenced)
  writeFileSync(join(cwd, 'careless.mjs'), fenced.replace('if (lock.owner === client) ', ''))
  await run('check chubby --bug no-sequencer-check --out trace.json')
  const replay = async (file: string) => JSON.parse((await run(`replay trace.json --on ${file} --runs 2 --json`)).stdout)
  expect(await replay('lock.mjs')).toMatchObject({ verdict: 'reproduced', foundBy: 'trace' })
  expect(await replay('fenced.mjs')).toMatchObject({ reason: expect.stringContaining('a search of'), runs: { prevented: 2 } })
  const found = await replay('careless.mjs')
  expect(found).toMatchObject({ verdict: 'reproduced', foundBy: 'search' })
  expect((await run('replay trace.json --on careless.mjs')).stdout).toContain(`replay --on careless.mjs --replay ${found.replay}`)
  expect((await run(`replay --on careless.mjs --replay ${found.replay}`)).status).toBe(1)
  const { reason } = await replay('careless.mjs --only double-grant --only late-release --skip late-release --schedules 1')
  expect(reason).toContain('a search of 1 schedule found no violation')
})

/** Tests the records that need servers. The race programs must keep their operations, so that replay strings select the same schedules. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, assert, expect, it, onTestFinished } from 'vitest'
import { checkRaces } from '../api/races.ts'
import { start } from '../cli/testing/process.ts'
import { formatSkipNote, ProgramServers } from '../races/programs/testing/servers.ts'
import { parseReplay } from '../races/search/replay-string.ts'
import { redisSkipNote } from '../races/testing/redis.ts'
import { copyRelease } from './inputs.ts'
import { serverPrograms } from './programs.ts'
import { splitCommand } from './releases.ts'
import { collectFieldTypes, findBrokenFields, readLatestRelease } from './surface.ts'

const { release, surface } = readLatestRelease()
const { version } = release
const servers = new ProgramServers()
afterAll(() => servers.stop())

for (const [name, replay] of Object.entries(surface.races)) {
  const program = serverPrograms.find((candidate) => candidate.name === name)
  assert(program, `${version} recorded the program ${name}, which no longer exists`)
  const skipNote = formatSkipNote(program)

  it.skipIf(skipNote !== '')(`the replay string of ${version} reproduces the race in ${name}${skipNote}`, async () => {
    const search = servers.run(program, 'racy', (options) => checkRaces({ ...options, replay }))
    await expect(search).rejects.toMatchObject({ replay: parseReplay(replay), message: expect.stringMatching(program.symptom) })
  })
}

for (const { command, status, fields } of surface.serverRuns)
  it.skipIf(redisSkipNote !== '')(`${command} exits with ${status} and keeps the JSON fields of ${version}${redisSkipNote}`, async () => {
    const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-released-'))
    onTestFinished(() => rmSync(cwd, { recursive: true }))
    copyRelease(release, cwd)
    const ran = await start(splitCommand(command), cwd)
    expect([ran.status, findBrokenFields(fields, collectFieldTypes(JSON.parse(ran.stdout)))]).toEqual([status, []])
  })

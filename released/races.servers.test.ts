/** Tests that the replay strings of each release still select the same schedules. The recorded programs must keep their operations. */
import { afterAll, assert, expect, it } from 'vitest'
import { checkRaces } from '../api/races.ts'
import { racePrograms } from '../races/programs/testing/programs.ts'
import { formatSkipNote, ProgramServers } from '../races/programs/testing/servers.ts'
import { readReleases } from './surface.ts'

const servers = new ProgramServers()
afterAll(() => servers.stop())

for (const { version, surface } of readReleases())
  for (const [name, replay] of Object.entries(surface.races ?? {})) {
    const program = racePrograms.find((candidate) => candidate.name === name)
    assert(program, `${version} recorded the program ${name}, which no longer exists`)
    const skipNote = formatSkipNote(program)

    it.skipIf(skipNote !== '')(`the replay string of ${version} reproduces the race in ${name}${skipNote}`, async () => {
      const search = servers.run(program, 'racy', (options) => checkRaces({ ...options, replay }))
      await expect(search).rejects.toMatchObject({ replay, message: expect.stringMatching(program.symptom) })
    })
  }

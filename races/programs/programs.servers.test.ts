import { afterAll, describe, expect, it } from 'vitest'
import { checkRaces, RaceError } from '../../api/races.ts'
import { effort } from '../../core/testing/effort.ts'
import { racePrograms } from './testing/programs.ts'
import { formatSkipNote, ProgramServers } from './testing/servers.ts'

/** The budget for a fix. It is below the default of `checkRaces`, which `EFFORT=10` reaches. */
const schedules = effort(100)
const servers = new ProgramServers()
afterAll(() => servers.stop())

for (const program of racePrograms) {
  const skipNote = formatSkipNote(program)

  describe.skipIf(skipNote !== '')(`${program.name}${skipNote}`, () => {
    it('fails with default options, and again with the replay string', () =>
      servers.run(program, 'racy', async (options) => {
        const error = await checkRaces(options).catch((thrown: unknown) => thrown)
        expect(error).toBeInstanceOf(RaceError)
        const { message, replay } = error as RaceError
        expect(message).toMatch(program.symptom)
        await expect(checkRaces({ ...options, replay })).rejects.toMatchObject({ replay, message: expect.stringMatching(program.symptom) })
      }))

    it('passes when it is fixed, with all I/O controlled', () =>
      servers.run(program, 'fixed', async (options) => {
        const result = await checkRaces({ ...options, schedules })
        expect(result.uncontrolled).toEqual([])
        expect(result.exhausted || result.schedules === schedules).toBe(true)
        expect(result.notes.join('\n')).not.toContain('did not repeat')
      }))
  })
}

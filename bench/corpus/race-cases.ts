/** Varies a program of `checkRaces`. */
import { checkRaces, RaceError } from 'counterpoint/races'
import type { ProgramOptions, RaceProgram } from '../../races/programs/testing/program.ts'
import { formatSkipNote } from '../../races/programs/testing/servers.ts'
import { addAwait, type CorpusCase, reverseMembers, unvaried } from './case.ts'

type Calls = ProgramOptions['calls']

const variations: Readonly<Record<string, (calls: Calls) => Calls>> = {
  [unvaried]: (calls) => calls,
  'one more caller': (calls) => ({ ...calls, extra: Object.values(calls).at(-1) as Calls[string] }),
  'another order': reverseMembers,
  'one more await': (calls) => addAwait(calls, Object.keys(calls).slice(0, 1)),
}

export function listRaceCases(program: RaceProgram): CorpusCase[] {
  const applicable = Object.entries(variations).filter(([variation]) => !(program.hasFixedCallers && variation === 'one more caller'))
  return applicable.map(([variation, vary]) => {
    const search = (options: ProgramOptions): Promise<unknown> => checkRaces({ ...options, calls: vary(options.calls) })
    return {
      subject: program.name,
      entryPoint: 'checkRaces',
      variation,
      skipNote: formatSkipNote(program),
      isQuick: program.servers.length === 0,
      findBug: async (servers) => {
        try {
          await servers.run(program, 'racy', search)
          return null
        } catch (error) {
          // The symptom names the calls as they are written.
          if (error instanceof RaceError && (variation !== unvaried || program.symptom.test(error.message))) return error.schedules
          throw error
        }
      },
      passFix: (servers) => servers.run(program, 'fixed', search),
    }
  })
}

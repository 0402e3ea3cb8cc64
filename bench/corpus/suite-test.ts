/** The body of the test that suite-cases.ts adds to a suite. It is bundled as CommonJS, and runs in the process of a test runner. */
import { writeFileSync } from 'node:fs'
import { checkRaces, RaceError } from 'counterpoint/races'
import { thrownText } from '../../core/errors.ts'
import { coupon } from '../../races/programs/testing/coupon.ts'
import { debouncedSave } from '../../races/programs/testing/debounce.ts'
import { expiringLock } from '../../races/programs/testing/expiring-lock.ts'
import { jobClaim } from '../../races/programs/testing/job-claim.ts'
import type { ProgramUrls, ProgramVariant } from '../../races/programs/testing/program.ts'
import { type SuiteHabits, type SuiteProgram, vouchers } from './subjects/vouchers.ts'

export const suitePrograms: readonly SuiteProgram[] = [...vouchers, debouncedSave, coupon, jobClaim, expiringLock]

export interface SearchOutcome {
  readonly verdict: 'race' | 'pass' | 'error'
  /** The report, the error's message, or the warnings of a pass. */
  readonly text: string
  readonly schedules: number
}

/** The outcomes for the bug and the fix of each program, by its index in `suitePrograms`. */
export type SuiteOutcomes = Record<number, Record<ProgramVariant, SearchOutcome>>

/** Searches the bug and the fix of the programs with these indexes, and writes the outcomes to a file. */
export async function searchPrograms(indexes: readonly number[], urls: ProgramUrls, habits: SuiteHabits, file: string): Promise<void> {
  async function search(program: SuiteProgram, variant: ProgramVariant): Promise<SearchOutcome> {
    const { options, close } = await program.open(variant, urls, habits)
    try {
      const { warnings, schedules } = await checkRaces(options)
      return { verdict: 'pass', text: warnings.join('\n'), schedules }
    } catch (error) {
      const isRace = error instanceof RaceError
      return { verdict: isRace ? 'race' : 'error', text: thrownText(error), schedules: isRace ? error.schedules : 0 }
    } finally {
      await close()
    }
  }
  const outcomes: SuiteOutcomes = {}
  for (const index of indexes) {
    const program = suitePrograms[index] as SuiteProgram
    outcomes[index] = { racy: await search(program, 'racy'), fixed: await search(program, 'fixed') }
  }
  writeFileSync(file, JSON.stringify(outcomes))
}

import process from 'node:process'
import fc from 'fast-check'
import { clock } from '../core/clock.ts'
import { installSteppingClock } from '../core/testing/clock.ts'
import { effort } from '../core/testing/effort.ts'

/** A fixed seed makes generative tests deterministic. Set FUZZ_SEED to try other values. */
fc.configureGlobal({ seed: Number(process.env['FUZZ_SEED'] ?? 2026), numRuns: effort(100) })

installSteppingClock(clock)

// Child processes would inherit this variable, which overrides NO_COLOR.
delete process.env['FORCE_COLOR']

// Progress is printed by real time, so it must stay out of the output that tests compare, also in child processes.
process.env['COUNTERPOINT_PROGRESS'] = '0'

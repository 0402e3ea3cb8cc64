import process from 'node:process'
import { Worker } from 'node:worker_threads'
import fc from 'fast-check'
import { afterAll, expect } from 'vitest'
import { clock } from '../core/clock.ts'
import { installSteppingClock } from '../core/testing/clock.ts'
import { effort } from '../core/testing/effort.ts'

/** A fixed seed makes generative tests deterministic. Set FUZZ_SEED to try other values. */
fc.configureGlobal({ seed: Number(process.env['FUZZ_SEED'] ?? 2026), numRuns: effort(100) })

installSteppingClock(clock)

// Test files share a process, so a file that leaves the scheduler's runtime open would affect later ones. The runtime always patches this method.
const { postMessage } = Worker.prototype
afterAll(() => expect(Worker.prototype.postMessage, 'a test has not closed its adapter, target or search').toBe(postMessage))

// Child processes would inherit this variable, which overrides NO_COLOR.
delete process.env['FORCE_COLOR']

// Progress is printed by real time, so it must stay out of the output that tests compare, also in child processes.
process.env['COUNTERPOINT_PROGRESS'] = '0'

// Printed commands must not depend on how the test runner was started, or from which directory.
process.env['COUNTERPOINT_COMMAND'] = 'counterpoint'
delete process.env['INIT_CWD']

import process from 'node:process'
import fc from 'fast-check'
import { clock } from './core/clock.ts'
import { effort } from './core/testing/effort.ts'

/** A fixed seed makes generative tests deterministic. Set FUZZ_SEED to try other values. */
fc.configureGlobal({ seed: Number(process.env['FUZZ_SEED'] ?? 2026), numRuns: effort(100) })

/** Measure CPU time instead of wall-clock time, so that time limits do not depend on machine load. */
clock.now = () => {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}

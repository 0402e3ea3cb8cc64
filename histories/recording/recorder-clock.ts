/** The timestamps of the recorders, and the origin by which the files of several recorders are aligned. */
import { createHash, randomUUID } from 'node:crypto'
import { existsSync, readFileSync, statSync } from 'node:fs'
import { homedir, hostname } from 'node:os'
import { clock } from '../../core/clock.ts'
import type { Recording } from '../../properties/recording.ts'

export interface RecorderClock extends Pick<Recording, 'findOrigin'> {
  /** Returns the time in nanoseconds. */
  readonly read: () => number
}

/**
 * Returns a clock that counts from now. It follows fake time if a test advances it, for example to expire a lease, and real time otherwise.
 * @param custom the user's own clock, which replaces it
 */
export function startClock(custom: (() => number) | undefined): RecorderClock {
  if (custom !== undefined) return { read: custom, findOrigin: () => null }
  const dateUs = Math.round(1000 * (performance.timeOrigin + performance.now()))
  const [firstReal, firstTest] = [clock.wall(), process.hrtime.bigint()]
  let [lastReal, lastTest] = [firstReal, firstTest]
  let elapsed = 0
  return {
    read: () => {
      const [test, real] = [process.hrtime.bigint(), clock.wall()]
      elapsed += test > lastTest ? Number(test - lastTest) : Math.round(1e6 * (real - lastReal))
      ;[lastTest, lastReal] = [test, real]
      return elapsed
    },
    findOrigin: () => {
      // The reads of real time enclose those of `hrtime`, so only fake time can have run faster.
      if (elapsed / 1e6 > lastReal - firstReal + 1) return null
      // In Node, `hrtime` counts from the boot. In Bun, in Deno and under fake timers, it is no older than the process.
      if (Number(firstTest) / 1e6 > firstReal + 1000) return { id: toOpaqueId(describeMachine()), monotonicNs: firstTest, dateUs }
      processId ??= toOpaqueId(randomUUID())
      return { id: processId, monotonicNs: BigInt(Math.round(1e6 * firstReal)), dateUs }
    },
  }
}

let processId: string | undefined

const bootIdPath = '/proc/sys/kernel/random/boot_id'

/**
 * Returns a text that the processes of one machine share. Linux's boot ID is random, and containers share it as they share the clock.
 * Elsewhere, the creation time of the home directory keeps a reader from testing guesses of the host name against the hash.
 */
function describeMachine(): string {
  if (existsSync(bootIdPath)) return readFileSync(bootIdPath, 'utf8')
  return `${hostname()} ${statSync(homedir(), { bigint: true, throwIfNoEntry: false })?.birthtimeNs ?? randomUUID()}`
}

function toOpaqueId(text: string): string {
  return createHash('sha256').update(`counterpoint ${text}`).digest('hex').slice(0, 12)
}

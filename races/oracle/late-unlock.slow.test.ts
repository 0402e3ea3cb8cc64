import { describe, expect, it } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { RequestGuard } from '../adapters/http/request-guard.ts'
import type { RaceExecution } from '../executor.ts'
import type { AnyRaceOptions } from '../options.ts'
import { type LateUnlock, leasesOf } from '../scheduler/leases.ts'
import { ReplayStrategy } from '../search/replay-string.ts'
import { withExecutor } from '../search-queue.ts'
import { raceOf } from '../testing/outcomes.ts'
import { LateUnlockProbe } from './late-unlock.ts'
import { ExpiringKey } from './testing/expiring-key.ts'
import { silenceWarnings } from './testing/warnings.ts'

silenceWarnings()

const work = controlled(async () => {}, 'work')
const remedy = 'A call deletes key lock after it has expired and passed to another call. Store a token'
const setup = () => ({ lock: new ExpiringKey<string>('lock', 5000), holders: new Set<string>(), hasLostLock: false })
type App = ReturnType<typeof setup>

/** Returns a program whose calls take a lock for some steps. `hasLostLock` shows that one took it while another's lease was running. */
function defineProgram(names: string, { hasToken = false, steps = 0 } = {}): AnyRaceOptions {
  const createCall = (name: string) => async (app: App) => {
    if (!(await app.lock.lock(name))) return
    for (let i = 0; i < steps; i++) await work()
    await app.lock.unlock(hasToken ? name : undefined)
  }
  const calls = Object.fromEntries([...names].map((name) => [name, createCall(name)]))
  return { setup, calls, separate: true, check: () => true } as AnyRaceOptions
}

/** Returns a schedule in which the lock of `a` expires, `b` takes it, and `a` deletes it. */
const createReplay = (steps = 0) => `aabb!${'a'.repeat(steps + 1)}.`

describe('a late unlock', () => {
  it('is a gap if it does no visible damage, unless the call compares a token', async () => {
    await expect(checkRaces(defineProgram('ab'))).rejects.toThrow(`gap: ${remedy}`)
    expect((await checkRaces(defineProgram('ab', { hasToken: true }))).gaps).toEqual([])
  })

  /** Fails if a third call gets the lock while the second has it. */
  function detectThirdHolder(): AnyRaceOptions {
    const options = defineProgram('abc', { steps: 1 })
    const c = async (app: App) => {
      app.hasLostLock = (await app.lock.lock('c')) && app.holders.has('b')
    }
    const b = async (app: App) => {
      if (!(await app.lock.lock('b'))) return
      app.holders.add('b')
      await work()
      app.holders.delete('b')
    }
    return { ...options, calls: { ...options.calls, b, c }, check: (app: App) => !app.hasLostLock } as AnyRaceOptions
  }
  // In this schedule, b has left its critical section before c starts.
  const replay = 'aabb!aa.bcc'

  it('is reported with the further run that shows its damage, and the replay string of the schedule', async () => {
    const error = await raceOf(checkRaces({ ...detectThirdHolder(), replay }))
    expect(error.replay).toBe(replay)
    expect(error.message).toMatch(/a +pauses, and key lock expires early \(its time to live is 5,000 ms\)/)
    expect(error.message).toMatch(/late-unlock\.slow\.test\.ts:\d+/)
    expect(error.message).toContain(remedy)
    expect(error.message).not.toContain('did not occur again')
  })

  it('is followed up only if the lock lives no longer than maxPause', async () => {
    await raceOf(checkRaces({ ...detectThirdHolder(), replay, maxPause: 5000 }))
    const { gaps } = await checkRaces({ ...detectThirdHolder(), replay, maxPause: 4999, accept: ['late-unlock'] })
    expect(gaps).toMatchObject([{ name: 'late-unlock', isAccepted: true }])
  })
})

describe('LateUnlockProbe', () => {
  type FollowUps = (replay?: string) => AsyncGenerator<RaceExecution>

  function withProbe<T>(names: string, steps: number, use: (runFollowUps: FollowUps) => Promise<T>): Promise<T> {
    return withExecutor(defineProgram(names, { steps }), [import.meta.url], new RequestGuard(), async (executor) => {
      const schedule = await executor.execute(new ReplayStrategy(createReplay(steps)))
      const probe = new LateUnlockProbe(executor)
      return use((replay = schedule.replay) => probe.runFollowUps({ ...schedule, replay }, leasesOf(schedule.run).lateUnlock as LateUnlock))
    })
  }

  /** Returns the log of each run, as in `a:starts a:lock`. It stops after `limit` runs. */
  async function listLogs(runs: AsyncGenerator<RaceExecution>, limit = Number.POSITIVE_INFINITY): Promise<string[]> {
    const logs: string[] = []
    for await (const { run } of runs)
      if (logs.push(run.log.map(({ call, text }) => `${call}:${/\w+/.exec(text)}`).join(' ')) === limit) break
    return logs
  }

  it.each([
    [0, [0, 0, 0, 0, 0, 0, 0, 0]],
    [2, [1, 1, 0, 0, 1, 1, 0, 0]],
    [6, [5, 5, 4, 4, 3, 3, 2, 2]],
  ])(
    'pauses a holder that takes %i steps at its last points in turn, and then gives the lock to the successor',
    async (steps, expected) => {
      const logs = await withProbe('ab', steps, (run) => listLogs(run()))
      const stepsBeforePause = logs.map(
        (log) => /^a:starts a:lock((?: a:work)*) a:pauses b:starts b:lock/.exec(log)?.[1]?.match(/:work/g)?.length ?? 0,
      )
      expect(logs).toEqual(expected.map(() => expect.stringContaining('a:pauses b:starts b:lock')))
      expect(stepsBeforePause).toEqual(expected)
    },
  )

  it('varies how far the successor gets, and starts a third call before the late unlock only in every other run', async () => {
    const logs = await withProbe('abc', 2, (run) => listLogs(run()))
    expect(logs).toHaveLength(60)
    for (const [seed, log] of logs.entries()) {
      const successorSteps = Math.min(2, Math.floor(seed / 4) % 4)
      expect(log).toContain(`a:pauses b:starts b:lock${' b:work'.repeat(successorSteps)}`)
    }
    const listSeeds = (pattern: RegExp) => logs.flatMap((log, seed) => (pattern.test(log) ? [seed] : []))
    expect(new Set(listSeeds(/c:starts.*a:unlock/).map((seed) => seed % 2))).toEqual(new Set([1]))
    // The damage needs the successor to stay in its critical section.
    expect(listSeeds(/a:unlock.*c:lock.*b:unlock/).length).toBeGreaterThan(20)
  })

  it('repeats the run at which its caller stopped, and no run that has passed', async () => {
    await withProbe('ab', 6, async (run) => {
      const [, , third] = await listLogs(run(), 3)
      expect(await listLogs(run('another'), 1)).toEqual([third])
      expect(await listLogs(run('another'))).toHaveLength(6)
      expect(await listLogs(run('a third'))).toEqual([])
      expect(await listLogs(run(), 1)).toEqual([third])
    })
  })
})

/** Helpers for tests that start a server themselves and pass it as --target. */
import { check, type Model } from '../../../checker/index.ts'
import { chubby, transactions } from '../../../models/index.ts'
import { type Replay, replay } from '../../document/replay.ts'
import type { Adapter } from '../../replay/adapter.ts'
import { replayOn } from '../../replay/replayer.ts'
import { ReusableTarget } from '../../replay/reusable-target.ts'
import { targetNamed } from '../targets.ts'

function findTrace(model: Model, property: string, constants: Readonly<Record<string, unknown>>, bug?: string): Replay {
  const bugs = bug === undefined ? [] : [bug]
  const options = { constants: { ...model.bugs[bug ?? '']?.constants, ...constants }, bugs, properties: [property] }
  const [violation] = check(model, options).violations
  if (violation === undefined) throw new Error(`${property} of ${model.name} is not violated`)
  return replay(model, { ...violation.trace, part: violation.part })
}

export function transactionTraces(): Readonly<Record<'lostUpdate' | 'dirtyWrite' | 'deadlock' | 'lockTimeout', Replay>> {
  const blocked = { control: 'snapshot-first-updater-wins', workload: 'blocked-write', deadlocks: 'timeout' }
  return {
    lostUpdate: lostUpdateTrace(),
    dirtyWrite: findTrace(transactions, 'isolated', {}, 'writers-do-not-wait'),
    deadlock: findTrace(transactions, 'noWaitCircle', { workload: 'crossing-updates', check: 'costs' }),
    lockTimeout: findTrace(transactions, 'isolated', blocked, 'timeout-aborts-statement-only'),
  }
}

export function lostUpdateTrace(): Replay {
  return findTrace(transactions, 'isolated', { control: 'mvcc-read-committed', workload: 'lost-update', check: 'serializable' })
}

export function lockTrace(): Replay {
  return findTrace(chubby, 'ordered', {}, 'no-sequencer-check')
}

interface UrlReplayOptions {
  readonly url: string
  readonly level?: string
  readonly keep?: boolean
  readonly runs?: number
  readonly afterStep?: () => Promise<unknown>
}

/** Replays as the command line does. Returns `verdict: reason`, or several of them joined by ` | ` if the runs differ. */
export async function replayOnUrl(name: string, replayed: Replay, { runs = 1, afterStep, ...options }: UrlReplayOptions): Promise<string> {
  const target = targetNamed(name, options)
  const scenario = target.plan(replayed)
  const ready = new ReusableTarget(target, options)
  const results = new Set<string>()
  try {
    for (let run = 0; run < runs; run++) {
      const { adapter, begin } = await ready.ready(scenario, replayed)
      const watched: Adapter = {
        name: adapter.name,
        capabilities: adapter.capabilities,
        setup: () => adapter.setup(),
        step: (step) => adapter.step(step).finally(afterStep),
        observe: async () => (await adapter.observe?.()) ?? {},
        teardown: () => adapter.teardown(),
      }
      const { verdict, reason } = await replayOn(watched, scenario, { begin })
      results.add(`${verdict}: ${reason}`)
    }
  } finally {
    await ready.close()
  }
  return [...results].join(' | ')
}

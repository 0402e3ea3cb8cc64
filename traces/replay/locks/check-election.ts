/** Checks a run of a majority-based lock for two clients that hold a majority at the same time. */
import { type HistoryEvent, mutex, type Value, verify } from '../../../properties/index.ts'
import type { HistoryFinding, ReplayedStep } from '../scenario.ts'

/** Builds a mutex history. A client acquires the lock when it holds a majority of grants and releases it when it loses that majority. */
export function historyOfElection(taken: readonly ReplayedStep[], servers: number): readonly HistoryEvent<Value>[] {
  const events: Omit<HistoryEvent<Value>, 'index'>[] = []
  const holders = new Set<string>()
  for (const { planned, outcome } of taken) {
    const { step } = planned
    const client = step.kind === 'deliver' ? step.to : step.kind === 'timer' ? step.node : null
    if (client === null || outcome.kind !== 'ok') continue
    const isHolder = 2 * (outcome.value as number) > servers
    if (isHolder === holders.has(client)) continue
    const f = isHolder ? 'acquire' : 'release'
    if (isHolder) holders.add(client)
    else holders.delete(client)
    events.push({ process: client, type: 'invoke', f, value: null }, { process: client, type: 'ok', f, value: null })
  }
  return events.map((event, index) => ({ ...event, index }))
}

/** Verifies the history against the `mutex` specification. */
export function checkElection(history: readonly HistoryEvent<Value>[]): HistoryFinding {
  const { verdict } = verify(history, mutex)
  const holders = new Set<string>()
  const together: string[] = []
  for (const { process, type, f } of history) {
    if (type !== 'ok') continue
    if (f === 'acquire') holders.add(String(process))
    else holders.delete(String(process))
    if (holders.size > 1) together.push([...holders].join(' and '))
  }
  const [first] = together
  return { violated: verdict === 'violated', text: `mutex ${verdict}: ${first ?? 'no two clients'} hold the lock at once` }
}

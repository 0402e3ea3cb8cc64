/** Builds the histories of a majority-based lock and of the database that its holder serves. */
import type { HistoryEvent, Value } from '../../../properties/index.ts'
import { registerHistory } from '../registers/register-history.ts'
import type { ReplayedStep } from '../scenario.ts'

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

/** Builds the register history of the database's users. */
export function historyOfDatabase(taken: readonly ReplayedStep[]): readonly HistoryEvent<Value>[] {
  return registerHistory(taken.filter(({ planned: { step } }) => step.kind === 'operation' && step.operation !== 'ask'))
}

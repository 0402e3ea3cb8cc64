/** Builds the client history of a quorum register and checks its consistency. */
import { type HistoryEvent, judge, type LevelName, operationsOf, register, type Value } from '../../../properties/index.ts'
import type { HistoryFinding, ReplayedStep } from '../scenario.ts'

/** The outcome value of a step that completes a client's request. `returns` is the value read or written. */
export interface Ended {
  readonly client: string
  readonly returns: number | null
}

/** The consistency level that corresponds to each model property. */
const levels: Readonly<Record<string, LevelName>> = {
  linearizable: 'linearizable',
  monotonicReads: 'monotonic-reads',
  readYourWrites: 'read-your-writes',
  /** A read returns the latest write that completed before it began, or a concurrent write. */
  freshReads: 'regular',
  /** Durability is checked as linearizability of sequential writes followed by a read of all servers. */
  durability: 'linearizable',
}

export const checkableProperties: readonly string[] = Object.keys(levels)

/**
 * Builds the client history. A client that issues a request while its previous one is unfinished (after its coordinator crashed) gets a new
 * process name, because the old request may still take effect.
 */
export function historyOfQuorum(taken: readonly ReplayedStep[]): readonly HistoryEvent<Value>[] {
  const events: Omit<HistoryEvent<Value>, 'index'>[] = []
  const names = new Map<string, string>()
  const open = new Map<string, { readonly process: string; readonly f: string }>()
  for (const { planned, outcome } of taken) {
    const { step } = planned
    if (step.kind === 'operation') {
      const { actor, operation: f } = step
      const process = `${names.get(actor) ?? actor}${open.has(actor) ? "'" : ''}`
      names.set(actor, process)
      open.set(actor, { process, f })
      events.push({ process, type: 'invoke', f, value: (step.argument ?? null) as Value })
    }
    if (outcome.kind !== 'ok' || outcome.value === null) continue
    const { client, returns } = outcome.value as unknown as Ended
    const invocation = open.get(client)
    if (invocation === undefined) continue
    events.push({ ...invocation, type: 'ok', value: returns })
    open.delete(client)
  }
  return events.map((event, index) => ({ ...event, index }))
}

export function checkQuorum(history: readonly HistoryEvent<Value>[], property: string): HistoryFinding {
  const level = levels[property] ?? 'linearizable'
  const { verdict } = judge(operationsOf(history, register), register, { level })
  const reads = history.filter(({ type, f }) => type === 'ok' && f === 'read').map(({ process, value }) => `${process} read ${value}`)
  const acknowledged = history.filter(({ type, f }) => type === 'ok' && f === 'write').map(({ value }) => value)
  const writes = acknowledged.length === 0 ? 'no write was acknowledged' : `${acknowledged.join(' and ')} acknowledged`
  return { violated: verdict === 'violated', text: `${level} ${verdict}: ${[writes, ...reads].join(', ')}` }
}

/** Checks that the resource protected by a leased lock accepted writes in the order in which clients held the lock. */
import { fencedLock, type HistoryEvent, type Value, verify } from '../../../properties/index.ts'
import type { HistoryFinding, ReplayedStep } from '../scenario.ts'

/**
 * Builds a sequential history of lock operations. `acquire` returns the holder's generation number, which becomes the argument of that
 * client's `use`.
 */
export function historyOfLock(taken: readonly ReplayedStep[]): readonly HistoryEvent<Value>[] {
  const events: Omit<HistoryEvent<Value>, 'index'>[] = []
  const holders = new Map<string, Value>()
  for (const { planned, outcome } of taken) {
    const { step } = planned
    if (step.kind !== 'operation') continue
    const { actor: process, operation: f } = step
    const value = f === 'use' ? (holders.get(process) ?? null) : null
    events.push({ process, type: 'invoke', f, value })
    if (outcome.kind === 'ok') {
      const isDone = f === 'use' || (outcome.value !== null && outcome.value !== 0)
      if (f === 'acquire' && isDone) holders.set(process, outcome.value as Value)
      events.push({ process, type: isDone ? 'ok' : 'fail', f, value: f === 'acquire' ? (outcome.value as Value) : value })
    } else events.push({ process, type: outcome.kind === 'error' && outcome.definite ? 'fail' : 'info', f, value })
  }
  return events.map((event, index) => ({ ...event, index }))
}

/**
 * Verifies the `use` operations against the `fenced-lock` specification. Acquisitions are ignored, because a leased lock may legitimately
 * be acquired before its previous holder releases it.
 */
export function checkFencedLock(history: readonly HistoryEvent<Value>[]): HistoryFinding {
  const uses = history.filter(({ f }) => f === 'use')
  const { verdict } = verify(uses, fencedLock)
  const done = uses.filter(({ type }) => type === 'ok')
  const order = done.map(({ process, value }) => `${process} as holder ${value}`).join(', then by ')
  return { violated: verdict === 'violated', text: `fenced-lock ${verdict}: the resource was used by ${order || 'no client'}` }
}

/** Checks a leased lock: its holders must not overlap, and its resource must accept their writes in the order in which they held it. */
import { fencedLock, type HistoryEvent, mutex, type Value } from '../../../properties/index.ts'
import { reviewHistory } from '../../../properties/verify.ts'
import { toHistoryFinding } from '../history-finding.ts'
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
export function checkFencedLock(history: readonly HistoryEvent<Value>[], title = 'fenced-lock'): HistoryFinding {
  const uses = history.filter(({ f }) => f === 'use')
  const review = reviewHistory(uses, fencedLock)
  const { verdict } = review.result
  const done = uses.filter(({ type }) => type === 'ok')
  const order = done.map(({ process, value }) => `${process} as holder ${value}`).join(', then by ')
  return toHistoryFinding(review, `${title} ${verdict}: the resource was used by ${order || 'no client'}`)
}

/** Builds a mutex history. A client holds the lock from the delivery of a reply that grants it until the client stops relying on it. */
export function historyOfHolders(taken: readonly ReplayedStep[]): readonly HistoryEvent<Value>[] {
  const events: Omit<HistoryEvent<Value>, 'index'>[] = []
  const add = (process: string, f: string): void => {
    events.push({ process, type: 'invoke', f, value: null }, { process, type: 'ok', f, value: null })
  }
  for (const { planned, outcome } of taken) {
    const { step } = planned
    if (step.kind === 'deliver' && outcome.kind === 'ok' && outcome.value === true) add(step.to, 'acquire')
    if (step.kind === 'timer') add(step.node, 'release')
  }
  return events.map((event, index) => ({ ...event, index }))
}

/** Verifies the history against the `mutex` specification. */
export function checkMutex(history: readonly HistoryEvent<Value>[], title = 'mutex'): HistoryFinding {
  const review = reviewHistory(history, mutex)
  const { verdict } = review.result
  const holders = new Set<string>()
  const together: string[] = []
  for (const { process, type, f } of history) {
    if (type !== 'ok') continue
    if (f === 'acquire') holders.add(String(process))
    else holders.delete(String(process))
    if (holders.size > 1) together.push([...holders].join(' and '))
  }
  const [first] = together
  return toHistoryFinding(review, `${title} ${verdict}: ${first ?? 'no two clients'} hold the lock at once`)
}

/** Recognizes a violation that looks like the expiry of an entry. A faulty cleanup has the same steps, so it is reported all the same. */
import { sortBy } from '../core/collections.ts'
import { equal } from '../core/value.ts'
import { formatMs } from './engine/log.ts'
import type { ClusterSimulator } from './engine/simulator.ts'
import type { CallEvent } from './options.ts'

/** A value that vanishes sooner than this is unlikely to have expired. */
const minLifetimeMs = 100

/**
 * Returns a note if a key has vanished from a node that had it, although nothing was deleted and no node has restarted. It also makes the
 * diagram show the timer that has most likely removed it.
 */
export function explainExpiry(simulator: ClusterSimulator, events: readonly CallEvent[]): string[] {
  if ([...simulator.effectiveSteps].some(({ kind }) => kind === 'crash' || kind === 'stop')) return []
  if (events.some(({ f }) => f === 'delete')) return []
  const isMiss = ({ f, value = null }: CallEvent): boolean => (f === 'get' || f === 'read') && value === null
  const completions = events.filter(({ type }) => type === 'ok')
  const toMs = ({ time = 0 }: CallEvent): number => time / 1e6
  for (const miss of completions.filter(isMiss)) {
    const isAlike = ({ index, node, key = null }: CallEvent): boolean =>
      index < miss.index && node === miss.node && equal(key, miss.key ?? null)
    const hit = completions.findLast(isAlike)
    if (hit === undefined || isMiss(hit) || toMs(miss) - toMs(hit) < minLifetimeMs) continue
    const timers = (simulator.log?.steps ?? []).filter(({ timerMs = 0, atMs }) => timerMs > 0 && toMs(hit) < atMs && atMs <= toMs(miss))
    const timer = sortBy(timers, [({ node }) => node === miss.node, ({ sent }) => sent.length === 0, 'timerMs']).at(-1)
    if (timer !== undefined) timer.isLandmark = true
    const when = timer === undefined ? `by ${formatMs(toMs(miss))}` : `perhaps with the timeout at ${formatMs(timer.atMs)}`
    const loss = `A value that ${simulator.nameOf(miss.node)} had at ${formatMs(toMs(hit))} has vanished, ${when}.`
    return [`${loss} If entries are meant to expire, use the specification cache, which allows a miss.`]
  }
  return []
}

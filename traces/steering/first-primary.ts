/**
 * Finds the real node that plays a trace's first primary, without knowing the protocol. Short rehearsals let the nodes settle for longer and
 * longer, and try one write each. They are runs of their own, so the writes that fail stay out of the histories that are judged.
 */
import { ids } from '../../checker/index.ts'
import type { HeldMessage, Steering } from '../../cluster/engine/steering.ts'
import type { UserWorkload } from '../../cluster/user-workload.ts'
import { sortBy } from '../../core/collections.ts'

/** The way in which a run reaches the trace's initial state. */
export interface Opening {
  /** The time for which the nodes run undisturbed. An election within it has the same winner in all runs with the same seed. */
  readonly settleMs: number
  readonly primary: number
}

/** Makes a run on newly started nodes, with the same seed each time. */
export type Rehearse = (policy: (steering: Steering, run: UserWorkload) => Promise<void>) => Promise<UserWorkload>

/** The call that writes. */
export interface WriteCall {
  readonly name: string
  readonly nodes: readonly number[]
  /** Lists the nodes of a run that are mere clients. */
  listClients(steering: Steering): readonly number[]
}

interface AcceptedWrite extends Opening {
  /** The number of messages that arrived before the write was acknowledged. */
  readonly deliveries: number
}

/** The times to settle that are tried, from none to about a minute. */
const settleTimesMs: readonly number[] = [0, ...ids(10).map((i) => 125 * 2 ** i)]
/** The most messages and timers while the nodes settle or serve a write. It ends endless activity. */
const defaultMaxSteps = 3000

/** Returns `undefined` if no node accepts a write. */
export async function findOpening(rehearse: Rehearse, write: WriteCall): Promise<Opening | undefined> {
  for (const settleMs of settleTimesMs) {
    const accepted: AcceptedWrite[] = []
    let canWaitLonger = false
    for (const node of write.nodes)
      await rehearse(async (steering, run) => {
        const hasSettled = await settle(steering, settleMs)
        const outcome = await tryWrite(steering, run, write, node, settleMs)
        if (outcome !== undefined) accepted.push(outcome)
        canWaitLonger ||= hasSettled
      })
    // A replica may accept a write too, but needs further messages to forward it.
    const [best] = sortBy(accepted, ({ deliveries }) => deliveries)
    if (best !== undefined || !canWaitLonger) return best
  }
  return undefined
}

/**
 * Lets `ms` pass, while every message arrives at once and the timers fire in order. Returns `false` if that takes too many steps.
 * @param isDone is asked after each step, with any message that it has delivered, and ends the wait early
 * @param limits `isHeld` selects the messages that stay in flight
 */
export async function settle(
  steering: Steering,
  ms: number,
  isDone?: (delivered: HeldMessage | undefined) => boolean,
  { isHeld, maxSteps = defaultMaxSteps }: { readonly isHeld?: (message: HeldMessage) => boolean; readonly maxSteps?: number } = {},
): Promise<boolean> {
  const { simulator } = steering
  const endMs = simulator.nowMs + ms
  const dueOf = (node: number): number => steering.peekTimer(node)?.dueMs ?? Number.POSITIVE_INFINITY
  for (let left = maxSteps; left > 0 && !simulator.isOver; left--) {
    const message = steering.pending.find((one) => !isHeld?.(one))
    const node = sortBy(ids(simulator.plan.nodes), dueOf)[0] as number
    if (message !== undefined) await steering.deliver(message)
    else if (ms > 0 && dueOf(node) < endMs) await steering.advance(node, 1)
    else {
      // A node may compare its clock with a deadline that no timer reveals.
      if (endMs > simulator.nowMs) await steering.wait(Math.ceil(endMs - simulator.nowMs))
      return true
    }
    if (isDone?.(message)) return true
  }
  return false
}

/** The write may wait for as long as the nodes have settled, since a primary may ship its log only on a timer. */
async function tryWrite(
  steering: Steering,
  { history }: UserWorkload,
  write: WriteCall,
  node: number,
  settleMs: number,
): Promise<AcceptedWrite | undefined> {
  const isClient = write.listClients(steering).includes(node)
  let [primary, deliveries, hasWaited] = [node, 0, false]
  await steering.call(node, write.name)
  const [record] = history.records.values()
  if (record === undefined) return undefined
  if (record.describeEnd === undefined)
    await settle(steering, settleMs, (message) => {
      if (message === undefined) hasWaited = true
      else deliveries++
      // A client finds the primary by itself, and hears from it last.
      if (isClient && message?.to === node) primary = message.from
      return record.describeEnd !== undefined
    })
  if (record.outcome !== 'ok' || record.isRefused) return undefined
  // A write that has waited may have waited for the election.
  return { settleMs: hasWaited ? Math.max(settleMs, steering.simulator.nowMs + 1) : settleMs, primary, deliveries }
}

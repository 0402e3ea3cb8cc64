/**
 * Finds circular information flow in a Kafka-style history. An operation follows those whose messages it polled, and those that ended
 * before it began. The order of sends adds no edges, because Kafka lets the sends of concurrent transactions interleave.
 */
import { groupsOf } from '../../../core/groups.ts'
import type { WorkloadFindings } from './findings.ts'
import { describeEntry, evidenceOf, type KafkaEntry } from './kafka-steps.ts'
import type { WorkloadOperation } from './objects.ts'

/** A successful poll of a message that only one other operation can have sent. */
export interface KafkaDelivery {
  readonly send: KafkaEntry
  readonly poll: KafkaEntry
}

/** Reports one cycle, if there is any: `G1c` if it consists of deliveries, or `G1c-realtime` if it also needs real-time order. */
export function checkCycles(deliveries: readonly KafkaDelivery[], findings: WorkloadFindings): void {
  const cycle = findCycle(deliveries, false) ?? findCycle(deliveries, true)
  if (cycle === null) return
  const following = (i: number): KafkaDelivery => cycle[(i + 1) % cycle.length] as KafkaDelivery
  const isRealTime = cycle.some(({ poll }, i) => poll.operation !== following(i).send.operation)
  findings.add(isRealTime ? 'G1c-realtime' : 'G1c', isRealTime ? [] : ['read-committed'], () => {
    const links = cycle.map(({ poll }, i) => {
      const { send } = following(i)
      return `${describeEntry(poll)} ${poll.operation === send.operation ? 'in the transaction in which' : 'before'} ${describeEntry(send)}`
    })
    return evidenceOf(`circular information flow: ${links.join('; ')}`, ...cycle.flatMap(({ send, poll }) => [send, poll]))
  })
}

/**
 * Returns deliveries such that each one's poll is, or ends before, the operation that sends the next. Removes operations in topological
 * order (Kahn's algorithm). Each one that remains has a remaining predecessor, so walking backwards from any of them reaches a cycle.
 */
function findCycle(deliveries: readonly KafkaDelivery[], usesRealTime: boolean): KafkaDelivery[] | null {
  const incoming = groupsOf(deliveries, ({ poll }) => poll.operation)
  const outgoing = groupsOf(deliveries, ({ send }) => send.operation)
  const remaining = new Set([...incoming.keys(), ...outgoing.keys()])
  const byCall = [...remaining].sort((a, b) => a.call - b.call)
  const byReturn = byCall.filter(({ completion }) => usesRealTime && completion === 'ok').sort((a, b) => a.return - b.return)
  // An operation waits once for each delivery, and once for all the operations that ended before it began.
  const waits = new Map(byCall.map((operation) => [operation, 1 + (incoming.get(operation)?.length ?? 0)]))
  let firstRemaining = 0
  for (const operation of byCall) {
    while (firstRemaining < byReturn.length && !remaining.has(byReturn[firstRemaining] as WorkloadOperation)) firstRemaining++
    if ((byReturn[firstRemaining]?.return ?? Number.POSITIVE_INFINITY) < operation.call) break
    const released = [operation]
    for (let next = released.pop(); next !== undefined; next = released.pop()) {
      const left = (waits.get(next) as number) - 1
      waits.set(next, left)
      if (left > 0) continue
      remaining.delete(next)
      for (const { poll } of outgoing.get(next) ?? []) released.push(poll.operation)
    }
  }
  let [operation] = remaining
  if (operation === undefined) return null
  const path: KafkaDelivery[] = []
  const visitedAt = new Map<WorkloadOperation, number>()
  while (!visitedAt.has(operation)) {
    visitedAt.set(operation, path.length)
    const delivery: KafkaDelivery | undefined = incoming.get(operation)?.find(({ send }) => remaining.has(send.operation))
    if (delivery !== undefined) path.push(delivery)
    operation = delivery?.send.operation ?? (byReturn[firstRemaining] as WorkloadOperation)
  }
  return path.slice(visitedAt.get(operation)).reverse()
}

/** The planted bugs of the simulator's replicated stores that violate `eventual`. */
import { counter, keyValue, log, set } from 'counterpoint/histories'
import type { TestProtocol } from '../../../cluster/testing/protocols.ts'
import { createCounter, createLog, createMap, createSet } from '../../../cluster/testing/stores.ts'
import type { Untyped } from '../releases.ts'

function toProtocol<Bug extends string>(create: (bug?: Bug) => Untyped, spec: unknown, bugs: readonly NoInfer<Bug>[]): TestProtocol {
  return {
    bugs: Object.fromEntries(bugs.map((bug) => [bug, 'eventual'])),
    create: (bug) => ({ ...create(bug as Bug | undefined), consistency: { spec, levels: ['eventual'] } }),
  }
}

export const stores: Readonly<Record<string, TestProtocol>> = {
  replicatedCounter: toProtocol(createCounter, counter, ['one-total']),
  replicatedLog: toProtocol(createLog, log, ['arrival-order', 'outbox-in-two-writes']),
  replicatedMap: toProtocol(createMap, keyValue, ['ignores-peers', 'forgets-deletions']),
  replicatedSet: toProtocol(createSet, set, ['no-tombstones', 'in-memory']),
}

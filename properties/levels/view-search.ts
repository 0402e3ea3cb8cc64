/**
 * Searches for one client's view of a register history, where saturation alone cannot confirm it. A saturated view can be built by taking
 * the client's operations in the order of their ends, and each overlapping read as soon as its write is in place. That fails if such a read
 * also writes, as a compare-and-set does, because taking it early overwrites a value.
 */
import type { Value } from '../../core/value.ts'
import { SpecMachine } from '../linearizability/machine.ts'
import { defineSpec, type Operation, type Spec } from '../spec.ts'
import { findOrder, type OrderResult, type Task } from './order-search.ts'
import { fromInitial, fromNothing, type RegisterHistory } from './register-history.ts'
import type { PrecedenceEdge, SaturationRules } from './saturation.ts'
import { CompletionQueue, listSessions, precedesInSession } from './session-order.ts'

/** A register whose state is the index of its latest write. An access names the write that it must find, or `fromNothing`. */
const indexRegister: Spec = defineSpec<Value>({
  name: 'index-register',
  initial: fromInitial,
  operations: {
    read: (latest, source: number) => (source === fromNothing || source === latest ? {} : []),
    write: (latest, [source, index]: [number, number]) => (source === fromNothing || source === latest ? { state: index } : []),
  },
  observers: ['read'],
})

/** Returns the clients with an operation that both reads and writes, and that overlaps another of their operations. */
export function findClientsToSearch({ operations, source, writes }: RegisterHistory): ReadonlySet<Operation['process']> {
  const clients = new Set<Operation['process']>()
  const readsAndWrites = (i: number): boolean => writes[i] === 1 && source[i] !== fromNothing
  if (!operations.some((_, i) => readsAndWrites(i))) return clients
  for (const session of listSessions(operations)) {
    const queue = new CompletionQueue(session)
    let ended = 0
    for (const [begun, { operation, index }] of session.entries()) {
      while (queue.takeBefore({ operation })) ended++
      const next = session[begun + 1]?.operation
      const overlaps = ended < begun || (next !== undefined && !precedesInSession(operation, next))
      if (overlaps && readsAndWrites(index)) clients.add(operation.process)
    }
  }
  return clients
}

/** Searches for an order that contains the inferred edges, and in which the reads that `rules` forces return the latest write. */
export function searchView(history: RegisterHistory, rules: SaturationRules, inferred: readonly PrecedenceEdge[]): OrderResult {
  const { operations, key, keys, writes, before, chains, problem } = history
  const forced = inferred.map(({ from, to }): [number, number] => [from, to])
  for (const [i, predecessors] of before.entries()) for (const earlier of predecessors) forced.push([earlier, i])
  const tasks = operations.map((recorded, i): Task => {
    const origin = history.source[i] as number
    if (origin >= 0 && rules.follows(i)) forced.push([origin, i])
    const source = rules.forces(i) ? origin : fromNothing
    const access = writes[i] === 1 ? { f: 'write', input: [source, i] } : { f: 'read', input: source }
    const operation: Operation = { ...recorded, ...access, output: undefined, completion: 'ok' }
    return { operation, recorded, key: key[i] as number, optional: false, source }
  })
  const machine = new SpecMachine(indexRegister)
  return findOrder({ machine, startOf: () => fromInitial, keys, tasks, threads: chains, forced, budget: problem.budget })
}

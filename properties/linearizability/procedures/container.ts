/**
 * The framework shared by the queue, stack and priority queue procedures: it checks their preconditions, handles indeterminate removals, and
 * turns a conflict into a small core with an explanation.
 */

import { Interner } from '../../../core/interner.ts'
import { joinWithAnd } from '../../../core/text/quantities.ts'
import { isList, shortKey, showValue, type Value } from '../../../core/value.ts'
import type { DecisionProcedure, MonitorDecision, Operation } from '../../spec.ts'
import { buildContainerTable, type CallRole, type ContainerTable } from './container-table.ts'
import { minimalSubset, type ProcedureTransition, reduceCore } from './core.ts'
import { withObservers } from './unknown-observers.ts'
import { describeInvocation, describeOutcome, lastToReturn } from './wording.ts'

/** A linearization, or a subset of the operations that is not linearizable by itself. */
export type Solution = { readonly order: readonly Operation[] } | { readonly conflict: readonly Operation[] }

/** The type-specific parts of a container procedure. */
export interface ContainerAlgorithm {
  /** The container's name in messages, such as `queue`. */
  readonly noun: string
  /** The name of the algorithm, with its citation. */
  readonly name: string
  readonly roles: Readonly<Record<string, CallRole>>
  readonly step: ProcedureTransition
  /** Returns the reason why the procedure does not apply to these values, or `null` if it does. */
  readonly refuses?: (values: readonly Value[]) => string | null
  readonly solve: (table: ContainerTable) => Solution
  /** Explains a core in which no operation found the container empty. */
  readonly explain: (lifetimes: readonly ValueLifetime[]) => ContainerFailure
}

/** The operations of a core on one value. */
export interface ValueLifetime {
  readonly value: Value
  readonly insert: Operation
  readonly remove: Operation | null
  readonly observers: readonly Operation[]
}

export interface ContainerFailure {
  readonly failing?: Operation
  readonly sentence: string
}

export function containerProcedure(container: ContainerAlgorithm): DecisionProcedure {
  return { name: container.name, judge: (operations, initial) => checkContainer(container, operations, initial) }
}

/**
 * Describes when each value was certainly present, such as `4 from the return of enqueue 4 by process 1 until dequeue by process 2 began`.
 */
export function describePresences(lifetimes: readonly ValueLifetime[]): string {
  return joinWithAnd(lifetimes.filter((lifetime) => presentFrom(lifetime).return < presentUntil(lifetime)).map(describePresence))
}

function describePresence(lifetime: ValueLifetime): string {
  const { value, remove } = lifetime
  const from = `${showValue(value)} from the return of ${describeInvocation(presentFrom(lifetime))}`
  return remove === null ? `${from} onward` : `${from} until ${describeInvocation(remove)} began`
}

/** Returns the first operation whose return proves that the value is present. */
function presentFrom({ insert, observers }: ValueLifetime): Operation {
  return observers.reduce((first, next) => (next.return < first.return ? next : first), insert)
}

function presentUntil({ remove }: ValueLifetime): number {
  return remove?.call ?? Number.POSITIVE_INFINITY
}

function checkContainer(container: ContainerAlgorithm, operations: readonly Operation[], initial: Value): MonitorDecision {
  if (!isList(initial) || initial.length > 0)
    return { verdict: 'inapplicable', reason: `the ${container.noun} must start empty, but starts with ${showValue(initial)}` }
  const table = buildContainerTable(operations, container.roles)
  if ('verdict' in table) return table
  const refused = container.refuses?.(table.values) ?? null
  if (refused !== null) return { verdict: 'inapplicable', reason: refused }
  const solution = container.solve(table)
  if ('order' in solution)
    return {
      verdict: 'holds',
      order: withObservers(
        solution.order,
        operations.filter((o) => isUnknownObserver(container, o)),
      ),
    }
  if (table.pendingRemovals === 0 || table.remove.every((removal) => removal !== null)) return buildViolation(container, solution.conflict)
  return checkRemovedValues(container, table)
}

function isUnknownObserver({ roles }: ContainerAlgorithm, operation: Operation): boolean {
  return operation.completion === 'ok' && operation.output === undefined && roles[operation.f] === 'observe'
}

/**
 * Handles a conflict that indeterminate removals might resolve. They cannot have taken a value that a completed removal returned, so a
 * conflict among those values alone is a real violation. Without one, the procedure does not apply.
 */
function checkRemovedValues(container: ContainerAlgorithm, table: ContainerTable): MonitorDecision {
  const removed = [...table.empties.operations]
  for (const [value, removal] of table.remove.entries()) if (removal !== null) removed.push(table.insert[value] as Operation, removal)
  for (const [i, observer] of table.observers.operations.entries())
    if (table.remove[table.observed[i] as number] !== null) removed.push(observer)
  const conflict = conflictOf(container, removed)
  if (conflict !== null) return buildViolation(container, conflict)
  return { verdict: 'inapplicable', reason: 'it is unknown which values the pending removals took, if any' }
}

function conflictOf(container: ContainerAlgorithm, operations: readonly Operation[]): readonly Operation[] | null {
  const table = buildContainerTable(operations, container.roles)
  if ('verdict' in table) return operations
  const solution = container.solve(table)
  return 'conflict' in solution ? solution.conflict : null
}

function buildViolation(container: ContainerAlgorithm, conflict: readonly Operation[]): MonitorDecision {
  const isViolated = (operations: readonly Operation[]): boolean => conflictOf(container, operations) !== null
  const values = minimalSubset(groupByValue(container, conflict), (groups) => isViolated(groups.flat())).flat()
  const fixed = values.filter((operation) => container.roles[operation.f] !== 'observe')
  const observers = values.filter((operation) => container.roles[operation.f] === 'observe')
  const core = reduceCore([...fixed, ...minimalSubset(observers, (subset) => isViolated([...fixed, ...subset]))], container.step)
  const empty = core.find((operation) => operation.output === null && container.roles[operation.f] !== 'insert')
  const lifetimes = lifetimesIn(container, core)
  if (empty !== undefined) {
    const sentence = `the ${describeOutcome(empty)}, but the ${container.noun} was never empty during that call: it held ${describePresences(lifetimes)}`
    return { verdict: 'violated', core, failing: empty, sentence }
  }
  const { sentence, failing = lastToReturn(core) } = container.explain(lifetimes)
  return { verdict: 'violated', core, failing, sentence }
}

/** Groups operations by value. Each operation that found the container empty forms its own group. */
function groupByValue(container: ContainerAlgorithm, operations: readonly Operation[]): Operation[][] {
  const names = new Interner(shortKey)
  const groups: Operation[][] = []
  const empties: Operation[][] = []
  for (const operation of operations) {
    const value = container.roles[operation.f] === 'insert' ? operation.input : (operation.output ?? null)
    if (value === null && container.roles[operation.f] !== 'insert') {
      empties.push([operation])
      continue
    }
    const number = names.id(value)
    const group = groups[number] ?? []
    group.push(operation)
    groups[number] = group
  }
  return [...groups, ...empties]
}

function lifetimesIn(container: ContainerAlgorithm, core: readonly Operation[]): ValueLifetime[] {
  const lifetimes: ValueLifetime[] = []
  for (const group of groupByValue(container, core)) {
    const insert = group.find((operation) => container.roles[operation.f] === 'insert')
    if (insert === undefined) continue
    const remove = group.find((operation) => container.roles[operation.f] === 'remove') ?? null
    lifetimes.push({
      value: insert.input,
      insert,
      remove,
      observers: group.filter((operation) => container.roles[operation.f] === 'observe'),
    })
  }
  return lifetimes
}

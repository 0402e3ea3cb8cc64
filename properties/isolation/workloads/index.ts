/** The workloads that are checked by an application invariant, as opposed to dependency analysis. */
import { type AcceptOptions, acceptRule } from '../../../core/check-options.ts'
import type { OptionRules } from '../../../core/options.ts'
import type { Value } from '../../../core/value.ts'
import type { HistoryEvent } from '../../history.ts'
import { type BankOptions, bankOptionNames, verifyBank } from './bank.ts'
import { verifyBroadcast } from './broadcast.ts'
import { type CounterOptions, counterOptionNames, verifyCounter } from './counter.ts'
import { verifyKafka } from './kafka.ts'
import { verifyLongFork } from './long-fork.ts'
import { type SetOptions, setOptionNames, verifySet } from './set.ts'
import type { WorkloadDecision } from './workload.ts'

export type { WorkloadDecision, WorkloadFinding } from './workload.ts'
export type { BankOptions, CounterOptions, SetOptions }
export { verifyBank, verifyBroadcast, verifyCounter, verifyKafka, verifyLongFork, verifySet }

/** The options of each workload. */
export interface WorkloadOptions {
  /** Transfers between accounts, whose total must stay constant. */
  readonly bank: BankOptions
  /** Additions to a counter, whose reads must be explained by them. */
  readonly counter: CounterOptions
  /** Additions to a set, which must not be lost. */
  readonly set: SetOptions
  /** Writes to separate keys, which all reads must see in one order. */
  readonly 'long-fork': AcceptOptions
  /** Sends to and polls of logs with offsets. */
  readonly kafka: AcceptOptions
  /** Messages that must reach every node. */
  readonly broadcast: SetOptions
}

/** The name of a Jepsen workload whose invariant can be checked. */
export type WorkloadName = keyof WorkloadOptions

export const workloadOptionNames: { readonly [Name in WorkloadName]: OptionRules<WorkloadOptions[Name]> } = {
  bank: bankOptionNames,
  counter: counterOptionNames,
  set: setOptionNames,
  'long-fork': { accept: acceptRule },
  kafka: { accept: acceptRule },
  broadcast: setOptionNames,
}

/** The workload checkers, by name. */
export const workloads: {
  readonly [Name in WorkloadName]: (history: Iterable<HistoryEvent<Value>>, options?: WorkloadOptions[Name]) => WorkloadDecision
} = {
  bank: verifyBank,
  counter: verifyCounter,
  set: verifySet,
  'long-fork': verifyLongFork,
  kafka: verifyKafka,
  broadcast: verifyBroadcast,
}

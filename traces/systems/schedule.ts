/** Schedules of client operations and faults, and the anomalies that they provoke. */
import type { Random } from '../../core/random.ts'
import type { HistoryEvent, Value } from '../../properties/index.ts'
import type { OperationResult } from '../../servers/operation-result.ts'

/** A client's operation or a fault in a schedule. */
export interface SystemStep {
  /** The name of the adapter's function, or of a step that the kind of system interprets itself. */
  readonly operation: string
  /** The client that takes the step; absent for a fault. */
  readonly client?: string
  /** The client whose wait for a lock ends in a `timeOut` step. */
  readonly waiter?: string
  /** Whether the transaction goes on if the store refuses this statement. Otherwise the client rolls back, and omits its other steps. */
  readonly ignoresRefusal?: boolean
  readonly node?: number
  /** Whether the node that served a recorded read was the current primary. */
  readonly isAtPrimary?: boolean
  readonly key?: string
  readonly value?: number
  /** The groups of nodes that stay connected in a `cut` step. Every other link is cut. */
  readonly groups?: readonly (readonly number[])[]
  /** Whether the next step starts without waiting for this one. */
  readonly overlapsNext?: boolean
  /** The rounds of timers that a step with `overlapsNext` gets before the next step starts. If absent, both start at the same moment. */
  readonly headStart?: number
  /** The number of following steps that may fall within this call. It is 1 by default if the call overlaps the next step. */
  readonly span?: number
  /** The number of its commands and sleeps after which the call pauses for its `span`. If absent, it does not pause. */
  readonly pauseAt?: number
  /** The 1-based number of the trace's step. */
  readonly of?: number
  /** The result of a read in the model, if it is known. */
  readonly predicted?: number | null
}

/** The steps to run on one new instance of a system. */
export interface SystemSchedule {
  readonly steps: readonly SystemStep[]
  /** The keys that exist at the start, if the system is a store. */
  readonly existingKeys?: readonly string[]
  /** The number of nodes, if the system is a replica set. */
  readonly nodes?: number
  /** Whether the schedule was generated at random. If so, a run leaves out the steps whose outcome could not be judged. */
  readonly isRandom?: boolean
  /**
   * The interleaving of the steps that overlap, as a replay string of the race search. Without it, they start in one tick and advance in
   * lockstep.
   */
  readonly interleaving?: string
}

/** A source of random schedules for one system. */
export interface ScheduleGenerator {
  /** The default number of schedules. */
  readonly count: number
  draw(drawBelow: Random): SystemSchedule
  /** Turns any subsequence of drawn steps into steps that a correct system must withstand. */
  repair(steps: readonly SystemStep[]): readonly SystemStep[]
}

/** A call of one of the adapter's functions. `began` and `ended` are positions in the order of all calls and returns. */
export interface SystemCall {
  readonly step: SystemStep
  readonly text: string
  readonly began: number
  /** The position of the return; infinite while the call is pending. */
  ended: number
  outcome: OperationResult
  /** The number of points at which the call could have paused. */
  points?: number
}

/** An anomaly of the catalogue or of a trace, with the schedules that may provoke it. */
export interface KnownAnomaly {
  readonly name: string
  /** The weakest guarantee that forbids the anomaly. */
  readonly violates: string
  /** The schedules that may provoke the anomaly, the most likely first. */
  readonly schedules: readonly SystemSchedule[]
  /** A part of the trace that the schedules cannot express. They may then reproduce the anomaly, but cannot show that it is prevented. */
  readonly omits?: string | undefined
}

/** The results that the clients saw in one run. */
export interface Observation {
  readonly history: readonly HistoryEvent<Value>[]
  /** The reason why the schedule does not apply to this system, if the run has shown that. */
  readonly skipReason?: string | undefined
  /** Describes a violation of the guarantee, or returns null. Sound for a run that was cut short. */
  findViolation(guarantee: string): string | null
}

/** A test of the adapter itself, by default a schedule in which a working system refuses nothing. Without it, a broken adapter would prevent every anomaly. */
export interface Control {
  /** The hook that the control tests, or null for the required operations. */
  readonly hook: string | null
  readonly schedule: SystemSchedule
  /** Whether calls may block or be refused, so that only `diagnose` judges the run. */
  readonly allowsRefusals?: boolean
  /** Describes a mistake in the adapter that the calls show, or returns null. */
  readonly diagnose?: (calls: readonly SystemCall[]) => string | null
}

/** The most points of one call at which it is paused. A call with more probably polls. */
const maxPausePoints = 8

/** Lists the variants of a schedule in which one call pauses between two of its commands, given the calls of a run without pauses. */
export function listInterruptions(schedule: SystemSchedule, calls: readonly SystemCall[]): SystemSchedule[] {
  const unmatched = [...calls]
  return schedule.steps.flatMap((step, index) => {
    const { client, operation, span, overlapsNext } = step
    // A replica set records copies of its steps.
    const position = unmatched.findIndex(
      (call) =>
        call.step === step || (!schedule.steps.includes(call.step) && call.step.client === client && call.step.operation === operation),
    )
    const points = position < 0 ? 0 : (unmatched.splice(position, 1)[0]?.points ?? 0)
    if (span === undefined && !overlapsNext) return []
    // A pause before the first command only swaps two overlapping steps, but it lets a fault follow a check in the client's memory.
    return [...Array(Math.min(points, maxPausePoints)).keys()]
      .slice(span === undefined ? 1 : 0)
      .map((pauseAt) => ({ ...schedule, steps: schedule.steps.with(index, { ...step, overlapsNext: false, pauseAt }) }))
  })
}

/** Returns whether a schedule has overlapping calls, and no call that overlaps a fault, whose order with it is fixed. */
export function hasInterleavings({ steps }: SystemSchedule): boolean {
  const overlapped = steps.filter((_, index) => steps[index - 1]?.overlapsNext)
  return overlapped.length > 0 && overlapped.every(({ client }) => client !== undefined)
}

/** Returns whether a schedule pauses or interleaves calls at numbered commands, so that its meaning depends on the system's code. */
export function countsCommands({ steps, interleaving }: SystemSchedule): boolean {
  return interleaving !== undefined || steps.some(({ pauseAt }) => pauseAt !== undefined)
}

/** The operations that make no call if the network is already in the state that they ask for. */
const networkOperations = ['cut', 'settle']

/** Lists the steps of a trace that a run has not taken, for example because the system had refused their client. */
export function listOmittedSteps({ steps }: SystemSchedule, calls: readonly SystemCall[]): readonly SystemStep[] {
  const isTaken = ({ of, client, operation }: SystemStep): boolean =>
    calls.some(({ step }) => step.of === of && step.client === client && step.operation === operation)
  return steps.filter((step) => step.of !== undefined && !networkOperations.includes(step.operation) && !isTaken(step))
}

/** Returns the values that a client has read. */
export function listValuesRead(calls: readonly SystemCall[], client: string): readonly unknown[] {
  const reads = calls.filter(({ step }) => step.client === client && step.operation === 'read')
  return reads.flatMap(({ outcome }) => (outcome.kind === 'ok' ? [outcome.value ?? []].flat() : []))
}

export const notEmptyReason = '"start" returned an instance that is not empty; create a new one, or clear it, on every call'

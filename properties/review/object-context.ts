import type { Reading } from '../../core/history-options.ts'
import type { VerifyOperationsOptions } from '../check-level.ts'
import type { ConsistencyResult } from '../decision.ts'
import type { History } from '../history.ts'
import type { LevelName } from '../levels/names.ts'
import type { Operation, Spec } from '../spec.ts'
import type { HistorySurvey } from './history-survey.ts'

/** The input of the rules for a history of objects, whether it is in memory or streamed. */
export interface ObjectContext {
  readonly survey: HistorySurvey
  /** The specification that was checked, as `HistorySurvey.resolveStart` has chosen it. */
  readonly spec: Spec
  readonly options: VerifyOperationsOptions
  /** The parts of the reading that the user has stated, without the defaults of a format. */
  readonly statedReading: Reading
  /** Whether the initial value is certain, as opposed to a default for somebody else's history. */
  readonly isStartKnown: boolean
  /** The operations that were checked. A stream has only those of the violating object up to the violation, or none. */
  readonly operations: readonly Operation[]
  /** Returns all completed operations, and possibly the others. A stream reads its file again. */
  readonly listOperations: () => Iterable<Operation>
  /** Returns the events from which `operations` were built. */
  readonly listEvents: () => History
  /** Checks the whole history against another specification, by default at the same level. A stream has only `linearizable`. */
  readonly recheck: (spec: Spec, level?: LevelName) => ConsistencyResult
}

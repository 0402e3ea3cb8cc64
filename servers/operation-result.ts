/** The outcomes of requests to a real system. */
import type { Json } from '../core/json.ts'

/** The outcome of one operation. */
export type OperationResult =
  | { readonly kind: 'ok'; readonly value: Json }
  | OperationError
  /** The system reports that the operation is waiting for `on`. */
  | { readonly kind: 'blocked'; readonly on: string }
  /** The operation timed out for an unknown reason. */
  | { readonly kind: 'unknown' }

/** A successful outcome with no value. */
export const done: OperationResult = { kind: 'ok', value: null }

export interface OperationError {
  readonly kind: 'error'
  readonly code: string
  readonly message: string
  /** The place at which the user's code threw the error, as `file:line:column`. */
  readonly location?: string
  /** True if the system guarantees that the operation had no effect. */
  readonly definite: boolean
  /** Whether the error is a server problem unrelated to the trace, such as exhausted memory or missing privileges. */
  readonly isUnrelated?: true
}

export interface StepResult {
  readonly outcome: OperationResult
  /** Previously blocked operations that finished as a result of this step. */
  readonly completed: readonly CompletedOperation[]
}

export interface CompletedOperation {
  readonly actor: string
  readonly outcome: OperationResult
}

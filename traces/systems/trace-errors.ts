/** The errors for traces that client operations cannot replay. */
import { badOption, type UserError } from '../../core/errors.ts'
import type { TraceDocument } from '../document/format.ts'

const remedy = 'see docs/reference/systems.md#traces for the traces that a system can replay'

/** Creates the error for a trace whose property clients cannot observe. */
export function unobservableError({ model, property }: TraceDocument): UserError {
  return badOption(`this system's clients cannot observe a violation of ${property} of ${model}; ${remedy}`)
}

/**
 * Creates the error for a step that no operation of a system corresponds to.
 * @param index the 0-based index of the step
 */
export function unsupportedActionError({ model, steps }: TraceDocument, index: number): UserError {
  return badOption(`step ${index + 1}: action ${steps[index]?.action} of ${model} corresponds to no operation of this system; ${remedy}`)
}

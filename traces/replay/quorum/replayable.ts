/** Restricts replay of `dynamo` traces to those that independent, single-key, last-writer-wins servers can execute. */
import { UserError } from '../../../checker/index.ts'
import type { TraceDocument } from '../../document/format.ts'
import { checkableProperties } from './check-quorum.ts'

/** @throws UserError `bad-option` if the trace's property, bugs or constants are unsupported */
export function requireReplayable({ property, kind, constants, bugs }: TraceDocument): void {
  if (kind !== 'path' && !checkableProperties.includes(property))
    throw unsupportedError(`only traces that violate ${checkableProperties.join(', ')} can be replayed; this one violates ${property}`)
  if (bugs.length > 0)
    throw unsupportedError(
      `only traces without bugs can be replayed; ${bugs.join(', ')} changes the nodes, but this target uses Redis servers as nodes`,
    )
  const supported = { versions: 'lww', keys: 1, tokens: 1, deletes: false } as const
  for (const [name, value] of Object.entries(supported))
    if (constants[name] !== value)
      throw unsupportedError(`only traces with ${name}=${value} can be replayed; this one has ${name}=${constants[name]}`)
}

export function unsupportedStepError(action: string): UserError {
  return unsupportedError(`action ${action} cannot be replayed on these servers`)
}

function unsupportedError(why: string): UserError {
  return new UserError('bad-option', `dynamo: ${why}`)
}

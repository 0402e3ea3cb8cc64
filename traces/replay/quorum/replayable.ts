/** Restricts replay of `dynamo` traces to those that independent, single-key, last-writer-wins servers can execute. */
import { UserError } from '../../../checker/index.ts'
import type { TraceDocument } from '../../document/format.ts'
import { judgedProperties } from './judge-quorum.ts'

/** @throws UserError `bad-option` if the trace's property, bugs or constants are unsupported */
export function requireReplayable({ property, kind, constants, bugs }: TraceDocument): void {
  if (kind !== 'path' && !judgedProperties.includes(property))
    throw refused(`only traces that violate ${judgedProperties.join(', ')} can be replayed; this one violates ${property}`)
  if (bugs.length > 0)
    throw refused(`only traces without bugs can be replayed; ${bugs.join(', ')} is a bug of the nodes, which are Redis servers here`)
  const usual = { versions: 'lww', keys: 1, tokens: 1, deletes: false } as const
  for (const [name, value] of Object.entries(usual))
    if (constants[name] !== value)
      throw refused(`only traces with ${name}=${value} can be replayed; this one has ${name}=${constants[name]}`)
}

export function refusedStep(action: string): UserError {
  return refused(`a step cannot be taken on these servers: ${action}`)
}

function refused(why: string): UserError {
  return new UserError('bad-option', `dynamo: ${why}`)
}

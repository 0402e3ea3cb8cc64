/** Converts the calls of a scenario to those of a specification, which have at most a key and an input. */
import { badOption } from '../../core/errors.ts'
import { mayReadArgument, skipsArgument } from '../../core/parameters.ts'
import { equal, type Value } from '../../core/value.ts'
import { plainCopy } from '../../histories/recording/plain-copy.ts'
import type { Apply, Spec } from '../../properties/spec.ts'
import type { ClientCall } from '../concurrent/program.ts'
import { listArguments, type ScenarioCall } from './scenario.ts'
import type { CallRecord } from './scenario-run.ts'

/**
 * The last argument is the input if the specification's function uses one, and an argument before that is the key.
 * @throws UserError `bad-option` if the call has further arguments, or a wrapper hides which one is the input
 */
export function toSpecCall(spec: Spec, call: ScenarioCall): ClientCall {
  const { name: f, domains } = call.operation
  const args = listArguments(call)
    .filter((_, index) => domains[index]?.supplies !== 'abortSignal')
    .map((value) => plainCopy(value, `an argument of ${f}`))
  const apply = spec.operations[f] as Apply
  if (args.length > 0 && apply.length < 2 && mayReadArgument(apply, 1))
    throw badOption(`checkRaces: ${f} of the specification ${spec.name} does not show whether it takes an input; name its parameters`)
  const input = apply.length > 1 && !skipsArgument(apply, 1) ? (args.pop() ?? null) : null
  if (args.length > 1)
    throw badOption(
      `checkRaces: operations.${f} has too many arguments for the specification ${spec.name}; give it a key and one input at most`,
    )
  return { f, input, ...(args.length > 0 && { key: args[0] as Value }) }
}

/** Returns whether the specification lets a client make a call after its earlier ones. */
export function meetsPrecondition(spec: Spec, call: ScenarioCall, earlier: readonly CallRecord[]): boolean {
  if (spec.precondition === undefined) return true
  const next = toSpecCall(spec, call)
  // A blocked client makes no further call.
  if (earlier.some(({ outcome }) => outcome === undefined)) return false
  const succeeded = earlier.flatMap(({ call: other, outcome }) =>
    outcome?.isError === false ? [{ ...toSpecCall(spec, other), output: outcome.result as Value }] : [],
  )
  return spec.precondition(
    next,
    succeeded.filter(({ key = null }) => equal(key, next.key ?? null)),
  )
}

/** Has the failures of an operation checked if a custom specification defines refusals of it, and the user has not said what they mean. */
import type { FailReading, Reading } from '../../core/history-options.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import type { Spec } from '../spec.ts'

/**
 * Returns the operations that the specification can refuse. It does not declare them, and checking a failure that it never produces would
 * always be a violation. The history may never reach a state with a refusal, such as a full queue, so the source of the operation counts too.
 * @param usesField as `watchFieldUsage` returns it
 */
export function findRefusable(operations: readonly string[], spec: Spec, usesField: (name: string, f: string) => boolean): string[] {
  return operations.filter((f) => /\bcompletes\s*:\s*['"`]fail\b/.test(String(spec.operations[f])) || usesField('completes', f))
}

/** Returns the reading in which the failures of these operations are checked. */
export function withObservedFailures(reading: Reading, operations: readonly string[]): Reading {
  const others = typeof reading.fail === 'object' ? reading.fail : {}
  return { ...reading, fail: { ...others, ...Object.fromEntries(operations.map((f) => [f, 'observed' as const])) } }
}

/** Returns the remark on a violation that exists only if the failures of these operations are refusals. */
export function explainCheckedRefusals(operations: readonly string[], { name }: Spec): string[] {
  return operations.map(
    (f) =>
      `The violation depends on reading the failures of ${f} as refusals, which ${name} defines. If they never reached the object, let ` +
      `the option errors return 'unsent', or for a recorded history add ${formatFailOption(f, 'did-not-happen')}.`,
  )
}

export function formatFailOption(f: string, meaning: FailReading): string {
  return `--fail ${shellQuote(`${f}=${meaning}`)} (in code, reading: { fail: { ${f}: '${meaning}' } })`
}

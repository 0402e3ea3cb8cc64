/** Stops a run in the debugger just before one of its steps. */
import { compileFunction } from 'node:vm'
import { badOption } from '../core/errors.ts'
import type { OptionRule } from '../core/options.ts'
import { plural } from '../core/text/quantities.ts'

/** The step before which a run stops. */
export interface Breakpoint {
  /** The step's number in reports, from 1. */
  readonly number: number
  /** The variables that the debugger shows, by name. */
  readonly locals: Readonly<Record<string, unknown>>
}

/** The rule for the number of a step in a cluster's report, which may have a fraction. */
export const stepNumberRule: OptionRule = {
  expected: 'the number of a step, such as 7 or 7.12',
  fits: (value) => Number.isFinite(value) && Number(value) >= 1,
}

/** Calls the code of a step, and returns its result. It may first stop in the debugger. */
export type StepEntry = <T>(proceed: () => T) => T

export const enterDirectly: StepEntry = (proceed) => proceed()

/**
 * Returns an entry that executes a `debugger` statement. The statement gets a script of its own, because debuggers ignore those in
 * node_modules, and a bundler would rename the variables.
 * @param moreLocals further variables, such as the system under test
 */
export function createPause({ number, locals }: Breakpoint, moreLocals: Breakpoint['locals'] = {}): StepEntry {
  const variables = { ...locals, ...moreLocals }
  const source = [
    `// Counterpoint has stopped before step ${number}. Inspect ${Object.keys(variables).join(', ')}.`,
    'debugger',
    'return proceed() // Step into this call to reach your code.',
  ].join('\n')
  const pause = compileFunction(source, [...Object.keys(variables), 'proceed'], { filename: 'counterpoint-breakpoint.js' })
  return (proceed) => pause(...Object.values(variables), proceed)
}

/** @throws UserError `bad-option` if the process has no inspector, since nothing would stop */
export async function requireInspector(context: string): Promise<void> {
  const { url } = await import('node:inspector')
  if (url() !== undefined) return
  const remedy = "start the test from your editor's debugger or with --inspect-brk, or remove breakAt"
  throw badOption(`${context}: breakAt needs a debugger, but none is attached; ${remedy}`)
}

/**
 * @param subject the run, as a noun phrase
 * @throws UserError `bad-option` if a run of `count` steps has no step `number`
 */
export function requireStep(number: number, count: number, subject: string): void {
  if (Number.isInteger(number) && number <= count) return
  const remedy = count === 0 ? 'remove the breakpoint' : `choose a step from 1 to ${count}`
  throw badOption(`cannot stop before step ${number}, because ${subject} has ${plural(count, 'step')}; ${remedy}`)
}

/** The wording of the audit's findings. */

import { inspect } from 'node:util'
import { createGap, type Gap } from '../../core/gaps.ts'
import { locateDefinitions } from '../language/calls/definition-sites.ts'
import { modelLocation } from '../language/calls/source-location.ts'
import { isHiddenCell } from '../language/plain/decoded-cells.ts'
import type { Program } from '../language/program.ts'
import type { Mismatch } from './compare.ts'
import { listPrefixes, listSteps, type Path } from './paths.ts'

/** An action or a property of the model. */
export interface Definition {
  readonly section: 'actions' | 'properties'
  readonly name: string
}

/** An observed difference between a replay and the check. */
export interface AuditFinding {
  /** The steps up to the difference. */
  readonly path: Path
  /** A clause that states the result of the replay and the result of the check. */
  readonly text: string
  readonly definition: Definition | null
  /** The error that the model threw in the replay, or `null`. */
  readonly error: unknown
}

const remedies = {
  slots:
    'Slots store sorted copies, without insertion order or identity. Use plain fields, keep everything that changes in the state, or declare ' +
    '`valueSemantics: true` if this is intended.',
  fields: 'Keep everything that changes in the state, and let each codec encode all of its value.',
}

/** The maximum number of steps that are shown. A longer path is shown by its last steps. */
const shownStepsMax = 30

export function describeMismatch({ subject, replayed, checked }: Mismatch): string {
  return `${subject} is ${formatValue(replayed)} in plain JavaScript, but ${formatValue(checked)} in the check`
}

export function describeError(subject: string, error: unknown): string {
  return `${subject} throws "${String(error)}" in plain JavaScript, but not in the check`
}

export function formatCall(name: string, args: readonly unknown[]): string {
  return args.length === 0 ? name : `${name}(${args.map(formatValue).join(', ')})`
}

export function toGap(program: Program, { path, text, definition, error }: AuditFinding): Gap {
  const { slots } = program.shape
  const location =
    modelLocation(error) || (definition === null ? '' : (locateDefinitions(program, definition.section).get(definition.name) ?? ''))
  const steps = listSteps(path).map(({ action, args }) => formatCall(program.actions[action]?.name as string, args))
  if (steps.length > shownStepsMax + 1) steps.splice(0, steps.length - shownStepsMax, `${steps.length - shownStepsMax} steps`)
  const { values } = (listPrefixes(path)[0] as Path).state
  const chosen = slots.filter(({ slot }) => slot.kind === 'cell' && slot.alternatives.length > 1)
  const start =
    chosen.length === 0 ? '' : ` (starting with ${chosen.map(({ name }) => `${name} = ${formatValue(values[name])}`).join(', ')})`
  const when = steps.length === 0 ? 'In the initial state' : `After ${steps.join(' → ')}`
  const remedy = slots.every(isHiddenCell) ? remedies.fields : remedies.slots
  return createGap('differs-from-javascript', { cause: `${location && `${location}: `}${when}${start}, ${text}.`, remedy })
}

function formatValue(value: unknown): string {
  return inspect(value, { depth: 5, breakLength: Number.POSITIVE_INFINITY, compact: true })
}

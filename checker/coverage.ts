/** Which claims a check result supports, and the gaps in those that it only seems to support. */
import type { Caveats } from '../core/caveats.ts'
import { createGap } from '../core/gaps.ts'
import { deadlockProperty } from './language/program.ts'
import type { CheckResult } from './search/result.ts'

/**
 * The always-true property of a TLA+ specification whose configuration names no properties. It stands for the ASSUMEs, which are
 * evaluated when the specification is loaded. Its sentence records whether there are any.
 */
export const assumptionsProperty = {
  name: 'assumptions',
  sentence: 'every ASSUME is true',
  emptySentence: 'trivially true, since the specification has no ASSUME',
} as const

export const nothingChecked = 'nothing was checked'

type Checked = Pick<CheckResult, 'properties' | 'unchecked'>

/** Whether a property stands for the ASSUMEs of a specification that has none, and so checks nothing. */
export function isPlaceholder(name: string, { sentence }: { readonly sentence: string }): boolean {
  return name === assumptionsProperty.name && sentence === assumptionsProperty.emptySentence
}

function listCheckedProperties({ properties }: Checked): string[] {
  return Object.entries(properties).flatMap(([name, property]) => (isPlaceholder(name, property) ? [] : [name]))
}

/** Describes what a verdict of `holds` means if the model has no properties of its own. Returns `null` if it has some. */
export function describeBuiltInChecks(result: Checked): string | null {
  const claims = listCheckedProperties(result).map((name) => {
    if (name === deadlockProperty) return 'there is no deadlock'
    return result.properties[name]?.sentence === assumptionsProperty.sentence ? assumptionsProperty.sentence : null
  })
  return claims.includes(null) ? null : claims.join(', and ') || nothingChecked
}

/**
 * Returns the caveats about the properties of a check.
 * @param isTla whether the model is a TLA+ specification
 */
export function reviewProperties(result: Checked & Pick<CheckResult, 'unasked'>, isTla: boolean): Caveats {
  const checked = listCheckedProperties(result)
  // `unchecked` has only names, so a deselected `assumptions` is taken to be the placeholder.
  const deselected = result.unchecked.filter((name) => !(isTla && name === assumptionsProperty.name))
  if ([...checked, ...deselected].some((name) => name !== deadlockProperty)) {
    const describe = (name: string): string => `${name} holds vacuously: no state satisfies its first condition.`
    return { gaps: result.unasked.map((subject) => createGap('vacuous-property', { subject, cause: describe(subject) })) }
  }
  const lack = isTla ? 'The configuration names no properties' : 'The model has no properties'
  const remedy = isTla ? 'Add an INVARIANT or a PROPERTY to it.' : 'Add some to `properties`.'
  return checked.length === 0
    ? { gaps: [createGap('no-properties', { cause: `${lack}, so ${nothingChecked}.`, remedy })] }
    : { untested: [`${lack}, so ${nothingChecked} except for deadlock. ${remedy}`] }
}

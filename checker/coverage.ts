/** Which claims a check result supports, and warnings about those that it seems to support but does not. */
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
 * Returns warnings about ways in which a check has tested less than it seems to.
 * @param isTla whether the model is a TLA+ specification
 */
export function findCoverageWarnings(result: Checked & Pick<CheckResult, 'unasked' | 'misspelt'>, isTla: boolean): string[] {
  return [
    ...warnOfMissingProperties(result, isTla),
    ...result.unasked.map((name) => `Property ${name} holds vacuously: no state satisfies its first condition.`),
    ...result.misspelt.map((field) => `A field may be misspelt: ${field}`),
  ]
}

function warnOfMissingProperties(result: Checked, isTla: boolean): string[] {
  const checked = listCheckedProperties(result)
  // `unchecked` has only names, so a deselected `assumptions` is taken to be the placeholder.
  const deselected = result.unchecked.filter((name) => !(isTla && name === assumptionsProperty.name))
  if ([...checked, ...deselected].some((name) => name !== deadlockProperty)) return []
  const outcome = checked.length === 0 ? nothingChecked : `${nothingChecked} except for deadlock`
  return [
    isTla
      ? `The configuration names no properties, so ${outcome}. Add an INVARIANT or a PROPERTY to it.`
      : `The model has no properties, so ${outcome}. Add some to \`properties\`.`,
  ]
}

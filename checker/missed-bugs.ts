/** Finds the known bugs that are switched on in a check that passes. The pass of their fix would then show nothing. */
import { createGap, type Gap } from '../core/gaps.ts'
import { formatConstants } from './language/constants.ts'
import type { Program } from './language/program.ts'
import type { CheckResult } from './search/result.ts'

/** Returns a gap for each enabled bug of a pass, unless the check has left out the property that the bug violates. */
export function listMissedBugs({ model, bugs, constants: used }: Program, { verdict, unchecked }: CheckResult): Gap[] {
  return bugs.flatMap((name) => {
    const { violates, constants: declared = {} } = model.bugs[name] ?? {}
    if (violates !== undefined && unchecked.includes(violates)) return []
    const constants = Object.fromEntries(Object.entries(declared).filter(([key, value]) => key in used && used[key] !== value))
    const causes = [
      ...(verdict === 'holds' ? [] : ['the sample may be too small']),
      'the constants may rule it out',
      violates === undefined && unchecked.length > 0 ? 'it may violate an unchecked property' : 'the properties may be too weak',
    ]
    const cause = `The known bug ${name} is switched on, but was not found.`
    if (Object.keys(constants).length > 0) {
      const remedy = `Check it with ${formatConstants(constants)}, as it declares.`
      return createGap('known-bug-missed', { subject: name, cause, remedy, options: { constants } })
    }
    const guesses = `The model may lack a step that it needs, ${causes.slice(0, -1).join(', ')}, or ${causes.at(-1)}.`
    return createGap('known-bug-missed', { subject: name, cause: `${cause} ${guesses}` })
  })
}

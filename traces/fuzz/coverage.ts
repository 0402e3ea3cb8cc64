/** Sorts the actions that no walk has compared with the model into gaps and scope. */
import type { Caveats } from '../../core/caveats.ts'
import { createGap } from '../../core/gaps.ts'
import { plural } from '../../core/text/quantities.ts'
import type { ActionPaths } from './action-paths.ts'
import type { Tally } from './tally.ts'

export interface CoverageContext extends ActionPaths {
  readonly skipped: readonly string[]
  /** The user's limit on the steps of a walk, if any. */
  readonly steps: number | undefined
  /** Whether the target is the user's code. The built-in targets leave out actions on purpose. */
  readonly isImplementation: boolean
}

const skipping = 'skip the action with --skip-action (skipActions)'

export function assessAction(action: string, tally: Tally, context: CoverageContext): Caveats {
  const { skipped, impossible, paths, steps = Number.POSITIVE_INFINITY, isImplementation } = context
  const exclude = (why: string): Caveats => ({ untested: [`the action ${action}, because ${why}`] })
  const report = (kind: 'always-refused' | 'never-compared', cause: string, remedy: string): Caveats =>
    isImplementation ? { gaps: [createGap(kind, { subject: action, cause, remedy })] } : exclude('no walk compared it')
  if (skipped.includes(action)) return exclude('it is skipped')
  if (impossible.includes(action))
    return exclude(`the model cannot take it with these constants${skipped.length > 0 ? ' and without the skipped actions' : ''}`)
  if (tally.wasReplaced(action)) return exclude('the system always chose another outcome that the model allows')
  const obstacle = tally.findObstacle(action)
  if (obstacle !== undefined) {
    const cause = `Every walk that reached ${action} ended there: ${obstacle.reason}.`
    return obstacle.isRefusal
      ? report('always-refused', cause, `Correct the setup or the code so that it can succeed, or ${skipping}.`)
      : report('never-compared', cause, `Remove that cause, or ${skipping}.`)
  }
  const length = paths.get(action)?.transitions.length
  if (length === undefined)
    return report(
      'never-compared',
      `No walk took ${action}, and a limited search of the model found no path to it.`,
      `Choose constants with which it occurs sooner. If it cannot occur, ${skipping}.`,
    )
  return length > steps
    ? report(
        'never-compared',
        `No walk took ${action}, which a path of ${plural(length, 'step')} reaches.`,
        `Raise --steps (steps), or ${skipping}.`,
      )
    : report(
        'never-compared',
        `No walk took ${action}, and the system did not follow a path of ${plural(length, 'step')} to it.`,
        `Raise --runs (runs). If the system never gets there, ${skipping}.`,
      )
}

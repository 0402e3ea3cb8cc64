/**
 * Finds the actions of a passing model that never run. An invariant also holds if nothing happens, so they are gaps, unless a `sometimes` or
 * a liveness property shows that the model works. An action that the constants switch off is part of the scope instead, as is
 * a step that only a known bug adds.
 */
import { createGap, type Gap } from '../core/gaps.ts'
import type { ProgramAction } from './language/actions.ts'
import { resolveConstants } from './language/constants.ts'
import type { Program } from './language/program.ts'
import { isSetByUser } from './language/select-constants.ts'
import { classifyAction } from './liveness/causes.ts'
import { probeWithoutProperties, sampleShare } from './plain-probe.ts'
import { prepareSearch } from './run-search.ts'
import type { CheckResult } from './search/result.ts'
import type { CheckOptions } from './strategies/check-options.ts'

/** The units of `bound-probes.ts` for each search with a raised constant. */
const share = 0.5

/** @param result the result of a complete search that holds, or of an accepted sample */
export function findDeadActions(instance: Program, options: CheckOptions, { actions, ineffective, sample }: CheckResult): Gap[] {
  if (instance.tlc !== null || instance.model.spec.isGenerated || instance.declaresProgress) return []
  const isDead = ({ name }: ProgramAction): boolean => actions[name]?.enabled === 0
  const ordinary = instance.actions.filter((action) => classifyAction(action) === 'ordinary')
  const isIdle = instance.actions.every((action) => isDead(action) || ineffective.includes(action.name))
  let dead = isIdle ? ordinary : ordinary.filter((action) => isDead(action) && !isSwitchedOff(action))
  if (sample !== undefined && dead.length > 0) {
    const counts = countActions(instance, { ...options, strategy: 'swarm' }, sampleShare)
    dead = dead.filter(({ name }) => !counts[name]?.taken)
  }
  const dropRunning = (suspects: readonly ProgramAction[], changes: CheckOptions): void => {
    for (const strategy of ['bfs', 'swarm'] as const) {
      const counts = dead.some((action) => suspects.includes(action))
        ? countActions(instance, { ...options, ...changes, strategy }, share)
        : {}
      dead = dead.filter((action) => !(suspects.includes(action) && counts[action.name]?.taken))
    }
  }
  for (const constants of isIdle ? [] : listLargerScopes(instance, options)) dropRunning(dead, { constants })
  // A fix may jump over a step that its bug needs. If the process never gets any further, the fix may as well have stopped all work.
  const isJumpedOver = (step: ProgramAction): boolean =>
    step.stepOf !== undefined && ordinary.slice(ordinary.indexOf(step)).some((later) => later.stepOf === step.stepOf && !isDead(later))
  for (const bug of Object.keys(instance.model.bugs)) dropRunning(dead.filter(isJumpedOver), { bugs: [...instance.bugs, bug] })
  return dead.map((action) => {
    const fate = !isDead(action)
      ? 'never changes the state'
      : action.stepOf === undefined
        ? 'is never enabled'
        : 'is never reached or passed'
    const cause = `${action.name} ${fate}${sample === undefined ? '' : ' in the sample'}, and no property shows that the model works.`
    return createGap('dead-action', { subject: action.name, cause })
  })
}

/** Returns whether an action has no instance whose guard needs to read the state. */
function isSwitchedOff({ each, over, when }: ProgramAction): boolean {
  const { proxy: state, revoke } = Proxy.revocable({}, {})
  revoke()
  try {
    return over === null && each.every((element) => when?.(state as never, element as never) === false)
  } catch {
    return false
  }
}

/** Raises each number that is zero or that the user has set, alone and then all together, and finally to its default if that is higher. */
function listLargerScopes({ model, constants }: Program, options: CheckOptions): NonNullable<CheckOptions['constants']>[] {
  const raises = Object.entries(constants).flatMap(([name, value]) =>
    typeof value === 'number' && (value === 0 || isSetByUser(model, options, name)) ? [{ [name]: value + 1 }] : [],
  )
  const together: Record<string, number> = Object.assign({}, ...raises)
  const defaults = resolveConstants(model.name, model.constants, {})
  const restored = Object.entries(together).flatMap(([name, value]) => ((defaults[name] as number) > value ? [[name, defaults[name]]] : []))
  const scopes = [
    ...raises,
    ...(raises.length > 1 ? [together] : []),
    ...(restored.length > 0 ? [{ ...together, ...Object.fromEntries(restored) }] : []),
  ]
  return scopes.map((raise) => ({ ...options.constants, ...raise }))
}

function countActions(instance: Program, options: CheckOptions, units: number): CheckResult['actions'] {
  return probeWithoutProperties(instance, options, units, prepareSearch).actions ?? {}
}

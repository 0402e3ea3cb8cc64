/**
 * Tests whether a step that has avoided the effect of a counterexample has only deferred it, as a debounced or batched write does.
 *
 * Time alone may have the same effect on a correct system, as when a lease expires. If the effect appears after a wait, the steps are
 * therefore taken again with the wait before the last one. The step has caused the effect only if that wait changes nothing.
 */
import type { Json } from '../../checker/index.ts'
import { isUserError } from '../../core/errors.ts'
import { createGap, type Gap } from '../../core/gaps.ts'
import { sameJson } from '../../core/json.ts'
import { rawContext } from '../../races/scheduler/context.ts'
import { Patches } from '../../runtime/patches.ts'
import { interceptUncaught } from '../../runtime/uncaught.ts'
import type { RealStep } from '../replay/adapter.ts'
import type { ReplayedStep } from '../replay/scenario.ts'
import { deferralMs } from './call-adapter.ts'
import { assessStep, type CallStep, type InexactAdapter } from './call-step.ts'

/** The times at which the system is observed. They end before 5 s, at which a timer is more often a grace period than a deferred write. */
const virtualTimesMs = [300, 600, 1200, 2400, 4500]
/** Every replay that passes in real time spends this time, so it covers only the common delays of up to a second. */
const realTimesMs = [1200]

export interface AvoidingRun {
  /** The executed steps, of which the last has avoided the effect. */
  readonly steps: readonly ReplayedStep[]
  /** The action of that step. */
  readonly action: string
  /** Whether the system has taken no step since. */
  readonly isCurrent: boolean
  /** Lists the calls that can follow, for an adapter that observes only in steps. */
  readonly listSequels: () => readonly CallStep[]
}

/** A step that is taken only to observe the system. */
interface Probe {
  readonly step: RealStep
  /** Returns whether its value is the usual one. It is absent if the step leaves the observation unchanged. */
  readonly isUsual?: (observed: Json) => boolean
}

/** Returns the gap of a run whose effect comes late. The adapter must be reset before its next step. */
export async function findLateEffects(adapter: InexactAdapter, run: AvoidingRun): Promise<Gap[]> {
  const { steps, action, isCurrent } = run
  const last = steps.at(-1)
  if (last?.outcome.kind !== 'ok' || adapter.wait === undefined) return []
  const { planned, outcome } = last
  const probe = adapter.peek === undefined ? chooseProbe(run, planned, outcome.value) : null
  if (probe === undefined) return []
  const observe = async (): Promise<ReplayedStep['outcome']> =>
    probe === null ? { ...outcome, value: (await adapter.peek?.(outcome.value)) as Json } : (await adapter.step(probe.step)).outcome
  const showsEffect = (later: ReplayedStep['outcome']): boolean => {
    if (later.kind !== 'ok') return false
    if (probe?.isUsual !== undefined) return !probe.isUsual(later.value)
    if (planned.isDeclined !== undefined) return !planned.isDeclined(later.value)
    return planned.showsBug?.(later.value) ?? assessStep({ ...last, outcome: later }, planned).isAllowed
  }
  /** Takes the steps again, with a wait before the last. Resolves with whether that has the same outcome. */
  const repeat = async (waitMs: number): Promise<boolean> => {
    await adapter.reset?.()
    for (const earlier of steps.slice(0, -1)) await adapter.step(earlier.planned.step)
    if (waitMs > 0) await adapter.wait?.(waitMs)
    return sameJson((await adapter.step(planned.step)).outcome, outcome)
  }
  // The trace lets no time pass here, so a timeout that fails the calls in flight is no fault of the code.
  const patches = new Patches()
  interceptUncaught(patches, () => rawContext() !== undefined)
  try {
    if (!(isCurrent || (await repeat(0)))) return []
    const timesMs = adapter.hasVirtualTime ? virtualTimesMs : realTimesMs
    for (const [i, totalMs] of timesMs.entries()) {
      await adapter.wait(totalMs - (timesMs[i - 1] ?? 0))
      const later = await observe()
      if (!showsEffect(later)) continue
      const cause = `${planned.text} seemed to avoid the effect that it has in the counterexample, but had it within ${(totalMs + deferralMs) / 1000} s.`
      if (!(await repeat(totalMs + deferralMs))) return []
      // A probe with an effect of its own may have the same unusual value without any wait.
      return probe?.isUsual === undefined || !sameJson(await observe(), later) ? [createGap('late-effect', { subject: action, cause })] : []
    }
    return []
  } catch (error) {
    if (isUserError(error)) throw error
    return []
  } finally {
    patches.restore()
  }
}

/** Prefers a step that changes nothing, then any that can follow. Where the model ends, it repeats the last step if that has changed nothing. */
function chooseProbe({ steps, listSequels }: AvoidingRun, planned: ReplayedStep['planned'], observed: Json): Probe | undefined {
  if (planned.isDeclined !== undefined) return { step: planned.step }
  const sequels = listSequels()
  const idle = sequels.find(({ compare }) => compare?.(observed) === null)
  if (idle !== undefined) return { step: idle.step }
  const [next] = sequels
  if (next !== undefined) return { step: next.step, isUsual: (value) => next.compare?.(value) === null }
  const before = steps.at(-2)?.outcome
  if (before?.kind !== 'ok' || !sameJson(before.value, observed)) return undefined
  return { step: planned.step, isUsual: (value) => sameJson(value, observed) }
}

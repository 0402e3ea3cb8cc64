/** Engine settings that several tests share. */
import type { TimeSource } from '../../core/clock.ts'
import { check } from '../check.ts'
import type { Model } from '../language/model.ts'
import type { CheckResult } from '../search/result.ts'
import { defaultSettings, type EngineSettings, withSettings } from '../settings.ts'
import type { CheckOptions } from '../strategies/check-options.ts'

export const inJavaScript: Partial<EngineSettings> = { wasmFrom: Number.POSITIVE_INFINITY }
export const inWebAssembly: Partial<EngineSettings> = { wasmFrom: 1, statesPerList: 0 }

/**
 * For tests of many tiny models. V8 collects all garbage for each WebAssembly memory of the default size, which takes longer than their
 * search.
 */
export const smallMemory: Partial<EngineSettings> = { memorySizes: [2 ** 22, ...defaultSettings.memorySizes] }

/** Gives small models the cache optimizations that are meant for large ones. */
export const eagerCaches: Partial<EngineSettings> = {
  partLookupFrom: 1,
  representatives: { from: 2, foundByParts: 0, partsPerRead: Number.POSITIVE_INFINITY },
}

export const machinePerWalk: Partial<EngineSettings> = { scratchBytes: 0, scratchReviewStates: 0, scratchValuesPerState: 0 }

/** Returns a `check` that applies these settings on top of any in its options. */
export function createCheck(changes: Partial<EngineSettings>): (model: Model, options?: CheckOptions) => CheckResult {
  return (model, options = {}) => check(model, withSettings(changes, options))
}

/** Creates a clock that advances by `stepMs` each time it is read. */
export function createSteppingClock(stepMs: number): TimeSource {
  let time = 0
  const read = (): number => (time += stepMs)
  return { now: read, poll: read, wall: read }
}

/**
 * Validates the limits of a search, and checks them against the clock and the process's memory. Reaching a limit is a result, not an error.
 */

import { totalmem } from 'node:os'
import { constrainedMemory } from 'node:process'
import { LimitReached } from '../../core/budget.ts'
import { UserError } from '../../core/errors.ts'
import type { HaltReason, PolledLimits } from '../../core/halt.ts'
import { MemoryGauge } from '../../core/memory-gauge.ts'
import type { SearchLimits } from '../search/search.ts'
import { settingsOf } from '../settings.ts'
import type { CheckOptions } from './check-options.ts'

/**
 * Creates the limits and starts their clock.
 * @throws UserError `bad-option` if a limit is invalid
 */
export function limits(options: CheckOptions): SearchLimits {
  const { clock, pollIntervalMs, reserveBytesMin } = settingsOf(options)
  const started = clock.now() - (options.walked?.ms ?? 0)
  const maxStates = wholeLimit('maxStates', options.maxStates, 1)
  const maxDepth = wholeLimit('maxDepth', options.maxDepth, 0)
  const maxViolations = wholeLimit('maxViolations', options.maxViolations ?? 1, 1)
  const timeMs = positiveLimit('timeMs', options.timeMs)
  const memoryMax = memoryLimit(options)
  const gauge = new MemoryGauge(memoryMax)
  return {
    clock,
    pollIntervalMs,
    maxStates,
    maxDepth,
    maxViolations,
    seconds: () => (clock.now() - started) / 1000,
    memoryMax,
    memoryBytes: () => gauge.residentBytes(),
    peakBytes: () => Math.max(gauge.residentBytes(), gauge.peakBytes),
    freeBytes: () => gauge.freeBytes(),
    wasHeapFull: () => gauge.wasHeapFull,
    exceeded: () => {
      if (options.signal?.aborted) return 'interrupted'
      if (clock.now() >= started + timeMs) return 'time'
      return gauge.freeBytes() < 0 ? 'memory' : null
    },
    reserve: (bytes) => {
      if (bytes >= reserveBytesMin && gauge.freeBytes(bytes) < 0) throw new LimitReached('memory')
    },
  }
}

/** The time that an expansion gets to finish after a limit, if the search saves checkpoints. */
const haltDelayMs = 1000

/**
 * Returns limits that interrupt an expansion only if it takes long. A search that stops between two expansions can save a checkpoint, whereas
 * a halt leaves it in the middle of one.
 */
export function delayHalts({ exceeded, clock, pollIntervalMs }: PolledLimits): PolledLimits {
  let exceededAt: number | null = null
  const hasLasted = (): HaltReason | null => {
    const reason = exceeded()
    exceededAt = reason === null ? null : (exceededAt ?? clock.now())
    return exceededAt !== null && clock.now() - exceededAt >= haltDelayMs ? reason : null
  }
  return { exceeded: hasLasted, clock, pollIntervalMs }
}

/** Returns the memory limit in bytes: the option, capped at 90% of the memory of the machine or container. */
export function memoryLimit({ memoryBytes }: CheckOptions): number {
  return Math.min(positiveLimit('memoryBytes', memoryBytes), 0.9 * availableMemory())
}

function availableMemory(): number {
  const constrained = constrainedMemory()
  return constrained ? Math.min(constrained, totalmem()) : totalmem()
}

function wholeLimit(name: string, value: number | undefined, least: number): number {
  if (value === undefined) return Number.POSITIVE_INFINITY
  if (value === Number.POSITIVE_INFINITY || (Number.isInteger(value) && value >= least)) return value
  throw new UserError('bad-option', `${name} must be an integer of at least ${least}, not ${value}`)
}

function positiveLimit(name: string, value: number | undefined): number {
  if (value === undefined) return Number.POSITIVE_INFINITY
  if (value > 0) return Number(value)
  throw new UserError('bad-option', `${name} must be greater than 0, not ${value}`)
}

/**
 * Measures the microtasks that follow a step, and runs code between two of them.
 *
 * The *tick* of a step lasts until the microtask queue is empty. An *offset* in it is a number of awaits: code at offset `n` runs when a
 * function that began with the step would resume from its `n`th `await null`. Such a function changes the order of no other microtasks, so
 * every offset is one at which a real caller could run.
 */

import { createHook } from 'node:async_hooks'
import { describeHostLimit, probeHost, watchMicrotasks } from '../../runtime/host.ts'
import type { Patches } from '../../runtime/patches.ts'
import { rawContext } from './context.ts'
import type { RunCall } from './run.ts'
import type { RaceStepKind, TickProfile } from './types.ts'

/** The greatest offset that is measured. */
const maxOffset = 32
/** The number of offsets in a row at which only an adapter's own microtasks may run, before the tick counts as over. */
const maxGap = 3
/** The least length that is assumed for a tick whose microtasks cannot be observed. */
const leastGuessedLength = 3

/** The functions that are called before each microtask. */
const observers = new Set<() => void>()
/** The number of calls of `process.nextTick`. It is counted only on a runtime without async hooks for promises. */
let nextTicks = 0

/** Enables `profileTick` and `afterTick` until `patches` is restored. */
export function watchTicks(patches: Patches): void {
  patches.onRestore(watchMicrotasks(noticeMicrotask))
  if (probeHost().hasAsyncHooks) return
  const hook = createHook({ init: (_id, type) => type === 'TickObject' && nextTicks++ }).enable()
  patches.onRestore(() => hook.disable())
}

/** Records that a microtask of the current context runs. Without a hook, only those that add a step or end a call are noticed. */
export function noticeMicrotask(): void {
  for (const observe of observers) observe()
}

/** Calls `callback` once no microtask and no callback of `process.nextTick` is left, before the event loop has a turn. */
export function afterTick(callback: () => void, expected = -1): void {
  // The tick is over if a whole round of both queues has added no callback. The first round runs those that were already queued.
  const poll = (): void => (nextTicks > expected ? afterTick(callback, nextTicks) : callback())
  void Promise.resolve().then(() => {
    const others = nextTicks
    process.nextTick(poll)
    // If this callback counted, two of these loops would keep each other going.
    nextTicks = others
  })
}

/** Measures the tick of a step of `call`. Call it outside any call's context, directly after the step has fired. */
export async function profileTick(call: RunCall): Promise<TickProfile> {
  const { hasMicrotaskHook } = probeHost()
  let offset = 0
  let length = 0
  let wakeOffset: number | undefined
  const observe = (): void => {
    const owner = rawContext()?.call
    if (owner?.run !== call.run) return
    length = offset + 1
    if (owner.index !== call.index) wakeOffset ??= length
  }
  observers.add(observe)
  for (; (offset <= length + maxGap || !hasMicrotaskHook) && offset < maxOffset; offset++) await null
  observers.delete(observe)
  return hasMicrotaskHook ? { length, wakeOffset } : { length: Math.max(length, leastGuessedLength), wakeOffset, maxLength: maxOffset }
}

/** Returns the sentence for a search that has not tried every offset that an estimated tick could have. */
export function describeUntriedStarts(): string {
  return `Some starts between two awaits remain, because ${describeHostLimit('microtasks')}.`
}

/** Returns that sentence for a search that only samples, if the runtime makes it estimate its ticks. */
export function listUntriedStarts(): string[] {
  return probeHost().hasMicrotaskHook ? [] : [describeUntriedStarts()]
}

/**
 * Returns whether one step can run within the tick of another. One of the two must be a start, because Node gives every reply and timer a
 * tick of its own. An operation is atomic, and shares no tick.
 */
export function mayJoinTick(first: RaceStepKind, second: RaceStepKind): boolean {
  return second === 'start' ? first !== 'send' : first === 'start' && second === 'reply'
}

/** Calls `callback` at an offset of the current tick. With 0, it calls it at once. */
export async function runAtOffset(offset: number, callback: () => void): Promise<void> {
  for (let passed = 0; passed < offset; passed++) await null
  callback()
}

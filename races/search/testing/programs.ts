/** Random concurrent programs for a simulated server. */
import type { Random } from '../../../core/random.ts'

/** A request to the server. Each adds its reply to what the call has seen, on which the call's later writes depend. */
export type SimulatedRequest =
  | { readonly kind: 'get' | 'set'; readonly key: number }
  /** Reads a key, pauses, and appends to what it has read. */
  | { readonly kind: 'append'; readonly key: number }
  /** Reads a key that the strategy may let expire. */
  | { readonly kind: 'getExpiring'; readonly key: number }
  /** Waits for a lock in arrival order, and reads a key at the moment at which it gets the lock. */
  | { readonly kind: 'lock'; readonly lock: number; readonly key: number }
  | { readonly kind: 'unlock'; readonly lock: number }

export type SimulatedInstruction =
  | SimulatedRequest
  /** Exchanges the variable that all calls share. */
  | { readonly kind: 'swap' }
  /** Skips the next instruction if the last value that the call saw is empty. */
  | { readonly kind: 'skipIfEmpty' }
  | { readonly kind: 'sleep'; readonly ms: number }
  | { readonly kind: 'both'; readonly requests: readonly SimulatedRequest[] }
  /** Continues after the reply or a timer, whichever is first, and cancels the timer. */
  | { readonly kind: 'timeout'; readonly ms: number; readonly request: SimulatedRequest }

export interface SimulatedProgram {
  readonly calls: readonly (readonly SimulatedInstruction[])[]
  /** The number of the connection that each call uses, or `null` if each of the call's requests has its own. */
  readonly connections: readonly (number | null)[]
  readonly areCallsSeparate: boolean
}

/** @param isSequential whether to omit timers, parallel requests and shared connections, which the reference does not model */
export function generateProgram(random: Random, areCallsSeparate: boolean, isSequential: boolean): SimulatedProgram {
  const pick = <T>(items: readonly T[]): T => items[random(items.length)] as T
  const request = (): SimulatedRequest => ({ kind: pick(['get', 'get', 'set', 'set', 'set', 'append', 'getExpiring']), key: random(2) })
  const lock = (id: number): SimulatedRequest => ({ kind: 'lock', lock: id, key: random(2) })
  const fragments: (() => SimulatedInstruction[])[] = [
    () => [request()],
    () => [request()],
    () => [request(), { kind: 'skipIfEmpty' }, request()],
    () => [lock(0), { kind: 'unlock', lock: 0 }],
    () => [lock(0), { kind: 'unlock', lock: 0 }],
    () => pick([0, 1].map((id) => [lock(id), lock(1 - id), { kind: 'unlock', lock: id }])),
  ]
  if (!areCallsSeparate)
    fragments.push(
      () => [{ kind: 'swap' }],
      () => [request(), { kind: 'swap' }],
    )
  if (!isSequential)
    fragments.push(
      () => [{ kind: 'sleep', ms: pick([10, 10, 20, 5000]) }],
      () => [{ kind: 'both', requests: [pick([request(), request(), lock(0)]), request()] }],
      () => [{ kind: 'timeout', ms: pick([10, 10, 20, 5000]), request: pick([request(), lock(0)]) }],
    )
  const calls = Array.from({ length: 2 + random(2) }, () => pick(fragments)())
  for (let extra = random(calls.length === 2 ? 3 : 2); extra > 0; extra--) pick(calls).push(...pick(fragments)())
  const sharesConnection = !isSequential && !areCallsSeparate && random(4) === 0
  return { calls, areCallsSeparate, connections: calls.map((_, i) => (sharesConnection ? Math.floor(i / 2) : pick([i, null]))) }
}

/** Types and helpers for small shared-memory programs: a list of atomic steps per thread, and the properties to check. */
import type { FamilyView } from '../../checker/index.ts'

export type ThreadVariables = Readonly<Record<string, number>>

export interface ThreadEffect<M = ThreadVariables, O = ThreadVariables> {
  /** Shared variables to store, atomically. */
  readonly set?: Partial<M>
  /** Whether the stores go to the thread's store buffer, under TSO and PSO. */
  readonly isBuffered?: boolean
  /** Whether the step waits until the thread's store buffer is empty. */
  readonly isFenced?: boolean
  /** Thread-local variables to set. */
  readonly keep?: Partial<O>
  /** The condition variable to wait on. A signal without a waiter is lost. */
  readonly sleep?: string | undefined
  readonly signal?: string | undefined
  /** Index of the next step. Defaults to the following one. */
  readonly next?: number | undefined
}

/** Computes a step's effect from the thread's view of memory and its local variables. Returns false while the thread is blocked. */
export type ThreadStep<M = ThreadVariables, O = ThreadVariables> = (m: M, own: O) => ThreadEffect<M, O> | false

export interface ThreadProgram<M = ThreadVariables, O = ThreadVariables> {
  readonly memory: (threads: number) => M
  /** Initial thread-local variables. */
  readonly own?: O
  readonly steps: (self: number, threads: number, bug: (name: string) => boolean) => readonly ThreadStep<M, O>[]
  readonly safe?: readonly [
    sentence: string,
    test: (m: M, threads: FamilyView<{ readonly at: number; readonly own: O }>) => boolean | string,
  ]
  /** A liveness property: whenever thread 0 is at step `from`, it eventually reaches step `to`. */
  readonly served?: readonly [sentence: string, from: number, to: number]
  /** Number of threads that must finish for a state to be terminal. Defaults to all. */
  readonly ending?: number
}

/** Type-checks a program's variable names, then erases its type parameters. */
export function threadProgram<M extends ThreadVariables, O extends ThreadVariables>(program: ThreadProgram<M, O>): ThreadProgram {
  return program as unknown as ThreadProgram
}

export const pass: ThreadStep = () => ({})

export function lock(name: string, next?: number): ThreadStep {
  return (m) => m[name] === 0 && { set: { [name]: 1 }, isFenced: true, next }
}

/** Returns a step that releases a lock. It is fenced, so earlier stores become visible first. */
export function unlock(name: string, next?: number): ThreadStep {
  return () => ({ set: { [name]: 0 }, isFenced: true, next })
}

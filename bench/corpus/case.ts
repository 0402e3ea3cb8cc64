/**
 * The unit of the corpus. A *subject* is a program with a bug and its fix. A *case* gives one mechanical variation of a subject to one
 * entry point, with default options.
 */
import type { ProgramServers } from '../../races/programs/testing/servers.ts'

/** One variation of a subject at one entry point. */
export interface CorpusCase {
  readonly subject: string
  readonly entryPoint:
    | 'checkRaces'
    | 'operations'
    | 'fast-check'
    | 'defineSystem'
    | 'checkCluster'
    | 'check'
    | 'assertConsistency'
    | 'assertSerializable'
    | 'fuzz'
    | 'replay'
  readonly variation: string
  /** The name of the case whose recorded verdict this one must have too. It then has no record of its own. */
  readonly original?: string
  /** The runtime that must execute the case, if that is not Node. */
  readonly runtime?: 'Bun' | 'Deno'
  /** A suffix for the title of a case that cannot run here. It names the missing package. */
  readonly skipNote?: string
  /** Whether the case needs no server and so little time that the gate can run it. */
  readonly isQuick: boolean
  /**
   * Checks the bug, and resolves to the work until it was found, or to `null` if it was missed. Work is counted in runs of the program, or
   * in steps of a model. A system runs its whole catalogue. Rejects if the check fails for another reason.
   */
  findBug(servers: ProgramServers): Promise<number | null>
  /** Checks the fix, and rejects unless it passes. It is absent if only another variation checks the fix. */
  passFix?(servers: ProgramServers): Promise<unknown>
}

export const unvaried = 'as written'
export const seeds: readonly number[] = [1, 2, 3]

/** Returns the name under which a case is recorded. */
export function nameOf({ subject, entryPoint, variation }: Pick<CorpusCase, 'subject' | 'entryPoint' | 'variation'>): string {
  return `${subject} / ${entryPoint} / ${variation}`
}

/** Returns a function that calls the original after one `await`. */
export function delayCall<Args extends unknown[]>(original: (...args: Args) => unknown): (...args: Args) => Promise<unknown> {
  return async (...args) => {
    await null
    return original(...args)
  }
}

/** Returns a copy of an object in which the named functions begin with one more `await`. */
export function addAwait<T extends object>(functions: T, names: readonly string[]): T {
  return Object.fromEntries(Object.entries(functions).map(([name, value]) => [name, names.includes(name) ? delayCall(value) : value])) as T
}

/** Returns a copy of an object with its members in the opposite order. */
export function reverseMembers<T extends object>(members: T): T {
  return Object.fromEntries(Object.entries(members).reverse()) as T
}

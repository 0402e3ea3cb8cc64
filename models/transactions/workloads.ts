/**
 * The workloads: a few transactions each, as programs in the notation of the paper.
 *
 *     r[x]    reads an item                    rc[x]   reads it through a cursor, which then is on it
 *     r[P]    reads the rows that satisfy P    m       moves the cursor on, off the item where it was
 *     w[x]    writes an item, or inserts a     u[x]    reads an item or a row and writes it, if it is there, in
 *             row (w[p] and w[q])                      one statement
 *     c, a    commits, or aborts of its own accord
 *
 * Source: Berenson et al. 1995, sections 3 and 4, for most of them; Adya, Weak consistency, PhD thesis, MIT 1999, and Bailis et al.,
 * Highly available transactions, VLDB 2013, for those of Hermitage (Kleppmann 2014) that are not there.
 */
import type { Key } from './database.ts'

export interface Statement {
  readonly is: 'read' | 'fetch' | 'readRows' | 'write' | 'update' | 'move' | 'commit' | 'rollback'
  /** The key that the statement reads or writes, or null. */
  readonly key: Key | null
}

export type TransactionProgram = readonly Statement[]

export type WorkloadTextName = keyof typeof texts

/** The paper's histories, split into one program per transaction. */
const texts = {
  /** Both write x and y (P0). */
  'dirty-write': ['w[x] w[y] c', 'w[x] w[y] c'],
  /** As `dirty-write`, with a reader that observes the result (G0 of Adya 1999). */
  'dirty-write-seen': ['w[x] w[y] c', 'w[x] w[y] c', 'r[x] r[y] c'],
  /** One reads while the other is between two writes (P1; H1). */
  'dirty-read': ['w[x] w[y] c', 'r[x] r[y] c'],
  /** One reads a write that the other rolls back (A1). */
  'aborted-read': ['w[x] a', 'r[x] c'],
  /** One reads a value that the other overwrites before it commits (G1b of Adya 1999). */
  'intermediate-read': ['w[x] w[x] c', 'r[x] c'],
  /** Each reads the key that the other writes (G1c of Adya 1999). */
  'circular-flow': ['w[x] r[y] c', 'w[y] r[x] c'],
  /** Two transactions write both items in turn, and a reader may see the later one and then the earlier one (OTV). */
  'observed-vanishes': ['w[x] w[y] c', 'u[x] w[y] c', 'r[x] r[y] c'],
  /** One reads an item twice (P2, A2). */
  'fuzzy-read': ['r[x] r[x] c', 'w[x] c'],
  'fuzzy-read-by-cursor': ['rc[x] rc[x] c', 'w[x] c'],
  /** One reads the rows twice (A3). */
  phantom: ['r[P] r[P] c', 'w[p] c'],
  /** One reads the rows, then updates a row that the other has inserted since. */
  'phantom-in-write': ['r[P] u[p] c', 'w[p] c'],
  /** Both insert a row if a constraint allows it: section 4.2, task hours that must not exceed 8 (P3). */
  'phantom-constraint': ['r[P] w[p] c', 'r[P] w[q] c'],
  /** Both insert the same row if it is absent. */
  'same-row': ['r[P] w[p] c', 'r[P] w[p] c'],
  /** Both increment an item (P4; H4). */
  'lost-update': ['r[x] w[x] c', 'r[x] w[x] c'],
  /** A lost update through cursors (P4C). */
  'lost-update-by-cursor': ['rc[x] w[x] c', 'rc[x] w[x] c'],
  /** Both increment an item in a single statement. */
  counter: ['u[x] c', 'u[x] c'],
  /** One reads two items that the other changes together (A5A). */
  'read-skew': ['r[x] r[y] c', 'w[x] w[y] c'],
  'read-skew-by-cursor': ['rc[x] m rc[y] c', 'w[x] w[y] c'],
  /** Read skew between a predicate and an item. */
  'read-skew-of-rows': ['r[P] r[x] c', 'w[p] w[x] c'],
  /** Read skew in which an update reads the second item. */
  'read-skew-in-write': ['r[x] u[y] c', 'w[x] w[y] c'],
  /** Each changes the item on which the other relies (A5B; H5). */
  'write-skew': ['r[x] w[y] c', 'r[y] w[x] c'],
  'write-skew-by-cursor': ['rc[x] w[y] c', 'rc[y] w[x] c'],
  /** Each changes both items, in opposite orders. */
  'crossing-updates': ['u[x] u[y] c', 'u[y] u[x] c'],
  /** Both update both items in the same order. */
  'ordered-updates': ['u[x] u[y] c', 'u[x] u[y] c'],
  /** One blocks the other's second write and then rolls back, while a third reads both items. */
  'blocked-write': ['w[y] a', 'w[x] w[y] c', 'r[x] r[y] c'],
  /** Fekete, O'Neil & O'Neil 2004: a withdrawal from y, a deposit to x, and a read-only transaction. */
  'read-only-anomaly': ['r[x] r[y] w[y] c', 'u[x] c', 'r[x] r[y] c'],
  /** Adya 1999, Sovran et al. 2011: two writers, and two readers that may see their writes in opposite orders. */
  'long-fork': ['w[x] c', 'w[y] c', 'r[x] r[y] c', 'r[y] r[x] c'],
  /** Three transactions whose anti-dependencies can form a cycle. */
  chain: ['r[x] w[y] c', 'r[y] w[q] c', 'r[P] w[x] c'],
} as const

const kinds: Readonly<Record<string, Statement['is']>> = {
  r: 'read',
  rc: 'fetch',
  m: 'move',
  w: 'write',
  u: 'update',
  c: 'commit',
  a: 'rollback',
}

/** The transaction programs of each workload. */
export const workloads: Readonly<Record<WorkloadTextName, readonly TransactionProgram[]>> = Object.fromEntries(
  Object.entries(texts).map(([name, programs]) => [name, programs.map(parseProgram)]),
) as Record<string, readonly TransactionProgram[]> as Readonly<Record<WorkloadTextName, readonly TransactionProgram[]>>

export function isWrite({ is }: Statement): boolean {
  return is === 'write' || is === 'update'
}

/** Whether a program writes a key at one of its steps from `done` on. */
export function writesFrom(program: TransactionProgram, done: number, key: Key): boolean {
  return program.slice(done).some((step) => isWrite(step) && step.key === key)
}

export const workloadNames: readonly WorkloadTextName[] = Object.keys(texts) as WorkloadTextName[]

/** Splits each update into a separate read and write, for the control `none`, which does not make statements atomic. */
export function splitUpdates(program: TransactionProgram): TransactionProgram {
  return program.flatMap(
    (step): TransactionProgram =>
      step.is !== 'update'
        ? [step]
        : [
            { ...step, is: 'read' },
            { ...step, is: 'write' },
          ],
  )
}

function parseProgram(program: string): TransactionProgram {
  return program.split(' ').map((step) => {
    const [, letters = '', key = null] = /^([a-z]+)(?:\[(\w)\])?$/.exec(step) ?? []
    return key === 'P' ? { is: 'readRows', key: null } : { is: kinds[letters] as Statement['is'], key: key as Key | null }
  })
}

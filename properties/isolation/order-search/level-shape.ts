/**
 * Encodes each strong level as a graph that must be acyclic, in the notation of level.ts. A transaction becomes `stride` nodes, and a
 * dependency becomes one or more edges between them, called arcs.
 *
 * - Serializable: one node, so the condition is acyclic(D ∪ RW) directly.
 * - Snapshot isolation: a start node (0) with an arc to a commit node (1). D leads from commit to start, and RW from start to commit. Walks
 *   between commits are then exactly those of D ; RW?.
 * - Prefix: likewise, but WW leads from commit to commit, so walks between commits are those of (WR ∪ O) ; RW? ∪ WW.
 * - Parallel snapshot isolation: two layers. D stays within a layer, and RW leads from layer 0 to layer 1. A cycle of D+ ; RW? is either a
 *   cycle in layer 0 or a walk from a transaction's node 0 to its node 1.
 * - Update serializable: a writer has a node before any read-only transaction (0), one after it (1), and one in a copy of D (2), which read
 *   committed requires to be acyclic. A read-only transaction has a node between the layers (0) and one in the copy of D (2). A violation
 *   is a cycle within a layer or a walk from a transaction's node 0 to its node 1.
 *
 * The last two are layered: they forbid those walks as well as cycles. The closings of a dependency from u to v are all the walks from v
 * back to u that would complete a forbidden cycle or walk.
 */
import type { LevelBase } from '../level.ts'

/** The levels that are NP-complete to check if the version order is unknown (Biswas and Enea, OOPSLA 2019). */
export type StrongBase = Extract<
  LevelBase,
  'prefix' | 'parallel-snapshot-isolation' | 'snapshot-isolation' | 'update-serializable' | 'repeatable-read' | 'serializable'
>

/** A flat list of pairs of node offsets: the source's offset within its transaction, then the target's. */
export type NodePairs = readonly number[]

/** Node pairs for a dependency, indexed by 2 if its source is read-only plus 1 if its target is. */
export type ByReadOnly = readonly [NodePairs, NodePairs, NodePairs, NodePairs]

/** The rules that translate transactions and dependencies into the graph of one level. */
export interface LevelShape {
  /** The number of nodes per transaction. */
  readonly stride: number
  /** The offset of the node whose topological position determines the version order. */
  readonly writeNode: number
  /** The arcs between a transaction's own nodes. */
  readonly inner: NodePairs
  /** The arcs of a WR or O dependency. */
  readonly dep: ByReadOnly
  readonly ww: ByReadOnly
  readonly rw: ByReadOnly
  /** The closings of a dependency, each from a node of its target to a node of its source. */
  readonly closings: { readonly ww: ByReadOnly; readonly rw: ByReadOnly }
  /** The closings that are not simply reversed arcs, and which cycle detection therefore misses. */
  readonly walksBack: { readonly ww: ByReadOnly; readonly rw: ByReadOnly }
  /** Whether one of the `closings` can start at each of a transaction's nodes, indexed by the node's offset. */
  readonly isSource: readonly boolean[]
  /** Whether walks from node 0 to node 1 of a transaction are forbidden. */
  readonly hasLayers: boolean
  /** Whether a transaction's write must directly follow the version that it read, which is so if the level forbids lost updates. */
  readonly hasRuns: boolean
  /** Whether read-only transactions get different arcs. */
  readonly distinguishesReadOnly: boolean
}

export function shapeOf(base: StrongBase): LevelShape {
  switch (base) {
    case 'prefix':
      return prefix
    case 'parallel-snapshot-isolation':
      return parallel
    case 'snapshot-isolation':
      return snapshot
    case 'update-serializable':
      return updates
    case 'repeatable-read':
    case 'serializable':
      return serializable
  }
}

const always = (pairs: NodePairs): ByReadOnly => [pairs, pairs, pairs, pairs]
const reversed = (pairs: NodePairs): NodePairs => pairs.map((_, i) => pairs[i ^ 1] as number)

function unlayeredShape(
  shape: Pick<LevelShape, 'stride' | 'writeNode' | 'inner' | 'hasRuns' | 'isSource'>,
  dep: NodePairs,
  ww: NodePairs,
  rw: NodePairs,
): LevelShape {
  return {
    ...shape,
    dep: always(dep),
    ww: always(ww),
    rw: always(rw),
    closings: { ww: always(reversed(ww)), rw: always(reversed(rw)) },
    walksBack: { ww: always([]), rw: always([]) },
    hasLayers: false,
    distinguishesReadOnly: false,
  }
}

const serializable = unlayeredShape({ stride: 1, writeNode: 0, inner: [], hasRuns: true, isSource: [true] }, [0, 0], [0, 0], [0, 0])
const snapshot = unlayeredShape({ stride: 2, writeNode: 0, inner: [0, 1], hasRuns: true, isSource: [true, true] }, [1, 0], [1, 0], [0, 1])
const prefix = unlayeredShape({ stride: 2, writeNode: 1, inner: [0, 1], hasRuns: false, isSource: [true, true] }, [1, 0], [1, 1], [0, 1])

const parallel: LevelShape = {
  stride: 2,
  writeNode: 0,
  inner: [],
  dep: always([0, 0, 1, 1]),
  ww: always([0, 0, 1, 1]),
  rw: always([0, 1]),
  closings: { ww: always([0, 0, 0, 1]), rw: always([0, 0]) },
  walksBack: { ww: always([0, 1]), rw: always([0, 0]) },
  isSource: [true, false],
  hasLayers: true,
  hasRuns: true,
  distinguishesReadOnly: false,
}

const updates: LevelShape = {
  stride: 3,
  writeNode: 0,
  inner: [],
  dep: [
    [0, 0, 1, 1, 2, 2],
    [0, 0, 2, 2],
    [0, 1, 2, 2],
    [2, 2],
  ],
  ww: always([0, 0, 1, 1, 2, 2]),
  rw: [[0, 0, 1, 1], [], [0, 1], []],
  closings: {
    ww: always([0, 0, 0, 1, 2, 2]),
    rw: [[0, 0, 0, 1], [], [0, 0], []],
  },
  walksBack: { ww: always([0, 1]), rw: [[0, 1], [], [0, 0], []] },
  isSource: [true, false, true],
  hasLayers: true,
  hasRuns: true,
  distinguishesReadOnly: true,
}

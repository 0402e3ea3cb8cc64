/**
 * An index that lets `OrderInference` order runs per chain instead of per pair. A track is a list of one key's runs whose first writers
 * have a node, at one offset, in the same chain, sorted by position. If a run in a track must precede some run R, so must all earlier runs
 * of the track. One cursor per (R, track) therefore records everything derived so far, and it only moves forwards.
 */
import type { Chains } from '../graph/chains.ts'
import type { KnownGraph } from './known-graph.ts'

export class RunSources {
  readonly #graph: KnownGraph
  /** The index of each key's first track, followed by the total number of tracks. */
  readonly tracksFrom: Int32Array
  readonly chain: Int32Array
  /** The offset, among a transaction's nodes, of the node that each track follows. */
  readonly offset: Uint8Array
  /** The offset at which each track starts in the parallel arrays `run` and `position` (within the chain). */
  readonly runsFrom: Int32Array
  readonly run: Int32Array
  readonly position: Int32Array
  /**
   * The offset at which each key's rows start in `reached`. That array has a row per run with a cursor per track: an index into `run`, or
   * -1.
   */
  readonly rowsFrom: Float64Array
  readonly reached: Int32Array

  constructor(graph: KnownGraph, { chain, position }: Chains) {
    const { facts, runs, shape } = graph
    const offsets = new Set([...shape.closings.ww[0], ...shape.closings.rw.flat()].filter((_, i) => i % 2 === 0))
    const keys = runs.runsFrom.length - 1
    this.#graph = graph
    this.tracksFrom = new Int32Array(keys + 1)
    this.rowsFrom = new Float64Array(keys + 1)
    const chains: number[] = []
    const offsetsOf: number[] = []
    const from: number[] = []
    this.run = new Int32Array(runs.count * offsets.size)
    this.position = new Int32Array(runs.count * offsets.size)
    let filled = 0
    for (let key = 0; key < keys; key++) {
      const start = runs.runsFrom[key] as number
      const end = runs.runsFrom[key + 1] as number
      for (const offset of end - start > 1 ? offsets : []) {
        const nodeOf = (run: number): number => (facts.writer[runs.first[run] as number] as number) * shape.stride + offset
        const chainOf = (run: number): number => chain[nodeOf(run)] as number
        const positionOf = (run: number): number => position[nodeOf(run)] as number
        const sorted = Array.from({ length: end - start }, (_, i) => start + i)
        sorted.sort((a, b) => chainOf(a) - chainOf(b) || positionOf(a) - positionOf(b))
        let latest = -1
        for (const run of sorted) {
          if (chainOf(run) !== latest) {
            latest = chainOf(run)
            chains.push(latest)
            offsetsOf.push(offset)
            from.push(filled)
          }
          this.run[filled] = run
          this.position[filled++] = positionOf(run)
        }
      }
      this.tracksFrom[key + 1] = chains.length
      this.rowsFrom[key + 1] = (this.rowsFrom[key] as number) + (end - start) * (chains.length - (this.tracksFrom[key] as number))
    }
    this.chain = Int32Array.from(chains)
    this.offset = Uint8Array.from(offsetsOf)
    this.runsFrom = Int32Array.from([...from, filled])
    this.reached = new Int32Array(this.rowsFrom[keys] as number).fill(-1)
  }

  /** Returns the base offset such that the run's cursor for a track is `reached[base + track]`. */
  rowOf(run: number): number {
    const { runs } = this.#graph
    const key = runs.keyOf[run] as number
    const firstTrack = this.tracksFrom[key] as number
    const tracks = (this.tracksFrom[key + 1] as number) - firstTrack
    return (this.rowsFrom[key] as number) + (run - (runs.runsFrom[key] as number)) * tracks - firstTrack
  }

  /** Returns whether the row's cursor has reached the end of the track. */
  isDone(row: number, track: number): boolean {
    return this.reached[row + track] === (this.runsFrom[track + 1] as number) - 1
  }

  /**
   * Advances a cursor over the runs at or before `position` in the track's chain.
   * @returns the last run newly passed, other than `run` itself, or -1
   */
  advance(row: number, track: number, run: number, position: number): number {
    const known = Math.max(this.reached[row + track] as number, (this.runsFrom[track] as number) - 1)
    const end = this.runsFrom[track + 1] as number
    let last = known
    while (last + 1 < end && (this.position[last + 1] as number) <= position) last++
    if (last === known) return -1
    this.reached[row + track] = last
    // A run cannot precede itself, but the earlier runs of its track do precede it.
    if (this.run[last] === run) last--
    return last === known ? -1 : (this.run[last] as number)
  }
}

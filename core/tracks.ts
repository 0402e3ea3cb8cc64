/** Lays out operations on a timeline, for both text and graphical diagrams. */

interface Timed {
  readonly process: number | string
  /** The positions of the call and return in the history. `return` is null or `Infinity` if the operation never returned. */
  readonly call: number
  readonly return: number | null
}

/** A lane of non-overlapping operations. A process has several only if its own operations overlap. */
export interface Track {
  readonly process: number | string
  /** Sort key. Processes are ordered by first call, and a process's extra tracks directly follow its first. */
  readonly position: number
  /** The position at which the track's last operation returns. */
  free: number
}

/** An operation with its track and the ranks of its events. */
export interface TimelineOperation<T> {
  readonly item: T
  readonly track: Track
  /** The ranks of the call and return among all events. `return` is `Infinity` if the operation never returned. */
  call: number
  return: number
}

export interface RankedEvent<T> {
  readonly of: TimelineOperation<T>
  readonly isCall: boolean
}

/**
 * Assigns operations to tracks and ranks their events. Returns the operations in call order and the events in rank order. A call at the
 * same position as a return comes first, because the two operations are concurrent.
 */
export function layOutTimeline<T extends Timed>(items: readonly T[]): { placed: TimelineOperation<T>[]; events: RankedEvent<T>[] } {
  const tracks = new Map<T['process'], Track[]>()
  const placed = items
    .toSorted((a, b) => a.call - b.call)
    .map((item): TimelineOperation<T> => {
      const processTracks = tracks.get(item.process) ?? []
      tracks.set(item.process, processTracks)
      let track = processTracks.find(({ free }) => free < item.call)
      if (track === undefined) {
        track = {
          process: item.process,
          position: (processTracks[0]?.position ?? tracks.size) + processTracks.length / (processTracks.length + 1),
          free: 0,
        }
        processTracks.push(track)
      }
      track.free = item.return ?? Number.POSITIVE_INFINITY
      return { item, track, call: 0, return: Number.POSITIVE_INFINITY }
    })
  const events = placed
    .flatMap((of) => [
      { of, isCall: true, at: of.item.call },
      { of, isCall: false, at: of.item.return ?? Number.POSITIVE_INFINITY },
    ])
    .filter(({ at }) => at < Number.POSITIVE_INFINITY)
    .sort((a, b) => a.at - b.at || Number(b.isCall) - Number(a.isCall))
  for (const [rank, { of, isCall }] of events.entries()) {
    if (isCall) of.call = rank
    else of.return = rank
  }
  return { placed, events }
}

/** Operations in time, as pictures of them in columns and in pixels need them: in tracks of bars that do not overlap, with ranked events. */

interface Timed {
  readonly process: number | string
  /** Positions in a history; null or `Infinity`: it never returned. */
  readonly call: number
  readonly return: number | null
}

/** A process has one, unless its own operations overlap. */
export interface Track {
  readonly process: number | string
  /** In the order of first calls; further tracks of a process stand next to its first. */
  readonly position: number
  /** When its last operation returns. */
  free: number
}

export interface Placed<T> {
  readonly item: T
  readonly track: Track
  /** Ranks of its events among all; `Infinity` for a return that never came. */
  call: number
  return: number
}

export interface RankedEvent<T> {
  readonly of: Placed<T>
  readonly isCall: boolean
}

/** In the order of their calls, and the events in theirs. A call at the position of a return comes first: the two are concurrent. */
export function placedInTime<T extends Timed>(items: readonly T[]): { placed: Placed<T>[]; events: RankedEvent<T>[] } {
  const tracks = new Map<T['process'], Track[]>()
  const placed = items
    .toSorted((a, b) => a.call - b.call)
    .map((item): Placed<T> => {
      const own = tracks.get(item.process) ?? []
      tracks.set(item.process, own)
      let track = own.find(({ free }) => free < item.call)
      if (track === undefined) {
        track = { process: item.process, position: (own[0]?.position ?? tracks.size) + own.length / (own.length + 1), free: 0 }
        own.push(track)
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

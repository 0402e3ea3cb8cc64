/** Pairs the rows of unordered collections, and the generated IDs of two outcomes, one to one. */

/** The conditions under which a value matches a pattern. */
export interface MatchConditions {
  /**
   * IDs or rows of the pattern, and their counterparts in the value. Over a whole outcome, each must have one counterpart, and no two may
   * have the same `claim`, which is the counterpart within the scope in which it is unique. An ID also has the `path` of its field.
   */
  readonly pairs: (readonly [expected: unknown, actual: unknown, claim: unknown, path?: string])[]
  /** The alternative pairings of each row of an unordered collection. One alternative of each must hold. */
  readonly choices: Alternatives[]
}

/** Alternatives that may be computed on demand, and in another order each time. `length` is an upper bound on their number. */
type Alternatives = Iterable<MatchConditions> & { readonly length: number }

/**
 * Returns a maximum matching of a bipartite graph, found by augmenting paths, as a map from right to left vertices.
 * @param candidates by left vertex, the right vertices that may be adjacent to it
 * @param isAdjacent tests an edge. It is called for as few as possible.
 * @param needsAll whether to give up at the first left vertex that cannot be matched
 */
export function findMaximumMatching(
  candidates: readonly Iterable<number>[],
  isAdjacent: (left: number, right: number) => boolean = () => true,
  needsAll = false,
): Map<number, number> {
  const owners = new Map<number, number>()
  /** The right vertices that a search has visited. If it fails, no later search can succeed through them either. */
  const seen = new Set<number>()
  const claim = (left: number, isAvailable: (right: number) => boolean): boolean => {
    for (const right of candidates[left] ?? []) if (isAvailable(right)) return Boolean(owners.set(right, left))
    return false
  }
  const augment = (left: number): boolean =>
    claim(left, (right) => !owners.has(right) && isAdjacent(left, right)) ||
    claim(left, (right) => !seen.has(right) && isAdjacent(left, right) && seen.add(right) && augment(owners.get(right) as number))
  for (const left of candidates.keys())
    if (augment(left)) seen.clear()
    else if (needsAll) break
  return owners
}

/** The most pairings that the search tries. It needs a bound, because the problem is as hard as graph isomorphism. */
const maxAttempts = 200_000

/** Returns whether the conditions can hold together, or `undefined` if the backtracking search gives up. */
export function isSatisfiable(conditions: MatchConditions): boolean | undefined {
  const [forward, backward] = [new Map<unknown, unknown>(), new Map<unknown, unknown>()]
  /** The entries that have been added to the maps, in order. */
  const trail: (readonly [Map<unknown, unknown>, unknown])[] = []
  const agenda: Alternatives[] = [[conditions]]
  /** The backtracking stack. Each decided element of the agenda has a frame with its remaining alternatives and the state before the decision. */
  const frames: { readonly rest: Iterator<MatchConditions>; readonly trailLength: number; readonly agendaLength: number }[] = []
  const pushFrame = (): void => {
    const rest = (agenda[frames.length] as Alternatives)[Symbol.iterator]()
    frames.push({ rest, trailLength: trail.length, agendaLength: agenda.length })
  }
  pushFrame()
  const bind = (map: Map<unknown, unknown>, key: unknown, value: unknown): boolean => {
    if (!map.has(key)) trail.push([map.set(key, value), key])
    return map.get(key) === value
  }
  for (let attempts = 0; attempts < maxAttempts; attempts++) {
    const frame = frames.at(-1)
    if (frame === undefined) return false
    for (const [map, key] of trail.splice(frame.trailLength)) map.delete(key)
    agenda.length = frame.agendaLength
    const alternative: MatchConditions | undefined = frame.rest.next().value
    if (alternative === undefined) frames.pop()
    else if (alternative.pairs.every(([expected, actual, claim]) => bind(forward, expected, actual) && bind(backward, claim, expected))) {
      // Rows with one candidate come first, because they bind IDs without branching.
      for (const choice of alternative.choices.toSorted((a, b) => a.length - b.length)) agenda.push(choice)
      if (frames.length === agenda.length) return true
      pushFrame()
    }
  }
  return undefined
}

/** Returns a minimal set of paths whose IDs cannot all be paired. The conditions must be unsatisfiable. */
export function findConflictingPaths(conditions: MatchConditions): string[] {
  const listPaths = ({ pairs, choices }: MatchConditions): string[] => [
    ...pairs.flatMap(([, , , path]) => path ?? []),
    ...choices.flatMap((alternatives) => [...alternatives].flatMap(listPaths)),
  ]
  const kept = new Set(listPaths(conditions))
  const restrict = ({ pairs, choices }: MatchConditions): MatchConditions => ({
    pairs: pairs.filter(([, , , path]) => path === undefined || kept.has(path)),
    choices: choices.map((alternatives) => Array.from(alternatives, restrict)),
  })
  for (const path of [...kept]) {
    kept.delete(path)
    if (isSatisfiable(restrict(conditions)) !== false) kept.add(path)
  }
  return [...kept]
}

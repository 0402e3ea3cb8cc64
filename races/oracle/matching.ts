/** Pairs the rows of unordered collections, and the generated IDs of two outcomes, one to one. */

/** The conditions under which a value matches a pattern. */
export interface MatchConditions {
  /**
   * IDs or rows of the pattern, and their counterparts in the value. Over a whole outcome, each must have one counterpart, and no two may
   * have the same `claim`, which is the counterpart within the scope in which it is unique. An ID also has the `path` of its field.
   */
  readonly pairs: (readonly [expected: unknown, actual: unknown, claim: unknown, path?: string])[]
  /** The alternative pairings of each row of an unordered collection. One alternative of each must hold. */
  readonly choices: (readonly MatchConditions[])[]
}

/**
 * Returns a maximum matching of a bipartite graph, found by augmenting paths, as a map from right to left vertices.
 * @param neighbours by left vertex, its right vertices
 */
export function findMaximumMatching(neighbours: readonly (readonly number[])[]): Map<number, number> {
  const owners = new Map<number, number>()
  const augment = (left: number, seen: Set<number>): boolean => {
    const candidates = neighbours[left] ?? []
    const right =
      candidates.find((one) => !owners.has(one)) ??
      candidates.find((one) => !seen.has(one) && augment(owners.get(one) as number, seen.add(one)))
    if (right !== undefined) owners.set(right, left)
    return right !== undefined
  }
  for (const left of neighbours.keys()) augment(left, new Set())
  return owners
}

/** The most pairings that the search tries. It needs a bound, because the problem is as hard as graph isomorphism. */
const maxAttempts = 200_000

/** Returns whether the conditions can hold together, or `undefined` if the backtracking search gives up. */
export function isSatisfiable(conditions: MatchConditions): boolean | undefined {
  const [forward, backward] = [new Map<unknown, unknown>(), new Map<unknown, unknown>()]
  /** The entries that have been added to the maps, in order. */
  const trail: (readonly [Map<unknown, unknown>, unknown])[] = []
  const agenda: (readonly MatchConditions[])[] = [[conditions]]
  /** The backtracking stack. Each decided element of the agenda has a frame with its next alternative and the state before the decision. */
  const frames = [{ next: 0, trailLength: 0, agendaLength: 1 }]
  const bind = (map: Map<unknown, unknown>, key: unknown, value: unknown): boolean => {
    if (!map.has(key)) trail.push([map.set(key, value), key])
    return map.get(key) === value
  }
  for (let attempts = 0; attempts < maxAttempts; attempts++) {
    const frame = frames.at(-1)
    if (frame === undefined) return false
    for (const [map, key] of trail.splice(frame.trailLength)) map.delete(key)
    agenda.length = frame.agendaLength
    const alternative = agenda[frames.length - 1]?.[frame.next++]
    if (alternative === undefined) frames.pop()
    else if (alternative.pairs.every(([expected, actual, claim]) => bind(forward, expected, actual) && bind(backward, claim, expected))) {
      // Rows with one candidate come first, because they bind IDs without branching.
      for (const choice of alternative.choices.toSorted((a, b) => a.length - b.length)) agenda.push(choice)
      if (frames.length === agenda.length) return true
      frames.push({ next: 0, trailLength: trail.length, agendaLength: agenda.length })
    }
  }
  return undefined
}

/** Returns a minimal set of paths whose IDs cannot all be paired. The conditions must be unsatisfiable. */
export function findConflictingPaths(conditions: MatchConditions): string[] {
  const listPaths = ({ pairs, choices }: MatchConditions): string[] => [
    ...pairs.flatMap(([, , , path]) => path ?? []),
    ...choices.flat().flatMap(listPaths),
  ]
  const kept = new Set(listPaths(conditions))
  const restrict = ({ pairs, choices }: MatchConditions): MatchConditions => ({
    pairs: pairs.filter(([, , , path]) => path === undefined || kept.has(path)),
    choices: choices.map((alternatives) => alternatives.map(restrict)),
  })
  for (const path of [...kept]) {
    kept.delete(path)
    if (isSatisfiable(restrict(conditions)) !== false) kept.add(path)
  }
  return [...kept]
}

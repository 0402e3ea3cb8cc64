/** Returns the glossary term for a kind of property. */

export function kindName(kind: string): string {
  if (kind === 'always' || kind === 'step') return 'invariant'
  if (kind === 'sometimes') return 'reachability property'
  return kind === 'deadlock' ? 'deadlock' : 'liveness property'
}

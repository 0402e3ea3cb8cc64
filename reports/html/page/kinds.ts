/** What kinds of properties are called, in the words of the glossary. */

export function kindName(kind: string): string {
  if (kind === 'always' || kind === 'step') return 'invariant'
  if (kind === 'sometimes') return 'reachability property'
  return kind === 'deadlock' ? 'deadlock' : 'liveness property'
}

/** The sentences for configuration changes and atomic RPCs in traces of raft-membership. */
import type { Id } from '../../../checker/index.ts'
import { requestVote } from '../elections.ts'
import { describeEntries, describeLogChange, describeNewTerm, describeVote, type NarratedState, narrateServer } from '../narration.ts'

/** Mentions the leader's uncommitted entries, because they decide whether a change is safe. */
export function narrateChange(before: NarratedState, after: NarratedState, i: Id, members: readonly Id[]): string {
  const { log, commitIndex } = before.server[i]
  const pending = log.slice(commitIndex)
  return narrateServer(
    before,
    after,
    i,
    `starts a change from members {${members}}${pending.length > 0 ? ` with ${describeEntries(pending)} uncommitted` : ''}`,
  )
}

export function narrateAtomicVote(before: NarratedState, after: NarratedState, [i, j]: readonly [Id, Id]): string {
  const vote = describeVote(before.server[j], after.server[j], requestVote(before.server[i]), i)
  return narrateServer(before, after, i, `asks ${j}, which ${vote}`)
}

export function narrateAtomicAppend(before: NarratedState, after: NarratedState, [i, j]: readonly [Id, Id]): string {
  const [was, now] = [before.server[i], after.server[i]]
  if (now.currentTerm > was.currentTerm) return narrateServer(before, after, i, describeNewTerm(now, j))
  const isRejected = now.role.is === 'leader' && now.role.matchIndex[j] !== was.log.length
  const outcome = isRejected ? 'lacks the preceding entry' : describeLogChange(before.server[j].log, after.server[j].log) || 'is up to date'
  return narrateServer(before, after, i, `replicates to ${j}, which ${outcome}`)
}

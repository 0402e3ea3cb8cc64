/** Explains why an isolation level is violated. */
import type { IsolationResult, LevelResult } from '../result.ts'
import { transactionOfStep, unknownVersion } from '../table/transaction-table.ts'
import { collectAnomalyEvidence, type IsolationEvidence } from './explain.ts'
import { collectProofEvidence } from './explain-proof.ts'
import { collectWeakEvidence } from './explain-weak.ts'

/**
 * Explains a violated level, or returns null if it holds or is undecided. An implied violation is explained by the level that implies it.
 */
export function collectLevelEvidence({ level, because, facts: own }: LevelResult, result: IsolationResult): IsolationEvidence | null {
  const { levels } = result
  const facts = own ?? result.facts
  switch (because.kind) {
    case 'anomaly':
      return withAmbiguityNote(collectAnomalyEvidence(because.anomaly, facts))
    case 'weak':
      return withAmbiguityNote(collectWeakEvidence(level, because.decision, facts))
    case 'strong':
      return withAmbiguityNote(collectProofEvidence(level, because.decision.proof, facts))
    case 'implied': {
      const other = levels.find((one) => one.level === because.by)
      return other && other.verdict === 'violated' ? collectLevelEvidence(other, result) : null
    }
    default:
      return null
  }
}

/** Prepends a note if one of the transactions has an ambiguous read. See check-ambiguous-reads.ts. */
function withAmbiguityNote(evidence: IsolationEvidence): IsolationEvidence {
  const { labels, facts, explanation } = evidence
  const { table } = facts
  const isChosen = (read: number): boolean => table.version[read] !== unknownVersion && labels.has(transactionOfStep(table, read))
  const causes = [
    ...([...(table.ambiguousReads?.keys() ?? [])].some(isChosen)
      ? ['A key held the same value more than once, so a read of it may have seen any of those versions.']
      : []),
    ...([...(table.ambiguousOmissions?.keys() ?? [])].some(isChosen)
      ? ['A scan that did not return a row may have seen any version of it that does not match.']
      : []),
  ]
  if (causes.length === 0) return evidence
  const choice = `${causes.join(' ')} Every choice leads to a contradiction; the proof for one choice follows.`
  return { ...evidence, explanation: { ...explanation, because: [choice, ...explanation.because] } }
}

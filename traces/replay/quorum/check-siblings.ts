/** Checks the client history of a key whose reads return siblings. */

import type { HistoryEvent, Value } from '../../../properties/index.ts'
import { findReplicaViolation } from '../../../properties/replica-guarantees.ts'
import { guaranteeOfProperty, listAccesses } from '../guarantees.ts'
import type { HistoryFinding } from '../scenario.ts'

/** The client that reads at every replica after the last write. */
export const auditor = 'auditor'

/** Properties of the stored data, which are checked on the reads of `auditor`. */
export const auditedProperties: readonly string[] = ['durability', 'noResurrection']

/**
 * Checks `freshReads`, a session guarantee or an audited property. The writes must have distinct values.
 * @param replicas The number of reads in a complete audit. An incomplete audit shows no violation.
 */
export function checkSiblings(history: readonly HistoryEvent<Value>[], property: string, replicas: number): HistoryFinding {
  const isAudited = history.filter(({ process, type }) => process === auditor && type === 'ok').length >= replicas
  const accesses = listAccesses(history, ({ process }) => isAudited && process === auditor)
  // The property `siblings` bounds their number, which grows if replaced values remain.
  const guarantee = guaranteeOfProperty.get(property) ?? 'no-resurrection'
  const violation = findReplicaViolation(accesses, guarantee, { data: 'siblings', versions: 'sequential' })
  return { violated: violation !== undefined, text: `${property} ${violation === undefined ? 'holds' : `violated: ${violation}`}` }
}

/** Checks the client history of a key whose reads return siblings. */
import type { HistoryEvent, Value } from '../../../properties/index.ts'
import type { HistoryFinding } from '../scenario.ts'

/** The client that reads at every replica after the last write. */
export const auditor = 'auditor'

/** Properties of the stored data, which are checked on the reads of `auditor`. */
export const auditedProperties: readonly string[] = ['durability', 'noResurrection']

export const sessionProperties: readonly string[] = ['readYourWrites', 'monotonicReads', 'monotonicWrites', 'writesFollowReads']

export function formatSiblings(values: unknown): string {
  return (values as readonly number[]).join(' and ') || 'nothing'
}

interface Session {
  /** The client's acknowledged writes. */
  readonly written: readonly number[]
  /** The writes that any of its reads included. */
  readonly seen: readonly number[]
  /** The writes that its last read included. Its next write replaces them. */
  readonly context: readonly number[]
}

/**
 * Checks `freshReads`, a session guarantee or an audited property. The history must be sequential, and its writes must have distinct
 * values. A read *includes* the writes that it returns and, transitively, those that they replaced.
 *
 * @param replicas The number of reads in a complete audit. An incomplete audit shows no violation.
 */
export function checkSiblings(history: readonly HistoryEvent<Value>[], property: string, replicas: number): HistoryFinding {
  const violation = findViolation(history, property, replicas)
  return { violated: violation !== null, text: violation === null ? `${property} holds` : `${property} violated: ${violation}` }
}

function findViolation(history: readonly HistoryEvent<Value>[], property: string, replicas: number): string | null {
  const sessions = new Map<unknown, Session>()
  /** The writer's session at the time of each write. */
  const origins = new Map<number, Session>()
  const pastOf = (writes: readonly number[], part: keyof Session): number[] => writes.flatMap((write) => origins.get(write)?.[part] ?? [])
  const acknowledged: number[] = []
  const audits: (readonly number[])[] = []
  for (const { process, type, f, value } of history) {
    const session = sessions.get(process) ?? { written: [], seen: [], context: [] }
    if (f === 'write' && type === 'invoke') origins.set(value as number, session)
    if (type !== 'ok') continue
    if (f === 'write') {
      acknowledged.push(value as number)
      sessions.set(process, { ...session, written: [...session.written, value as number] })
      continue
    }
    const values = value as readonly number[]
    const included = [...values, ...pastOf(values, 'context')]
    const required: Readonly<Record<string, readonly number[]>> = {
      freshReads: acknowledged,
      readYourWrites: session.written,
      monotonicReads: session.seen,
      monotonicWrites: pastOf(included, 'written'),
      writesFollowReads: pastOf(included, 'seen'),
    }
    const missed = required[property]?.find((write) => !included.includes(write))
    if (missed !== undefined) return `${process} read ${formatSiblings(values)}, which misses write ${missed}`
    sessions.set(process, { ...session, seen: [...session.seen, ...included], context: included })
    if (process === auditor) audits.push(values)
  }
  if (audits.length < replicas) return null
  if (property === 'durability') {
    const storedOrReplaced = [...audits.flat(), ...pastOf([...origins.keys()], 'context')]
    const lost = acknowledged.find((write) => !storedOrReplaced.includes(write))
    return lost === undefined ? null : `write ${lost} was acknowledged and is lost, although no later writer had read it`
  }
  const kept = pastOf(acknowledged, 'context').find((write) => audits.every((values) => values.includes(write)))
  return kept === undefined ? null : `every replica returns ${kept}, although an acknowledged write replaced it`
}

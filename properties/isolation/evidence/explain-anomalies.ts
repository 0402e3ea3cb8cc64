/** Explains non-cycle anomalies. inference.ts documents the steps that witness each one. */
import type { Anomaly } from '../anomaly.ts'
import { isOmission } from '../table/scans.ts'
import { initialVersion, transactionOfStep } from '../table/transaction-table.ts'
import { assumedOrder, type ExplanationContext, orderOfWrites } from './explain-orders.ts'
import { StepPhrases } from './explain-phrases.ts'
import { isAppend, observedVersion } from './explain-steps.ts'
import { keyText, scanPhrase } from './explain-words.ts'

/** The text that explains a non-cycle anomaly. */
export interface AnomalyDescription {
  /** The observations that lead to the conclusion, one sentence each. */
  readonly because: readonly string[]
  readonly conclusion: string
}

/** Describes a non-cycle anomaly, and marks its witness steps for display. */
export function describeAnomaly(context: ExplanationContext, anomaly: Anomaly): AnomalyDescription {
  const { name, steps = [] } = anomaly
  context.labels.show(...steps)
  const [first = -1, second = -1, third = -1, fourth = -1] = steps
  const phrases = new StepPhrases(context, steps)
  switch (name) {
    case 'G1a':
      return {
        because: [
          `${phrases.read(first)}${phrases.listed(first, second)}, which ${phrases.label(second)} ${phrases.verb(second)} before it aborted.`,
        ],
        conclusion: 'No transaction may see an aborted write.',
      }
    case 'G1b':
      return {
        because: [
          phrases.isList(first)
            ? `${phrases.read(first)}, which ends with ${phrases.write(second)} instead of that transaction's final append of ${phrases.value(third)}.`
            : `${phrases.read(first)}, which ${phrases.label(second)} wrote and then overwrote with ${phrases.value(third)}.`,
        ],
        conclusion: 'No other transaction may see a value that its writer overwrote.',
      }
    case 'internal':
      return {
        because: [phrases.ownWrite(first, second)],
        conclusion: 'A transaction must see its own last write.',
      }
    case 'future-read':
      return {
        because: [`${phrases.read(first)}${phrases.listed(first, second)}, which it ${phrases.verb(second)} only later.`],
        conclusion: 'A value cannot be read before it is written.',
      }
    case 'thin-air-read':
      return {
        because: [
          `${phrases.read(first)}, but no transaction ${phrases.isList(first) ? 'appended' : 'wrote'} ${phrases.unwritten(first)}.`,
        ],
        conclusion: 'A value that was never written cannot be read.',
      }
    case 'dirty-update':
      return {
        because: [
          `${phrases.read(third)}, in which ${phrases.write(second)} follows ${phrases.write(first)}, but ${phrases.label(first)} aborted.`,
        ],
        conclusion: 'A committed transaction must not build on an aborted write.',
      }
    case 'duplicate-elements':
      return {
        because: [
          `${phrases.read(first)}: ${phrases.repeated(first, second)}, but ${second === -1 ? 'no transaction appended it' : `${phrases.label(second)} appended it once`}.`,
        ],
        conclusion: 'An element appended once cannot occur twice.',
      }
    case 'incompatible-order':
      return {
        because: [`${phrases.read(first)}.`, `${phrases.read(second)}.`],
        conclusion: 'Neither list is a prefix of the other, so no order of appends explains both.',
      }
    case 'cyclic-versions':
      return {
        because: describeVersionCycle(context, anomaly, phrases),
        conclusion: 'No version order satisfies all of these constraints.',
      }
    case 'lost-update':
      return {
        because: [
          `${phrases.read(first)}, and ${phrases.verb(second)} ${phrases.value(second)}.`,
          `${phrases.read(third, 'also read')}, and ${phrases.verb(fourth)} ${phrases.value(fourth)}.`,
        ],
        conclusion: phrases.isList(first)
          ? "Both read the same list before they appended to it, so one of them missed the other's append."
          : 'Both updated the same version, so one update was lost.',
      }
    case 'fractured-read':
      return {
        because: [`${phrases.observed(first, second)}.`, `${phrases.read(third)}${describeMissedWrite(context, phrases, third, fourth)}.`],
        conclusion: `${phrases.label(first)} saw some of ${phrases.label(second)}'s writes, but not all.`,
      }
    case 'changed-prefix':
    case 'non-repeatable-read':
      return {
        because: [`${phrases.read(first)} and later ${phrases.as(second)}.`],
        conclusion: 'A transaction must see a single version of a key.',
      }
    case 'phantom':
      return {
        because: [`${phrases.omitted(first)}, but later ${phrases.read(second)}.`],
        conclusion: "A transaction's scans and reads must see the same rows.",
      }
    case 'predicate-mismatch':
      return {
        because: [
          `${phrases.label(first)}'s ${scanPhrase(context.facts.table, first)} returned ${phrases.key(first)} ${phrases.as(first)}.`,
        ],
        conclusion: 'A scan may return only rows that match.',
      }
    case 'missing-row':
      return {
        because: [
          `${phrases.label(second)} wrote ${phrases.key(second)} as an initial row, with ${phrases.value(second)}.`,
          isOmission(context.facts.table, first)
            ? `${phrases.omitted(first)}, although every version that it may have seen matches.`
            : `${phrases.label(first)} found no ${phrases.key(first)}, although no other transaction deleted it.`,
        ],
        conclusion: 'Every transaction must see an initial row or a later version of it.',
      }
    default:
      return { because: steps.map((step) => `${phrases.step(step)}.`), conclusion: `This is a ${name} anomaly.` }
  }
}

/** Describes a cycle in the version order of one key. */
function describeVersionCycle(context: ExplanationContext, { steps = [], key }: Anomaly, phrases: StepPhrases): string[] {
  const [first = -1, second = -1, third = -1] = steps
  const { table } = context.facts
  const isOfLists = isAppend(table, first)
  if (isOfLists)
    return [`${phrases.label(first)} ${phrases.wrote(first)}, and after that ${phrases.value(second)}.`, `${phrases.read(third)}.`]
  if (phrases.isRead(second)) {
    const how = assumedOrder(context, key, table.version[first] as number, initialVersion)
    return [
      `${phrases.label(first)} ${phrases.wrote(first)}.`,
      `${phrases.read(second)}${how === null ? '' : `, but the read must follow that write (${how})`}.`,
    ]
  }
  return steps.map((step, i) => {
    const next = steps[(i + 1) % steps.length] as number
    const how = assumedOrder(context, key, table.version[step] as number, table.version[next] as number)
    return `${phrases.write(step)} to ${keyText(table, key)} comes before ${phrases.write(next)}${how === null ? '' : ` (${how})`}.`
  })
}

/** Returns a clause stating that the read observed a version older than the write. */
function describeMissedWrite(context: ExplanationContext, phrases: StepPhrases, read: number, write: number): string {
  const { facts } = context
  const { versions, key } = facts.table
  const version = observedVersion(facts, read)
  const text = `although ${phrases.label(write)} ${phrases.wrote(write)}`
  if (version === initialVersion) return `, ${text}`
  const source = versions.writer[version] as number
  if (phrases.isList(read)) return `, which ends with ${phrases.write(source)}, ${text}`
  const { justification } = orderOfWrites(
    context,
    transactionOfStep(facts.table, source),
    transactionOfStep(facts.table, write),
    key[write] as number,
  )
  return `, which ${phrases.label(source)} wrote, ${text} over it${justification === null ? '' : ` (${justification})`}`
}

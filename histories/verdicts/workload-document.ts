/** Converts a workload verdict to JSON. The manual lists its field names. */
import { eventsAt } from '../reading/events-at.ts'
import { repairsField } from '../reading/repairs.ts'
import type { WorkloadVerdict } from './verify-workload.ts'

/** Returns the JSON document of a workload verdict. Its evidence has a summary, the counts, and each finding with its events. */
export function workloadDocument(found: WorkloadVerdict): Readonly<Record<string, unknown>> {
  const { file, format, model, independent, annotations, setAside = null, mended, history, options, decision, seconds } = found
  const { verdict, findings, counts, operations, note } = decision
  const [first] = findings
  return {
    file,
    model,
    level: 'invariant',
    verdict,
    operations,
    seconds,
    evidence: {
      ...(first === undefined ? {} : { sentence: first.sentence }),
      note,
      findings: findings.map(({ name, sentence, events, violates }) => ({
        name,
        sentence,
        violates,
        events: eventsAt(history, events),
      })),
      counts: Object.fromEntries(counts),
    },
    format,
    reading: options,
    independent,
    events: history.length,
    annotations,
    setAside,
    ...repairsField(mended),
    ...(found.map && { map: found.map }),
    gaps: found.gaps,
    untested: found.untested,
    warnings: found.warnings,
  }
}

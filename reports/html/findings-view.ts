/** Builds the report view for a workload that is checked against an invariant. */
import { visible } from '../../core/text/text.ts'
import { eventText } from '../../histories/drawing/show-workload.ts'
import { eventsAt } from '../../histories/reading/events-at.ts'
import type { WorkloadVerdict } from '../../histories/verdicts/verify-workload.ts'
import type { FindingsView } from './document.ts'

export function findingsView({ history, decision: { note, findings, counts } }: WorkloadVerdict): FindingsView {
  return {
    kind: 'findings',
    note,
    findings: findings.map(({ name, sentence, violates, events }) => ({
      name,
      sentence: visible(sentence),
      violates,
      events: eventsAt(history, events).map((event) => ({ index: event.index, text: eventText(event) })),
    })),
    counts: [...counts].map(([name, count]) => ({ name, value: count.toLocaleString('en') })),
  }
}

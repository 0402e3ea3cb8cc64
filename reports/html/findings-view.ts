/** Builds the report view for a workload that is checked against an invariant. */
import { visible } from '../../core/text/text.ts'
import { eventText } from '../../histories/drawing/show-workload.ts'
import { eventsAt } from '../../histories/reading/events-at.ts'
import type { WorkloadVerdict } from '../../histories/verdicts/verify-workload.ts'
import { locateEvents, toLocation } from './bar-sources.ts'
import type { FindingsView } from './document.ts'

export function findingsView({ history, locate, decision: { note, findings, counts } }: WorkloadVerdict): FindingsView {
  const sources = locateEvents(
    locate,
    findings.flatMap(({ events }) => events),
  )
  return {
    kind: 'findings',
    note,
    findings: findings.map(({ name, sentence, violates, events }) => ({
      name,
      sentence: visible(sentence),
      violates,
      events: eventsAt(history, events).map((event) => {
        const source = sources.get(event.index)
        return { index: event.index, text: eventText(event), ...(source && { source: toLocation(source) }) }
      }),
    })),
    counts: [...counts].map(([name, count]) => ({ name, value: count.toLocaleString('en') })),
  }
}

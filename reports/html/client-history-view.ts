/** Builds the report view for the clients' operations in a trace that violates a consistency monitor. */
import { visible } from '../../core/text/text.ts'
import { nameActor } from '../../traces/drawing/client-events.ts'
import { buildClientHistory } from '../../traces/drawing/client-history.ts'
import type { Drawable } from '../../traces/drawing/drawable.ts'
import type { DrawnOperation, HistoryView } from './document.ts'

/** The maximum length of an operation's text. The page shortens it further to fit its bar. */
const textWidth = 1000

/** Returns the views of the clients' operations in a trace. There are none unless a consistency monitor decides the violation. */
export function clientHistoryViews(drawn: Drawable): HistoryView[] {
  const history = buildClientHistory(drawn)
  if (history === null) return []
  const { steps, failing, sentence, textOf } = history
  const operations = history.operations.map(
    (operation): DrawnOperation => ({
      id: operation.id,
      process: visible(String(operation.process)),
      text: textOf(operation, textWidth),
      call: operation.call,
      return: Number.isFinite(operation.return) ? operation.return : null,
      callTime: null,
      returnTime: null,
      isCore: false,
      steps: { call: steps[operation.call] ?? 0, return: steps[operation.return] ?? null },
    }),
  )
  return [
    {
      kind: 'history',
      level: visible(drawn.trace.property),
      tone: 'bad',
      verdict: 'violated',
      happened: null,
      sentence,
      objects: [
        { name: null, operations, actor: nameActor(drawn.execution), order: null, failing, possible: [], results: null, gap: null },
      ],
      notes: [],
    },
  ]
}

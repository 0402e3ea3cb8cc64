/** Builds the report view for the clients' operations in a trace that violates a consistency monitor. */
import { visible } from '../../core/text/text.ts'
import type { Transaction, TransactionOperation, TransactionStatus } from '../../properties/index.ts'
import { isolationLevels } from '../../properties/isolation/lattice.ts'
import { tableOf } from '../../properties/isolation/table/table-builder.ts'
import { decideIsolation } from '../../properties/isolation/verify-isolation.ts'
import { argumentsOf, listMonitorEvents, type MonitorEvent, nameActor } from '../../traces/drawing/client-events.ts'
import { buildClientHistory } from '../../traces/drawing/client-history.ts'
import type { Drawable } from '../../traces/drawing/drawable.ts'
import type { DrawnOperation, HistoryView, TransactionBar, TransactionsView } from './document.ts'
import { transactionsViews } from './transactions-view.ts'

/** The maximum length of an operation's text. The page shortens it further to fit its bar. */
const textWidth = 1000

/** Returns the views of the clients' operations in a trace. There are none unless a consistency monitor decides the violation. */
export function clientHistoryViews(drawn: Drawable): (HistoryView | TransactionsView)[] {
  const history = buildClientHistory(drawn)
  if (history === null) return []
  const anomalies = history.hasTransactions ? anomalyViews(drawn) : []
  if (anomalies.length > 0) return anomalies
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

/** Checks the transactions of the violated monitor as `verify` would, and returns the view of their anomaly. */
function anomalyViews({ execution, monitorViolation }: Drawable): TransactionsView[] {
  const { name = '', type } = (execution.stored ?? execution).slots.find((slot) => slot.name === monitorViolation?.slot) ?? {}
  const levels = isolationLevels.filter((level) => type === `${level} transactions`)
  if (levels.length === 0) return []
  const actor = nameActor(execution)
  const recorded = collectTransactions(listMonitorEvents(execution, name), actor)
  const result = decideIsolation(tableOf(recorded.map(({ transaction }) => transaction)), { levels })
  const describe = (): Map<number, Partial<TransactionBar>> => new Map(recorded.map(({ bar }, id) => [id, bar]))
  const violated = result.levels.filter(({ verdict }) => verdict === 'violated')
  return transactionsViews(result, violated, { actor, faults: [], describe })
}

const statuses: Readonly<Record<string, TransactionStatus>> = { commit: 'committed', abort: 'aborted', info: 'unknown' }

interface MonitoredTransaction {
  readonly transaction: Transaction
  readonly bar: Partial<TransactionBar>
}

/** Groups the events of a monitor into transactions, in the order of their begins. Sessions and open transactions are read as it does. */
function collectTransactions(events: readonly MonitorEvent[], actor: string): MonitoredTransaction[] {
  return events.flatMap(({ operation, argument, step }, began): MonitoredTransaction[] => {
    if (operation !== 'begin') return []
    const [client] = argumentsOf(argument)
    const isOwn = (event: MonitorEvent): boolean => argumentsOf(event.argument)[0] === client
    const ended = events.findIndex((event, i) => i > began && isOwn(event) && event.operation in statuses)
    const end = events[ended]
    const status = statuses[end?.operation ?? ''] ?? 'unknown'
    const steps = events.slice(began + 1, end && ended).flatMap((event): TransactionOperation[] => {
      const [, key = null, value = null] = argumentsOf(event.argument)
      if (!isOwn(event)) return []
      return [event.operation === 'write' ? { f: 'write', key, value } : { f: 'read', key, value: end && value }]
    })
    const crashes = events.slice(0, began).filter((event) => isOwn(event) && event.operation === 'info').length
    // The proof calls a transaction after a process such as T0, so that its number is that of the trace.
    const process = `${actor === 'transaction' && typeof client === 'number' ? 'T' : ''}${client}${crashes === 0 ? '' : `'${crashes + 1}`}`
    const bar = { process: visible(String(client)), steps: { call: step, return: end?.step ?? null } }
    const transaction = { process, status, steps, began, ended: end ? ended : null }
    return [{ transaction, bar: end ? bar : { ...bar, status: 'running' } }]
  })
}

/** The details panel of an operation: its process, times, position in the order and surrounding states. */
import type { ComponentChildren, JSX } from 'preact'
import type { DrawnOperation, HistoryObject, OrderEntry } from '../../document.ts'
import { EventPlace } from '../bars/event-place.tsx'
import { timeText } from '../bars/text.ts'

interface Properties {
  readonly operation: DrawnOperation
  readonly object: HistoryObject
  /** The operation's entry in the order, or null if it is not in the order. */
  readonly place: OrderEntry | null
  /** Opens the report's trace after a step. */
  readonly onStep: (step: number) => void
}

export function OperationDetails({ operation, object, place, onStep }: Properties): JSX.Element {
  const { id, text, process, node, callTime, returnTime, isCore } = operation
  const { order, failing, possible, results, actor = 'process' } = object
  const isFailing = id === failing
  const got = isFailing ? results : null
  const rows: readonly (readonly [name: string, value: ComponentChildren, isWrong?: boolean])[] = [
    ...(got === null ? [] : [['returned', got.got, true] as const, ['possible', got.possible.join(' or ') || 'nothing'] as const]),
    ...(isFailing && got === null && possible.length > 0 ? [['possible state', possible.join(' or ')] as const] : []),
    ['by', `${actor} ${process}`],
    ...(node === undefined ? [] : [['node', node] as const]),
    ['from', <EventPlace key="call" bar={operation} end="call" elapsed={callTime} onStep={onStep} />],
    ['to', <EventPlace key="return" bar={operation} end="return" elapsed={returnTime} onStep={onStep} />],
    ...(callTime === null || returnTime === null ? [] : [['took', timeText(returnTime - callTime)] as const]),
    ...(order === null || isFailing
      ? []
      : [['in the order', place === null ? absenceReason(operation, object) : `${place.position} of ${order.length}`] as const]),
    ...(place === null ? [] : [['state before', place.before ?? 'unknown'] as const, ['state after', place.after ?? 'unknown'] as const]),
  ]
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be focusable (WCAG 2.1.1)
    <section class="beside details" tabIndex={0} aria-label="operation">
      <div role="status">
        <div class="tagged">
          <h2>
            <code>
              <bdi>{text}</bdi>
            </code>
          </h2>
          {isFailing && <p class="tag bad">✗ {failingWords(order)}</p>}
          {isCore && !isFailing && <p class="tag">part of the conflict</p>}
        </div>
        <dl>
          {rows.map(([name, value, isWrong]) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd class={isWrong ? 'wrong' : ''}>
                <bdi>{value}</bdi>
              </dd>
            </div>
          ))}
        </dl>
      </div>
    </section>
  )
}

/** Returns the phrase for the operation at which the check failed. Some consistency levels have no order to place an operation in. */
function failingWords(order: HistoryObject['order']): string {
  return order === null ? 'cannot be explained' : 'cannot be placed'
}

function absenceReason({ return: end, call }: DrawnOperation, { failing, operations, order }: HistoryObject): string {
  const fails = operations.find((one) => one.id === failing)
  if (order !== null && !order.isWhole && fails?.return != null && call > fails.return) return 'after the operation that cannot be placed'
  return end === null ? 'no: it may not have taken effect' : 'no'
}

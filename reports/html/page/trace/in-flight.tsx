/** Lists the messages in flight after a step. */

import type { JSX } from 'preact'
import { kindOf } from '../../../../traces/drawing/literal.ts'
import type { TraceView } from '../../document.ts'
import { formatStepNumber, nameLane } from './rows.ts'

const listedMax = 12

export function InFlight({
  view: { messages, lanes, steps },
  step,
}: {
  readonly view: Pick<TraceView, 'messages' | 'lanes' | 'steps'>
  readonly step: number
}): JSX.Element | null {
  const waiting = messages.filter(({ isCall, sent, ended }) => !isCall && sent <= step && (ended === null || ended > step))
  if (waiting.length === 0) return null
  return (
    <section class="in-flight" aria-labelledby="in-flight">
      <h2 id="in-flight">
        In flight <span class="faint">{waiting.length === 1 ? '1 message' : `${waiting.length} messages`}</span>
      </h2>
      <ul>
        {waiting.slice(0, listedMax).map(({ name, content, label, from, to, sent }) => (
          <li key={name}>
            <bdi class="message-name">{label ?? kindOf(content)}</bdi>{' '}
            <span>
              <bdi>{from !== null && nameLane({ lanes }, from)}</bdi> → <bdi>{nameLane({ lanes }, to)}</bdi>
            </span>{' '}
            <span class="faint">{sent === 0 ? 'from the start' : `since step ${formatStepNumber({ steps }, sent)}`}</span>
          </li>
        ))}
        {waiting.length > listedMax && <li class="faint">and {waiting.length - listedMax} more</li>}
      </ul>
    </section>
  )
}

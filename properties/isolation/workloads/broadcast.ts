/**
 * Maelstrom's broadcast workload. Like Maelstrom's checker, it treats the messages of all nodes as one grow-only set: a message may reach
 * a node late, but the last read must contain it.
 */
import { badHistoryOption } from '../../../core/history-options.ts'
import { validateOptions } from '../../../core/options.ts'
import { isRecord, type Value } from '../../../core/value.ts'
import type { HistoryEvent } from '../../history.ts'
import { checkSets, type SetOptions, setOptionNames } from './set.ts'
import type { WorkloadDecision } from './workload.ts'

/** The operations that configure the nodes and carry no messages. */
const setupOperations: ReadonlySet<string> = new Set(['topology', 'init'])

/**
 * Checks a history of `broadcast message` and `read`, which returns the messages that one node has received. Values may also be message
 * bodies, `{message}` and `{messages}`. A key names the node, not a separate set. The findings are those of `verifySet`,
 * except that `duplicate-elements` is only counted: Maelstrom accepts a node that repeats a message.
 *
 * @throws HistoryError as `verifySet` does
 * @example
 * const { verdict, counts } = verifyBroadcast(events)
 */
export function verifyBroadcast(history: Iterable<HistoryEvent<Value>>, options: SetOptions = {}): WorkloadDecision {
  validateOptions('verifyBroadcast', options, setOptionNames, badHistoryOption)
  const events = [...history]
    .filter(({ f }) => !setupOperations.has(f))
    .map(({ key: _, ...event }) => {
      const { f, value } = event
      const content = isRecord(value) ? value[f === 'read' ? 'messages' : 'message'] : undefined
      return { ...event, f: f === 'broadcast' ? 'add' : f, value: content === undefined ? value : content }
    })
  return checkSets(events, options, 'broadcast')
}

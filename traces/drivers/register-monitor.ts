/** Checks the clients' history of a register inside a cluster model. */

import type { HistoryMonitor } from '../../properties/in-models/history.ts'
import type { Plain, Process } from '../../properties/in-models/monitor.ts'
import { type HistoryEvent, history, register, verify } from '../../properties/index.ts'

/** The events so far, or the explanation of a violation. */
type RecordedEvents = readonly (readonly [process: Process, type: HistoryEvent['type'], f: string, value: Plain])[] | string

/** The most requests for which the monitor of the models is affordable. It is exponential in those that are never answered. */
const maxTrackedRequests = 10

function complete(recorded: RecordedEvents, process: Process, type: HistoryEvent['type'], value: Plain = null): RecordedEvents {
  if (typeof recorded === 'string') return recorded
  const f = recorded.findLast(([other]) => other === process)?.[2] ?? ''
  const events = [...recorded, [process, type, f, value] as const]
  // Only a read's result, or the withdrawal of a write that was read, can make a history illegal.
  if (type !== (f === 'read' ? 'ok' : 'fail')) return events
  const { decision } = verify(
    events.map(([process, type, f, value], index) => ({ index, process, type, f, value })),
    register,
  )
  return decision.verdict === 'violated' ? decision.sentence : events
}

/**
 * A linearizability monitor that keeps the whole history, so it merges no states. Written values are unique, which makes each check
 * polynomial and always decisive.
 */
const recordingMonitor: HistoryMonitor<RecordedEvents> = {
  name: 'history of register',
  initial: [],
  events: {
    invoke: (recorded, process, f, input = null) =>
      typeof recorded === 'string' ? recorded : [...recorded, [process, 'invoke', f, input]],
    ok: (recorded, process, output) => complete(recorded, process, 'ok', output),
    fail: (recorded, process) => complete(recorded, process, 'fail'),
    info: (recorded, process) => complete(recorded, process, 'info'),
  },
  queries: {
    linearizable: (recorded) => typeof recorded !== 'string' || recorded,
    isQuiet: (recorded) => typeof recorded === 'string' || recorded.length === 2 * recorded.filter(([, type]) => type === 'invoke').length,
  },
}

/**
 * Creates the linearizability monitor of a register. Above `maxTrackedRequests`, it keeps the whole history, and so merges no states.
 * @param requests the most reads and writes in one path, each with a process ID of its own
 */
export function createRegisterMonitor(requests: number): HistoryMonitor {
  return requests > maxTrackedRequests ? (recordingMonitor as unknown as HistoryMonitor) : history(register)
}

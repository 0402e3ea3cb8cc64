/** Checks replication guarantees against the client history and the servers' final logs. */
import { groupsOf } from '../../../core/groups.ts'
import { findMissingDependency } from '../../../models/replication/write-guarantees.ts'
import { durable, type HistoryEvent, type LevelName, register, type Value, verify } from '../../../properties/index.ts'
import type { OperationResult } from '../../../servers/operation-result.ts'
import { shortenClientNames } from '../client-names.ts'
import type { HistoryFinding, ReplayedStep } from '../scenario.ts'
import { emptyLogValue, serverName } from './replicated-server.ts'

const levels: Readonly<Record<string, LevelName>> = {
  linearizable: 'linearizable',
  readYourWrites: 'read-your-writes',
  monotonicReads: 'monotonic-reads',
}

export const checkableProperties: readonly string[] = [
  ...Object.keys(levels),
  'monotonicWrites',
  'writesFollowReads',
  'durable',
  'onePrimary',
  'available',
  'convergence',
  'noResurrection',
]

/**
 * Builds the client history. A read of a server's log appears as a `log` operation by a process named after that server, and a comparison
 * of the servers as a `last` operation by each of them.
 */
export function replicationHistory(taken: readonly ReplayedStep[]): readonly HistoryEvent<Value>[] {
  const events: Omit<HistoryEvent<Value>, 'index'>[] = []
  /** The value of each client's pending write. */
  const waiting = new Map<string, number>()
  const end = (actor: string, outcome: OperationResult): void => {
    const value = waiting.get(actor)
    if (value === undefined || outcome.kind === 'blocked') return
    waiting.delete(actor)
    events.push({ process: actor, type: typeOf(outcome), f: 'write', value })
  }
  for (const { planned, outcome, completed } of taken) {
    const { step } = planned
    if (step.kind === 'operation') {
      if (step.operation === 'write') {
        events.push({ process: step.actor, type: 'invoke', f: 'write', value: step.argument as Value })
        waiting.set(step.actor, step.argument as number)
      }
      if (step.operation === 'compare' && outcome.kind === 'ok') {
        for (const [id, value] of (outcome.value as readonly string[]).entries()) {
          const event = { process: serverName(id), f: 'last' }
          events.push({ ...event, type: 'invoke', value: null }, { ...event, type: 'ok', value })
        }
      }
      if (step.operation === 'read' || step.operation === 'log') {
        const answer = outcome.kind === 'ok' && outcome.value !== emptyLogValue ? (outcome.value as Value) : null
        const event = { process: step.operation === 'log' ? (step.node ?? '') : step.actor, f: step.operation }
        events.push({ ...event, type: 'invoke', value: null }, { ...event, type: typeOf(outcome), value: answer })
      } else end(step.actor, outcome)
    }
    for (const one of completed) end(one.actor, one.outcome)
  }
  return events.map((event, index) => ({ ...event, index }))
}

/** Checks one of `checkableProperties` against a history. */
export function checkReplication(history: readonly HistoryEvent<Value>[], property: string): HistoryFinding {
  const acknowledged = history.flatMap(({ type, f, value }) => (type === 'ok' && f === 'write' ? [value as number] : []))
  const logs = history.flatMap(({ type, f, process, value }) =>
    type === 'ok' && f === 'log' ? [{ server: String(process), log: value as readonly number[] }] : [],
  )
  const holds: HistoryFinding = { violated: false, text: `${property} holds in the client history` }
  const found = (text: string | undefined): HistoryFinding => (text === undefined ? holds : { violated: true, text })
  switch (property) {
    case 'durable': {
      const durability = durable(acknowledged, (id) => logs.every(({ log }) => log.includes(id)))
      return found(durability === true ? undefined : String(durability))
    }
    case 'monotonicWrites':
    case 'writesFollowReads': {
      const clients = [...groupsOf(history, ({ process }) => process).values()].map((events) =>
        // A client's last write may have been executed although it is still pending.
        events.filter(({ type }, i) => type === 'ok' || i === events.length - 1),
      )
      return found(logs.flatMap(({ server, log }) => findMissingDependency(property, clients, server, log) ?? [])[0])
    }
    case 'onePrimary':
      return found(findSplitBrain(acknowledged, logs))
    case 'convergence': {
      const lasts = history.filter(({ type, f }) => type === 'ok' && f === 'last')
      if (new Set(lasts.map(({ value }) => value)).size <= 1) return holds
      return found(`after replication has finished, ${lasts.map(({ process, value }) => `${process} returns ${value}`).join(', ')}`)
    }
    case 'noResurrection':
      return found(findResurrection(history))
    case 'available': {
      const waits = history.find(
        ({ type, process }, i) => type === 'invoke' && !history.slice(i + 1).some((end) => end.process === process),
      )
      return found(waits && `${waits.process} is still waiting for a response to its ${waits.f} of ${waits.value}`)
    }
    default: {
      const operations = history.filter(({ f }) => f === 'read' || f === 'write')
      const { verdict, level, decision } = verify(operations, register, { level: levels[property] ?? 'linearizable' })
      return {
        violated: verdict === 'violated',
        text: decision.verdict === 'violated' ? shortenClientNames(decision.sentence) : `${level} ${verdict}`,
      }
    }
  }
}

/** Looks for split brain: two servers that each hold an acknowledged write that the other lacks. Returns a description if found. */
function findSplitBrain(
  acknowledged: readonly number[],
  logs: readonly { readonly server: string; readonly log: readonly number[] }[],
): string | undefined {
  const only = (one: readonly number[], other: readonly number[]): number | undefined =>
    acknowledged.find((id) => one.includes(id) && !other.includes(id))
  for (const [i, one] of logs.entries()) {
    for (const other of logs.slice(0, i)) {
      const [mine, its] = [only(one.log, other.log), only(other.log, one.log)]
      if (mine !== undefined && its !== undefined)
        return `split brain: ${other.server} acknowledged write ${its} and ${one.server} write ${mine}, but neither has the other's write`
    }
  }
  return undefined
}

/** Looks for a write that one primary lacked and a later primary has. Every `log` operation must be a read at the newest primary. */
function findResurrection(history: readonly HistoryEvent<Value>[]): string | undefined {
  const written: number[] = []
  const lostAt = new Map<number, string>()
  for (const { type, f, process, value } of history) {
    if (type === 'invoke' && f === 'write') written.push(value as number)
    if (type !== 'ok' || f !== 'log') continue
    const [primary, log] = [String(process), value as readonly number[]]
    const back = log.find((id) => (lostAt.get(id) ?? primary) !== primary)
    if (back !== undefined)
      return `write ${back} was lost when ${lostAt.get(back)} became the primary, but the later primary ${primary} has it`
    for (const id of written) if (!log.includes(id) && !lostAt.has(id)) lostAt.set(id, primary)
  }
  return undefined
}

function typeOf(outcome: OperationResult): 'ok' | 'fail' | 'info' {
  if (outcome.kind === 'ok') return 'ok'
  return outcome.kind === 'error' && outcome.definite ? 'fail' : 'info'
}

/**
 * Translates a trace of the `redis-cluster` model into steps on two nodes. An administrator migrates a hash slot with the documented
 * commands, and clients send each command to the same node as in the model. A redirection is the outcome of one step and is followed in a
 * later one.
 */
import { type Json, UserError } from '../../../checker/index.ts'
import type { HistoryEvent, Value } from '../../../properties/index.ts'
import type { Replay } from '../../document/replay.ts'
import { stopAtRefusal } from '../../replay/continuation.ts'
import type { ReadResult } from '../../replay/registers/register-adapter.ts'
import { checkRegister, formatRead } from '../../replay/registers/register-plan.ts'
import type { ExpectedFacts, HistoryFinding, PlannedStep, ReplayedStep, Scenario } from '../../replay/scenario.ts'

/**
 * The administrator's operations. `moveKey` takes a key index, `finish` assigns the slot to its new owner on both nodes, and `giveUp`
 * cancels the migration.
 */
export type MoveOperation = 'importSlot' | 'migrateSlot' | 'moveKey' | 'finish' | 'giveUp'

const moveLabels: Readonly<Record<MoveOperation, string>> = {
  importSlot: 'node 1: SETSLOT IMPORTING',
  migrateSlot: 'node 0: SETSLOT MIGRATING',
  moveKey: 'node 0: MIGRATE',
  finish: 'both: SETSLOT NODE 1',
  giveUp: 'both: SETSLOT STABLE',
}

/** The keys in the slot, indexed as in the model. */
export const keys = ['a', 'b'] as const

/** A client command: GET if `value` is null, otherwise SET. `isAsking` precedes it with ASKING. */
export interface ClientCommand {
  readonly key: number
  readonly value: number | null
  readonly isAsking: boolean
}

export const admin = 'admin'
/** Returns the name of the fact that lists the keys stored on a node. */
export const keysFactName = (node: number): string => `node ${node}: has`

interface ModelClient {
  readonly to: number
  readonly isAsking: boolean
  readonly done: number
}

/**
 * Builds the scenario for a `redis-cluster` trace.
 *
 * @throws UserError `bad-option` if the property is not observable by clients
 */
export function redisClusterPlan({ trace, states, simulation: sim }: Replay): Scenario {
  const { property, kind, model } = trace
  if (kind !== 'path' && property !== 'linearizable' && property !== 'served')
    throw new UserError(
      'bad-option',
      `only traces of ${model} that violate linearizable or served can be replayed; this one is for ${property}`,
    )
  const slots = states.map((state) => sim.record(state))
  const valuesAt = (at: number, node: number): readonly (number | null)[] => slots[at]?.[`value[${node}]`] as readonly (number | null)[]
  const factsAfter = (at: number): ExpectedFacts =>
    Object.fromEntries(
      [0, 1].map((node) => [
        keysFactName(node),
        { allowed: [valuesAt(at, node).flatMap((one, i) => (one === null ? [] : (keys[i] ?? [])))] },
      ]),
    )

  const steps = trace.steps.map(({ action, args }, at): PlannedStep => {
    const [of, facts] = [at + 1, factsAfter(at + 1)]
    const [first = null] = args
    if (action !== 'command') {
      const text = `${moveLabels[action as MoveOperation]}${action === 'moveKey' ? ` ${keys[Number(first)]}` : ''}`
      return { step: { kind: 'operation', actor: admin, operation: action, argument: first }, text, of, allowed: [{ kind: 'ok' }], facts }
    }
    const client = slots[at]?.[`client[${first}]`] as unknown as ModelClient
    const next = slots[of]?.[`client[${first}]`] as unknown as ModelClient
    const command: ClientCommand = {
      key: first === 0 || client.done > 0 ? 0 : 1,
      value: first === 0 ? client.done + 1 : null,
      isAsking: client.isAsking,
    }
    const isRead = command.value === null
    const redirection = { kind: 'error', codes: [next.isAsking ? 'ASK' : 'MOVED'] } as const
    const result = isRead ? { read: valuesAt(of, client.to)[command.key] ?? null } : null
    const words = [...(client.isAsking ? ['ASKING'] : []), isRead ? 'GET' : 'SET', keys[command.key], command.value ?? ''].join(' ')
    return {
      step: {
        kind: 'operation',
        actor: `client ${first}`,
        node: String(client.to),
        operation: isRead ? 'read' : 'write',
        argument: command as unknown as Json,
      },
      text: `client ${first} → ${client.to}: ${words.trimEnd()}`,
      of,
      allowed: [next.done > client.done ? { kind: 'ok', value: result } : redirection],
      ...(isRead && { show: formatRead }),
      facts,
    }
  })
  return {
    name: `${property} of ${model}`,
    nodes: 2,
    steps,
    history: historyOfKey,
    judge: (history) => checkClusterHistory(history, property),
    // If a run is cut short, a command that has not been served yet proves nothing.
    ...(property !== 'served' && { continuation: { next: stopAtRefusal, check: (history) => checkClusterHistory(history, property) } }),
  }
}

/** Builds the client history of the first key. An operation spans all its redirections. */
function historyOfKey(taken: readonly ReplayedStep[]): readonly HistoryEvent<Value>[] {
  const events: Omit<HistoryEvent<Value>, 'index'>[] = []
  const open = new Map<string, { readonly f: string; readonly value: Value }>()
  for (const { planned, outcome } of taken) {
    const { step } = planned
    if (step.kind !== 'operation' || step.actor === admin) continue
    const { actor: process, operation: f } = step
    const { key, value } = step.argument as unknown as ClientCommand
    if (key !== 0) continue
    if (!open.has(process)) events.push({ process, type: 'invoke', f, value })
    open.set(process, { f, value })
    if (outcome.kind !== 'ok') continue
    events.push({ process, type: 'ok', f, value: f === 'read' ? (outcome.value as ReadResult).read : value })
    open.delete(process)
  }
  for (const [process, { f, value }] of open) events.push({ process, type: 'info', f, value })
  return events.map((event, index) => ({ ...event, index }))
}

function checkClusterHistory(history: readonly HistoryEvent<Value>[], property: string): HistoryFinding {
  if (property === 'served') {
    const unserved = history.filter(({ type }) => type === 'info').map(({ process }) => process)
    if (unserved.length === 0) return { violated: false, text: 'every command was served' }
    return { violated: true, text: `${unserved.join(' and ')}: redirected repeatedly and never served` }
  }
  return checkRegister(history, 'linearizable')
}

/** Translates the properties of models, and the histories of replays, for the checkers in `properties/`. */
import type { HistoryEvent, LevelName, Value } from '../../properties/index.ts'
import type { ReplicaAccess, ReplicaRule } from '../../properties/replica-guarantees.ts'

/** The guarantee that each property of a model stands for. */
export const guaranteeOfProperty: ReadonlyMap<string, ReplicaRule> = new Map([
  ['linearizable', 'linearizable'],
  ['freshReads', 'regular'],
  ['readYourWrites', 'read-your-writes'],
  ['monotonicReads', 'monotonic-reads'],
  ['monotonicWrites', 'monotonic-writes'],
  ['writesFollowReads', 'writes-follow-reads'],
  ['durability', 'no-lost-writes'],
  ['durable', 'no-lost-writes'],
  ['convergence', 'convergence'],
  ['noResurrection', 'no-resurrection'],
  ['onePrimary', 'one-primary'],
  ['noInventedCount', 'no-invented-count'],
])

export const sessionProperties: readonly string[] = ['readYourWrites', 'monotonicReads', 'monotonicWrites', 'writesFollowReads']

/** Returns the levels of the given properties, each of which must stand for a consistency level. */
export function selectLevels(...properties: readonly string[]): Readonly<Record<string, LevelName>> {
  return Object.fromEntries(properties.map((property) => [property, guaranteeOfProperty.get(property) as LevelName]))
}

/** Pairs the events of a history. `isFinal` selects the invocations that read what a replica stores, whatever their name. */
export function listAccesses(history: readonly HistoryEvent<Value>[], isFinal: (call: HistoryEvent<Value>) => boolean): ReplicaAccess[] {
  return history.flatMap((event, call): ReplicaAccess[] => {
    if (event.type !== 'invoke') return []
    const { process, f, key, value } = event
    const end = history.findIndex((later, i) => i > call && later.process === process && later.f === f)
    const { type, value: output } = history[end] ?? {}
    const access: ReplicaAccess = { id: call, process, f, key, input: value, output: undefined, completion: 'ok', call, return: end }
    if (f === 'read' || isFinal(event)) return type === 'ok' ? [{ ...access, f: 'read', input: null, output, isFinal: isFinal(event) }] : []
    return [type === 'ok' ? access : { ...access, completion: 'info', return: Number.POSITIVE_INFINITY }]
  })
}

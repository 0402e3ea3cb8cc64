import { expect, it } from 'vitest'
import { ids } from '../../../checker/index.ts'
import { programOf } from '../../../models/dynamo/clients.ts'
import { siblingSessions } from '../../../models/dynamo/sessions.ts'
import { sessions } from '../../../properties/in-models/sessions.ts'
import { register } from '../../../properties/specs/register.ts'
import type { NodeDriver } from '../node-driver.ts'
import { dynamoFamily } from './family.ts'
import type { DynamoConstants } from './settings.ts'

type Workload = Pick<DynamoConstants, 'versions' | 'context' | 'blind' | 'deletes' | 'writers' | 'writes' | 'readers' | 'reads'>

const guarantees = ['monotonicReads', 'readYourWrites', 'monotonicWrites', 'writesFollowReads'] as const

/** A monitor of the session guarantees, with the answers that a read may get once `written` exist. */
interface Store<Value> {
  readonly initial: Value
  readonly queries: Readonly<Record<(typeof guarantees)[number], (value: Value) => unknown>>
  listAnswers(written: readonly number[]): number[][]
  read(value: Value, client: number, answer: readonly number[]): Value
  write(value: Value, client: number, write: number | null, context: readonly number[]): Value
}

const { initial, events, queries } = sessions(register)
const lww: Store<typeof initial> = {
  initial,
  queries,
  listAnswers: (written) => [[], ...written.map((write) => [write])],
  read: (value, client, [answer = null]) => events.ok(events.invoke(value, client, 'read'), client, answer),
  write: (value, client, write) => events.ok(events.invoke(value, client, 'write', write), client),
}
const vector: Store<typeof siblingSessions.initial> = {
  ...siblingSessions,
  listAnswers: (written) => ids(2 ** written.length).map((mask) => written.filter((_, i) => mask & (1 << i))),
  read: siblingSessions.events.read,
  write: (value, client, write, context) =>
    siblingSessions.events.written(siblingSessions.events.write(value, client, write ?? 0, context), client, write ?? 0),
}

/** Returns the guarantees that hold in every history of the workload in which reads return any written values. */
function listInviolable<Value>(store: Store<Value>, c: Workload): string[] {
  const programs = ids(c.writers + c.readers).map((client) => programOf(client, { ...c, keys: 1 }))
  const visited = new Set<string>()
  let holding = [...guarantees]
  const visit = (value: Value, done: number[], contexts: number[][], written: number[]): void => {
    const key = JSON.stringify([value, done, contexts])
    if (holding.length === 0 || visited.has(key)) return
    visited.add(key)
    holding = holding.filter((name) => store.queries[name](value) === true)
    for (const [client, count] of done.entries()) {
      const operation = programs[client]?.[count]
      const next = done.with(client, count + 1)
      if (operation?.f === 'read')
        for (const answer of store.listAnswers(written))
          visit(store.read(value, client, answer), next, contexts.with(client, answer), written)
      if (operation?.f !== 'write') continue
      const write = operation.isDelete ? null : operation.write
      for (const context of [contexts[client] ?? [], ...(c.blind ? [[]] : [])])
        visit(store.write(value, client, write, context), next, contexts.with(client, []), write === null ? written : [...written, write])
    }
  }
  visit(
    store.initial,
    programs.map(() => 0),
    programs.map(() => []),
    [],
  )
  return holding
}

it.each([
  { versions: 'lww', context: false, blind: false, deletes: false },
  { versions: 'lww', context: false, blind: false, deletes: true },
  { versions: 'lww', context: true, blind: false, deletes: false },
  { versions: 'lww', context: true, blind: false, deletes: true },
  { versions: 'vector', context: false, blind: false, deletes: false },
  { versions: 'vector', context: true, blind: false, deletes: false },
  { versions: 'vector', context: true, blind: true, deletes: false },
] as const)('lists as untested exactly the session guarantees that no store can violate with %j', (kind) => {
  for (const writers of ids(4))
    for (const writes of [1, 2, 3].filter((count) => writers * count <= 4))
      for (const reads of ids(3)) {
        const c = { ...kind, writers, writes, readers: Math.min(reads, 1), reads: Math.max(reads, 1) }
        const untested = dynamoFamily.explainUntested?.({} as NodeDriver, () => true, c) ?? {}
        expect(Object.keys(untested), JSON.stringify(c)).toEqual(c.versions === 'lww' ? listInviolable(lww, c) : listInviolable(vector, c))
      }
})

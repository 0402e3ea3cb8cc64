/** Runs schedules on a transactional store, and checks the isolation of what its clients saw. */
import { getOrMake } from '../../core/get-or-make.ts'
import { groupsOf } from '../../core/groups.ts'
import type { Json } from '../../core/json.ts'
import { rows } from '../../models/transactions/database.ts'
import type { HistoryEvent, IsolationLevel, Value } from '../../properties/index.ts'
import { implies, isolationLevels, meaningOf } from '../../properties/isolation/lattice.ts'
import { observer } from '../replay/transactions/history.ts'
import { checkIsolationLevel } from '../replay/transactions/plan.ts'
import { type OpenTransaction, openCallbackTransaction } from './callback-transaction.ts'
import type { StoreSpec } from './contract.ts'
import type { SystemExecution } from './execution.ts'
import { createStoreGenerator } from './random-schedules.ts'
import { parseValue, ResultError, requireAccepted } from './results.ts'
import type { SystemCall, SystemSchedule, SystemStep } from './schedule.ts'
import { initialValue, listStoreAnomalies, planStoreTrace, storeControls } from './store-schedules.ts'
import type { SystemKind } from './system-kind.ts'

type UntypedSpec = StoreSpec<unknown, unknown>
type MicroOperation = readonly [f: 'r' | 'w', key: string, value: Value]

/** Calls of one client that take effect together or not at all. A history has one transaction for each part. */
interface AtomicPart {
  readonly process: string
  readonly calls: readonly SystemCall[]
  readonly type: 'ok' | 'fail' | 'info'
  /** The position at which the client's last call returned. */
  readonly ended: number
}

/** The client that writes the initial values. */
const setupClient = 'setup'
/** The value that stands for the absence of a key that existed. In a history, null is a key's initial value. */
const deleted = 'deleted'
/** The rounds of timers in an `idle` step, for background work such as garbage collection. */
const idleRounds = 10
const aloneCircumstance = 'no other transaction was open'

export function createStoreKind(spec: UntypedSpec): SystemKind {
  /** Caches `findViolation` for each level and history, because many interleavings have the same history. */
  const violations = new Map<string, string | null>()
  let warning: string | undefined
  return {
    guarantees: isolationLevels,
    hooks: ['scan', 'delete'],
    controls: storeControls,
    listWarnings: () => (warning === undefined ? [] : [warning]),
    implies,
    listAnomalies: listStoreAnomalies,
    createGenerator: createStoreGenerator,
    planTrace: planStoreTrace,
    run: async (schedule, execution) => {
      await runSchedule(spec, schedule, execution)
      warning ??= describePartialCommit(execution.calls)
    },
    observe: ({ existingKeys = [] }, { calls }) => ({
      history: buildHistory(calls, existingKeys, true),
      findViolation: (level: IsolationLevel) => {
        const history = buildHistory(calls, existingKeys, !['repeatable-read', 'item-cut-isolation'].includes(meaningOf(level).base))
        return getOrMake(violations, JSON.stringify([level, history]), () => findViolation(history, level))
      },
    }),
  }
}

async function runSchedule(spec: UntypedSpec, { steps, existingKeys = [] }: SystemSchedule, execution: SystemExecution): Promise<void> {
  const store = await execution.start(() => spec.start())
  const open = new Map<string, OpenTransaction>()
  /** The clients that have ignored a refusal. Their transactions may be over, so any later call may fail in a way of its own. */
  const refused = new Set<string>()

  const perform = async ({ operation, client = '', key = '', value = 0 }: SystemStep): Promise<Json> => {
    const transaction = open.get(client) as OpenTransaction
    switch (operation) {
      case 'begin':
        open.set(client, await beginTransaction(spec, store))
        return null
      case 'read':
        return parseValue(await transaction.execute((handle) => spec.read(handle, key, store)))
      case 'scan':
        return parseRows(await transaction.execute((handle) => spec.scan?.(handle, 'p', 'q', store)))
      case 'write':
        return requireAccepted(await transaction.execute((handle) => spec.write(handle, key, value, store)))
      case 'delete':
        return requireAccepted(await transaction.execute((handle) => spec.delete?.(handle, key, store)))
      case 'commit':
        return requireAccepted(await transaction.commit())
      default:
        await transaction.rollback()
        return null
    }
  }
  const submit = (step: SystemStep): void => {
    const { client = '', operation } = step
    execution.enqueue(client, async () => {
      if (operation !== 'begin' && !open.has(client)) return
      if (await execution.call(step, describeStep(step), () => perform(step), refused.has(client))) return
      if (step.ignoresRefusal) refused.add(client)
      if (refused.has(client) && operation !== 'commit' && operation !== 'rollback') return
      const aborted = open.get(client)
      open.delete(client)
      try {
        if (operation !== 'rollback') await aborted?.rollback()
      } catch {
        // The store may already have discarded the transaction. A control shows that `rollback` works otherwise.
      }
    })
  }
  const runAlone = async (client: string, statements: readonly SystemStep[]): Promise<void> => {
    for (const step of [{ operation: 'begin' }, ...statements, { operation: 'commit' }]) {
      submit({ ...step, client })
      await execution.requireProgress(() => execution.isIdle(), aloneCircumstance)
    }
    if (!open.has(client)) throw new Error(`the store aborted the ${client} transaction, although no other was open`)
  }

  if (existingKeys.length > 0)
    await runAlone(
      setupClient,
      existingKeys.map((key) => ({ operation: 'write', key, value: initialValue })),
    )
  for (const step of steps) {
    if (step.operation === 'idle') {
      await execution.call(step, 'time passes', async () => null)
      await execution.waitForBackground(() => false, idleRounds)
      continue
    }
    if (step.operation === 'timeOut') {
      await awaitLockTimeout(step, execution)
      continue
    }
    const isBlocked = execution.pendingCalls.some((call) => call.step.client === step.client)
    const mayUnblock = step.operation === 'commit' || step.operation === 'rollback'
    submit(step)
    if (!step.overlapsNext) {
      await execution.waitBriefly(() => isBlocked || execution.isIdle(mayUnblock ? undefined : step.client))
      await execution.endStep()
    } else if (step.headStart !== undefined) await execution.giveHeadStart(step)
  }
  await execution.resume()
  await execution.waitForTimeouts(() => execution.isIdle())
  // A store without deadlock detection prevents an anomaly by blocking forever. That takes two transactions that have begun.
  if (execution.pendingCalls.filter(({ step }) => step.operation !== 'begin').length > 1) return
  if (!execution.isIdle()) await execution.requireProgress(() => execution.isIdle(), aloneCircumstance)
  const keys = new Set(steps.flatMap(({ key }) => key ?? []))
  await runAlone(
    observer,
    [...keys].sort().map((key) => ({ operation: 'read', key })),
  )
}

/**
 * Lets time pass until the store ends a client's wait. In virtual time, a wait that goes on shows that the store has no timeout. In real
 * time only a trace waits, since the catalogue cannot assume that there is a timeout.
 */
async function awaitLockTimeout(step: SystemStep, execution: SystemExecution): Promise<void> {
  const isOver = (): boolean => execution.isIdle(step.waiter)
  if (isOver() || (execution.isRealTime && step.of === undefined)) return
  await execution.call(step, `time passes while ${step.waiter} waits`, async () => null)
  await execution.waitForLongTimeouts(isOver)
  if (!isOver() && execution.isRealTime)
    throw new Error(`the wait of ${step.waiter} did not time out; lower the store's lock timeout, or raise blockedAfterMs`)
}

async function beginTransaction(spec: UntypedSpec, store: unknown): Promise<OpenTransaction> {
  if (spec.transaction !== undefined) return openCallbackTransaction((body) => spec.transaction?.(store, body))
  const handle = await spec.begin?.(store)
  return {
    execute: (statement) => statement(handle),
    commit: () => spec.commit?.(handle, store),
    rollback: () => spec.rollback?.(handle, store),
  }
}

async function parseRows(result: unknown): Promise<Json> {
  const expected = 'an iterable of [key, value] pairs'
  if (!(Symbol.iterator in Object(result) || Symbol.asyncIterator in Object(result))) throw new ResultError(result, expected)
  const found: Record<string, number | null> = {}
  for await (const row of result as AsyncIterable<unknown>) {
    if (!Array.isArray(row)) throw new ResultError(result, expected)
    found[String(row[0])] = parseValue(row[1])
  }
  return found
}

function describeStep({ client, operation, key, value }: SystemStep): string {
  if (operation === 'scan') return `${client}: scan p to q`
  return `${client}: ${operation}${key === undefined ? '' : ` ${key}`}${value === undefined ? '' : ` := ${value}`}`
}

/**
 * Converts the recorded calls to a history of transactions.
 * @param hasPhantoms whether a scan counts as a read of the rows that it did not find
 */
function buildHistory(calls: readonly SystemCall[], existingKeys: readonly string[], hasPhantoms: boolean): readonly HistoryEvent<Value>[] {
  const toRead = (key: string, value: Value): MicroOperation => {
    if (!existingKeys.includes(key)) return ['r', key, value]
    return ['r', key, value === initialValue ? null : (value ?? deleted)]
  }
  const toMicroOperations = ({ step: { operation, key = '', value }, outcome }: SystemCall): readonly MicroOperation[] => {
    if (operation === 'write' || operation === 'delete') return [['w', key, value ?? deleted]]
    if (outcome.kind !== 'ok') return []
    if (operation === 'read') return [toRead(key, outcome.value as Value)]
    if (operation !== 'scan') return []
    const found = outcome.value as Readonly<Record<string, number>>
    return rows.filter((row) => hasPhantoms || row in found).map((row) => toRead(row, found[row] ?? null))
  }
  const transactions = groupsOf(
    calls.filter(({ step }) => step.client !== undefined && step.client !== setupClient),
    ({ step }) => step.client ?? '',
  )
  const parts = [...transactions].flatMap(([client, own]) => splitTransaction(client, own, (update) => isKeptIn(calls, update)))
  const events = parts.flatMap(({ process, calls: own, type, ended }): HistoryEvent<Value>[] => {
    const executed = own.flatMap(toMicroOperations)
    const requested = executed.map(([f, key, value]): Value => [f, key, f === 'r' ? null : value])
    return [
      { index: own[0]?.began ?? 0, process, type: 'invoke', f: 'txn', value: requested },
      { index: ended, process, type, f: 'txn', value: type === 'ok' ? executed : requested },
    ]
  })
  return events.sort((a, b) => a.index - b.index).map((event, index) => ({ ...event, index }))
}

/**
 * Divides a client's calls into the parts that must be atomic. That is the whole transaction, unless the client has ignored a refusal.
 *
 * A commit that is then refused must still have no effect. One that succeeds may have none either, as in PostgreSQL, or keep the
 * accepted updates, as MySQL does after a timeout. The final reads tell which. A store that discards the earlier updates and commits each
 * later one at once does neither. The refused updates have an unknown outcome.
 * @param isKept whether the final reads show an update
 */
function splitTransaction(client: string, calls: readonly SystemCall[], isKept: (update: SystemCall) => boolean): readonly AtomicPart[] {
  const last = calls.at(-1) as SystemCall
  const whole: AtomicPart = { process: client, calls, type: classifyEnd(last), ended: last.ended }
  if (!calls.some(isIgnoredRefusal) || (last.step.operation === 'commit' && whole.type === 'fail')) return [whole]
  const updates = calls.filter(({ step }) => step.operation === 'write' || step.operation === 'delete')
  const accepted = updates.filter(({ outcome }) => outcome.kind === 'ok')
  const type = last.step.operation === 'rollback' ? 'fail' : accepted.some(isKept) ? 'ok' : 'info'
  return [
    { ...whole, calls: [calls[0] as SystemCall, ...accepted.filter((call) => call !== calls[0])], type },
    ...updates
      .filter((call) => !accepted.includes(call))
      .map((call, i): AtomicPart => ({ ...whole, process: `${client}.${i + 1}`, calls: [call], type: 'info' })),
  ]
}

/** Returns whether the final reads show the value of a write. */
function isKeptIn(calls: readonly SystemCall[], { step: { key, value } }: SystemCall): boolean {
  return calls.some(({ step, outcome }) => step.client === observer && step.key === key && outcome.kind === 'ok' && outcome.value === value)
}

function isIgnoredRefusal({ step, outcome }: SystemCall): boolean {
  return step.ignoresRefusal === true && outcome.kind === 'error'
}

/** Returns a warning if a transaction of a trace has committed without its refused statement, which `splitTransaction` allows. */
function describePartialCommit(calls: readonly SystemCall[]): string | undefined {
  for (const refusal of calls.filter((call) => isIgnoredRefusal(call) && call.step.of !== undefined)) {
    const own = calls.filter((call) => call.step.client === refusal.step.client && call !== refusal)
    const kept = own.find((call) => isKeptIn(calls, call))
    if (kept !== undefined && own.at(-1)?.outcome.kind === 'ok')
      return `The store refused "${refusal.text}", but kept "${kept.text}". MySQL does so too, and it is no violation, but a client that ignores the error commits half a transaction.`
  }
  return undefined
}

function classifyEnd({ step, outcome }: SystemCall): AtomicPart['type'] {
  if (step.operation === 'rollback' || (outcome.kind === 'error' && outcome.definite)) return 'fail'
  return step.operation === 'commit' && outcome.kind === 'ok' ? 'ok' : 'info'
}

function findViolation(history: readonly HistoryEvent<Value>[], level: IsolationLevel): string | null {
  const committed = history.filter(({ type }) => type === 'ok')
  if (committed.length === 0) return null
  const { violated, text } = checkIsolationLevel(history, level)
  if (violated) return text
  const problem = implies(level, 'read-uncommitted') ? findWrongFinalState(committed) : null
  return problem === null ? null : `${level} violated: ${problem}`
}

/**
 * Describes a lost write or a write cycle that the final reads show, or returns null. The observer reads the last version of each key.
 * The isolation checker cannot assume that, because most levels allow stale reads.
 */
function findWrongFinalState(committed: readonly HistoryEvent<Value>[]): string | null {
  const finalReads = (committed.find(({ process }) => process === observer)?.value ?? []) as readonly MicroOperation[]
  const writes = committed.flatMap(({ process, value }) =>
    (value as readonly MicroOperation[]).filter(([f]) => f === 'w').map(([, key, written]) => ({ process, key, written })),
  )
  const overwrites = new Set<string>()
  for (const [, key, value] of finalReads) {
    const candidates = writes.filter((write) => write.key === key)
    const winner = candidates.find(({ written }) => written === value)?.process
    for (const { process } of candidates) {
      if (value === null) return `${process} committed a write of ${key}, which is lost`
      if (winner === undefined || winner === process) continue
      if (overwrites.has(`${process} ${winner}`)) return `G0: ${winner} and ${process} each overwrote the other`
      overwrites.add(`${winner} ${process}`)
    }
  }
  return null
}

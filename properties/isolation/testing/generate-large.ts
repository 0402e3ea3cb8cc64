/**
 * Streams histories of any length for benchmarks, by simulating clients of a multiversion store. As in Elle's workloads, a key is retired
 * after a number of writes, so that lists stay short.
 */
import { seeded } from '../../../core/random.ts'
import type { Transaction, TransactionOperation, TransactionStatus } from '../table/transaction.ts'

export interface LargeOptions {
  readonly kind: 'list' | 'register'
  /** The number of transactions. */
  readonly count: number
  /** The number of clients. Defaults to 20. */
  readonly sessions?: number
  /** The number of keys in use at a time. Defaults to 50. */
  readonly keys?: number
  /** The maximum number of steps per transaction. Defaults to 4. */
  readonly stepsMax?: number
  /**
   * The store's isolation:
   *
   * - `serializable` (the default): each transaction executes atomically at its end, which is strictly serializable.
   * - `stale`: likewise, but read-only transactions use an older snapshot.
   * - `snapshot`: each transaction reads from a snapshot taken at its start, and aborts on a write conflict.
   * - `read-committed`: each read returns the latest committed version.
   */
  readonly isolation?: 'serializable' | 'stale' | 'snapshot' | 'read-committed'
  readonly seed?: number
  /** The number of writes after which a key is replaced. Defaults to 32. */
  readonly rotateKeysAfter?: number
  /** The number of spontaneously aborted and of indeterminate transactions per 1,000. Both default to 0. */
  readonly abortedPerMille?: number
  readonly unknownPerMille?: number
}

interface Key {
  readonly name: number
  /** The committed values, and the commit number of each. */
  readonly values: number[]
  readonly commits: number[]
  written: number
}

interface PlannedStep {
  readonly key: Key
  /** The value to write, or 0 for a read. */
  readonly value: number
}

interface Session {
  process: number
  steps: PlannedStep[]
  done: TransactionOperation[]
  began: number
  snapshot: number
}

/** Yields transactions in completion order. The history is deterministic for the options. */
export function* generateTransactions(options: LargeOptions): Generator<Transaction> {
  const { kind, count, sessions = 20, keys = 50, stepsMax = 4, isolation = 'serializable', seed = 1, rotateKeysAfter = 32 } = options
  const { abortedPerMille = 0, unknownPerMille = 0 } = options
  const below = seeded(seed)

  let keyNumber = 0
  const newKey = (): Key => ({ name: keyNumber++, values: [], commits: [], written: 0 })
  const inUse = Array.from({ length: keys }, newKey)
  const clients = Array.from({ length: sessions }, (_, process): Session => ({ process, steps: [], done: [], began: -1, snapshot: 0 }))
  let position = 0
  let commits = 0

  for (let yielded = 0; yielded < count; ) {
    const client = clients[below(sessions)] as Session
    if (client.began === -1) begin(client)
    else if (isolation === 'read-committed' && client.done.length < client.steps.length) perform(client, commits)
    else {
      yield end(client)
      yielded++
    }
  }

  function begin(client: Session): void {
    client.began = position++
    client.steps = []
    client.done = []
    const length = 1 + below(stepsMax)
    for (let i = 0; i < length; i++) client.steps.push(plan(client.steps))
    const isReader = client.steps.every(({ value }) => value === 0)
    client.snapshot = isolation === 'stale' && isReader ? Math.max(0, commits - below(2 * sessions)) : commits
  }

  function plan(earlier: readonly PlannedStep[]): PlannedStep {
    const slot = below(keys)
    const key = inUse[slot] as Key
    // Under read committed, avoid reading a list after appending to it, since other appends could still commit ahead of this one.
    const mustWrite = isolation === 'read-committed' && earlier.some((step) => step.key === key && step.value > 0)
    if (below(2) === 0 && !mustWrite) return { key, value: 0 }
    if (++key.written >= rotateKeysAfter) inUse[slot] = newKey()
    return { key, value: key.written }
  }

  /** Executes the next step against the commits up to `until` and the transaction's own writes. */
  function perform({ steps, done }: Session, until: number): void {
    const { key, value } = steps[done.length] as PlannedStep
    if (value > 0) {
      done.push(kind === 'list' ? { f: 'append', key: key.name, value } : { f: 'write', key: key.name, value })
      return
    }
    let length = key.values.length
    while (length > 0 && (key.commits[length - 1] as number) > until) length--
    const isOwn = (step: PlannedStep, i: number): boolean => i < done.length && step.key === key && step.value > 0
    if (kind === 'register') {
      const own = steps.findLast(isOwn)?.value
      done.push({ f: 'read', key: key.name, value: own ?? (length === 0 ? null : (key.values[length - 1] as number)) })
      return
    }
    const list = key.values.slice(0, length)
    for (const [i, step] of steps.entries()) if (isOwn(step, i)) list.push(step.value)
    done.push({ f: 'read', key: key.name, value: list })
  }

  function end(client: Session): Transaction {
    const { process, steps, began, snapshot } = client
    const isReader = steps.every(({ value }) => value === 0)
    const until = isolation === 'snapshot' || (isolation === 'stale' && isReader) ? snapshot : commits
    while (client.done.length < steps.length) perform(client, until)
    const hasWriteConflict = isolation === 'snapshot' && steps.some(({ key, value }) => value > 0 && (key.commits.at(-1) ?? 0) > snapshot)
    const draw = abortedPerMille + unknownPerMille === 0 ? 1000 : below(1000)
    const status: TransactionStatus =
      draw < unknownPerMille ? 'unknown' : hasWriteConflict || draw < unknownPerMille + abortedPerMille ? 'aborted' : 'committed'
    if (!hasWriteConflict && (status === 'committed' || (status === 'unknown' && below(2) === 0))) install(steps)
    client.began = -1
    // As in Jepsen, a client continues under a new process ID after an indeterminate transaction.
    if (status === 'unknown') client.process += sessions
    const results =
      status === 'aborted'
        ? client.done.map((step): TransactionOperation => (step.f === 'read' ? { ...step, value: undefined } : step))
        : client.done
    const ended = position++
    return { process, status, steps: results, began, ended: status === 'unknown' ? null : ended }
  }

  function install(steps: readonly PlannedStep[]): void {
    commits++
    for (const { key, value } of steps) {
      if (value === 0) continue
      key.values.push(value)
      key.commits.push(commits)
    }
  }
}

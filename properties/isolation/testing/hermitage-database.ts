/**
 * A small database that runs an interleaving of transactions under an isolation mode. A blocked step runs once its locks are free, and a
 * transaction that would deadlock aborts. Each key holds a list of appended values, so that reads reveal the version order.
 */
import type { Transaction, TransactionOperation } from '../table/transaction.ts'

/** The modes, weakest first. `item-locks` and `snapshot-isolation` are incomparable. */
export const modes = [
  /** Writes happen in place, without locks. */
  'none',
  /** Adds write locks, held until the transaction ends. */
  'read-uncommitted',
  /** Additionally, only committed and published writes are visible. */
  'read-committed',
  /** Additionally, a commit publishes all of its writes at once. */
  'monotonic-atomic-view',
  /** Adds read locks, but not on keys that are still empty. */
  'item-locks',
  /** Each transaction reads from a snapshot taken at its first step. The first committer wins a write conflict. */
  'snapshot-isolation',
  /** Additionally, a writer aborts if any key that it read, even an empty one, has changed since its snapshot. */
  'serializable',
] as const

export type Mode = (typeof modes)[number]

/** A transaction's name and its next operation. */
export type ScriptStep =
  | readonly [name: string, does: 'append', key: string, value: number]
  /** A read of several keys models a predicate read of a table. */
  | readonly [name: string, does: 'read', ...keys: string[]]
  /** The listed keys stay invisible to other transactions until `publish`, if the mode allows that. */
  | readonly [name: string, does: 'commit', ...publishedLater: string[]]
  | readonly [name: string, does: 'publish' | 'abort']

/** Runs a script and returns its transactions in order of their first steps, each in its own session. */
export function runScript(mode: Mode, script: readonly ScriptStep[]): Transaction[] {
  const database = new Database(mode)
  for (const step of script) database.take(step)
  return database.transactions()
}

interface Element {
  readonly value: number
  readonly by: ScriptTransaction
}

interface ScriptTransaction {
  readonly name: string
  readonly began: number
  /** The number of commits before its first step. */
  readonly snapshot: number
  readonly steps: TransactionOperation[]
  /** Its queued steps, of which the first is blocked. */
  readonly waiting: ScriptStep[]
  /** The keys that it has read, and the subset that were non-empty. */
  readonly readSet: Set<string>
  readonly locked: Set<string>
  status: 'running' | 'committed' | 'aborted'
  ended: number | null
  /** Its 1-based commit number, or 0. */
  commit: number
  publishedLater: readonly string[]
}

class Database {
  readonly #mode: Mode
  readonly #actors = new Map<string, ScriptTransaction>()
  readonly #lists = new Map<string, Element[]>()
  #clock = 0
  #commits = 0

  constructor(mode: Mode) {
    this.#mode = mode
  }

  transactions(): Transaction[] {
    return [...this.#actors.values()].map(({ name, status, steps, began, ended }) => ({
      process: name,
      status: status === 'running' ? 'unknown' : status,
      steps:
        status === 'committed'
          ? steps
          : steps.map((step): TransactionOperation => (step.f === 'read' ? { ...step, value: undefined } : step)),
      began,
      ended,
    }))
  }

  take(step: ScriptStep): void {
    const actor = this.#actor(step[0])
    if (step[1] === 'publish') actor.publishedLater = []
    if (actor.status !== 'running') return
    actor.waiting.push(step)
    this.#proceed()
    if (actor.waiting.length > 0 && this.#isDeadlocked(actor)) this.#end(actor, 'aborted')
    this.#proceed()
  }

  #actor(name: string): ScriptTransaction {
    const known = this.#actors.get(name)
    if (known !== undefined) return known
    const actor: ScriptTransaction = {
      name,
      began: this.#clock++,
      snapshot: this.#commits,
      steps: [],
      waiting: [],
      readSet: new Set(),
      locked: new Set(),
      status: 'running',
      ended: null,
      commit: 0,
      publishedLater: [],
    }
    this.#actors.set(name, actor)
    return actor
  }

  /** Runs queued steps until all are blocked. */
  #proceed(): void {
    for (let isDone = false; !isDone; ) {
      isDone = true
      for (const actor of this.#actors.values()) {
        const [step] = actor.waiting
        if (step === undefined || this.#blockers(actor, step).length > 0) continue
        actor.waiting.shift()
        this.#execute(actor, step)
        isDone = false
      }
    }
  }

  #execute(actor: ScriptTransaction, step: ScriptStep): void {
    switch (step[1]) {
      case 'append': {
        const [, , key, value] = step
        actor.steps.push({ f: 'append', key, value })
        if (!this.#hasSnapshots) this.#list(key).push({ value, by: actor })
        return
      }
      case 'read': {
        const [, , ...keys] = step
        for (const key of keys) actor.steps.push({ f: 'read', key, value: this.#read(actor, key) })
        return
      }
      case 'commit': {
        const [, , ...publishedLater] = step
        actor.publishedLater = publishedLater
        this.#end(actor, this.#mayCommit(actor) ? 'committed' : 'aborted')
        return
      }
      case 'abort':
        this.#end(actor, 'aborted')
        return
      case 'publish':
    }
  }

  #read(actor: ScriptTransaction, key: string): number[] {
    const seen = this.#list(key).filter((element) => this.#sees(actor, element, key))
    actor.readSet.add(key)
    if (seen.length > 0) actor.locked.add(key)
    const own = this.#hasSnapshots ? appended(actor, key) : []
    return [...seen.map(({ value }) => value), ...own]
  }

  #sees(actor: ScriptTransaction, { by }: Element, key: string): boolean {
    if (by === actor) return true
    const isPublished = !by.publishedLater.includes(key)
    switch (this.#mode) {
      case 'none':
      case 'read-uncommitted':
        return isPublished
      case 'read-committed':
        return by.status === 'committed' && isPublished
      case 'monotonic-atomic-view':
      case 'item-locks':
        return by.status === 'committed'
      case 'snapshot-isolation':
      case 'serializable':
        return by.status === 'committed' && by.commit <= actor.snapshot
    }
  }

  /** Returns the transactions whose locks block a step. */
  #blockers(actor: ScriptTransaction, step: ScriptStep): ScriptTransaction[] {
    if (this.#mode === 'none' || this.#hasSnapshots || (step[1] !== 'append' && step[1] !== 'read')) return []
    const [, does, ...rest] = step
    const keys = does === 'append' ? rest.slice(0, 1).map(String) : rest.map(String)
    return [...this.#actors.values()].filter((other) => {
      if (other === actor || other.status !== 'running') return false
      const hasWritten = keys.some((key) => appended(other, key).length > 0)
      const hasRead = this.#mode === 'item-locks' && does === 'append' && keys.some((key) => other.locked.has(key))
      return hasRead || (hasWritten && (does === 'append' || this.#mode === 'item-locks'))
    })
  }

  #isDeadlocked(actor: ScriptTransaction): boolean {
    const reached = new Set<ScriptTransaction>()
    const follow = (waiting: ScriptTransaction): void => {
      const [step] = waiting.waiting
      if (step === undefined) return
      for (const other of this.#blockers(waiting, step)) {
        if (reached.has(other)) continue
        reached.add(other)
        follow(other)
      }
    }
    follow(actor)
    return reached.has(actor)
  }

  #mayCommit(actor: ScriptTransaction): boolean {
    if (!this.#hasSnapshots) return true
    const written = new Set(actor.steps.filter(({ f }) => f === 'append').map(({ key }) => String(key)))
    const mustBeSame = this.#mode === 'serializable' && written.size > 0 ? [...written, ...actor.readSet] : [...written]
    return mustBeSame.every((key) => this.#list(key).every(({ by }) => by.commit <= actor.snapshot))
  }

  #end(actor: ScriptTransaction, status: 'committed' | 'aborted'): void {
    actor.status = status
    actor.ended = this.#clock++
    actor.waiting.length = 0
    if (status === 'aborted')
      for (const [key, list] of this.#lists)
        this.#lists.set(
          key,
          list.filter(({ by }) => by !== actor),
        )
    else {
      actor.commit = ++this.#commits
      if (!this.#hasSnapshots) return
      for (const step of actor.steps) if (step.f === 'append') this.#list(String(step.key)).push({ value: Number(step.value), by: actor })
    }
  }

  #list(key: string): Element[] {
    const list = this.#lists.get(key) ?? []
    this.#lists.set(key, list)
    return list
  }

  get #hasSnapshots(): boolean {
    return this.#mode === 'snapshot-isolation' || this.#mode === 'serializable'
  }
}

function appended(actor: ScriptTransaction, key: string): number[] {
  return actor.steps.filter((step) => step.f === 'append' && step.key === key).map(({ value }) => Number(value))
}

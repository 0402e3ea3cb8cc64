/** Watches and signals the backends that serve the nodes' sessions. Real time affects only how soon it learns their state. */
import { clearTimeout, setTimeout } from 'node:timers'
import type { ServerLink } from './link.ts'
import type { DatabaseCopy, ScratchDatabases } from './scratch-database.ts'

/** The real times after which the relay asks whether a statement waits. */
export const pollMs = { likely: 1, unlikely: 20, max: 100 } as const

/** The state of a backend whose statement has not ended. */
export interface Blockage {
  /** The process IDs for which it waits. There are none if it has got its lock while it was suspended. */
  readonly blockers: readonly number[]
  /** Whether it waits for the relay, in `pg_sleep`. */
  readonly isAsleep: boolean
  /** Stored code keeps its `lock_timeout` here; see rewrite.ts. */
  readonly applicationName: string
}

/** The relay's record of the statement that is running on a backend connection. */
interface LinkFacts {
  isKnownToWait(link: ServerLink): boolean
  /** The notice of a sleep may arrive after the news of its lock. */
  hasAnnouncedSleep(link: ServerLink): boolean
}

export class Backends {
  readonly #databases: ScratchDatabases
  readonly #facts: LinkFacts
  /** The function that resumes each suspended backend. */
  readonly #suspended: Map<ServerLink, () => void> = new Map()
  #onProgress: (() => void) | undefined

  constructor(databases: ScratchDatabases, facts: LinkFacts) {
    this.#databases = databases
    this.#facts = facts
  }

  get links(): readonly ServerLink[] {
    const { copies } = this.#databases
    return copies.length === 1 ? (copies[0] as DatabaseCopy).links : copies.flatMap(({ links }) => links)
  }

  /** Whether a backend that is not suspended has yet to answer. */
  get mayRun(): boolean {
    return this.links.some((link) => link.isBusy && !this.#suspended.has(link))
  }

  /** Returns a link to a database, other than those in use. */
  async takeLink(copy: DatabaseCopy, used: readonly (ServerLink | undefined)[]): Promise<ServerLink> {
    return copy.links.find((link) => !used.includes(link) && !link.isLost) ?? copy.addLink(() => this.#onProgress?.())
  }

  suspend(link: ServerLink): void {
    if (!this.#suspended.has(link)) this.#suspended.set(link, this.#databases.server.suspend(link.pid))
  }

  resume(link: ServerLink): void {
    this.#suspended.get(link)?.()
    this.#suspended.delete(link)
  }

  /** Resolves once every link is idle, suspended or waits for a session of this relay, with the state of those that are not idle. */
  async awaitQuiet(firstPollMs: number): Promise<ReadonlyMap<ServerLink, Blockage>> {
    const { isKnownToWait } = this.#facts
    let previous = ''
    for (let delayMs = firstPollMs; ; ) {
      const busy = this.links.filter(({ isBusy }) => isBusy)
      if (busy.length === 0) return new Map()
      const isExpected = busy.every((link) => isKnownToWait(link) || this.#facts.hasAnnouncedSleep(link))
      if (previous === '' && !isExpected && (await this.#awaitProgress(delayMs))) continue
      const blockages = await this.#findBlockages(busy)
      const current = blockages === undefined ? '' : JSON.stringify([...blockages.values()])
      // The links are sampled one after another, so several that can run are trusted only if a second sample agrees.
      if (blockages !== undefined && (busy.length === 1 || current === previous || busy.every((link) => this.#suspended.has(link))))
        if (busy.length === this.links.filter(({ isBusy }) => isBusy).length) return blockages
      previous = current
      if (blockages !== undefined) continue
      if (isExpected && busy.every(({ isBusy }) => isBusy)) await this.#awaitProgress(delayMs)
      delayMs = Math.min(2 * delayMs, pollMs.max)
    }
  }

  /**
   * Cancels statements that wait, and resolves once they have failed. Signals take effect later, so the server only seems quiet.
   * @param isCaught returns whether a handler has got the error, so that the statement may go on
   */
  async cancel(links: readonly ServerLink[], isCaught: () => boolean = () => false): Promise<void> {
    const listBusy = (): ServerLink[] => (isCaught() ? [] : links.filter(({ isBusy }) => isBusy))
    while (listBusy().length > 0) {
      await this.#query(`select real_pg_cancel_backend(pid) from unnest(array[${listBusy().map(({ pid }) => pid)}]) pid`)
      for (const link of links) this.resume(link)
      // A block that catches the error may wait again. A second signal could also hit the next statement, so it comes only then.
      while (listBusy().length > 0) if (!(await this.#awaitProgress(1000)) && (await this.#findBlockages(listBusy()))) break
    }
  }

  /** Returns `undefined` unless all links are suspended or wait for sessions of this relay. */
  async #findBlockages(links: readonly ServerLink[]): Promise<Map<ServerLink, Blockage> | undefined> {
    const rows = await this.#query<{ pids: number[]; name: string | null }>(
      `select real_pg_blocking_pids(own) || pg_safe_snapshot_blocking_pids(own) pids, (select application_name from pg_stat_get_activity(own)) "name"
        from unnest(array[${links.map(({ pid }) => pid)}]::int[]) own`,
    )
    const isControl = (pid: number): boolean => this.#databases.copies.some(({ controlPid }) => controlPid === pid)
    const blockages = new Map<ServerLink, Blockage>()
    for (const [i, link] of links.entries()) {
      const blockers = [...new Set(rows[i]?.pids)].sort((a, b) => a - b)
      for (const { snapshots } of this.#databases.copies) await snapshots.yieldTo(blockers)
      const isAsleep = blockers.some(isControl)
      const isOwn = blockers.every((pid) => isControl(pid) || this.links.some((other) => other.pid === pid))
      if (!link.isBusy || !isOwn || (blockers.length === 0 && !this.#suspended.has(link))) return undefined
      if (isAsleep && !this.#facts.hasAnnouncedSleep(link)) return undefined
      blockages.set(link, { blockers, isAsleep, applicationName: rows[i]?.name ?? '' })
    }
    return blockages
  }

  async #query<Row extends object>(sql: string): Promise<Row[]> {
    return (await (this.#databases.copies[0] as DatabaseCopy).control.query<Row>(sql)).rows
  }

  /** Resolves with true as soon as a link has become idle or has got a notice, and with false after a real time. */
  #awaitProgress(ms: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms, false)
      this.#onProgress = () => {
        this.#onProgress = undefined
        clearTimeout(timer)
        resolve(true)
      }
    })
  }
}

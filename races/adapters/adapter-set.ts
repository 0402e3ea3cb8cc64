/** Installs adapters in the project's client libraries, and calls the methods of their sessions. */

import { join } from 'node:path'
import { Patches } from '../../runtime/patches.ts'
import { SearchCancellation } from '../scheduler/cancellation.ts'
import { runOutside, setAdoptingRun } from '../scheduler/context.ts'
import type { Run } from '../scheduler/run.ts'
import type { AdapterSession, IdTracking, RaceAdapter } from './adapter.ts'
import type { RequestGuard } from './http/request-guard.ts'
import { ProjectModules } from './project-modules.ts'
import { TestTransaction } from './test-transaction.ts'

/** The adapters of one search or check. */
export class AdapterSet {
  readonly patches: Patches = new Patches()
  readonly modules: ProjectModules
  readonly cancellation: SearchCancellation
  readonly testTransaction: TestTransaction = new TestTransaction()
  /** The promise of the latest call to the sessions' methods, such as `beginRun` or `snapshot`. */
  sessionWork: Promise<unknown> = Promise.resolve()
  readonly #sessions: AdapterSession[] = []
  #guard: RequestGuard | undefined

  /** @param callerFiles the files of the calling frames, from which the project's packages are resolved */
  constructor(callerFiles: readonly string[], signal?: AbortSignal) {
    this.modules = new ProjectModules([...callerFiles.filter((file) => /^(file:|\/|[A-Z]:\\)/.test(file)), join(process.cwd(), 'index.js')])
    this.cancellation = new SearchCancellation(signal)
  }

  /** Installs a guard, whose refusal `restore` then throws before the next run. Call it before `open`. */
  installGuard(guard: RequestGuard): void {
    this.#guard = guard
    guard.install(this.patches)
  }

  /**
   * Installs the adapters. `close` must follow, even if this throws.
   * @param maxPauseMs see `AdapterEnvironment`
   */
  open(adapters: readonly RaceAdapter[], maxPauseMs: number): void {
    const { patches, modules, cancellation } = this
    const environment = { patches, cancellation, onModule: modules.add.bind(modules), maxPauseMs }
    for (const adapter of adapters) this.#sessions.push(adapter(environment))
    modules.refresh()
  }

  /** Brings the client libraries that have been loaded meanwhile under control. */
  async patchNewModules(): Promise<void> {
    if (this.#sessions.length > 0) this.modules.refresh()
    await this.modules.ready
  }

  /** Puts the operations of a run under control, including those that have lost their context. `endRun` must follow, even if this throws. */
  async beginRun(run: Run, ids?: IdTracking): Promise<void> {
    await this.patchNewModules()
    await this.forEachSession((session) => session.beginRun?.(run, ids))
    this.cancellation.signal.throwIfAborted()
    setAdoptingRun(run)
  }

  /** Ends a run, and the transactions and locks that it has left on servers. */
  endRun(run: Run): Promise<void> {
    setAdoptingRun(null)
    run.end()
    this.testTransaction.add(run)
    return this.forEachSession((session) => session.endRun?.(run))
  }

  /** Undoes what the adapters have changed on the servers for the previous run. */
  async restore(): Promise<void> {
    this.#guard?.throwIfRefused()
    await this.modules.ready
    await this.forEachSession((session) => session.restore?.())
  }

  /** Closes the sessions, and restores the libraries. */
  async close(): Promise<void> {
    try {
      await this.forEachSession((session) => session.close?.())
    } finally {
      await this.modules.ready.catch(() => {})
      this.patches.restore()
      this.cancellation.close()
    }
  }

  /** Calls `use` for every session, even if it throws for one, and then throws the first error. */
  async forEachSession(use: (session: AdapterSession) => unknown): Promise<void> {
    if (this.#sessions.length === 0) return
    const errors: unknown[] = []
    this.sessionWork = runOutside(async () => {
      for (const session of this.#sessions)
        try {
          const work = use(session)
          if (work !== undefined) await work
        } catch (error) {
          errors.push(error)
        }
    })
    await this.sessionWork
    if (errors.length > 0) throw errors[0]
  }
}

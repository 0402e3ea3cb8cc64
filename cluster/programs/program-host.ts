/** Runs ordinary Node.js programs and real databases as the nodes of a cluster. A node is the exports of its program's entry. */

import { sortBy } from '../../core/collections.ts'
import { badOption } from '../../core/errors.ts'
import type { Gap } from '../../core/gaps.ts'
import { suggest } from '../../core/names.ts'
import { createHostRefusal, probeHost } from '../../runtime/host.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { ClusterFaultKind } from '../engine/plan.ts'
import { type ClusterSimulator, epochMs, type Incarnation, type NodeRole } from '../engine/simulator.ts'
import { SimulatedFiles } from '../files/simulated-files.ts'
import type { NodeHost, RunOutside } from '../node-host.ts'
import type { ClusterNodeContext } from '../options.ts'
import { trackAwaitSites } from '../sandbox/await-sites.ts'
import { openRelay } from '../servers/open-relay.ts'
import type { ReplicaSet } from '../servers/replica-set.ts'
import { simulateSqlite } from '../sqlite/simulated-sqlite.ts'
import { bindBuiltinFunctions } from './builtin-functions.ts'
import { Computations } from './computations.ts'
import { locateEntry, ModuleHost, type ProcessSettings } from './module-host.ts'
import { type ClusterPrograms, isEnvironment, listRoles } from './options.ts'
import { createEnvironment } from './process-state.ts'

interface ProgramNode extends ProcessSettings {
  readonly program: string
}

export class ProgramHost extends ModuleHost implements NodeHost {
  readonly roles: readonly NodeRole[]
  readonly files: SimulatedFiles
  readonly #nodes: readonly ProgramNode[]
  readonly #gaps: Set<Gap> = new Set()
  readonly #programs: ClusterPrograms
  readonly #losesUnsyncedWrites: boolean
  /** The databases, in the order in which they were opened. */
  readonly #servers: ReplicaSet[] = []
  #simulator: ClusterSimulator | undefined
  #computations!: Computations

  /** @param folders the folders in which to look for an entry, in order */
  constructor(programs: ClusterPrograms, folders: readonly string[], losesUnsyncedWrites: boolean, faults?: readonly ClusterFaultKind[]) {
    super()
    this.#programs = programs
    this.#losesUnsyncedWrites = losesUnsyncedWrites
    this.files = new SimulatedFiles(losesUnsyncedWrites)
    this.roles = listRoles(programs, faults)
    this.#nodes = this.roles.map(({ program, host }, id) => {
      const { entry, env = {}, args = [], isolate = [] } = programs[program] ?? {}
      const variables = typeof env === 'function' ? env(id - this.roles.findIndex((role) => role.program === program)) : env
      if (!isEnvironment(variables)) throw badOption(`checkCluster: programs.${program}.env must return an object of strings`)
      const file = entry === undefined ? undefined : locateEntry(`programs.${program}.entry`, entry, folders)
      return { program, entry: file, environment: createEnvironment(host, variables), args, isolate }
    })
  }

  /** Starts and prepares the databases, and meanwhile compiles the programs. Unless this throws, `close` must follow. */
  async open(signal?: AbortSignal): Promise<void> {
    const compiled = Promise.all(this.#nodes.map(({ entry }) => entry && this.compiler.prefetch(entry)))
    const settings = { programs: this.#programs, roles: this.roles, losesUnsyncedWrites: this.#losesUnsyncedWrites, signal }
    try {
      // Checks that take turns on several servers must claim them in one order.
      for (const [name, program] of sortBy(Object.entries(this.#programs), ([, { server = '' }]) => server))
        if (program.server !== undefined) this.#servers.push(await openRelay(name, settings))
    } catch (error) {
      await this.close()
      throw error
    } finally {
      await compiled
    }
  }

  async close(): Promise<void> {
    const errors: unknown[] = []
    // The first relay on a server holds the turn for the later ones.
    for (const { relay } of this.#servers.toReversed()) await relay.close().catch((error: unknown) => errors.push(error))
    if (errors.length > 0) throw errors[0]
  }

  override install(patches: Patches): void {
    if (!probeHost().hasAsyncHooks) throw createHostRefusal('the option programs')
    // A missing import or a syntax error is not a failure of the system under test.
    for (const [id, { entry }] of this.#nodes.entries()) if (entry !== undefined) this.compiler.compile(entry).copyFor(id)
    super.install(patches)
    simulateSqlite(patches, this.files, this.#gaps)
    this.files.install(patches)
    bindBuiltinFunctions(patches)
    this.#computations = new Computations(patches)
  }

  async beginRun(simulator: ClusterSimulator): Promise<void> {
    if (this.#servers.length === 0) return
    this.#simulator = simulator
    await Promise.all(this.#servers.map((server) => server.beginRun(simulator.plan.seed, epochMs)))
    if (simulator.log?.omitsSources === false) trackAwaitSites(simulator)
  }

  start(_context: ClusterNodeContext, node: Incarnation, runOutside: RunOutside, isExact: boolean): unknown {
    const settings = this.#nodes[node.id] as ProgramNode
    const exports = this.startProcess(node, settings, isExact)
    return this.#servers.map((server) => server.start(node, runOutside)).find(Boolean) ?? exports
  }

  finishEvent(): Promise<unknown> | undefined {
    const work = [this.#computations.finishEvent()]
    for (const server of this.#servers) work.push(server.finishEvent())
    return work.some(Boolean) ? Promise.all(work) : undefined
  }

  override async endRun(): Promise<void> {
    await super.endRun()
    this.files.throwIfRefused()
    const { recovery, isOver } = this.#simulator ?? {}
    if (!recovery?.isComplete || isOver) return
    for (const { relay } of this.#servers) await relay.reviewRun?.()
  }

  async reviewCheck(): Promise<void> {
    for (const { relay } of this.#servers) await relay.reviewCheck?.()
  }

  listUnusedOptions(): string[] {
    const loaded = this.compiler.listPackages()
    const warnings = this.#nodes.flatMap(({ program, isolate }) =>
      isolate
        .filter((name) => !loaded.includes(name))
        .map((name) => `programs.${program}.isolate lists ${name}, which was never loaded${suggest(name, loaded)}`),
    )
    return [...new Set(warnings)]
  }

  /** Reading only the primary is a correct fix, so an unused replica is no warning. */
  listUntested(): string[] {
    const idle = this.#servers.flatMap(({ nodes }) => nodes.slice(1).filter(({ isUsed }) => !isUsed))
    return idle.map(({ id }) => `No program connected to ${this.roles[id]?.host}, so no read of it was tested.`)
  }

  listWarnings(): string[] {
    return this.#servers.flatMap(({ relay }) => relay.listWarnings?.() ?? [])
  }

  listGaps(): Gap[] {
    return [...this.#gaps, ...this.#servers.flatMap(({ relay }) => relay.clockGap ?? [])]
  }
}

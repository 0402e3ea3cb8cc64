/**
 * Runs programs that speak Maelstrom's protocol under many schedules, judges what their clients saw, and makes the first schedule under
 * which something goes wrong small. One file says how it went, and takes it again.
 */
import { UserError } from '../checker/index.ts'
import { clock as hostClock } from '../core/clock.ts'
import { type OptionNames, requireOptions } from '../core/history-options.ts'
import { suggest } from '../core/names.ts'
import { seeded } from '../core/random.ts'
import { requirePosix } from '../io/posix.ts'
import { Guard } from '../io/reaper.ts'
import { isolationLevelOf, isolationLevels } from '../properties/index.ts'
import { nodeNames, type ScheduleDocument, type ScheduleVersion, scheduleVersion } from './document.ts'
import { explorer, type ScheduleStrategy } from './explorer.ts'
import { type Faults, warnOfUnusedFaults } from './faults.ts'
import { FreshFolders } from './fresh-folders.ts'
import { NodeProcess, type NodeProgram } from './node-process.ts'
import { type Clock, programOf } from './program.ts'
import { type DeliveryScheduler, scripted, similar, type TakenStep } from './schedule.ts'
import { shrink } from './shrink.ts'
import { type Simulated, type SimulationOptions, simulate } from './simulation.ts'
import { workloads } from './workloads/index.ts'
import type { Workload, WorkloadResult } from './workloads/workload.ts'

export interface MaelstromOptions extends Partial<Faults> {
  /** The program: a file of JavaScript, or anything that can be executed. */
  readonly bin: string
  readonly args?: readonly string[]
  /** Where it is, and whose files it finds where it runs; this process's own by default. */
  readonly folder?: string
  /** One of `maelstromWorkloads`. */
  readonly workload: string
  /** 3 by default. */
  readonly nodes?: number
  /** As many as nodes by default; each talks to one node. */
  readonly clients?: number
  /** Operations of all clients in one run; 20 by default. */
  readonly ops?: number
  /** Of the first schedule; the next has the next. */
  readonly seed?: number
  /** 20 by default. */
  readonly schedules?: number
  readonly strategy?: ScheduleStrategy
  /** Of transactions; strict-serializable by default. */
  readonly level?: string
  readonly clock?: Clock
  /** Runs that making a schedule small may take; 300 by default, and 30 where nodes have clocks of their own. */
  readonly shrinkRuns?: number
  /** For everything together, in milliseconds. */
  readonly timeLimitMs?: number
  readonly signal?: AbortSignal
  /** Called before each run. */
  readonly onRun?: (run: { readonly kind: 'schedule' | 'shrink'; readonly count: number }) => void
}

export interface MaelstromResult {
  readonly verdict: 'holds' | 'violated' | 'inconclusive'
  /** Why, in a sentence. */
  readonly reason: string
  readonly workload: string
  readonly nodes: number
  readonly clock: 'virtual' | 'real'
  /** Schedules that were run. */
  readonly schedules: number
  /** Operations that completed in all of them. */
  readonly operations: number
  /** The run that shows it: of a violation the smallest one, of other verdicts the last. */
  readonly run: JudgedRun | null
  /** Of a violation: how to do it again. */
  readonly document: ScheduleDocument | null
  /** How the schedule was made small. */
  readonly shrunk: { readonly from: number; readonly to: number; readonly runs: number; readonly isMinimal: boolean } | null
  readonly interrupted: boolean
  readonly seconds: number
  /** Options that had no effect. */
  readonly warnings: readonly string[]
}

export interface JudgedRun extends Simulated {
  readonly seed: number
  readonly judged: WorkloadResult | null
  /** What is wrong: `consistency`, or the kind of the fault; null: nothing is. */
  readonly wrong: string | null
  readonly reason: string
}

/** The names of the workloads. */
export const maelstromWorkloads: readonly string[] = [...workloads.keys()]

const optionNames: OptionNames<MaelstromOptions> = {
  bin: true,
  args: true,
  folder: true,
  workload: true,
  nodes: true,
  clients: true,
  ops: true,
  seed: true,
  schedules: true,
  strategy: true,
  level: true,
  clock: true,
  shrinkRuns: true,
  timeLimitMs: true,
  signal: true,
  onRun: true,
  drops: true,
  duplicates: true,
  partitions: true,
}

const defaults = { nodes: 3, ops: 20, schedules: 20, seed: 1, strategy: 'delays', shrinkRuns: { virtual: 300, real: 30 } } as const
/** Schedules at once where nodes have clocks of their own: many where they wait for the last reads, else few, since they may be busy. */
const overlapping = { waiting: 10, busy: 4 } as const
/** How long a schedule is made smaller, in milliseconds: runs of nodes with clocks of their own take seconds each. */
const shrinkMax = { virtual: Number.POSITIVE_INFINITY, real: 60_000 } as const
/** Requests that there are for each operation that is wanted: some are refused. */
const attempts = 10

const nothingChecked = 'nothing was checked: no completed operation could reveal a violation'

/** @throws UserError `bad-option` for a program, a workload or a level that there is not */
export async function runMaelstrom(options: MaelstromOptions): Promise<MaelstromResult> {
  const { seed: first = defaults.seed, schedules = defaults.schedules, ops = defaults.ops, strategy = defaults.strategy } = options
  const lab = new Lab(options)
  const { workload } = lab
  let operations = 0
  let checked = 0
  let unknown: string | null = null
  let count = 0
  let last: JudgedRun | null = null
  const errors = new Map<string, number>()
  /** In the order of their seeds, whichever ends first. */
  const running: Promise<JudgedRun>[] = []
  const isOver = new AbortController()
  const start = (index: number): Promise<JudgedRun> => {
    options.onRun?.({ kind: 'schedule', count: index })
    const seed = first + index
    const random = seeded(seed)
    const operations = workload.operations(random, ops * attempts)
    const { drops = 0, duplicates = 0, partitions = 0 } = options
    const scheduler = explorer({ strategy, drops, duplicates, partitions, ops, isTimed: lab.clock === 'real' }, random)
    const run = lab.run(scheduler, seed, { operations, wanted: ops, signal: isOver.signal }, seed + 1)
    // Its error is thrown when its turn comes.
    run.catch(() => {})
    return run
  }
  try {
    while (count < schedules && lab.mayGoOn()) {
      while (running.length < lab.atOnce && count + running.length < schedules) running.push(start(count + running.length))
      last = (await running.shift()) as JudgedRun
      count++
      if (last.interrupted) break
      operations += last.history.filter(({ type }) => type === 'ok').length
      for (const [text, times] of last.errors) errors.set(text, (errors.get(text) ?? 0) + times)
      if (last.fault !== null && !last.isSetUp) throw new UserError('bad-option', `--bin ${options.bin}: ${last.fault.message}`)
      if (last.wrong !== null) {
        await stopOthers()
        return await violated(last)
      }
      checked += last.judged?.checked ?? 0
      // A schedule in which nothing completed says nothing about the others.
      if (last.judged?.verdict === 'unknown' && last.history.some(({ type }) => type === 'ok')) unknown ??= last.judged.reason
    }
    const isCut = count < schedules || last?.interrupted === true
    const [error] = [...errors].sort((a, b) => b[1] - a[1])
    const mostly = error === undefined ? '' : `; most frequent error: ${error[0]}`
    if (isCut) return lab.result('inconclusive', lab.cutReason(count - (last?.interrupted ? 1 : 0), schedules), { count, operations, last })
    if (operations === 0) return lab.result('inconclusive', `no operation completed${mostly}`, { count, operations, last })
    if (unknown !== null) return lab.result('inconclusive', unknown, { count, operations, last })
    if (checked === 0) return lab.result('inconclusive', `${nothingChecked}${mostly}`, { count, operations, last })
    return lab.result('holds', `no violation in ${count} schedule${count === 1 ? '' : 's'}`, { count, operations, last })
  } finally {
    await stopOthers()
    await lab.close()
  }

  async function stopOthers(): Promise<void> {
    isOver.abort()
    await Promise.allSettled(running)
  }

  async function violated(found: JudgedRun): Promise<MaelstromResult> {
    const attempt = async (steps: readonly TakenStep[]): Promise<JudgedRun | null> => {
      options.onRun?.({ kind: 'shrink', count: runs++ })
      const run = await lab.run(similar(steps), found.seed, { operations: [] }, found.seed)
      return run.wrong === found.wrong ? run : null
    }
    let runs = 0
    const until = hostClock.wall() + shrinkMax[lab.clock]
    const shrunk = await shrink(found, attempt, {
      runsMax: options.shrinkRuns ?? defaults.shrinkRuns[lab.clock],
      mayGoOn: () => lab.mayGoOn() && hostClock.wall() < until,
    })
    const { found: smallest } = shrunk
    return {
      ...lab.result('violated', smallest.reason, { count, operations, last: smallest }),
      document: lab.documentOf(smallest),
      shrunk: { from: found.steps.length, to: smallest.steps.length, runs: shrunk.runs, isMinimal: shrunk.isMinimal },
    }
  }
}

/**
 * Takes the steps of a schedule again.
 * @throws UserError `bad-option`, as `runMaelstrom`
 */
export async function replayMaelstrom(
  document: ScheduleDocument,
  options: Pick<MaelstromOptions, 'folder' | 'signal' | 'timeLimitMs'> & { readonly bin?: string } = {},
): Promise<MaelstromResult> {
  requireOptions('replayMaelstrom', options, optionNames)
  const { workload, bin, args, nodes, clients, clock, level, seed, steps } = document
  const lab = new Lab(
    { bin, args, workload, nodes, clients, clock, ...(level === undefined ? {} : { level }), ...options },
    document.maelstrom,
  )
  try {
    const run = await lab.run(scripted(steps), seed, { operations: [] }, null)
    const counts = { count: 1, operations: run.history.filter(({ type }) => type === 'ok').length, last: run }
    if (run.interrupted) return lab.result('inconclusive', lab.cutReason(0, 1), counts)
    if (run.wrong !== null) return { ...lab.result('violated', run.reason, counts), document: lab.documentOf(run) }
    if (run.steps.length < steps.length) {
      const impossible = steps.length - run.steps.length
      return lab.result('inconclusive', `${impossible} of ${steps.length} steps are no longer possible, and no violation occurred`, counts)
    }
    if (run.judged?.verdict === 'unknown') return lab.result('inconclusive', run.judged.reason, counts)
    if (run.judged?.checked === 0) return lab.result('inconclusive', nothingChecked, counts)
    return lab.result('holds', 'not reproducible: no violation occurred in a second run', counts)
  } finally {
    await lab.close()
  }
}

interface StartedNodes {
  readonly seed: number
  readonly nodes: readonly NodeProcess[]
  /** As it runs there. */
  readonly program: NodeProgram
}

/** What all runs have in common. */
class Lab {
  readonly workload: Workload
  readonly nodes: number
  readonly clients: number
  /** Ends what runs when the user has had enough, or the time is up. */
  readonly #end = new AbortController()
  readonly #stop = (): void => this.#end.abort()
  readonly #timer: NodeJS.Timeout | undefined
  readonly #options: MaelstromOptions
  readonly #version: ScheduleVersion
  readonly #program: NodeProgram
  readonly #guard: Guard
  readonly #started = performance.now()
  readonly #folders: FreshFolders
  /** The kinds of steps that any run has taken. */
  readonly #stepKinds = new Set<string>()
  #spare: StartedNodes | null = null

  /** @param version of the schedule that is taken again */
  constructor(options: MaelstromOptions, version: ScheduleVersion = scheduleVersion) {
    requireOptions('maelstrom', options, optionNames)
    requirePosix('running Maelstrom nodes')
    const { bin, args, clock, level, nodes = defaults.nodes, clients = nodes } = options
    const workload = workloads.get(options.workload)
    if (workload === undefined)
      throw new UserError('bad-option', `unknown workload "${options.workload}"${suggest(options.workload, maelstromWorkloads)}`)
    if (level !== undefined && workload.defaultLevel === undefined)
      throw new UserError('bad-option', `workload ${workload.name} has no isolation levels; remove level`)
    if (level !== undefined && isolationLevelOf(level) === null)
      throw new UserError('bad-option', `unknown isolation level "${level}"${suggest(level, isolationLevels)}`)
    this.#program = programOf({
      bin,
      folder: options.folder ?? process.cwd(),
      ...(args === undefined ? {} : { args }),
      ...(clock === undefined ? {} : { clock }),
    })
    this.#options = options
    const { signal, timeLimitMs = Number.POSITIVE_INFINITY } = options
    if (signal?.aborted) this.#stop()
    signal?.addEventListener('abort', this.#stop)
    // A signal of AbortSignal.timeout may be collected as garbage before its time, if only AbortSignal.any knows it.
    if (timeLimitMs < 2 ** 31) this.#timer = setTimeout(this.#stop, timeLimitMs).unref()
    this.#version = version
    this.workload = workload
    this.nodes = nodes
    this.clients = clients
    this.#guard = new Guard()
    this.#folders = new FreshFolders(this.#program, this.#guard)
  }

  mayGoOn(): boolean {
    return !this.#end.signal.aborted
  }

  get clock(): 'virtual' | 'real' {
    return this.#program.clock
  }

  /** How many schedules run at once. */
  get atOnce(): number {
    if (this.clock === 'virtual') return 1
    return this.workload.final.length > 0 ? overlapping.waiting : overlapping.busy
  }

  /** @param nextSeed what the next run is likely to have */
  async run(
    scheduler: DeliveryScheduler,
    seed: number,
    { signal, ...plan }: Pick<SimulationOptions, 'operations' | 'wanted' | 'signal'>,
    nextSeed: number | null,
  ): Promise<JudgedRun> {
    const { level } = this.#options
    const { workload, clients } = this
    const { clock } = this.#program
    const { nodes, program } = this.#start(seed)
    // While these run, others start.
    this.#spare = clock === 'virtual' && nextSeed !== null ? this.#start(nextSeed) : null
    const simulated = await simulate(
      {
        workload,
        nodes,
        clock,
        clients,
        waitsLong: this.#version < 3,
        ...plan,
        signal: AbortSignal.any([this.#end.signal, ...(signal ? [signal] : [])]),
      },
      scheduler,
    )
    this.#folders.remove(program)
    for (const { step } of simulated.log) this.#stepKinds.add(step.do)
    const { fault, interrupted } = simulated
    if (fault !== null) return { ...simulated, seed, judged: null, wrong: fault.kind, reason: fault.message }
    if (interrupted) return { ...simulated, seed, judged: null, wrong: null, reason: 'it was interrupted' }
    const judged = workload.judge(simulated, level === undefined ? {} : { level })
    return { ...simulated, seed, judged, wrong: judged.verdict === 'violated' ? 'consistency' : null, reason: judged.reason }
  }

  cutReason(done: number, schedules: number): string {
    const why = this.#options.signal?.aborted ? 'it was interrupted' : 'the time limit was reached'
    return `${why} after ${done} of ${schedules} schedules, without a violation`
  }

  result(
    verdict: MaelstromResult['verdict'],
    reason: string,
    { count, operations, last }: { readonly count: number; readonly operations: number; readonly last: JudgedRun | null },
  ): MaelstromResult {
    return {
      verdict,
      reason,
      workload: this.workload.name,
      nodes: this.nodes,
      clock: this.clock,
      schedules: count,
      operations,
      run: last,
      document: null,
      shrunk: null,
      interrupted: this.#options.signal?.aborted === true,
      seconds: (performance.now() - this.#started) / 1000,
      warnings: warnOfUnusedFaults(this.#options, this.nodes, verdict === 'violated' ? null : this.#stepKinds),
    }
  }

  documentOf({ seed, steps, wrong, reason }: JudgedRun): ScheduleDocument {
    const { bin, args = [], level = this.workload.defaultLevel } = this.#options
    return {
      maelstrom: this.#version,
      workload: this.workload.name,
      bin,
      args,
      nodes: this.nodes,
      clients: this.clients,
      clock: this.clock,
      ...(level !== undefined && { level }),
      seed,
      found: { kind: wrong ?? '', reason },
      steps,
    }
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer)
    this.#options.signal?.removeEventListener('abort', this.#stop)
    await Promise.all(this.#spare?.nodes.map((node) => node.kill()) ?? [])
    await this.#guard.end()
  }

  #start(seed: number): StartedNodes {
    const spare = this.#spare
    this.#spare = null
    if (spare?.seed === seed) return spare
    if (spare !== null) void Promise.all(spare.nodes.map((node) => node.kill()))
    const program = { ...this.#folders.make(), chance: this.#version < 3 ? 'in-order' : 'by-time' } as const
    const nodes = nodeNames(this.nodes, this.#version).map((name, i) => new NodeProcess(name, program, seed * 1009 + i, this.#guard))
    return { seed, nodes, program }
  }
}

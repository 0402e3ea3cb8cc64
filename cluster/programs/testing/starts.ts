import type { Untyped } from '../../disk.ts'
import type { CallOrFault } from '../../engine/plan.ts'
import { ClusterSimulator } from '../../engine/simulator.ts'
import { withSandbox } from '../../sandbox/sandbox.ts'
import { createProject } from '../../testing/project.ts'
import { UserWorkload } from '../../user-workload.ts'
import type { ClusterProgram, ClusterPrograms } from '../options.ts'
import { ProgramHost } from '../program-host.ts'

interface StartOptions {
  /** The number of times that each node starts; 1 by default. */
  readonly starts?: number
  /** Whether each start evaluates all packages, as in a replay. */
  readonly isExact?: boolean
  /** Called as the node once in each of its lives. By default it calls the export `observe`. */
  readonly observe?: (node: Untyped) => unknown
}

export interface Observations {
  /** The results of `observe`, or the errors that it threw, ordered by start and then by node ID. */
  readonly results: Untyped[]
  /** The texts of the logged events. */
  readonly events: string[]
  readonly host: ProgramHost
}

const lifeMs = 10_000
const crash = {
  kind: 'crash',
  durationMs: 1,
  effects: 0,
  lagMs: 0,
  links: 'all',
  offset: 0,
  direction: 'both',
  rate: 1,
  amountMs: 0,
} as const

/**
 * Makes one run in which all nodes crash together. Unlike `checkCluster`, this neither repeats the run nor stops sharing packages.
 * Rejects with the cause of a violation.
 */
export function observeStarts(programs: ClusterPrograms, options: StartOptions = {}): Promise<Observations> {
  const { starts = 1, isExact = false, observe = (node) => node.observe() } = options
  const host = new ProgramHost(programs, [process.cwd()], false)
  const steps: CallOrFault[] = []
  for (let start = 0; start < starts; start++)
    for (const node of host.roles.keys()) {
      if (start > 0) steps.push({ ...crash, node, atMs: start * lifeMs })
      steps.push({ kind: 'call', name: 'observe', node, atMs: start * lifeMs + 100, value: steps.length + 1 })
    }
  const plan = { seed: 1, nodes: host.roles.length, latencyMs: 1, quietMs: lifeMs, steps }
  const results: unknown[] = []
  const record = async (node: unknown): Promise<void> => {
    try {
      results.push(await observe(node))
    } catch (error) {
      results.push(error)
    }
  }
  return withSandbox(async (sandbox, patches) => {
    host.install(patches)
    const simulator = new ClusterSimulator(plan, { maxEvents: 1e4, roles: host.roles, keepsLog: true })
    try {
      await simulator.run(
        new UserWorkload(
          { options: { programs, calls: { observe: { run: record, nodes: Object.keys(programs) } } }, host, sandbox },
          simulator,
          { isExact },
        ),
      )
    } finally {
      simulator.close()
      await host.endRun()
    }
    if (simulator.violation !== null) throw simulator.violation.cause ?? new Error(simulator.violation.message)
    return { results, events: simulator.log?.steps.map(({ text }) => text) ?? [], host }
  })
}

/** Like `observeStarts`, for a project with one program, `app`. Its entry is the first of the files. */
export function observeProject(files: Record<string, string>, options: StartOptions & ClusterProgram = {}): Promise<Observations> {
  const entry = createProject(files)(Object.keys(files)[0] as string)
  return observeStarts({ app: { ...options, entry } }, options)
}

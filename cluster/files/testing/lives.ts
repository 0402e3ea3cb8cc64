import { ClusterSimulator } from '../../engine/simulator.ts'
import { failNode, withSandbox } from '../../sandbox/sandbox.ts'
import { SimulatedFiles } from '../simulated-files.ts'

interface LifeOptions {
  readonly losesUnsyncedWrites?: boolean
  /** The number of runs, each with another seed. */
  readonly runs?: number
  /** The effect at which the first life crashes. By default it crashes when it is idle. */
  readonly crashesAtEffect?: number
}

interface LifeOutcome {
  /** The result of the last life. */
  result: unknown
  readonly outputs: unknown[]
  /** The texts of the logged events, such as `fs.open`. */
  readonly events: string[]
}

const lifeMs = 100_000

/** Runs functions as the successive lives of one node that has simulated files. */
export function runLives(lives: readonly (() => unknown)[], options: LifeOptions = {}): Promise<LifeOutcome[]> {
  const { losesUnsyncedWrites = false, runs = 1, crashesAtEffect: effects = 0 } = options
  const crash = {
    kind: 'crash',
    node: 0,
    durationMs: 1,
    lagMs: 0,
    links: 'all',
    offset: 0,
    direction: 'both',
    rate: 1,
    amountMs: 0,
  } as const
  const steps = lives.slice(1).map((_, i) => ({ ...crash, effects, atMs: effects > 0 ? 0 : (i + 1) * lifeMs }))
  return withSandbox(async (sandbox, patches) => {
    const files = new SimulatedFiles(losesUnsyncedWrites)
    const outcomes: LifeOutcome[] = []
    files.install(patches)
    for (let seed = 0; seed < runs; seed++) {
      const simulator = new ClusterSimulator({ seed, nodes: 1, latencyMs: 1, quietMs: lifeMs, steps }, { maxEvents: 1e6, keepsLog: true })
      let result: unknown = 'unfinished'
      await simulator.run({
        start: (node) =>
          node.schedule(1, 'lives', async () => {
            try {
              const value = await lives[node.restarts]?.()
              if (node.restarts === lives.length - 1) result = value
            } catch (error) {
              failNode(node, error)
            }
          }),
        call: () => {},
        execute: (node, event) => sandbox.run(node, event, () => {}),
        checkRecovery: () => [],
      })
      simulator.close()
      files.throwIfRefused()
      if (simulator.violation !== null) throw simulator.violation.cause
      const log = simulator.log?.steps ?? []
      outcomes.push({
        result,
        outputs: log.flatMap(({ outputs }) => outputs.map(([, value]) => value)),
        events: log.map(({ text }) => text),
      })
    }
    return outcomes
  })
}

/** Returns the distinct results of the last life, sorted. */
export async function listResults(lives: readonly (() => unknown)[], options?: LifeOptions): Promise<unknown[]> {
  return [...new Set((await runLives(lives, options)).map(({ result }) => result))].sort()
}

/** Returns the result of the last life in one run. */
export async function readResult(...lives: readonly (() => unknown)[]): Promise<unknown> {
  return (await runLives(lives))[0]?.result
}

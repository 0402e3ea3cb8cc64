/** Executes plans, and tests that their runs are deterministic and do not depend on a shortcut. */
import { clock } from '../core/clock.ts'
import { UserError } from '../core/errors.ts'
import { redact } from '../core/redact.ts'
import { joinWithAnd, plural } from '../core/text/quantities.ts'
import { clip, visible } from '../core/text/text.ts'
import { nextTurn } from '../runtime/real-time.ts'
import type { LevelsCoverage } from './coverage.ts'
import type { Deadlines } from './deadlines.ts'
import { formatMs, type LoggedStep } from './engine/log.ts'
import type { ClusterPlan } from './engine/plan.ts'
import { ClusterSimulator, defaultMaxEvents, type SimulatorSettings } from './engine/simulator.ts'
import { Steering } from './engine/steering.ts'
import { listConditions } from './options.ts'
import { type ClusterTest, type RunMode, UserWorkload } from './user-workload.ts'

export interface ExecutionMode extends RunMode, Partial<SimulatorSettings> {
  /** Whether the run is not repeated even if slack may have changed its outcome. Such a run must not decide a verdict. */
  readonly trustsSlack?: boolean
  /** The time after which the run is abandoned, unless it is steered. */
  readonly endMs?: number | undefined
}

/** Chooses the steps of a run whose nodes have not been started. */
export type SteeringPolicy = (steering: Steering, run: UserWorkload) => Promise<void>

/** The mode of a run from which a report is drawn. */
export const reporting = { turnsAfterEvents: true, keepsLog: true, isExact: true } as const
/** The number of packages with state after which a search shares none. Finding each takes about ten runs. */
const maxStatefulPackages = 3

/** The error for a run that took a shortcut and differs from its exact execution. The search goes on without that shortcut. */
export class UnsafeShortcut extends Error {
  /** The shared package whose state has made the difference, if it is known. */
  readonly statefulPackage: string | undefined

  constructor(statefulPackage: string | undefined) {
    super('a run differs from its exact execution')
    this.statefulPackage = statefulPackage
  }
}

/** The shortcuts that a check has given up. */
export interface Shortcuts {
  /** Whether every run is exact; see `RunMode`. Otherwise only audits and reports are. */
  isExact: boolean
  /** The packages that are known to keep state. */
  readonly statefulPackages: string[]
}

/** Calls `body`, and again whenever a shortcut proves unsafe: without sharing the package that is to blame, or else with exact runs. */
export async function retryUnsafe<T>(shortcuts: Shortcuts, body: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await body()
    } catch (error) {
      if (!(error instanceof UnsafeShortcut) || shortcuts.isExact) throw error
      const { statefulPackage } = error
      shortcuts.isExact = statefulPackage === undefined || shortcuts.statefulPackages.push(statefulPackage) > maxStatefulPackages
    }
  }
}

interface RunnerHooks {
  /** Called before each execution of a plan and its `beforeRun`. */
  onExecution(): void
  onLevels(levels: LevelsCoverage): void
  onWarning(text: string): void
}

export class PlanRunner {
  readonly test: ClusterTest
  readonly #shortcuts: Shortcuts
  readonly #deadlines: Deadlines
  readonly #hooks: RunnerHooks
  readonly #leastBoundMs: number
  /** Whether a program has had an uncaught error. Its restart must not depend on when the event loop happens to turn. */
  #hasUncaughtErrors = false

  constructor(test: ClusterTest, shortcuts: Shortcuts, deadlines: Deadlines, hooks: RunnerHooks) {
    this.test = test
    this.#shortcuts = shortcuts
    this.#deadlines = deadlines
    this.#hooks = hooks
    this.#leastBoundMs = Math.min(...listConditions(test.options).flatMap(({ withinMs }) => withinMs ?? []))
  }

  /** Makes the run of a plan. That takes further executions if the first has skipped idle time; see `IdleTime`. */
  async run(plan: ClusterPlan, mode: ExecutionMode, policy?: SteeringPolicy): Promise<UserWorkload> {
    let run = await this.#execute(plan, mode, policy)
    const hasThrown = [...run.simulator.findings.values()].some(({ property }) => property === 'noFailure')
    if (hasThrown && !mode.turnsAfterEvents && !this.#hasUncaughtErrors) {
      this.#hasUncaughtErrors = true
      run = await this.#execute(run.simulator.replayPlan, mode)
    }
    const first = run.simulator
    const skipped = run
    while (!mode.trustsSlack && isInDoubt(run.simulator))
      run = await this.#execute({ ...run.simulator.replayPlan, slackLimitsMs: run.simulator.idleTime?.nextLimitsMs }, mode)
    // If heartbeats on time have kept a repetition from getting far, it refutes only a recovery within the time that it has reached.
    const { recovery, idleTime, nowMs } = run.simulator
    const isHeldBack = recovery.exhaustedWait !== undefined && idleTime?.isLimited === true
    return isHeldBack && !first.isOver && first.recovery.longestMs.any > nowMs ? skipped : run
  }

  /** Executes a run again. If it has waited in vain for as many events as it could afford, a part of that wait is enough to show it. */
  async rerun({ simulator }: UserWorkload, mode: ExecutionMode): Promise<UserWorkload> {
    const { replayPlan, violation, recovery } = simulator
    if (isInDoubt(simulator)) {
      const confirmed = await this.run(replayPlan, {})
      return confirmed.simulator.violation === null ? confirmed : this.rerun(confirmed, mode)
    }
    const briefWait = recovery.exhaustedWait
    const run = await this.run(replayPlan, { ...mode, briefWait })
    const shown = run.simulator.violation
    if (briefWait === undefined || run.simulator.recovery.exhaustedWait !== briefWait || shown === null) return run
    if (shown.property !== violation?.property) return this.run(replayPlan, mode)
    run.simulator.violation = { ...shown, message: violation.message }
    return run
  }

  /** Returns the run to shrink for a violation: the given one, or its exact execution if a shortcut has changed the outcome. */
  async confirm(found: UserWorkload): Promise<UserWorkload> {
    if (!found.tookShortcut) return found
    const exact = await this.rerun(found, reporting)
    if (exact.simulator.violation === null) throw new UnsafeShortcut(await this.#findStatefulPackage(exact))
    return exact.simulator.violation.property === found.simulator.violation?.property ? found : this.#abandonShortcuts(exact)
  }

  /** Executes a logged run without a violation again, exactly. Returns that execution if it has a violation, and otherwise the run. */
  async audit(run: UserWorkload, mode: ExecutionMode): Promise<UserWorkload> {
    const exact = await this.run(run.simulator.replayPlan, { ...mode, isExact: true })
    if (run.tookShortcut && exact.simulator.violation !== null) return this.#abandonShortcuts(exact)
    await this.requireRepeat(run, exact)
    return run
  }

  /** Different values alone, such as IDs from a global counter, are harmless as long as the same events happen at the same times. */
  async requireRepeat(first: UserWorkload, second: UserWorkload): Promise<void> {
    const logs = [first.simulator.log?.steps ?? [], second.simulator.log?.steps ?? []] as const
    const findDifference = (describe: (step: LoggedStep) => string): string | null => {
      const [one, other] = logs.map((log) => [...log.map(describe), 'the end of the run']) as [string[], string[]]
      const at = one.findIndex((text, i) => text !== other[i])
      return at < 0 ? null : visible(`step ${at + 1} was ${clip(one[at] ?? '', 200)}, and then ${clip(other[at] ?? '', 200)}`)
    }
    const ofEvents = findDifference(
      ({ node, text, atMs, sent }) =>
        `"${text || 'a message'}"${node === null ? '' : ` on ${first.simulator.nameOf(node)}`} at ${formatMs(atMs)} with ${plural(sent.length, 'send')}`,
    )
    const ofValues = findDifference(({ sent, outputs }) => JSON.stringify([sent, outputs.filter(([kind]) => kind !== 'console')]))
    const [one, other] = [first, second].map(({ simulator }) => simulator.violation?.property)
    const ofServer = describeServerDifference(...logs)
    if (first.tookShortcut && ((ofEvents ?? ofValues) !== null || one !== other)) {
      const exact = await this.run(first.simulator.replayPlan, reporting)
      // A package can also change a server's replies, by changing the times of the requests. The exact executions then agree.
      if (ofServer === undefined || describeOutcome(exact) === describeOutcome(second))
        throw new UnsafeShortcut(await this.#findStatefulPackage(exact))
    }
    if (ofEvents !== null) throw this.createRepeatError(ofServer ?? ofEvents)
    if (one !== other) throw this.createRepeatError(`${one ?? other} was violated in only one of two executions`)
    if (ofValues === null) return
    this.#hooks.onWarning(
      `Runs do not repeat exactly: ${ofServer ?? 'messages, stored values or results differ'}, so a replay may fail${ofServer === undefined ? `; ${this.#repeatRemedy}` : ''}.`,
    )
  }

  createRepeatError(difference: string): UserError {
    const problem = 'a run does not repeat, so the nodes are not deterministic'
    return new UserError('impure', `checkCluster: ${problem}: ${difference}; ${this.#repeatRemedy}`)
  }

  /** Returns a sentence about the packages that have slowed the search down, if any have. */
  explainSlowdown(): string[] {
    const { isExact, statefulPackages: names } = this.#shortcuts
    // Shared packages are the only shortcut that programs take.
    if (names.length === 0 && (this.test.host.roles === undefined || !isExact)) return []
    const subject =
      names.length > 1 ? `The packages ${joinWithAnd(names)} keep` : `${names.length === 0 ? 'A package' : `The package ${names[0]}`} keeps`
    const effect = isExact ? 'each start evaluated all packages, which is slower' : 'the check had to find that out first'
    const canIsolate = names.length > 0 && this.test.host.roles !== undefined
    const remedy = canIsolate ? ` Add ${joinWithAnd(names.map((name) => `'${name}'`))} to the program's isolate.` : ''
    return [`${subject} state, so ${effect}.${remedy}`]
  }

  async #execute(plan: ClusterPlan, given: ExecutionMode, policy?: SteeringPolicy): Promise<UserWorkload> {
    const { options, host } = this.test
    const { signal, beforeRun, settleMs, maxEvents = defaultMaxEvents } = options
    const mode = { isExact: this.#shortcuts.isExact, ...given, ...(this.#hasUncaughtErrors && { turnsAfterEvents: true }) }
    this.#hooks.onExecution()
    await (mode.prepare ?? beforeRun)?.()
    const limits = { maxEvents, settleMs, leastBoundMs: this.#leastBoundMs }
    const simulator = new ClusterSimulator(plan, { ...limits, roles: host.roles, accept: options.accept, canRepeat: true, ...mode })
    await host.beginRun?.(simulator)
    // Let any other code in the process finish its microtasks, which would otherwise run as a node.
    await nextTurn()
    const run = new UserWorkload(this.test, simulator, mode)
    try {
      signal?.throwIfAborted()
      if (policy !== undefined) await policy(new Steering(simulator, run), run)
      else if (plan.schedule !== undefined) await new Steering(simulator, run).follow(plan.schedule)
      else await simulator.run(run, mode.endMs)
    } finally {
      // Node reports unhandled rejections only now.
      await nextTurn()
      simulator.close()
      await host.endRun?.()
    }
    for (const { cause } of [...simulator.findings.values(), ...(simulator.violation === null ? [] : [simulator.violation])]) {
      // Reading a stack formats it, which must happen while the programs' source maps apply.
      void Object(cause).stack
      if (simulator.roles !== undefined && cause instanceof UserError) throw cause
    }
    if (run.consistency !== undefined && simulator.violation === null && (mode.prepare ?? mode.endMs) === undefined)
      this.#hooks.onLevels(run.consistency.finish())
    simulator.violation ??= simulator.otherViolation
    return run
  }

  /** Keeps a violation that a shortcut hides. A new search might not find it again within the time limit. */
  #abandonShortcuts(found: UserWorkload): UserWorkload {
    this.#shortcuts.isExact = true
    return found
  }

  /** Repeats an exact run with some shared packages, and returns one that makes it differ. The repetitions end at the first difference. */
  async #findStatefulPackage(exact: UserWorkload): Promise<string | undefined> {
    const expected = describeSteps(exact)
    let endMs: number | undefined
    return this.test.host.findStatefulPackage?.(async () => {
      if (clock.now() >= this.#deadlines.search) return undefined
      const shared = await this.#execute(exact.simulator.replayPlan, { ...reporting, isExact: false, omitsSources: true, endMs })
      const steps = describeSteps(shared)
      const timeOf = ({ simulator }: UserWorkload, index: number): number => simulator.log?.steps[index]?.atMs ?? simulator.nowMs
      const at = expected.findIndex((step, i) => step !== steps[i] && timeOf(exact, i) <= (endMs ?? Number.POSITIVE_INFINITY))
      if (at < 0) return endMs === undefined && describeOutcome(shared) !== describeOutcome(exact)
      endMs ??= timeOf(exact, at)
      return true
    })
  }

  get #repeatRemedy(): string {
    if (this.test.host.roles !== undefined) return 'keep no state in the calls, and use fixed keys instead of generated ones'
    return 'run the nodes as programs, or reset shared state in beforeRun and import libraries that save clocks in the option load'
  }
}

/** Returns whether slack may have changed the outcome of a run. If a run that is already a repetition never recovers, that stands. */
function isInDoubt({ idleTime, violation, plan }: ClusterSimulator): boolean {
  return idleTime?.nextLimitsMs !== undefined && (violation?.unanswered === undefined || plan.slackLimitsMs === undefined)
}

/** Describes the first request to a database that is the same in two executions of a run and has different replies, unless an earlier request differs. */
function describeServerDifference(first: readonly LoggedStep[], second: readonly LoggedStep[]): string | undefined {
  const [one = [], other = []] = [first, second].map((log) =>
    log.flatMap(({ sent }) => sent.flatMap(({ segment }) => segment?.exchange ?? [])),
  )
  const at = one.findIndex((exchange, i) => JSON.stringify(exchange) !== JSON.stringify(other[i]))
  const [{ request, reply } = {}, again] = [one[at], other[at]]
  if (reply === undefined || again?.reply === undefined || request?.shown !== again.request.shown) return undefined
  const start = Math.max(0, [...reply.shown].findIndex((character, i) => character !== again.reply?.shown[i]) - 40)
  const [was, became] = [reply, again.reply].map(({ shown }) => `"${start > 0 ? '…' : ''}${clip(shown.slice(start), 80)}"`)
  return redact(`the reply to "${clip(request.code, 100)}" was ${was}, and then ${became}`)
}

/** Returns text that is equal for two logged runs if they differ at most in their console output. */
function describeOutcome(run: UserWorkload): string {
  return [run.simulator.violation?.property, ...describeSteps(run)].join('\n')
}

export function describeSteps({ simulator }: UserWorkload): string[] {
  return (simulator.log?.steps ?? []).map(({ node, text, atMs, sent, outputs }) =>
    JSON.stringify([node, text, atMs, sent, outputs.filter(([kind]) => kind !== 'console')]),
  )
}

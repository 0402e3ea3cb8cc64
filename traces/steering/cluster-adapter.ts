/** Executes the requests of a model's steps on simulated nodes, and reports what they did. */
import { type LevelsCoverage, mergeLevels } from '../../cluster/coverage.ts'
import { ClusterSimulator, defaultMaxEvents } from '../../cluster/engine/simulator.ts'
import { defaultMaxTimers, Steering } from '../../cluster/engine/steering.ts'
import { maxCopyDepth, snapshotValue } from '../../cluster/engine/values.ts'
import type { ClusterViolation } from '../../cluster/engine/violation.ts'
import { type NodeHost, RequestError } from '../../cluster/node-host.ts'
import { withClusterTest } from '../../cluster/search.ts'
import { type ClusterTest, UserWorkload } from '../../cluster/user-workload.ts'
import { isUserError, thrownText } from '../../core/errors.ts'
import { type Json, sameJson } from '../../core/json.ts'
import { type OpenScope, openScope } from '../../core/open-scope.ts'
import type { Breakpoint } from '../../runtime/breakpoint.ts'
import { nextTurn } from '../../runtime/real-time.ts'
import type { OperationResult, StepResult } from '../../servers/operation-result.ts'
import { callUserFunction, locateError } from '../fuzz/call-adapter.ts'
import type { Adapter, Capability, RealStep } from '../replay/adapter.ts'
import { MessagesInFlight } from './messages-in-flight.ts'
import type { ClusterRequest, SizedCluster, TimeoutRequest } from './model-steps.ts'
import type { ClusterStepValue, SentMessage } from './observation.ts'

/** The time for which the nodes run freely before `eventually` is first evaluated. */
const quietMs = 1000

/** The descriptions of requests that have caused no event. */
const idleTexts: Readonly<Partial<Record<ClusterRequest['do'], string>>> = {
  duplicate: 'a message is duplicated',
  drop: 'a copy of a message is lost',
  timeout: 'the node has no timer',
}

/** One run of the nodes, from their start. */
interface SteeredRun {
  readonly workload: UserWorkload
  readonly steering: Steering
  readonly messages: MessagesInFlight
  /** The number of steps that the simulator had logged after each request. */
  readonly stepCounts: number[]
}

/** The record of a run, from which its report is drawn. */
export type SteeredLog = Pick<SteeredRun, 'stepCounts'> & { readonly simulator: ClusterSimulator }

export class ClusterAdapter implements Adapter {
  readonly name: string
  readonly capabilities: ReadonlySet<Capability> = new Set(['operation'] as const)
  /** The record of the latest run. */
  log: SteeredLog | undefined
  readonly #options: SizedCluster['options']
  readonly #host: NodeHost
  /** The number of nodes in the model's networks. The messages of any further nodes are outside the model. */
  readonly #modelNodes: number
  /** What the finished runs have shown about the levels of `consistency`. */
  #levels: LevelsCoverage = {}
  #test: OpenScope<ClusterTest> | undefined
  #run: SteeredRun | undefined

  /** @param host remains the caller's to close */
  constructor({ name, options }: SizedCluster, host: NodeHost, modelNodes: number) {
    this.name = name
    this.#options = options
    this.#host = host
    this.#modelNodes = modelNodes
  }

  async setup(): Promise<void> {
    // The model decides on the order of messages, and may duplicate them even in a FIFO network.
    this.#test = await openScope((body) => withClusterTest({ ...this.#options, network: 'unordered' }, this.#host, body))
    await this.#beginRun(this.#test.resource)
  }

  async step(step: RealStep, breakpoint?: Breakpoint): Promise<StepResult> {
    const run = this.#run
    if (step.kind !== 'operation' || run === undefined) throw new Error(`${this.name} supports only operation steps, and only after setup`)
    const { simulator } = run.steering
    // Let any other code in the process finish its microtasks, which would otherwise run as a node.
    await nextTurn()
    const serial = simulator.stepCount
    if (breakpoint !== undefined) run.workload.pauseAt(serial, breakpoint)
    const request = step.argument as ClusterRequest
    const outcome = await this.#perform(run, request)
    // Every step of the model needs a step in the diagram, and a place for its breakpoint.
    if (simulator.stepCount === serial) simulator.beginStep(simulator.observer.id, idleTexts[request.do] ?? 'the nodes do nothing')
    if (request.do !== 'start') Object.assign(simulator.log?.at(-1) ?? {}, { isLandmark: true })
    run.stepCounts.push(simulator.stepCount)
    return { outcome, completed: [] }
  }

  async reset(): Promise<boolean> {
    if (this.#test === undefined) return false
    await this.#endRun()
    await this.#beginRun(this.#test.resource)
    return true
  }

  async teardown(): Promise<void> {
    const test = this.#test
    this.#test = undefined
    try {
      await this.#endRun()
    } finally {
      await test?.close()
    }
  }

  listWarnings(): string[] {
    return [
      ...(this.#test?.resource.sandbox.warnings ?? []),
      ...(this.#host.listWarnings?.() ?? []),
      ...Object.entries(this.#levels).flatMap(([level, { hasHeld, inapplicable }]) =>
        hasHeld || inapplicable === undefined ? [] : [`${level} was not tested, because ${inapplicable}.`],
      ),
    ]
  }

  async #beginRun(test: ClusterTest): Promise<void> {
    const { nodes, seed = 1, latencyMs = 10, maxEvents = defaultMaxEvents, settleMs, beforeRun, see } = this.#options
    await beforeRun?.()
    const plan = { seed, nodes, latencyMs, quietMs, steps: [] }
    const simulator = new ClusterSimulator(plan, { maxEvents, settleMs, roles: test.host.roles, keepsLog: true })
    const workload = new UserWorkload(test, simulator, { isExact: true, turnsAfterEvents: true })
    const steering = new Steering(simulator, workload)
    const { message: toModelForm = (real: unknown): unknown => real } = see ?? {}
    // A real message need not be JSON: it may have members that are undefined, dates or bytes.
    const translate = (message: unknown, from: number, to: number): Json =>
      Math.max(from, to) >= this.#modelNodes
        ? null
        : callUserFunction(`${this.name}: see.message`, () => snapshotValue(toModelForm(message, from, to), maxCopyDepth))
    this.#run = { workload, steering, messages: new MessagesInFlight(steering, translate), stepCounts: [] }
    this.log = { simulator, stepCounts: this.#run.stepCounts }
  }

  async #endRun(): Promise<void> {
    const run = this.#run
    this.#run = undefined
    if (run === undefined) return
    await nextTurn()
    run.steering.simulator.close()
    await this.#host.endRun?.()
  }

  async #perform(run: SteeredRun, request: ClusterRequest): Promise<OperationResult> {
    const { steering, messages, workload } = run
    const { simulator } = steering
    const sent: SentMessage[] = []
    let obstacle: string | null = null
    if (request.do === 'start') await steering.start()
    else if (request.do === 'restart') await steering.restart(request.node)
    else if (request.do === 'timeout') sent.push(...(await this.#awaitTimeout(run, request)))
    else if (request.do === 'finish') obstacle = await this.#finish(run)
    else if (request.do === 'call') {
      const count = workload.history.records.size
      await steering.call(request.node, request.name, request.value)
      if (workload.history.records.size === count) obstacle = `${simulator.nameOf(request.node)} takes no call, because it has not started`
    } else if ('message' in request) obstacle = await messages.transfer(request)
    sent.push(...(await messages.collect()))
    const violation = this.#findViolation(workload)
    if (simulator.isCutShort) obstacle = 'the run has reached maxEvents; raise that'
    if (violation === undefined && obstacle !== null)
      return { kind: 'error', code: 'unsupported', message: obstacle, definite: true, isUnrelated: true }
    const value: ClusterStepValue = { seen: this.#see(workload, violation !== undefined), sent, ...(violation && { violation }) }
    return { kind: 'ok', value }
  }

  /** Fires one timer after another, and returns the messages that they have sent. */
  async #awaitTimeout({ steering, messages, workload }: SteeredRun, { node, until }: TimeoutRequest): Promise<SentMessage[]> {
    const { simulator } = steering
    const before = this.#see(workload)
    for (let left = defaultMaxTimers; left > 0; left--) {
      const { eventCount } = simulator
      await steering.advance(node, 1)
      const sent = await messages.collect()
      if (sent.length > 0 || simulator.isOver || simulator.eventCount === eventCount || until === 'timer') return sent
      if (until === 'change' && !sameJson(this.#see(workload), before)) break
    }
    return []
  }

  /** Checks the properties that apply to a whole run. Returns the reason if one cannot be decided, and otherwise null. */
  async #finish({ steering, workload }: SteeredRun): Promise<string | null> {
    await steering.release()
    if (workload.consistency === undefined || steering.simulator.isOver) return null
    const levels = workload.consistency.finish()
    this.#levels = mergeLevels(this.#levels, levels)
    const [level, coverage] = Object.entries(levels).find(([, { undecided }]) => undecided !== undefined) ?? []
    return coverage === undefined ? null : `${level} could not be decided (${coverage.undecided}); take fewer steps`
  }

  /** @param mayFail whether the nodes are broken already, so that an error of `see.real` would only hide the cause */
  #see(workload: UserWorkload, mayFail = false): Json {
    try {
      return callUserFunction(`${this.name}: see.real`, () => workload.observe(this.#options.see?.real as () => unknown))
    } catch (error) {
      if (mayFail) return null
      throw error
    }
  }

  /** A model cannot say that a call throws, so that counts as a failure unless the option `errors` expects such calls. */
  #findViolation({ simulator, history }: UserWorkload): ClusterStepValue['violation'] {
    const thrown = [...history.records.values()].find(({ error }) => error !== undefined && !(error instanceof RequestError))
    if (thrown !== undefined && this.#options.errors === undefined) {
      const message = `the call ${thrown.text} throws ${thrownText(thrown.error)}; if calls may fail, give the option errors`
      simulator.fail({ property: 'noFailure', message, cause: thrown.error })
    }
    if (simulator.violation === null) return undefined
    const { property, message, cause }: ClusterViolation = simulator.violation
    if (simulator.roles !== undefined && isUserError(cause)) throw cause
    const location = locateError(cause)
    return { property, text: `${property} is violated${message && `: ${message}`}${location === null ? '' : ` (at ${location})`}` }
  }
}

/**
 * Runs a saved trace of real nodes again, on the same or a changed driver. It compares the visible state after every step, but continues
 * past a difference for as long as the steps are possible, so that a harmless change does not hide the violation.
 */
import {
  type Finding,
  type Json,
  type Model,
  program,
  type Simulation,
  type State,
  simulation,
  type TraceStep,
  type Transition,
  UserError,
} from '../../checker/index.ts'
import { memoize, sortBy } from '../../core/collections.ts'
import { canonicalKey, sameJson } from '../../core/json.ts'
import { plural } from '../../core/text/quantities.ts'
import type { TraceDocument } from '../document/format.ts'
import { noProperty, pathDocument } from '../document/path-document.ts'
import { diff, type ValueChange } from '../drawing/diff.ts'
import { storedDrawable } from '../drawing/drawable.ts'
import { omitFields } from '../drawing/internal-state.ts'

/** The first point at which the real nodes differ from a trace. */
export interface StateDivergence {
  /** The 1-based number of the trace step after which the states differ; 0 for the initial state. */
  readonly step: number
  /** The values that differ: `before` is the trace's value, and `after` the real one. The list is empty if the step is not possible. */
  readonly differences: readonly ValueChange[]
}

export interface FollowedTrace {
  /** The steps that were actually taken, up to the violation if there is one. Without a violation, its kind is `path`. */
  readonly trace: TraceDocument
  readonly finding: Finding | null
  readonly divergence: StateDivergence | null
  /** The 1-based numbers of the trace's steps that were not possible. */
  readonly refused: readonly number[]
  /** Whether messages were still in flight when the limit on additional steps was reached. */
  readonly isCutShort: boolean
  /** All the steps that could be taken, including those after the violation, as a trace of kind `path`. */
  readonly path: TraceDocument
  /** The last state of `path`, by slot name. */
  readonly state: Readonly<Record<string, Json>>
}

/** The most steps that a run may take beyond those of its trace. It stops a cluster that never becomes quiet. */
const maxExtraSteps = 200

/**
 * Follows a self-contained trace on a cluster model. A violation of the trace's property takes precedence over an earlier one of another
 * property.
 * @param onRefusal what to do at a step that is not possible. `adapt` delivers what the sender sent instead, runs the remaining steps, and
 * then delivers all messages, so that renaming or adding a message does not pass for a fix.
 * @throws UserError `bad-trace` if the trace does not record its states
 */
export function followTrace(
  model: Model,
  trace: TraceDocument,
  properties: readonly string[] = [],
  onRefusal: 'stop' | 'adapt' = 'stop',
): FollowedTrace {
  const recorded = storedDrawable(trace)?.execution
  if (recorded === undefined) throw new UserError('bad-trace', 'the trace does not record its states; save it again with --out')
  const instance = program(model, { constants: trace.constants, properties })
  const sim = simulation(instance)
  // Listing the transitions of every action would run them all on the driver, and Raft's `stabilize` takes hundreds of inputs.
  const simulationOf = memoize((action: string) =>
    simulation({ ...instance, actions: instance.actions.filter(({ name }) => name === action) }),
  )
  const strip = (value: Json): Json => omitFields(value, model.spec.internal?.fields ?? [])
  const compare = (step: number, state: State): StateDivergence | null => {
    const real = sim.record(state)
    const differences = recorded.slots.flatMap(({ name, type }, slot) => {
      // Internal fields determine the order of a bag.
      const order = (value: Json): Json => (type === 'bag' ? sortBy(value as readonly Json[], (element) => canonicalKey(element)) : value)
      const isComparable = Object.hasOwn(real, name) && /^(node|net)\b/.test(name)
      return isComparable ? diff(order(recorded.states[step]?.[slot] as Json), order(strip(real[name] as Json)), name) : []
    })
    // Messages usually differ only as a consequence of a node's state.
    const ofNodes = differences.filter(({ path }) => path.startsWith('node'))
    return differences.length === 0 ? null : { step, differences: ofNodes.length > 0 ? ofNodes : differences }
  }

  const states = sim.initialStates().slice(0, 1)
  const steps: Transition[] = []
  const findings = listViolations(sim, states)
  let divergence = compare(0, states[0] as State)
  const refused: number[] = []
  const hasRoom = (): boolean => steps.length < trace.steps.length + maxExtraSteps
  const advance = (transition: Transition | undefined): boolean => {
    if (transition === undefined) return false
    steps.push(transition)
    states.push(transition.after)
    findings.push(...listViolations(sim, states))
    return true
  }
  const takeStep = (step: TraceStep): boolean => advance(takeClosest(simulationOf(step.action), states.at(-1) as State, step, strip))
  const takeExtra = (accepts: (other: TraceStep) => boolean): boolean =>
    hasRoom() && advance(['disk', 'receive'].flatMap((action) => simulationOf(action).transitions(states.at(-1) as State)).find(accepts))

  for (const [index, step] of trace.steps.entries()) {
    if (takeStep(step)) {
      divergence ??= compare(index + 1, states.at(-1) as State)
      continue
    }
    divergence ??= { step: index + 1, differences: [] }
    refused.push(index + 1)
    if (onRefusal === 'stop') break
    const later = trace.steps.slice(index + 1)
    while (takeExtra((other) => mayStandIn(other, step, later, strip))) {
      if (takeStep(step)) break
    }
  }
  if (onRefusal === 'adapt' && refused.length > 0) {
    while (findings.length === 0 && takeExtra(() => true));
  }
  const found = findings.findLast(({ finding }) => finding.property === trace.property) ?? findings[0]
  const { finding = null, length = steps.length } = found ?? {}
  const { strategy, seed } = trace
  const initial = sim.record(states[0] as State)
  const message = `follows ${plural(steps.length, 'step')} of a saved trace`
  const path = pathDocument(instance, { strategy, seed, ...noProperty, message }, initial, steps)
  const taken = finding === null ? path : pathDocument(instance, { strategy, seed, ...finding }, initial, steps.slice(0, length))
  return { trace: taken, finding, divergence, refused, isCutShort: !hasRoom(), path, state: sim.record(states.at(-1) as State) }
}

/** Returns the violations in the last of `states` and in the step that led to it, each with the number of steps so far. */
function listViolations(sim: Simulation, states: readonly State[]): { readonly finding: Finding; readonly length: number }[] {
  const before = states.at(-2)
  const after = states.at(-1) as State
  const findings = [...sim.checkState(after), ...(before === undefined ? [] : sim.checkStep(before, after))]
  return findings.filter(({ kind }) => kind !== 'sometimes').map((finding) => ({ finding, length: states.length - 1 }))
}

/** Takes a step exactly if possible. Otherwise a message may stand in for one with the same visible fields, or else the same route and kind. */
function takeClosest(sim: Simulation, state: State, step: TraceStep, strip: (value: Json) => Json): Transition | undefined {
  const exact = sim.take(state, step)
  if (!('refused' in exact)) return exact
  const outline = (one: TraceStep): Json => routeOf(one) ?? one.args
  const candidates = sim.transitions(state).filter((other) => other.action === step.action && sameJson(outline(other), outline(step)))
  return candidates.find(({ args }) => sameJson(strip(args.at(-1) ?? null), strip(step.args.at(-1) ?? null))) ?? candidates[0]
}

/** Returns the sender, recipient and kind of a step's message, or `null` if it has none. */
function routeOf({ args }: TraceStep): { readonly from: Json; readonly to: Json; readonly kind: Json } | null {
  const envelope = args[1] as { readonly from?: number; readonly message?: { readonly kind?: string } } | null | undefined
  if (envelope?.message === undefined) return null
  return { from: envelope.from ?? null, to: [args[0] as Json].flat()[0] as Json, kind: envelope.message.kind ?? null }
}

/** Whether a step may replace or enable an impossible delivery: it is its sender's disk write, or a delivery on its route that no later step needs. */
function mayStandIn(other: TraceStep, delivery: TraceStep, later: readonly TraceStep[], strip: (value: Json) => Json): boolean {
  const wanted = routeOf(delivery)
  const offered = routeOf(other)
  if (delivery.action !== 'receive' || wanted === null) return false
  if (other.action === 'disk') return other.args[0] === wanted.from
  const isOnRoute = other.action === 'receive' && offered?.from === wanted.from && offered.to === wanted.to
  return isOnRoute && !later.some(({ args }) => sameJson(strip(args), strip(other.args)))
}

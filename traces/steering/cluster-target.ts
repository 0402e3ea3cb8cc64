/** Turns the options of `checkCluster` into a `Target`, on which the traces and walks of a user's model steer the simulator. */
import type { Json, Model, Program, State } from '../../checker/index.ts'
import type { ClusterObservation } from '../../cluster/model-options.ts'
import type { NodeHost } from '../../cluster/node-host.ts'
import { type AnyClusterOptions, warnOfUnusedOptions } from '../../cluster/options.ts'
import { listRoles } from '../../cluster/programs/options.ts'
import { badOption } from '../../core/errors.ts'
import { sameJson } from '../../core/json.ts'
import { plural } from '../../core/text/quantities.ts'
import { type AdaptedReplay, type AdaptedTransition, isWalk } from '../document/adapt-trace.ts'
import type { Replay } from '../document/replay.ts'
import { callUserFunction } from '../fuzz/call-adapter.ts'
import { type CallStep, describeStep } from '../fuzz/call-step.ts'
import { predictCorrectValues } from '../fuzz/correct-values.ts'
import { listModelSteps, type ModelStep } from '../replay/correct-model.ts'
import type { Scenario } from '../replay/scenario.ts'
import { rejectServerOptions, type Target } from '../replay/target.ts'
import { ClusterAdapter } from './cluster-adapter.ts'
import { type ClusterRequest, countModelNodes, listInFlight, listSent, mapStep, type SizedCluster } from './model-steps.ts'
import { type ClusterStepValue, describeDifference, formatStepValue, isSameMessage } from './observation.ts'

/** The user's description of some nodes. */
export interface ClusterDescription {
  /** The name in reports. */
  readonly name: string
  /** The options of `checkCluster`, which have been validated. */
  readonly options: AnyClusterOptions
  /** Returns a new host, which the caller must close. */
  readonly createHost: () => Promise<NodeHost>
}

/** The options that direct the search of `checkCluster`, or its report. A model chooses the steps itself. */
const searchOptions = [
  'faults',
  'clockSkewMs',
  'runs',
  'durationMs',
  'replay',
  'breakAt',
  'html',
  'timeMs',
  'signal',
  'onProgress',
  'failOnWarning',
] as const

/** @throws UserError `bad-option` if the options have no `see` */
export function createClusterTarget(model: Model, description: ClusterDescription): Target {
  const { name, options, createHost } = description
  const { see } = options
  if (see === undefined)
    throw badOption(`${name}: nothing says what to compare with ${model.name}; add see: { real: (nodes) => …, model: (s) => … }`)
  const unused = searchOptions.filter((option) => options[option] !== undefined)
  return {
    name,
    about: `nodes that implement ${model.name}`,
    models: [model.name],
    levels: [],
    isInProcess: true,
    isImplementation: true,
    missing: () => null,
    plan: (replayed) => planTrace(model, sizeCluster(description, replayed.program), see, replayed),
    open: async (targetOptions, _, { program }) => {
      const cluster = sizeCluster(description, program)
      rejectServerOptions(name, targetOptions)
      const host = await createHost()
      return {
        adapter: new ClusterAdapter(cluster, host, countModelNodes(program)),
        where: 'this process',
        close: async () => host.close?.(),
        warnings: [
          ...(targetOptions.level === undefined ? [] : [`--level has no effect: ${name} has no levels.`]),
          ...warnOfUnusedOptions(unused),
        ],
      }
    },
  }
}

/** @throws UserError `bad-option` if the nodes do not fit the model's networks */
function sizeCluster({ name, options }: ClusterDescription, program: Program): SizedCluster {
  const needed = countModelNodes(program)
  const { programs, network } = options
  const nodes = programs === undefined ? (options.nodes ?? (needed || 3)) : listRoles(programs).length
  // Further programs, such as clients, are outside the model.
  if (nodes < needed || (nodes > needed && needed > 0 && programs === undefined)) {
    const remedy = programs === undefined ? `set nodes: ${needed}, or remove nodes` : 'give the programs in the order of its nodes'
    throw badOption(`${name} has ${plural(nodes, 'node')}, but the network of ${program.model.name} has ${needed}; ${remedy}`)
  }
  const unordered = program.networks.find(({ isOrdered }) => !isOrdered)
  if (network === 'fifo' && unordered !== undefined)
    throw badOption(`${name} has network: 'fifo', but the model's ${unordered.name} reorders messages; give that order: 'fifo'`)
  return { name, options: { ...options, nodes } }
}

function planTrace(model: Model, cluster: SizedCluster, see: ClusterObservation<never>, replayed: Replay): Scenario {
  const { trace, program, simulation, states } = replayed
  const transitions: readonly AdaptedTransition[] = replayed.transitions
  const observe = (state: State, sim = simulation): Json => callUserFunction(`${cluster.name}: see.model`, () => see.model(sim.view(state)))
  const isDuplication = (index: number): boolean =>
    program.actions.some(({ name, networkFault }) => name === transitions[index]?.action && networkFault === 'duplicate')
  const predict = (step: ModelStep, index: number): ClusterStepValue => ({
    seen: observe(step.after, step.simulation),
    sent: isDuplication(index) ? [] : listSent(step),
  })
  const initial: ClusterStepValue = { seen: observe(states[0] ?? []), sent: listInFlight(simulation, states[0] ?? []) }
  const expected = listModelSteps(replayed).map(predict)
  const { refusals, judge } = predictCorrectValues(model, replayed, {
    predict,
    matchesTrace: (value, index) => describeDifference(value as ClusterStepValue, expected[index] as ClusterStepValue) === null,
    see: see.model,
  })
  /** Returns whether the counterexample shows an effect of a step that the model now disables. */
  const hadEffect = ([before, after]: readonly [State, State]): boolean => {
    const earlier = listInFlight(simulation, before)
    const added = listInFlight(simulation, after).filter((message) => {
      const index = earlier.findIndex((other) => isSameMessage(other, message))
      return index < 0 || earlier.splice(index, 1).length === 0
    })
    return added.length > 0 || !sameJson(observe(before), observe(after))
  }
  const steps = transitions.map((transition, i): CallStep => {
    const value = expected[i] as ClusterStepValue
    const { seen: before } = expected[i - 1] ?? initial
    const request = mapStep(cluster, program, transition, { isChanged: !sameJson(value.seen, before), sent: value.sent })
    const planned = planRequest(request, describeStep(transition), i + 1, {
      expected: value,
      before,
      correct: refusals[i] as ClusterStepValue[],
    })
    const { disabled } = transition
    if (disabled === undefined || !planned.hasCall) return planned
    // The code has sent what the model sends, so a message that is no longer in flight has been declined by its sender.
    const isGone = 'message' in request && !listInFlight(simulation, states[i] ?? []).some((one) => isSameMessage(one, request))
    const isOfNode = request.do !== 'drop' && request.do !== 'duplicate'
    return { ...planned, isDeclined: () => isGone || (isOfNode && disabled.former !== null && hadEffect(disabled.former)) }
  })
  const { eventually = {}, linearizable, consistency = linearizable } = cluster.options
  // After the violation of a safety property, a later one would only hide it.
  const needsFinish = (Object.keys(eventually).length > 0 || consistency !== undefined) && (isWalk(replayed) || !isSafety(trace.kind))
  return {
    name: `${trace.property} of ${trace.model}`,
    steps: [planRequest({ do: 'start' }, 'start', 0, { expected: initial }), ...steps, ...(needsFinish ? [planFinish(steps.length)] : [])],
    history: () => [],
    judge,
    ...(hidesFix(replayed, observe) && {
      blindSpot: 'every step matched the model, but so would code with the old bug; expose more state in "see"',
    }),
  }
}

/**
 * Returns whether the counterexample from before a fix would match the walk that has replaced it. A field that the fix has added to a
 * message does not tell them apart, because the code may send it and still ignore it.
 */
function hidesFix({ saved, trace, simulation, states }: AdaptedReplay, observe: (state: State) => Json): boolean {
  if (saved === undefined || trace.kind !== 'path' || !isSafety(saved.kind)) return false
  let values = saved.initial
  return saved.steps.every(({ did }, i) => {
    const current = states[i + 1]
    // Only a trace that has been written to a file records its states.
    if (did === undefined || current === undefined) return false
    values = { ...values, ...did.writes }
    const former = simulation.program.shape.slots.map(
      ({ name }, slot) => (Object.hasOwn(values, name) ? values[name] : current[slot]) as Json,
    )
    const describe = (state: State): ClusterStepValue => ({ seen: observe(state), sent: listInFlight(simulation, state) })
    try {
      return describeDifference(describe(current), describe(former)) === null
    } catch {
      // The fix has changed the form of the state, which the old code would not match.
      return false
    }
  })
}

function isSafety(kind: Replay['trace']['kind']): boolean {
  return kind === 'always' || kind === 'step'
}

/** The model's predictions for a request. */
interface Prediction {
  /** Absent if only the nodes' own properties are checked. */
  readonly expected?: ClusterStepValue
  /** The result of `see.model` before the step. */
  readonly before?: Json
  /** The values that show that the nodes do not have the trace's bug. */
  readonly correct?: readonly ClusterStepValue[]
}

function planRequest(request: ClusterRequest, text: string, of: number, { expected, before, correct = [] }: Prediction): CallStep {
  return {
    step: { kind: 'operation', actor: 'environment', operation: request.do, argument: request },
    text,
    of,
    hasCall: request.do !== 'nothing',
    allowed: [{ kind: 'ok', ...(expected && { value: expected }) }],
    show: (value) => formatStepValue(value as ClusterStepValue, before === undefined || !expected ? [] : [before, expected.seen]),
    compare: (value) => {
      const observed = value as ClusterStepValue
      const difference = describeDifference(observed, expected ?? observed)
      if (difference === null) return null
      const isCorrect = correct.some((other) => describeDifference(observed, other) === null)
      return { verdict: isCorrect ? 'prevented' : 'diverged', reason: `${text}: ${difference}` }
    },
    findRequest: (value) => (value as ClusterStepValue).request,
    findViolation: (value) => (value as ClusterStepValue).violation,
  }
}

/** Plans the end of a run, for which the model predicts nothing. */
function planFinish(lastStep: number): CallStep {
  return planRequest({ do: 'finish' }, 'the nodes run freely', lastStep, {})
}

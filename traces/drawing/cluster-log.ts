/** Converts the log of a simulated cluster to a trace that the text diagram and the HTML report can draw. */
import { formatMs, type LoggedMessage } from '../../cluster/engine/log.ts'
import type { ClusterSimulator } from '../../cluster/engine/simulator.ts'
import type { ClusterViolation } from '../../cluster/engine/violation.ts'
import { sortBy } from '../../core/collections.ts'
import { type Json, sameJson } from '../../core/json.ts'
import { plural } from '../../core/text/quantities.ts'
import type { StepRecord, TraceDocument } from '../document/format.ts'
import { listMessageSteps, type MessageStep } from './cluster-messages.ts'
import { type Drawable, storedDrawable } from './drawable.ts'

type DocumentStep = TraceDocument['steps'][number]

/** The most steps that the text diagram and the HTML report draw. */
export const maxDrawnSteps = { text: 50, html: 1000 } as const

export interface DrawnLog extends Drawable {
  /** For each drawn step, the `serial` of the first logged step that it stands for. */
  readonly serials: readonly number[]
}

/**
 * Converts the log of a cluster run to a trace that can be drawn.
 * @param maxSteps the most steps to draw. Those farthest from any call, fault or violation are omitted.
 * @param ending the finding to show instead of the run's violation
 */
export function drawClusterLog(simulator: ClusterSimulator, maxSteps: number, ending?: ClusterViolation): DrawnLog {
  const { plan, log, violation, nowMs } = simulator
  const { property = '', message = '' } = ending ?? violation ?? {}
  const endsInViolation = log?.at(-1)?.atMs === nowMs
  const all = listMessageSteps(log ?? [], endsInViolation, plan.nodes)
  const hasPropertyLane = all.some(({ sent }) => sent.some(({ from, to }) => Math.max(from, to) === plan.nodes))
  const lanes = [...new Array(plan.nodes + Number(hasPropertyLane)).keys()]
  const names = simulator.roles || hasPropertyLane ? lanes.map((lane) => simulator.nameOf(lane < plan.nodes ? lane : -1)) : []
  const roles = names.map((name) => ({ name, count: 1, isNumbered: false }))
  const shown = selectSteps(all, maxSteps, endsInViolation, simulator.schedule !== undefined)
  const undrawn = new Set(all.flatMap((step) => (shown.has(step) ? [] : [step.sent, step.taken].flat())))
  const steps: DocumentStep[] = []
  const serials: number[] = []
  let omitted: MessageStep[] = []
  for (const step of [...all, null]) {
    if (step !== null && !shown.has(step)) {
      omitted.push(step)
      continue
    }
    if (omitted.length > 0) steps.push(createStep(`… ${plural(omitted.length, 'step')} omitted`, null, omitted, []))
    if (step !== null)
      steps.push(
        createStep(`at ${formatMs(step.atMs)}${step.text && `, ${step.text}`}`, step.node, [step], listOperations(step, undrawn, names)),
      )
    serials.push(...[omitted[0], step].flatMap((first) => first?.serial ?? []))
    omitted = []
  }
  const accumulators = [...lanes.map((node) => `net.inbox[${node}]`), 'console', 'disk', 'result', 'sent', 'received']
  const cells = all.some(({ state }) => state !== undefined) ? lanes : []
  const firstStateOf = (lane: number): Json => all.find(({ node, state }) => node === lane && state !== undefined)?.state ?? null
  const drawn = storedDrawable({
    schema: 2,
    model: 'cluster',
    constants: {},
    bugs: [],
    strategy: 'simulate',
    seed: null,
    property,
    kind: 'always',
    message,
    initial: Object.fromEntries([...cells.map((node) => [`node[${node}]`, firstStateOf(node)]), ...accumulators.map((name) => [name, []])]),
    drawing: { sentence: '', isFair: false, roles, lanes, types: Object.fromEntries(accumulators.map((name) => [name, 'bag'])) },
    steps,
  }) as Drawable
  return { ...drawn, serials, hidesState: true, spellsOutLanes: roles.length > 0 }
}

/**
 * Selects the steps to draw if there are more than `maxSteps`. It prefers the steps that follow a call or fault, and those that lead up to
 * a result or, if `endsInViolation`, to the end. In a steered run, every delivery and change of state has been chosen, and so comes first.
 */
function selectSteps(steps: readonly MessageStep[], maxSteps: number, endsInViolation: boolean, isSteered: boolean): Set<MessageStep> {
  const landmarks = [...steps.keys()].filter((i) => steps[i]?.isLandmark)
  const distanceOf = (i: number): number =>
    Math.min((steps.length - 1 - i) * (endsInViolation ? 0.3 : 8), ...landmarks.map((at) => (i >= at ? i - at : 2 * (at - i))))
  const isChosen = (i: number): boolean => {
    const { node, state, taken, sent, isLandmark } = steps[i] as MessageStep
    const earlier = steps.findLast((other, at) => at < i && other.node === node && other.state !== undefined)
    return isLandmark || taken.length + sent.length > 0 || (state !== undefined && !sameJson(state, earlier?.state))
  }
  const nearest = sortBy([...steps.keys()], (i) => distanceOf(i) + (isSteered && !isChosen(i) ? 8 * steps.length : 0)).slice(0, maxSteps)
  return new Set(nearest.map((i) => steps[i] as MessageStep))
}

function createStep(
  action: string,
  lane: number | null,
  covered: readonly MessageStep[],
  operations: StepRecord['operations'],
): DocumentStep {
  const writes = Object.fromEntries(covered.flatMap(({ node, state }) => (state === undefined ? [] : [[`node[${node}]`, state]])))
  return { action, args: [], process: lane, did: { lane, writes, operations, calls: [] } }
}

/**
 * Lists the messages and outputs of a step as operations of a drawn trace.
 * @param undrawn the messages whose sending or arrival is omitted, and which the other step therefore lists in full
 */
function listOperations(
  { node, taken, sent, outputs }: MessageStep,
  undrawn: ReadonlySet<LoggedMessage>,
  names: readonly string[],
): StepRecord['operations'] {
  const transfer = (kind: 'send' | 'take', { from, to, content }: LoggedMessage): StepRecord['operations'][number] => ({
    kind,
    slot: `net.inbox[${to}]`,
    operation: kind,
    argument: { from, message: content },
  })
  return [
    ...taken.map((message) => transfer('take', message)),
    ...taken
      .filter((message) => node !== null && undrawn.has(message))
      .map(({ content }) => ({ kind: 'send', slot: 'received', operation: 'add', argument: content }) as const),
    ...outputs.map(([slot, argument]) => ({ kind: 'send', slot, operation: 'add', argument }) as const),
    ...sent.map((message) =>
      undrawn.has(message)
        ? ({ kind: 'operate', slot: 'sent', operation: `to ${names[message.to] ?? message.to}:`, argument: message.content } as const)
        : transfer('send', message),
    ),
  ]
}

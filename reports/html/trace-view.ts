/** Builds the report view for a trace: its messages, state changes and property values. */

import { type Json, type Property, program, type Simulation, type State, simulation } from '../../checker/index.ts'
import { checkLasso, isLiveness } from '../../checker/internal.ts'
import { sameJson } from '../../core/json.ts'
import { redact } from '../../core/redact.ts'
import { visible } from '../../core/text/text.ts'
import type { Execution } from '../../traces/document/execution-types.ts'
import { writeTrace } from '../../traces/document/format.ts'
import { traceItf } from '../../traces/document/itf.ts'
import { traceMermaid } from '../../traces/document/mermaid.ts'
import { describeFinding, type Replay } from '../../traces/document/replay.ts'
import { type Drawable, drawable, includeFailedStep, selfContained } from '../../traces/drawing/drawable.ts'
import { writesOf } from '../../traces/drawing/execution.ts'
import { literal } from '../../traces/drawing/literal.ts'
import type { ChangeText } from '../../traces/drawing/phrases.ts'
import {
  buildTimeline,
  type DrawnMessage,
  isEnvironmentStep,
  type TimelineStep,
  type TraceTimeline,
} from '../../traces/drawing/timeline.ts'
import { markOf, operationTexts, shortChanges, stepWords, textOf } from '../../traces/drawing/words.ts'
import type { DrawnStep, Lane, Partition, PropertyStrip, TraceMessage, TraceView } from './document.ts'

export function traceView(replayed: Replay | Drawable, drawn: Drawable = drawable(replayed)): TraceView {
  const { trace, stepNumbers, messageSources, downLanes, hidesState } = drawn
  const path = pathView(includeFailedStep(drawn))
  const accumulators = drawn.execution.slots.flatMap(({ name, type }) => (type === null ? [] : [name]))
  return {
    ...path,
    ...(hidesState && { initial: Object.fromEntries(Object.entries(path.initial).filter(([name]) => !accumulators.includes(name))) }),
    steps: path.steps.map((step, i) => ({
      ...step,
      ...(stepNumbers?.[i] !== undefined && { number: stepNumbers[i] }),
      ...(messageSources?.[i]?.length && { messageSources: messageSources[i] }),
      ...(downLanes?.[i]?.length && { downLanes: downLanes[i] }),
      // The step of a real node is an event, and has no arguments.
      ...(hidesState && { text: step.action }),
    })),
    properties: 'program' in replayed ? stripsOf(replayed) : recordedStrips(drawn),
    loop: trace.loop ?? null,
    exports: { mmd: traceMermaid(replayed), ...(!hidesState && exportStates(drawn)) },
  }
}

/** Returns the formats that list whole states. */
function exportStates(drawn: Drawable): TraceView['exports'] {
  const json = writeTrace(selfContained(drawn))
  // A page contains no secrets, and a redacted trace would not replay, so a trace with a secret is not offered.
  return { ...(redact(json) === json && { json }), 'itf.json': traceItf(drawn) }
}

/** Builds the view of an executed trace, without properties or exports. */
export function pathView(execution: Execution): Omit<TraceView, 'properties' | 'loop' | 'exports'> {
  const { displays, narrationErrors } = execution
  const timeline = buildTimeline(execution)
  const lanes = new Map(timeline.nodes.map((node, i) => [node, i]))
  const environment = timeline.steps.some(isEnvironmentStep) ? lanes.size : null
  return {
    kind: 'trace',
    ...(displays && { displays }),
    ...(narrationErrors && { narrationErrors }),
    lanes: [
      ...timeline.nodes.map((node): Lane => laneOf(timeline, node)),
      ...(environment === null ? [] : [{ name: 'env', short: 'env', kind: 'environment', slots: [] } as const]),
    ],
    steps: timeline.steps.map((step, i) => ({
      ...stepOf(execution, timeline, i),
      lane: isEnvironmentStep(step) ? environment : (lanes.get(step.lane ?? -1) ?? null),
    })),
    messages: messagesOf(timeline, lanes),
    partitions: partitionsOf(timeline, lanes),
    initial: Object.fromEntries(execution.slots.map(({ name }, slot) => [name, execution.states[0]?.[slot] as Json])),
  }
}

function laneOf({ parties, slotsOf }: TraceTimeline, lane: number): Lane {
  const [name, { role, number }] = [parties.nameOf(lane), parties.shortNameOf(lane)]
  return { name, short: role + number, kind: role === '' ? 'node' : 'party', slots: slotsOf(lane) }
}

function stepOf(execution: Execution, { steps, parties, slotsOf }: TraceTimeline, i: number): Omit<DrawnStep, 'lane'> {
  const step = steps[i] as TimelineStep
  const { action, lane, changes, operations, sentence, source } = step
  return {
    action,
    text: textOfStep(step),
    words: stepWords(step, parties),
    ...(sentence !== undefined && { isNarrated: true }),
    ...(source !== undefined && { source: visible(source) }),
    mark: markOf(step),
    writes: writesOf(execution, i),
    changes: [
      ...changes.map(({ path, before: was, after: is }): ChangeText => ({ path, before: textOf(was), after: textOf(is) })),
      ...operationTexts(operations),
    ],
    brief: shortChanges(step, lane === null ? [] : slotsOf(lane)),
  }
}

function textOfStep({ action, args, arrived, lost, copied }: TimelineStep): string {
  const messages = [...arrived, ...lost, ...copied.map(({ original }) => original)]
  const texts = args.map((arg) => {
    const message = messages.find(({ element }) => typeof arg === 'object' && sameJson(element, arg))
    return message?.name ?? literal(arg)
  })
  return `${action}(${texts.join(', ')})`
}

function messagesOf({ steps, inFlight }: TraceTimeline, lanes: ReadonlyMap<number, number>): TraceMessage[] {
  const sent = new Map<string, { message: DrawnMessage; at: number; copyOf: string | null }>()
  const calls = new Set(steps.flatMap(({ called }) => called.map(({ name }) => name)))
  const ended = new Map<string, { at: number; isLost: boolean }>()
  const recordSent = (message: DrawnMessage, at: number, copyOf: string | null = null): void => {
    if (!sent.has(message.name)) sent.set(message.name, { message, at, copyOf })
  }
  for (const [i, { arrived, lost, sent: out, called, copied }] of steps.entries()) {
    for (const call of called) {
      recordSent(call, i + 1)
      ended.set(call.name, { at: i + 1, isLost: false })
    }
    // A message that was never sent must be in the initial state.
    for (const message of [...arrived, ...lost]) recordSent(message, 0)
    for (const message of arrived) ended.set(message.name, { at: i + 1, isLost: false })
    for (const message of lost) ended.set(message.name, { at: i + 1, isLost: true })
    for (const message of out) recordSent(message, i + 1)
    for (const { original, copy } of copied) recordSent(copy, i + 1, original.name)
  }
  for (const message of inFlight) recordSent(message, 0)
  return [...sent.values()].map(({ message: { name, from, to, content, label }, at, copyOf }) => ({
    name,
    from: from === null ? null : (lanes.get(from) ?? null),
    to: lanes.get(to) ?? 0,
    text: calls.has(name) && content === null ? '' : literal(content),
    content,
    ...(label !== undefined && { label: visible(label) }),
    sent: at,
    ended: ended.get(name)?.at ?? null,
    isLost: ended.get(name)?.isLost ?? false,
    copyOf,
    isCall: calls.has(name),
  }))
}

function partitionsOf({ steps }: TraceTimeline, lanes: ReadonlyMap<number, number>): Partition[] {
  const partitions: { lanes: readonly number[]; from: number; to: number | null }[] = []
  for (const [i, { cut }] of steps.entries()) {
    if (cut === undefined) continue
    const last = partitions.at(-1)
    if (last !== undefined && last.to === null) last.to = i + 1
    if (cut !== null) partitions.push({ lanes: cut.flatMap((node) => lanes.get(node) ?? []), from: i + 1, to: null })
  }
  return partitions
}

/** Evaluates every property along the trace. The trace's own property comes first. */
function stripsOf({ trace, states, program: { model, registry }, finding }: Replay): PropertyStrip[] {
  // Evaluating the properties could throw the trace's error again.
  if (trace.endsInError) return []
  const { constants, bugs, fairness = true, boundary = true } = trace
  const sim = simulation(program(model, { constants, bugs, fairness, boundary }))
  // A program learns the classes and constants in its states from the steps that store them.
  if (sim.program.registry.size < registry.size) for (const [i, step] of trace.steps.entries()) sim.take(states[i] as State, step)
  const strips = [...sim.program.properties].map(([name, property]) => {
    const strip = stripOf(sim, states, name, property)
    if (trace.loop === undefined || !isLiveness(property)) return strip
    const result = checkLasso(sim, name, { states, steps: trace.steps, loop: trace.loop })
    return 'refused' in result ? strip : { ...strip, message: visible(describeFinding(result)) }
  })
  const own = strips.filter(({ name }) => name === trace.property)
  const said = own.map((strip) =>
    strip.first === null && finding !== null ? { ...strip, message: visible(describeFinding(finding)) } : strip,
  )
  return [...said, ...strips.filter(({ name }) => name !== trace.property)]
}

/** Builds the strip for a trace without its model, which only has a result for the last state. */
function recordedStrips({ trace: { property, kind }, execution: { steps }, sentence, finding }: Drawable): PropertyStrip[] {
  if (finding === null || kind === 'path') return []
  const holds = [...steps.map(() => null), kind === 'sometimes']
  return [{ name: property, kind, sentence, holds, first: steps.length, message: visible(describeFinding(finding)) }]
}

/** Evaluates one property in each state. */
export function stripOf(sim: Simulation, states: readonly State[], name: string, property: Property): PropertyStrip {
  const found = states.map((state, i) => {
    const findings = property.kind === 'step' ? (i === 0 ? [] : sim.checkStep(states[i - 1] as State, state)) : sim.checkState(state)
    return findings.find((finding) => finding.property === name) ?? null
  })
  const first = found.findIndex((finding) => finding !== null)
  const firstFound = found[first]
  const holdsAt = (i: number): boolean | null => {
    if (isLiveness(property) || (property.kind === 'step' && i === 0)) return null
    return property.kind === 'sometimes' ? found[i] !== null : found[i] === null
  }
  return {
    name,
    kind: property.kind,
    sentence: property.sentence,
    holds: states.map((_, i) => holdsAt(i)),
    first: first < 0 ? null : first,
    message: firstFound === undefined || firstFound === null ? '' : visible(describeFinding(firstFound)),
  }
}

/**
 * Rewrites a trace of an editable model in the actions and constants of its bundled original, so that it can guide runs of real nodes.
 * The result is only a schedule: the bundled model need not allow it, because it may lack the user's mistake.
 */
import { type Json, type TraceStep, UserError } from '../../../checker/index.ts'
import type { TraceDocument } from '../../document/format.ts'
import { envelopeOf, findEditableProtocol, processOf, requireProperty, requireVocabulary } from './vocabulary.ts'

type Translation = Pick<TraceDocument, 'constants' | 'initial' | 'steps'>

const translators: Readonly<Record<string, (trace: TraceDocument) => Translation>> = {
  raft: translateRaft,
  dynamo: translateDynamo,
  chubby: translateChubby,
  // The actions that matter to real nodes have the same names in both models.
  replication: ({ constants, initial, steps }) => ({ constants, initial, steps }),
}

/**
 * Returns the translation of a trace of the editable `raft`, `dynamo`, `replication` or `chubby`, and any other trace as it is.
 * @throws UserError `bad-trace` if a step has no counterpart, `bad-option` if real nodes cannot show the property
 */
export function translateEditableTrace(trace: TraceDocument): TraceDocument {
  const protocol = findEditableProtocol(trace.model)
  const translate = translators[protocol ?? '']
  if (protocol === null || translate === undefined) return trace
  requireVocabulary(trace, protocol)
  const { file: _, drawing: __, ...rest } = trace
  return { ...rest, model: protocol, ...translate(trace) }
}

function createStep(action: string, ...args: Json[]): TraceStep {
  return { action, args, process: null }
}

/** The editable model sends no rejections, so each result is a positive one. */
const raftMessages: Readonly<Record<string, object>> = {
  vote: { kind: 'requestVoteResult', voteGranted: true },
  append: { kind: 'appendEntries' },
  appended: { kind: 'appendEntriesResult', success: true },
}

/** Keeps the numbers of the steps. `send` becomes `replicate`, even for a candidate, because real nodes decide when to send. */
function translateRaft(trace: TraceDocument): Translation {
  const { constants, initial, steps } = trace
  requireProperty(trace, ['electionSafety', 'logMatching', 'leaderCompleteness', 'stateMachineSafety'])
  const servers = Object.entries(initial).filter(([slot]) => slot.startsWith('servers['))
  return {
    constants: { servers: constants['servers'] as number },
    initial: Object.fromEntries(servers.map(([, server], i) => [`server[${i}]`, translateRaftServer(server)])),
    steps: steps.map((step) => {
      const { action, args } = step
      if (action === 'send') return createStep('replicate', args)
      if (!['receive', 'drop', 'duplicate'].includes(action)) return createStep(action, processOf(step))
      const { from, message } = envelopeOf<{ readonly kind: string }>(step)
      return createStep(action, processOf(step), { from, message: { ...message, ...raftMessages[message.kind] } })
    }),
  }
}

/** Returns a server of the editable `raft` with the field names of the bundled model. */
export function translateRaftServer(server: Json): Json {
  const { term, ...rest } = server as { readonly term: number }
  return { ...rest, currentTerm: term }
}

const dynamoChecks: Readonly<Record<string, string>> = { freshReads: 'freshness', durability: 'durability', convergence: 'convergence' }

/** Clients coordinate their own requests in the editable model, so the first replica that takes part in a request stands in for them. */
function translateDynamo(trace: TraceDocument): Translation {
  const { property, steps } = trace
  requireProperty(trace, Object.keys(dynamoChecks))
  const { N, R, W, writers, reads } = trace.constants as Readonly<Record<'N' | 'R' | 'W' | 'writers' | 'reads', number>>
  const ask = (client: number, write: number, coordinator: number): TraceStep =>
    createStep('ask', client, { operation: { f: write === 0 ? 'read' : 'write', key: 0, write, isDelete: false }, coordinator })
  const getting = new Set<number>()
  const putting = new Set<number>()
  const translateStep = (step: TraceStep, i: number): readonly TraceStep[] => {
    const process = processOf(step)
    if (step.action === 'get') {
      getting.add(process)
      return []
    }
    if (step.action === 'readReplica') {
      const replica = step.args[1] as number
      return [...(getting.delete(process) ? [ask(process, 0, replica)] : []), createStep('answer', process, replica)]
    }
    if (step.action !== 'store' || process >= N)
      throw new UserError('bad-trace', `step ${i + 1} uses the stand-in of a sloppy quorum, which is not a node; check with quorum=strict`)
    const writer = envelopeOf(step).from - N - 1
    if (putting.has(writer)) return []
    putting.add(writer)
    return [ask(writer, writer + 1, process)]
  }
  const replication = { nodes: N, tokens: 1, N, R, W, quorum: 'strict', versions: 'vector', readRepair: 'none', antiEntropy: false }
  return {
    constants: { ...replication, writers, writes: 1, context: true, readers: 1, reads, check: dynamoChecks[property] as string },
    initial: {},
    steps: steps.flatMap(translateStep),
  }
}

/** The editable model begins with a request for the lock from each client. A real client sends it when the master is to receive it. */
function translateChubby(trace: TraceDocument): Translation {
  requireProperty(trace, ['ordered', 'exclusive'])
  const { lease, lockDelay, latency } = trace.constants as Readonly<Record<'lease' | 'lockDelay' | 'latency', number>>
  // A real client renews its lease before the last tick, so a lease of one tick is too short for it.
  const scale = lease === 1 ? 2 : 1
  const translateStep = (step: TraceStep): readonly TraceStep[] => {
    const { action, args } = step
    if (action === 'tick') return new Array<TraceStep>(scale).fill(createStep(action))
    if (action === 'keepAlive') return []
    if (action === 'resourceReceives') return [createStep('arrive', envelopeOf(step).from)]
    if (!action.endsWith('Receives')) return [createStep(action === 'write' ? 'act' : action, ...args)]
    const { from, message } = envelopeOf<{ readonly kind: string }>(step)
    return [...(message.kind === 'acquire' ? [createStep('ask', from)] : []), createStep('receive', ...args)]
  }
  const durations = { lease: lease * scale, lockDelay: lockDelay * scale, latency: latency * scale }
  return {
    constants: { ...trace.constants, ...durations, isHeld: false, instantDelivery: false },
    initial: {},
    steps: trace.steps.flatMap(translateStep),
  }
}

/**
 * Converts a counterexample of a Raft model to a guide. Timeouts, votes, requests and restarts keep their order. Where the trace
 * replicates between two servers, these may exchange any replication messages, which absorbs a library's no-op entries and probes. Terms
 * are ignored, because libraries number them differently.
 */
import { UserError } from '../../../checker/index.ts'
import { sameJson } from '../../../core/json.ts'
import type { TraceDocument } from '../../document/format.ts'
import { planRaftScript, type RaftPhase } from '../../steering/raft-phases.ts'
import type { ClusterEvent, Guide, GuideStage } from '../guide.ts'
import type { NodeGreeting } from '../protocol.ts'
import { requestBudgets } from './constants.ts'

type MessagePhase = Extract<RaftPhase, { readonly peer: number }>

export function createRaftGuide(trace: TraceDocument, greeting: NodeGreeting): Guide {
  const { phases, servers, members, isElected } = planRaftScript(trace)
  requireRequests(phases, greeting)
  const isFifo = greeting.network === 'fifo'
  const lastCampaign = phases.findLastIndex(({ kind }) => kind === 'campaign')
  const stages = phases.flatMap((phase, i): GuideStage[] => {
    const { step, node } = phase
    const allow = (accepts: (event: Required<ClusterEvent>) => boolean): GuideStage => ({
      step,
      match: (event) => (event.message !== undefined && accepts(event as Required<ClusterEvent>) ? 'allowed' : null),
    })
    // The no-op of a new leader changes who may vote for whom, so any voter will do in the last election.
    const isAnyVoter = i > lastCampaign && node === phases[lastCampaign]?.node
    if ('peer' in phase) return [allow((event) => acceptsMessage(phase, event, isAnyVoter, isFifo))]
    const hasValue = ({ value = null }: ClusterEvent): boolean => !('value' in phase) || sameJson(phase.value, value)
    const isPerformed = (event: ClusterEvent): boolean => event.action === actionOf(phase) && event.node === node && hasValue(event)
    const stage: GuideStage = { step, isRequired: true, match: (event) => (isPerformed(event) ? 'completes' : null) }
    return phase.kind === 'campaign' ? [stage, allow((event) => isPreVoteOf(node, event))] : [stage]
  })
  const count = (action: string): number => phases.filter((phase) => actionOf(phase) === action).length
  const constants = {
    servers,
    spares: servers - members,
    isElected,
    leaderOnly: true,
    elections: count('election'),
    heartbeats: 0,
    ...Object.fromEntries(Object.entries(requestBudgets).map(([f, budget]) => [budget, count(f)])),
    compactions: count('compact'),
    restarts: count('restart'),
    drops: 0,
    duplicates: 0,
    timers: Math.max(1, count('election')),
  }
  return { stages, constants, acceptsWholeChannels: isFifo }
}

function requireRequests(phases: readonly RaftPhase[], { name, requests }: NodeGreeting): void {
  for (const phase of phases)
    if (phase.kind === 'request' && phase.name in requestBudgets && !requests.includes(phase.name))
      throw new UserError(
        'bad-trace',
        `step ${phase.step} of the trace needs the request "${phase.name}", which the driver of ${name} does not accept; add it to the driver and its "requests"`,
      )
}

/** Returns the action of the cluster that performs a phase. */
function actionOf(phase: RaftPhase): string {
  if (phase.kind === 'request') return phase.name
  return 'peer' in phase ? 'receive' : { campaign: 'election', restart: 'restart' }[phase.kind]
}

/**
 * Returns whether a message may be delivered in a phase. On a FIFO network, a phase accepts every message of its channels, because the one
 * that it waits for may be behind them.
 */
function acceptsMessage({ kind, node, peer }: MessagePhase, event: Required<ClusterEvent>, isAnyVoter: boolean, isFifo: boolean): boolean {
  const { from, node: to, message } = event
  if (kind === 'append' || kind === 'appendResult')
    return [node, peer].every((one) => one === from || one === to) && (isFifo || !/^(request|pre)Vote/.test(message.kind))
  if (kind === 'vote' && isPreVoteOf(node, event)) return true
  const [candidate, voter, wanted] = kind === 'vote' ? [from, to, 'requestVote'] : [to, from, 'requestVoteResult']
  return candidate === node && (isAnyVoter || voter === peer) && (isFifo || message.kind === wanted)
}

function isPreVoteOf(candidate: number, { from, node, message }: Required<ClusterEvent>): boolean {
  return (message.kind === 'preVote' && from === candidate) || (message.kind === 'preVoteResult' && node === candidate)
}

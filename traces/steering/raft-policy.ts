/**
 * Makes one random run of real Raft nodes near a model's counterexample. It knows neither the names of timers nor the format of messages:
 * a message's part in the protocol follows from the role of its sender, or from the message that it answers.
 *
 * Libraries add pre-votes, no-ops, leases and heartbeats, and the shortest counterexample leaves logs empty. So each run draws its own
 * style, as in swarm testing (Groce et al., ISSTA 2012): it may move timeouts, add writes and deliver other messages than the trace. It ends
 * with further elections, in which a hidden inconsistency becomes a violation.
 */
import { ids, type Json } from '../../checker/index.ts'
import type { HeldMessage, Steering } from '../../cluster/engine/steering.ts'
import { sortBy } from '../../core/collections.ts'
import type { RandomStream } from '../../core/random-stream.ts'
import { isLeading, logOf, type RaftNodeState, roleOf } from '../drivers/raft/node-state.ts'
import type { MessageKind, RaftPhase, RaftScript } from './raft-phases.ts'

/** Started Raft nodes. Each operation resolves with the messages that it has caused. */
export interface RaftCluster extends Pick<Steering, 'pending' | 'deliver' | 'drop' | 'advance' | 'restart'> {
  /** The IDs of the Raft nodes. There must be at least as many as the trace has servers. Messages of other nodes arrive at once. */
  readonly servers: readonly number[]
  /** The faults that a run may add to those of the trace. */
  readonly faults: readonly string[]
  /** The names of the requests that the nodes accept. */
  readonly requests: readonly string[]
  /** Whether a phase of replication delivers any messages between its two nodes, in any order. Defaults to false. */
  readonly reorders?: boolean
  stateOf(node: number): RaftNodeState | undefined
  request(node: number, name: string, value?: Json): Promise<HeldMessage[]>
  /** Returns whether a node's next timer is much shorter than an election timeout, as one for a reconnection or a batch is. */
  hasShortTimer?(node: number): boolean
}

/** The most messages of one exchange between two nodes. It allows a leader to go back through a follower's log. */
const maxExchangeLength = 12
/** The most timeouts that one campaign may take. Earlier ones may be spent on connections or on pre-votes that fail. */
const maxTimeouts = 4

/** Returns the first phase that the nodes could not be given, or `null` if the run has reached the trace's last step. */
export function steerRaft(cluster: RaftCluster, script: RaftScript, random: RandomStream): Promise<RaftPhase | null> {
  return new RaftPolicy(cluster, script, random).run()
}

class RaftPolicy {
  readonly #cluster: RaftCluster
  readonly #script: RaftScript
  readonly #random: RandomStream
  readonly #kinds: Map<HeldMessage, MessageKind> = new Map()
  /** For each campaign that has begun early, the candidate's term before it, and the results of its pre-votes. */
  readonly #earlyCampaigns: Map<RaftPhase, { readonly term: number; readonly results: readonly HeldMessage[] }> = new Map()
  /** The nodes that play each server of the trace. The first acts, and any others add their votes and copies in a larger cluster. */
  readonly #players: number[][]
  /** The probability of each departure from the trace, such as another message or an added write. */
  readonly #noise: number
  /** The probability that a delivered message stays in flight. */
  readonly #duplication: number
  /** The probability that an `append` goes on until the two nodes have nothing more to say. */
  readonly #eagerness: number
  /** How a voter is made to forget its leader, for libraries that reject all candidates until then. */
  readonly #forgetting: 'never' | 'timeout' | 'restart'
  /** Whether a node that should lead, but does not, campaigns until it wins. */
  readonly #insists: boolean
  /** Whether old messages on an ordered channel are lost, instead of arriving before the one that a phase needs. */
  readonly #clearsChannels: boolean
  /** Whether a follower that is brought up to date gets the earlier requests first. A library may recover slowly from their loss. */
  readonly #replicatesInOrder: boolean
  /** Whether a node that stays silent gets to fire its short timers. */
  readonly #firesShortTimers: boolean

  constructor(cluster: RaftCluster, script: RaftScript, random: RandomStream) {
    const { servers, faults } = cluster
    this.#cluster = cluster
    this.#script = script
    this.#random = random
    this.#players = servers.slice(0, script.servers).map((node) => [node])
    for (const node of servers.slice(script.servers)) if (random.chance(0.8)) random.pick(this.#players).push(node)
    this.#noise = random.pick([0, 0.1, 0.3])
    this.#duplication = faults.includes('duplicate') ? random.pick(script.hasDuplicates ? [0.5, 1] : [0, 0, 0.3]) : 0
    this.#eagerness = random.pick([0, 0.5, 1])
    this.#forgetting = random.pick(['never', 'never', 'timeout', faults.includes('crash') ? 'restart' : 'timeout'] as const)
    this.#insists = random.chance(0.6)
    this.#clearsChannels = faults.includes('drop') && random.chance(0.6)
    this.#firesShortTimers = random.chance(0.6)
    this.#replicatesInOrder = random.chance(0.5)
  }

  async run(): Promise<RaftPhase | null> {
    const { servers, pending } = this.#cluster
    const random = this.#random
    await this.#connect(await this.#classify([...pending]))
    // A first term gives every log a committed prefix, which the shortest counterexample lacks.
    if (this.#script.isElected ? !this.#leads(this.#playerOf(0)) : random.chance(this.#noise)) {
      const leader = this.#script.isElected ? this.#playerOf(0) : random.pick(servers)
      await this.#elect(leader, servers)
      if (!this.#script.isElected) await this.#write(leader)
      for (const peer of [...servers, ...servers]) await this.#replicate(leader, peer)
    }
    let missed: RaftPhase | null = null
    const phases = this.#moveTimeouts(this.#commitLastChange(this.#script.phases))
    for (const [i, phase] of phases.entries()) {
      await this.#addWork()
      if (!(await this.#perform(phase, phases.slice(i + 1)))) missed ??= phase
    }
    await this.#expose(phases)
    return missed
  }

  /**
   * A timeout commutes with the steps of other servers in the model, but not in a library with pre-votes, so it may come earlier. A
   * campaign that is listed twice collects its pre-votes early, but asks for votes at its own time. Only then can its requests reach a
   * node that restarts in between, since that closes the node's connections.
   */
  #moveTimeouts(planned: readonly RaftPhase[]): RaftPhase[] {
    const phases: RaftPhase[] = []
    for (const phase of planned) {
      const involves = (other: RaftPhase): boolean => other.node === phase.node || ('peer' in other && other.peer === phase.node)
      const moves = phase.kind === 'campaign' && this.#random.chance(0.5)
      if (moves) phases.splice(phases.findLastIndex(involves) + 1, 0, phase)
      if (!moves || this.#random.chance(0.5)) phases.push(phase)
    }
    return phases
  }

  /**
   * Some libraries apply a membership change only once it is committed. If a campaign follows the trace's last change, the leader may
   * therefore first replicate the change to a majority that includes the candidate, and take a write under the new configuration.
   */
  #commitLastChange(phases: readonly RaftPhase[]): readonly RaftPhase[] {
    const { members } = this.#script
    const changeIndex = phases.findLastIndex((phase) => phase.kind === 'request' && phase.name === 'members')
    const campaignIndex = phases.findIndex(({ kind }, i) => kind === 'campaign' && i > changeIndex)
    const [change, campaign] = [phases[changeIndex], phases[campaignIndex]]
    if (change === undefined || campaign === undefined || this.#random.chance(0.2)) return phases
    const { step, node } = change
    const peers = [...new Set([campaign.node, ...ids(members)])].filter((peer) => peer !== node).slice(0, Math.floor(members / 2))
    const round = peers.flatMap((peer) => (['append', 'appendResult'] as const).map((kind): RaftPhase => ({ step, kind, node, peer })))
    const added = ids(this.#random.pick([1, 2, 2, 3, 4])).flatMap(() => round)
    if (this.#cluster.requests.includes('write')) added.push({ step, kind: 'request', node, name: 'write' })
    return phases.toSpliced(campaignIndex, 0, ...added)
  }

  /** Lets a leader take a write, or bring some followers up to date. */
  async #addWork(): Promise<void> {
    const { servers } = this.#cluster
    for (const leader of servers) {
      if (!this.#leads(leader) || !this.#random.chance(this.#noise)) continue
      if (this.#random.chance(0.5)) await this.#write(leader)
      for (const peer of servers) if (this.#random.chance(0.6)) await this.#replicate(leader, peer)
    }
  }

  /** Returns whether the nodes were given the phase. A node may refuse a request by silence, so a missing result does not count. */
  async #perform(phase: RaftPhase, later: readonly RaftPhase[]): Promise<boolean> {
    const node = this.#playerOf(phase.node)
    if (phase.kind === 'campaign') {
      const voters = later.flatMap((other) => (other.kind === 'vote' && other.node === phase.node ? this.#playersOf(other.peer) : []))
      if (later.includes(phase)) return this.#collectPreVotes(phase, node)
      const { term = this.#termOf(node), results = [] } = this.#earlyCampaigns.get(phase) ?? {}
      for (const result of results) if (!this.#standsAfter(node, term)) await this.#deliver(result)
      return this.#standsAfter(node, term) || this.#campaign(node, [...voters, ...this.#cluster.servers])
    }
    if (phase.kind === 'restart') {
      for (const player of this.#playersOf(phase.node)) await this.#restart(player)
      return true
    }
    if (phase.kind === 'request') return this.#request(node, phase)
    let isPerformed = true
    for (const peer of this.#playersOf(phase.peer)) {
      if (phase.kind === 'vote') isPerformed = (await this.#askForVote(node, peer, phase.isOutdated)) && isPerformed
      else if (phase.kind !== 'voteResult' && this.#cluster.reorders)
        isPerformed = (await this.#exchangeAtRandom(node, peer)) && isPerformed
      else if (phase.kind === 'append') isPerformed = (await this.#append(node, peer)) && isPerformed
      else await this.#deliverOne(peer, node, phase.kind, phase)
    }
    return isPerformed
  }

  async #request(node: number, { name, value }: { readonly name: string; readonly value?: Json }): Promise<boolean> {
    // A leader's no-op can take the place of a write.
    if (name === 'write' && this.#random.chance(this.#noise)) return false
    if (name !== 'compact' && !(await this.#ensureLeads(node))) return false
    await (name === 'write' ? this.#write(node) : this.#classify(await this.#cluster.request(node, name, value)))
    return true
  }

  /** Lets the state that the trace has produced lead to a violation: late messages arrive, and random majorities elect and replicate. */
  async #expose(phases: readonly RaftPhase[]): Promise<void> {
    const { servers } = this.#cluster
    const random = this.#random
    const last = phases.at(-1)
    if (last !== undefined && random.chance(0.5)) for (const peer of servers) await this.#replicate(this.#playerOf(last.node), peer)
    for (let round = 0; round < 2; round++) {
      for (let count = random.pick([0, 0, 2, 6]); count > 0 && this.#cluster.pending.length > 0; count--)
        await this.#deliver(random.pick(this.#cluster.pending))
      // The majority with the shortest logs is the likeliest to lack a committed entry. Its longest log can win.
      const order = random.chance(0.5) ? sortBy(this.#shuffle(servers), (node) => this.#countEntries(node)) : this.#shuffle(servers)
      const majority = order.slice(0, Math.floor(servers.length / 2) + 1).reverse()
      const [leader] = majority as [number]
      await this.#elect(leader, majority)
      if (this.#leads(leader) && random.chance(0.6)) await this.#write(leader)
      for (const peer of [...majority, ...majority]) await this.#replicate(leader, peer)
    }
  }

  /** Makes a node stand for a new term, and returns whether it does. A library with pre-votes gets them from `voters`, usually in that order. */
  async #campaign(node: number, voters: readonly number[]): Promise<boolean> {
    if (this.#leads(node)) {
      if (!this.#cluster.faults.includes('crash')) return false
      await this.#restart(node)
    }
    const isObsolete = (message: HeldMessage): boolean => this.#kinds.get(message) === 'append' || this.#random.chance(0.3)
    if (this.#clearsChannels) await this.#dropOrdered((message) => [message.from, message.to].includes(node) && isObsolete(message))
    const preVoters = new Set(this.#random.chance(0.3) ? this.#shuffle(voters) : voters)
    const term = this.#termOf(node)
    const hasBegun = (): boolean => this.#standsAfter(node, term)
    for (let timeouts = 0; timeouts < maxTimeouts && !hasBegun(); timeouts++) {
      const sent = await this.#classify(await this.#cluster.advance(node))
      for (const voter of preVoters) {
        const request = sent.findLast(({ to }) => to === voter)
        if (request === undefined || hasBegun()) continue
        // With pre-votes, a timeout costs a voter nothing but its lease.
        if (timeouts > 0 && this.#roleOf(voter) === 'follower') await this.#classify(await this.#cluster.advance(voter))
        else if (timeouts > 1) await this.#forgetLeader(voter)
        const result = (await this.#deliver(request)).findLast(({ to }) => to === node)
        if (result !== undefined) await this.#deliver(result)
      }
    }
    return hasBegun()
  }

  /** Lets a node time out, and leaves the results of any pre-votes in flight. */
  async #collectPreVotes(phase: RaftPhase, node: number): Promise<true> {
    const term = this.#termOf(node)
    const results: HeldMessage[] = []
    this.#earlyCampaigns.set(phase, { term, results })
    for (const request of await this.#classify(await this.#cluster.advance(node)))
      if (!this.#standsAfter(node, term) && !this.#leads(node)) results.push(...(await this.#deliver(request)))
    return true
  }

  /** Returns whether a node is a candidate or leader in a later term than `term`. */
  #standsAfter(node: number, term: number): boolean {
    return this.#termOf(node) > term && this.#roleOf(node) !== 'follower'
  }

  async #askForVote(candidate: number, voter: number, isOutdated = false): Promise<boolean> {
    if (this.#forgetting === 'restart' && this.#hasLeader(voter)) await this.#restart(voter)
    const overlaps = this.#script.hasOverlaps && this.#random.chance(0.5)
    return (await this.#deliverOne(candidate, voter, 'vote', { isOutdated, overlaps })) !== null
  }

  async #elect(node: number, voters: readonly number[]): Promise<void> {
    // The first attempt may only teach the candidate the current term.
    for (let attempt = 0; attempt < 3 && !this.#leads(node); attempt++) {
      await this.#campaign(node, voters)
      for (const voter of voters)
        if (voter !== node && (await this.#askForVote(node, voter))) await this.#deliverOne(voter, node, 'voteResult')
    }
  }

  async #ensureLeads(node: number): Promise<boolean> {
    if (!this.#leads(node) && this.#insists) await this.#elect(node, this.#cluster.servers)
    return this.#leads(node)
  }

  async #forgetLeader(node: number): Promise<void> {
    if (this.#forgetting === 'restart') await this.#restart(node)
    // A leader that checks its quorum steps down after some unanswered heartbeats.
    else if (this.#forgetting === 'timeout')
      for (let i = 0; i < 20 && this.#leads(node); i++) await this.#classify(await this.#cluster.advance(node))
  }

  /** Delivers one of a leader's requests, and in eager runs everything that follows from it. */
  async #append(leader: number, follower: number): Promise<boolean> {
    const isEager = this.#random.chance(this.#eagerness)
    if (this.#listMessages(leader, follower, 'append').length === 0) await this.#ensureLeads(leader)
    // Some libraries send new entries only with a heartbeat.
    if (isEager || this.#listMessages(leader, follower, 'append').length === 0) await this.#awaitHeartbeat(leader, follower)
    const sent = await this.#deliverOne(leader, follower, 'append')
    if (sent !== null && isEager) await this.#continueExchange(sent, leader, follower)
    return sent !== null
  }

  /** Delivers a few random messages of replication between two nodes, and returns whether there was one. */
  async #exchangeAtRandom(leader: number, follower: number): Promise<boolean> {
    const list = (): HeldMessage[] => [
      ...this.#listMessages(leader, follower, 'append'),
      ...this.#listMessages(follower, leader, 'appendResult'),
    ]
    if (list().length === 0 || this.#random.chance(0.15)) await this.#awaitHeartbeat(leader, follower)
    const hasMessages = list().length > 0
    for (let count = this.#random.pick([1, 1, 2, 3]); count > 0 && list().length > 0; count--)
      await this.#deliver(this.#random.pick(list()))
    return hasMessages
  }

  /** Brings a follower up to date, if `leader` leads. */
  async #replicate(leader: number, follower: number): Promise<void> {
    if (leader === follower || !this.#leads(leader)) return
    if (this.#replicatesInOrder)
      for (const request of this.#listMessages(leader, follower, 'append')) await this.#continueExchange([request], leader, follower)
    await this.#awaitHeartbeat(leader, follower)
    const request = this.#listMessages(leader, follower, 'append').at(-1)
    if (request !== undefined) await this.#continueExchange([request], leader, follower)
  }

  async #awaitHeartbeat(leader: number, follower: number): Promise<void> {
    // A leader may have a timer for each follower.
    for (const _ of this.#cluster.servers)
      if (!this.#leads(leader) || (await this.#classify(await this.#cluster.advance(leader))).some(({ to }) => to === follower)) return
  }

  async #continueExchange(first: readonly HeldMessage[], leader: number, follower: number): Promise<void> {
    const isBetween = ({ from, to }: HeldMessage): boolean => [from, to].every((node) => node === leader || node === follower)
    const queue = first.filter(isBetween)
    for (const message of queue) if (queue.length < maxExchangeLength) queue.push(...(await this.#deliver(message)).filter(isBetween))
  }

  /** Makes a write, sometimes during a round trip. Most libraries advance their commit index only when a result arrives. */
  async #write(leader: number): Promise<void> {
    if (!this.#cluster.requests.includes('write')) return
    const follower = this.#random.pick(this.#cluster.servers.filter((node) => node !== leader))
    const isDuringRoundTrip = this.#random.chance(0.25)
    if (isDuringRoundTrip) {
      // A follower that is behind would reject the heartbeat.
      await this.#replicate(leader, follower)
      await this.#awaitHeartbeat(leader, follower)
    }
    const results = isDuringRoundTrip ? await this.#deliverOne(leader, follower, 'append') : null
    await this.#classify(await this.#cluster.request(leader, 'write'))
    for (const result of results ?? []) await this.#deliver(result)
  }

  async #restart(node: number): Promise<void> {
    await this.#connect(await this.#classify(await this.#cluster.restart(node)))
  }

  /** Lets starting nodes reconnect, and delivers their greetings. */
  async #connect(sent: readonly HeldMessage[]): Promise<void> {
    const queue = [...sent]
    if (this.#firesShortTimers)
      for (const node of this.#cluster.servers)
        if (!this.#leads(node)) queue.push(...(await this.#classify(await this.#fireShortTimers(node))))
    for (const message of queue)
      if (this.#roleOf(message.from) === 'follower' && queue.length < maxExchangeLength * this.#cluster.servers.length)
        queue.push(...(await this.#deliver(message)))
  }

  async #fireShortTimers(node: number): Promise<HeldMessage[]> {
    const sent: HeldMessage[] = []
    for (const _ of this.#cluster.servers)
      if (sent.length === 0 && this.#cluster.hasShortTimer?.(node)) sent.push(...(await this.#cluster.advance(node, 1)))
    return sent
  }

  /** Delivers a message of one kind, usually the latest. Returns the messages that it causes, or `null` if there is none to deliver. */
  async #deliverOne(
    from: number,
    to: number,
    kind: MessageKind,
    { isOutdated = false, overlaps = false }: { readonly isOutdated?: boolean; readonly overlaps?: boolean } = {},
  ): Promise<HeldMessage[] | null> {
    const messages = this.#listMessages(from, to, kind)
    if (messages.length === 0) return null
    const message = isOutdated || this.#random.chance(0.15 + this.#noise) ? this.#random.pick(messages) : (messages.at(-1) as HeldMessage)
    const { pending } = this.#cluster
    const earlier = pending.slice(0, pending.indexOf(message))
    // A loss would reset a TCP connection, and take the wanted message with it.
    if (this.#clearsChannels && message.channel?.retransmits === false)
      await this.#dropOrdered((other) => other.channel === message.channel && earlier.includes(other))
    return this.#deliver(message, overlaps)
  }

  async #dropOrdered(matches: (message: HeldMessage) => boolean): Promise<void> {
    for (const message of [...this.#cluster.pending])
      if (message.channel !== undefined && matches(message)) await this.#classify(await this.#cluster.drop(message))
  }

  async #deliver(message: HeldMessage, overlaps = false): Promise<HeldMessage[]> {
    // A message has already arrived if a later one of its channel has.
    if (!this.#cluster.pending.includes(message)) return []
    const sent = await this.#cluster.deliver(message, { keeps: this.#random.chance(this.#duplication), overlaps })
    const isRequest = ['vote', 'append'].includes(this.#kinds.get(message) ?? '')
    if (isRequest && !overlaps && sent.length === 0 && this.#firesShortTimers) sent.push(...(await this.#fireShortTimers(message.to)))
    return this.#classify(sent, message)
  }

  /**
   * Records the kinds of new messages, and returns those between servers. The messages of clients arrive at once. Whatever a follower or
   * candidate sends unasked counts as a vote request.
   */
  async #classify(sent: readonly HeldMessage[], cause?: HeldMessage): Promise<HeldMessage[]> {
    const { servers } = this.#cluster
    const causeKind = cause && this.#kinds.get(cause)
    const result: HeldMessage[] = []
    for (const message of sent) {
      const { from, to } = message
      if (![from, to].every((node) => servers.includes(node))) {
        result.push(...(await this.#classify(await this.#cluster.deliver(message))))
        continue
      }
      // After an overlapping step, a voter answers an earlier request too.
      const isReply = from === cause?.to && (to === cause.from || this.#roleOf(from) === 'follower')
      if (isReply && (causeKind === 'vote' || causeKind === 'append')) this.#kinds.set(message, `${causeKind}Result`)
      else this.#kinds.set(message, this.#leads(from) ? 'append' : 'vote')
      result.push(message)
    }
    return result
  }

  #listMessages(from: number, to: number, kind: MessageKind): HeldMessage[] {
    return this.#cluster.pending.filter((message) => message.from === from && message.to === to && this.#kinds.get(message) === kind)
  }

  #shuffle(nodes: readonly number[]): number[] {
    const ranks = new Map(nodes.map((node) => [node, this.#random.next()]))
    return sortBy(nodes, (node) => ranks.get(node) as number)
  }

  #playersOf(server: number): readonly number[] {
    return this.#players[server] ?? []
  }

  #playerOf(server: number): number {
    return this.#playersOf(server)[0] as number
  }

  #roleOf(node: number): string {
    return roleOf(this.#cluster.stateOf(node) ?? { role: 'follower' })
  }

  #termOf(node: number): number {
    return this.#cluster.stateOf(node)?.term ?? 0
  }

  #countEntries(node: number): number {
    const state = this.#cluster.stateOf(node)
    return state === undefined ? 0 : logOf(state).length
  }

  #leads(node: number): boolean {
    const state = this.#cluster.stateOf(node)
    return state !== undefined && isLeading(state)
  }

  /** Returns whether a node leads, or may have heard from a leader. */
  #hasLeader(node: number): boolean {
    return this.#leads(node) || this.#countEntries(node) > 0
  }
}

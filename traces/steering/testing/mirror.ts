/** A primary that copies each write to a backup: its model and its nodes, each before and after a fix that numbers the acknowledgements. */
import { defineModel, type Model, type NetworkOptions, network } from '../../../checker/index.ts'
import type { ClusterNodeContext, ClusterOptions } from '../../../cluster/options.ts'

interface Message {
  readonly kind: 'put' | 'ack'
  readonly seq?: number
}

interface MirrorState {
  readonly confirmed: number
  readonly stored: number
}

interface ModelVariant {
  /** Whether acknowledgements lack their number even without the known bug `bare-ack`. */
  readonly isOld?: boolean
  /** Whether only a loss causes a timeout. */
  readonly isPatient?: boolean
  readonly net?: Partial<NetworkOptions<Message>>
}

export function defineMirror({ isOld = false, isPatient = false, net = { drops: 1 } }: ModelVariant = {}): Model {
  return defineModel({
    name: 'mirror',
    about: 'A primary copies each write to a backup, and resends it until it is acknowledged',
    bugs: { 'bare-ack': { about: 'An acknowledgement does not say which write it is for', violates: 'durable' } },
    state: () => ({ seq: 0, confirmed: 0, stored: 0, resends: 0, net: network<Message>({ nodes: 2, ...net }) }),
    actions: (on, _, bug) => ({
      write: on.action({
        each: [0],
        when: (s) => s.seq === s.confirmed && s.seq < 2,
        then: (s) => s.net.send(0, 1, { kind: 'put', seq: ++s.seq }),
      }),
      resend: on.action({
        each: [0],
        when: (s) => s.seq > s.confirmed && s.resends < 1 && (!isPatient || s.net.size === 0),
        then: (s) => {
          s.resends++
          s.net.send(0, 1, { kind: 'put', seq: s.seq })
        },
      }),
      receive: on.receive('net', {
        then: (s, to, { kind, seq = s.seq }, from) => {
          if (kind === 'put') {
            s.stored = Math.max(s.stored, seq)
            s.net.send(to, from, isOld || bug('bare-ack') ? { kind: 'ack' } : { kind: 'ack', seq })
          } else if (seq === s.seq) s.confirmed = s.seq
        },
      }),
    }),
    properties: (on) => ({ durable: on.always('a confirmed write is on the backup', (s) => s.confirmed <= s.stored) }),
  })
}

/** `old` lacks the whole fix, and `careless` only the primary's half. `hopeful` takes a timeout for an acknowledgement. */
export type MirrorBug = 'none' | 'old' | 'careless' | 'hopeful' | 'chatty'

export class MirrorNode {
  confirmed = 0
  stored = 0
  readonly #send: ClusterNodeContext['send']
  readonly #bug: MirrorBug
  #seq = 0
  #onAck: () => void = () => {}

  constructor({ send, onMessage }: ClusterNodeContext, bug: MirrorBug) {
    this.#send = send
    this.#bug = bug
    onMessage(({ kind, seq }, from) => {
      if (kind === 'put') {
        this.stored = Math.max(this.stored, seq)
        send(from, bug === 'old' ? { kind: 'ack' } : { kind: 'ack', seq })
        if (bug === 'chatty') send(from, { kind: 'stats' })
      } else if (kind === 'ack' && (seq === this.#seq || bug === 'old' || bug === 'careless')) this.#onAck()
    })
  }

  async write(): Promise<void> {
    const seq = ++this.#seq
    for (let isAcknowledged = false; !isAcknowledged; ) {
      this.#send(1, { kind: 'put', seq, traceId: undefined })
      isAcknowledged = await new Promise<boolean>((resolve) => {
        const timer = setTimeout(resolve, 60_000, this.#bug === 'hopeful')
        this.#onAck = () => {
          clearTimeout(timer)
          resolve(true)
        }
      })
    }
    this.confirmed = seq
  }
}

export function describeMirror(bug: MirrorBug = 'none'): ClusterOptions<MirrorNode> {
  return {
    nodes: 2,
    start: (context) => new MirrorNode(context, bug),
    calls: { write: { run: (node) => node.write(), nodes: [0] } },
    actions: { resend: 'timeout' },
    see: {
      real: ([primary, backup]) => ({ confirmed: primary?.confirmed, stored: backup?.stored }),
      model: ({ confirmed, stored }: MirrorState) => ({ confirmed, stored }),
    },
  }
}

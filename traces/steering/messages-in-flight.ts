/** Relates the messages that a steered cluster holds to those of a model. */

import { type HeldMessage, isCommit, type Steering } from '../../cluster/engine/steering.ts'
import { snapshotValue } from '../../cluster/engine/values.ts'
import { sortBy } from '../../core/collections.ts'
import type { Json } from '../../core/json.ts'
import type { MessageRequest } from './model-steps.ts'
import { countFields, formatMessages, isSameMessage, type SentMessage } from './observation.ts'
import type { ServerRequests } from './server-requests.ts'

/** Returns a real message in the model's form, or null if the model leaves it out. */
type MessageTranslator = (message: unknown, from: number, to: number) => Json

interface TrackedMessage {
  /** The model's messages in it. Over TCP, there may be several. */
  readonly parts: readonly SentMessage[]
  /** The number of copies that the model has in flight. */
  copies: number
}

export class MessagesInFlight {
  readonly #steering: Steering
  readonly #translate: MessageTranslator
  readonly #requests: ServerRequests
  readonly #steeredReplicas: readonly number[]
  readonly #tracked: WeakMap<HeldMessage, TrackedMessage> = new WeakMap()

  /** @param steeredReplicas the replicas whose commits wait for a step */
  constructor(steering: Steering, translate: MessageTranslator, requests: ServerRequests, steeredReplicas: readonly number[]) {
    this.#steeredReplicas = steeredReplicas
    this.#requests = requests
    this.#steering = steering
    this.#translate = translate
  }

  /**
   * Runs the events that the model leaves out, and returns its messages that have been sent since the last call.
   * @param isStart whether the nodes are starting. The commits that they make then belong to the initial state of every replica.
   */
  async collect(isStart = false): Promise<SentMessage[]> {
    const steering = this.#steering
    const sent: SentMessage[] = []
    for (;;) {
      for (const held of steering.pending.filter((one) => !this.#tracked.has(one))) {
        const { from, to } = held
        // The traffic of a database is never among the model's messages.
        const messages = (held.segments[0]?.isWhole || isCommit(held) ? [] : listContents(held)).map((content) =>
          this.#translate(content, from, to),
        )
        const parts = messages.flatMap((message) => (message === null ? [] : [{ from, to, message }]))
        this.#tracked.set(held, { parts, copies: 1 })
        sent.push(...parts)
      }
      const isFree = (held: HeldMessage): boolean =>
        isCommit(held)
          ? isStart || !this.#steeredReplicas.includes(held.to) || this.#isObsolete(held)
          : this.#partsOf(held).length === 0 && !this.#requests.isHeld(held) && !this.#hasPredecessor(held)
      const [orphan, server, next] = [this.#requests.findOrphan(), this.#requests.findOverdueServer(), steering.pending.find(isFree)]
      if (steering.simulator.isOver) return sent
      if (orphan !== undefined) await steering.drop(orphan)
      else if (server !== undefined) await steering.advance(server, 1)
      else if (next !== undefined) await steering.deliver(next)
      else return sent
    }
  }

  /** Delivers, drops or duplicates a message. Returns the reason if the real network cannot do that, and otherwise null. */
  async transfer(request: MessageRequest): Promise<string | null> {
    const steering = this.#steering
    const matching = steering.pending.filter((held) => this.#partsOf(held).some((part) => isSameMessage(part, request)))
    // The model does not distinguish repeatable messages, of which the code is most likely to wait for the latest.
    const [held] = sortBy(request.isRepeatable ? matching.toReversed() : matching, (one) =>
      countFields(this.#partsOf(one)[0] as SentMessage),
    )
    const subject = formatMessages([request])
    if (held === undefined)
      return request.isOptional
        ? null
        : `${subject} was sent over TCP, which neither repeats a message nor goes on after a loss; remove drops and duplicates from the model's network`
    const tracked = this.#tracked.get(held) as TrackedMessage
    if (tracked.parts.length > 1) return `${subject} shares a TCP segment with another message; make them one message in the model`
    if (request.do === 'deliver' && this.#hasPredecessor(held))
      return `${subject} cannot overtake an earlier message on its TCP connection; give the model's network order: 'fifo'`
    if (request.do === 'duplicate') tracked.copies++
    else if (request.do === 'deliver') await steering.deliver(held, { keeps: request.isRepeatable || --tracked.copies > 0 })
    else if (request.isRepeatable) for (const copy of matching) await steering.drop(copy)
    else if (--tracked.copies === 0) await steering.drop(held)
    return null
  }

  /** Applies a replica's next commit. Returns the reason if there is none, and otherwise null. */
  async replicate(replica: number): Promise<string | null> {
    const { pending, simulator } = this.#steering
    const commit = pending.find((held) => isCommit(held) && held.to === replica)
    if (commit === undefined)
      return `${simulator.nameOf(replica)} has no commit to apply; give the model one such step for each real commit`
    if (!simulator.incarnationOf(replica).isAlive) return `${simulator.nameOf(replica)} applies no commit, because it is down`
    await this.#steering.deliver(commit)
    return null
  }

  /** Returns whether the primary has lost commits since it sent one. All of its replicas have then moved on with it. */
  #isObsolete({ from, content }: HeldMessage): boolean {
    const { commit } = content as { readonly commit: number }
    const losses = this.#steering.simulator.log?.losses ?? []
    return losses.some(({ primary, lost }) => primary === from && lost.some(({ position }) => position >= commit))
  }

  #partsOf(held: HeldMessage): readonly SentMessage[] {
    return this.#tracked.get(held)?.parts ?? []
  }

  #hasPredecessor(held: HeldMessage): boolean {
    return held.channel !== undefined && this.#steering.pending.find(({ channel }) => channel === held.channel) !== held
  }
}

/** Lists the application's messages in a held one. Bytes become text, and text becomes the JSON values on its lines, if it has such. */
function listContents({ content, segments }: HeldMessage): unknown[] {
  if (segments.length === 0) return [content instanceof Uint8Array ? snapshotValue(content) : content]
  const contents = segments.flatMap(({ messages }) => messages.map((message) => ('text' in message ? message.text : message.data)))
  return contents.flatMap((text) => (typeof text === 'string' ? parseLines(text) : [text]))
}

function parseLines(text: string): unknown[] {
  try {
    return text
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
  } catch {
    return [text]
  }
}

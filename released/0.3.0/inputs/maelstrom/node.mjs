/** The Maelstrom protocol for the nodes in this folder: one JSON message per line on standard input and output. */
import { createInterface } from 'node:readline'

export class Node {
  id = ''
  others = []
  #handlers = new Map()
  #waiting = new Map()
  #last = 0

  /** Registers the handler for a message type. It returns the reply's body, or a promise of it. */
  on(type, handler) {
    this.#handlers.set(type, handler)
  }

  send(dest, body) {
    process.stdout.write(`${JSON.stringify({ src: this.id, dest, body })}\n`)
  }

  /** Sends a request and resolves with the reply's body. There is no timeout or retry. */
  ask(dest, body) {
    const id = ++this.#last
    this.send(dest, { ...body, msg_id: id })
    return new Promise((resolve) => this.#waiting.set(id, resolve))
  }

  run() {
    createInterface({ input: process.stdin }).on('line', (line) => void this.#receive(JSON.parse(line)))
  }

  async #receive({ src, body }) {
    if (body.in_reply_to !== undefined) {
      this.#waiting.get(body.in_reply_to)?.(body)
      this.#waiting.delete(body.in_reply_to)
      return
    }
    if (body.type === 'init') {
      this.id = body.node_id
      this.others = body.node_ids.filter((id) => id !== body.node_id)
      this.send(src, { type: 'init_ok', in_reply_to: body.msg_id })
      return
    }
    const handler = this.#handlers.get(body.type)
    const answer = handler ? await handler(body, src) : { type: 'error', code: 10, text: `${body.type} is not supported` }
    if (body.msg_id !== undefined) this.send(src, { ...answer, in_reply_to: body.msg_id })
  }
}

import { WebSocket } from 'ws'
import { WebsocketProvider } from 'y-websocket'
import { Doc } from 'yjs'

/** Gives up on a handshake after `HANDSHAKE_TIMEOUT` milliseconds. With 0, which is the default of ws, it never does. */
class Socket extends WebSocket {
  constructor(url, protocols) {
    super(url, protocols, { handshakeTimeout: Number(process.env.HANDSHAKE_TIMEOUT) })
  }
}

const provider = new WebsocketProvider('ws://server:1234', 'document', new Doc(), { WebSocketPolyfill: Socket })
const items = provider.doc.getArray('items')

export const add = (item) => items.push([item])
export const list = () => items.toArray()

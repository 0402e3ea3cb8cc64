import { WebSocket } from 'ws'

/** Keeps a WebSocket open despite stalled handshakes and half-open connections. Calls `use` with each new socket, before it opens. */
export function keepConnected(url, use) {
  const socket = new WebSocket(url, { handshakeTimeout: 5000 })
  socket.on('upgrade', (response) => response.socket.setKeepAlive(true, 1000))
  socket.on('error', () => {})
  socket.on('close', () => setTimeout(keepConnected, 500, url, use))
  use(socket)
}

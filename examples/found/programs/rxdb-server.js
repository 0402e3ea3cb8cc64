import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { WebSocketServer } from 'ws'

const documents = new Map()
/** The ID of each write's document. A checkpoint is a length of this log. */
const log = []

/** Applies a write and streams it to all clients. Returns the conflicting documents. */
function push({ assumedMasterState: assumed, newDocumentState: written }) {
  const stored = documents.get(written.id)
  // Values are unique, so this is a retry.
  if (stored?.value === written.value) return []
  if (stored !== undefined && stored.value !== assumed?.value) return [stored]
  documents.set(written.id, written)
  log.push(written.id)
  for (const socket of sockets.clients) socket.send(JSON.stringify(pull({ position: log.length - 1 })))
  return []
}

function pull({ position = 0 }) {
  return { documents: [...new Set(log.slice(position))].map((id) => documents.get(id)), checkpoint: { position: log.length } }
}

const server = createServer(async (request, response) => {
  const body = await json(request).catch(() => undefined)
  if (body !== undefined) response.end(JSON.stringify(request.url === '/push' ? body.flatMap(push) : pull(body)))
})
const sockets = new WebSocketServer({ server }).on('connection', (socket) => socket.on('error', () => {}))
server.listen(80)

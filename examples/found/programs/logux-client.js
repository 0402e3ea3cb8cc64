import { ClientNode, Log, MemoryStore, Reconnect, WsConnection } from '@logux/core'
import { WebSocket } from 'ws'

const nodeId = process.env.HOSTNAME
const log = new Log({ nodeId, store: new MemoryStore() })
const items = new Set()
log.on('preadd', (_, meta) => meta.reasons.push('kept'))
log.on('add', ({ item }) => items.add(item))

// With 0, which is its default, ws never gives up on a handshake.
const connection = new Reconnect(new WsConnection('ws://server', WebSocket, { handshakeTimeout: Number(process.env.HANDSHAKE_TIMEOUT) }))
new ClientNode(nodeId, log, connection, { ping: 5000, timeout: 20_000 }).catch(() => {})
void connection.connect()

export const add = (item) => log.add({ type: 'add', item })
export const list = () => [...items]

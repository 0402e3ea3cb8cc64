import { Log, MemoryStore, ServerConnection, ServerNode } from '@logux/core'
import { WebSocketServer } from 'ws'

const log = new Log({ nodeId: 'server', store: new MemoryStore() })
log.on('preadd', (_, meta) => meta.reasons.push('kept'))

new WebSocketServer({ port: 80 }).on('connection', (socket) => new ServerNode('server', log, new ServerConnection(socket)).catch(() => {}))

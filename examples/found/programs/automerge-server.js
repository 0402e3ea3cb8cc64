import { Repo } from '@automerge/automerge-repo'
import { WebSocketServerAdapter } from '@automerge/automerge-repo-network-websocket'
import { WebSocketServer } from 'ws'

const server = new WebSocketServer({ port: 3030 })
export const repo = new Repo({ network: [new WebSocketServerAdapter(server)] })

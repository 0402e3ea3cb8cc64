import { Repo } from '@automerge/automerge-repo'
import { WebSocketClientAdapter } from '@automerge/automerge-repo-network-websocket'

const repo = new Repo({ network: [new WebSocketClientAdapter('ws://server:3030')] })
const handle = repo.create({ items: [] })

export const add = (item) => handle.change(({ items }) => items.push(item))

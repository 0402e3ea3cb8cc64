import { HocuspocusProvider, HocuspocusProviderWebsocket } from '@hocuspocus/provider'
import { WebSocket } from 'ws'

const websocketProvider = new HocuspocusProviderWebsocket({ url: 'ws://server:1234', WebSocketPolyfill: WebSocket })
const provider = new HocuspocusProvider({ websocketProvider, name: 'document' })
const items = provider.document.getArray('items')

export const add = (item) => items.push([item])
export const list = () => items.toArray()

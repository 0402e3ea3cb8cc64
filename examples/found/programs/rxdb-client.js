import { Subject } from 'rxjs'
import { keepConnected } from './socket.js'

const { createRxDatabase } = await import(process.env.PACKAGE)
const { replicateRxCollection } = await import(`${process.env.PACKAGE}/plugins/replication`)
const { getRxStorageMemory } = await import(`${process.env.PACKAGE}/plugins/storage-memory`)

const properties = { id: { type: 'string', maxLength: 9 }, value: { type: 'number' } }
const database = await createRxDatabase({ name: 'database', storage: getRxStorageMemory(), multiInstance: false })
const { items } = await database.addCollections({ items: { schema: { version: 0, primaryKey: 'id', type: 'object', properties } } })

const post = async (path, body) => (await fetch(`http://server/${path}`, { method: 'POST', body: JSON.stringify(body) })).json()
const events = new Subject()
replicateRxCollection({
  collection: items,
  replicationIdentifier: 'server',
  push: { handler: (rows) => post('push', rows) },
  pull: { handler: (checkpoint) => post('pull', checkpoint ?? {}), stream$: events },
})
keepConnected('ws://server', (socket) => {
  socket.on('open', () => events.next('RESYNC'))
  socket.on('message', (data) => events.next(JSON.parse(data)))
})

export const put = async (id, value) => void (await items.incrementalUpsert({ id, value }))
export const get = async (id) => (await items.findOne(id).exec())?.value

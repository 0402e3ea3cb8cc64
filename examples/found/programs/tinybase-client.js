import { keepConnected } from './socket.js'

const { createMergeableStore } = await import(process.env.PACKAGE)
const { createWsSynchronizer } = await import(`${process.env.PACKAGE}/synchronizers/synchronizer-ws-client`)

const store = createMergeableStore()
const deleteIfInvalid = (_, table, row) => store.getCell(table, row, 'isInvalid') && store.delRow(table, row)
if (process.env.HOSTNAME === 'client-0') store.addRowListener('items', null, deleteIfInvalid, true)

let synchronizer
keepConnected('ws://server/room', (socket) => {
  const started = createWsSynchronizer(store, socket)
    .then((created) => created.startSync())
    .catch(() => {})
  socket.on('close', async () => (await started)?.destroy())
  synchronizer = started
})
// Both releases drop the rows that arrive during their first load. Loading again recovers them.
setInterval(async () => (await synchronizer)?.load(), 5000)

export const add = (item, isInvalid = false) => void store.setRow('items', String(item), { isInvalid })
export const list = () => store.getRowIds('items').map(Number)

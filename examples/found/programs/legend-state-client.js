import { observable, syncState, when } from '@legendapp/state'
import { syncedCrud } from '@legendapp/state/sync-plugins/crud'

const request = async (options) => (await fetch('http://server:3000/items', options)).json()
const save = (row) => request({ method: 'PUT', body: JSON.stringify(row) })
const rows = observable(syncedCrud({ list: () => request(), create: save, update: save }))

// The first read starts the first list.
rows.get()
if (process.env.AWAITS_LIST === 'true') await when(syncState(rows).isLoaded)

export const add = (item) => rows[item].set({ id: item })
export const list = () => Object.keys(rows.get() ?? {}).map(Number)

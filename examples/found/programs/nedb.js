import Datastore from '@seald-io/nedb'

const store = new Datastore({ filename: 'items.db' })
await store.loadDatabaseAsync()

export const add = (item) => store.insertAsync({ item })

export async function list() {
  const documents = await store.findAsync({})
  return documents.map(({ item }) => item)
}

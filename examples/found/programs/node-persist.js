import storage from 'node-persist'

await storage.init({ dir: 'items' })

export const add = (item) => storage.setItem(String(item), item)
export const list = () => storage.values()

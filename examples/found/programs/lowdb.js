import { JSONFilePreset } from 'lowdb/node'

const store = await JSONFilePreset('items.json', [])

export const add = (item) => store.update((items) => items.push(item))
export const list = () => store.data

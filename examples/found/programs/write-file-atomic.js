import { existsSync, readFileSync } from 'node:fs'
import writeFileAtomic from 'write-file-atomic'

const items = existsSync('items.json') ? JSON.parse(readFileSync('items.json', 'utf8')) : []

export function add(item) {
  items.push(item)
  return writeFileAtomic('items.json', JSON.stringify(items))
}

export const list = () => items

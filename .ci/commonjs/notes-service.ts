/** A service that overwrites its file in place unless ATOMIC is set, so a crash can empty it. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'

const notes: unknown[] = existsSync('notes.json') ? JSON.parse(readFileSync('notes.json', 'utf8')) : []
const target = process.env['ATOMIC'] ? 'notes.tmp' : 'notes.json'

export const settings = { readHost: () => process.env['HOSTNAME'] }

createServer((request, response) => {
  notes.push(request.url)
  writeFileSync(target, JSON.stringify(notes))
  renameSync(target, 'notes.json')
  setTimeout(() => response.end(), 10)
}).listen(3000)

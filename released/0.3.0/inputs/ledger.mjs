// A service that overwrites its file in place, so a crash can empty it.
import { readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'

export const entries = JSON.parse(await readFile('ledger.json', 'utf8').catch(() => '[]'))

createServer(async (request, response) => {
  entries.push(request.url)
  await writeFile('ledger.json', JSON.stringify(entries))
  response.end()
}).listen(3000)

import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'

const rows = new Map()

createServer(async (request, response) => {
  const row = request.method === 'PUT' ? await json(request) : undefined
  if (row !== undefined) rows.set(row.id, row)
  response.end(JSON.stringify(row ?? [...rows.values()]))
}).listen(3000)

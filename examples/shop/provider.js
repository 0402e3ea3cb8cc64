// A fake payment provider. Like a real one, it charges once for each idempotency key.
import { createServer } from 'node:http'

/** The order of each charge. */
export const charges = []
const keys = new Set()

createServer((request, response) => {
  const key = request.headers['idempotency-key']
  if (key === undefined || !keys.has(key)) charges.push(request.url.split('/').at(-1))
  keys.add(key)
  response.end()
}).listen(80)

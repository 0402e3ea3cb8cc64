// Collects audit records. For speed, it acknowledges each at once, and writes them in batches.
import { appendFileSync } from 'node:fs'
import express from 'express'

const batch = []
const flush = () => appendFileSync('audit.log', batch.splice(0).join(''))
setInterval(flush, 1000).unref()

const app = express()
app.post('/records', express.json(), (request, response) => {
  batch.push(`${request.body.order}\n`)
  response.sendStatus(202)
})
const server = app.listen(process.env.PORT)

process.on('SIGTERM', () => {
  // The bug: requests that are under way finish after this flush, and their records are lost.
  if (process.env.FIXED !== 'true') flush()
  server.close(() => {
    if (process.env.FIXED === 'true') flush()
    process.exit(0)
  })
  // A client that never finishes its request must not use up the grace period.
  setTimeout(() => server.closeAllConnections(), 5000)
})

// Charges each order once, and keeps its ledger in a file.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import express from 'express'

const ledger = existsSync('ledger.json') ? JSON.parse(readFileSync('ledger.json', 'utf8')) : []
// The bug: unless this set starts from the ledger, a restart forgets which orders were charged.
const charged = new Set(process.env.FIXED === 'true' ? ledger : [])

const app = express()
app.post('/charges', express.json(), (request, response) => {
  const { order } = request.body
  if (!charged.has(order)) {
    charged.add(order)
    ledger.push(order)
    writeFileSync('ledger.tmp', JSON.stringify(ledger))
    renameSync('ledger.tmp', 'ledger.json')
  }
  response.json({ order })
})
app.get('/charges', (_, response) => response.json(ledger))
app.listen(process.env.PORT)

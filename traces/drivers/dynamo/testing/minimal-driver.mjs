// The smallest store that docs/reference/drivers.md#dynamo allows: reads and writes, without any optional feature. Unlike the example, it
// sends messages to itself, and names them differently. Each argument switches on a variation or a fault.
import { createInterface } from 'node:readline'

const has = (name) => process.argv.includes(name)
const newer = (a, b) => (a === null || (b !== null && (b.time - a.time || b.value - a.value) > 0) ? b : a)
const valuesOf = (cell) => (cell === null ? [] : [cell.value])
let [config, cell, pending] = [null, null, {}]

function handle({ do: verb, id, f, value, from, message, ...start }) {
  if (verb === 'start') [config, cell] = [start.config, null]
  if (verb === 'start' || verb === 'restart') pending = {}
  if (verb === 'request') {
    if (has('refuses')) return { answers: [{ id, outcome: 'fail' }] }
    pending[id] = { f, from: [], cell: null }
    return { sent: Array.from({ length: config.N }, (_, to) => ({ to, message: { kind: 'call', id, cell: value } })) }
  }
  if (verb !== 'receive') return {}
  if (message.kind === 'call') {
    cell = newer(cell, message.cell)
    return { sent: [{ to: from, message: { kind: 'return', id: message.id, cell: message.cell === null ? cell : null } }] }
  }
  const request = pending[message.id]
  if (request === undefined) return {}
  request.from = [...new Set([...request.from, from])].sort()
  request.cell = newer(request.cell, message.cell)
  if (request.from.length < (request.f === 'write' ? config.W : has('reads-one') ? 1 : config.R)) return {}
  delete pending[message.id]
  const values = has('siblings') ? [1, 2] : valuesOf(request.cell)
  return { answers: [{ id: message.id, value: has('bare-answer') ? values : { values } }] }
}

console.log(JSON.stringify({ driver: 1, name: 'minimal store', network: has('fifo') ? 'fifo' : 'unordered', requests: ['read', 'write'] }))
for await (const line of createInterface({ input: process.stdin })) {
  const output = handle(JSON.parse(line))
  const state = has('no-values') ? { cell } : { values: valuesOf(cell) }
  console.log(JSON.stringify({ state, ...output, ...(!has('no-key') && { key: [cell, pending] }) }))
}

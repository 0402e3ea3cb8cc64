/** A node driver for election-node.mjs. Its arguments enable bugs of the node, and faults of the driver itself. */
import { spawn } from 'node:child_process'
import { existsSync, writeFileSync, writeSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { createNode, stepNode } from './election-node.mjs'

const switches = process.argv.slice(2)
const has = (name) => switches.includes(name)
const print = (value) => writeSync(1, `${JSON.stringify(value)}${has('crlf') ? '\r\n\r\n' : '\n'}`)

/** Each fault replaces or modifies the reply to a `receive`. */
const faults = {
  hangs: () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0),
  exits: () => process.exit(0),
  crashes: () => [console.error('assertion failed: term > 0'), process.exit(7)],
  'crashes-once': (reply) => (existsSync('crashed') ? print(reply) : [writeFileSync('crashed', ''), process.exit(7)]),
  'is-killed': () => process.kill(process.pid, 'SIGKILL'),
  'invalid-json': () => writeSync(1, '{"state": {oops}\n'),
  'omits-newline': (reply) => writeSync(1, JSON.stringify(reply)),
  'logs-before': (reply) => [writeSync(1, 'INFO got a message\n'), print(reply)],
  'logs-after': (reply) => [print(reply), writeSync(1, 'INFO handled a message\n')],
  'logs-json': (reply) => [print({ level: 'info' }), print(reply)],
  'replies-twice': (reply) => writeSync(1, `${JSON.stringify(reply)}\n`.repeat(2)),
  'misspells-sent': ({ sent, ...reply }) => print({ ...reply, send: sent }),
  'omits-term': ({ state: { term: _, ...state }, ...reply }) => print({ ...reply, state }),
  'unknown-node': (reply) => print({ ...reply, sent: [{ to: 9, message: { kind: 'ping' } }] }),
  'unknown-answer': (reply) => print({ ...reply, answers: [{ id: 42 }] }),
  'huge-integer': (reply) => print({ ...reply, key: 2 ** 60 }),
  random: (reply) => print({ ...reply, state: { ...reply.state, noise: Math.random() } }),
  'reports-pid': (reply) => print({ ...reply, state: { ...reply.state, pid: process.pid } }),
  panics: () => print({ failed: 'index out of range' }),
}

if (has('spawns-child')) spawn('sleep', ['1000'], { stdio: 'ignore' })
if (has('says-goodbye')) process.on('exit', () => writeFileSync('goodbye', '')).on('SIGTERM', () => process.exit())
if (has('ignores-end')) setInterval(() => {}, 1000)
console.error('election driver started')
print({
  driver: has('version-3') ? 3 : 1,
  name: 'election',
  network: has('fifo') ? 'fifo' : 'unordered',
  requests: has('accepts-transfer') ? ['transfer'] : [],
  quiet: has('quiet'),
})

let current
for await (const line of createInterface({ input: process.stdin })) {
  const input = JSON.parse(line)
  const { node, sent } = stepNode(input.do === 'start' ? createNode(input.node, input.nodes) : current, input, switches)
  current = node
  if (input.quiet) continue
  const { role, term, vote, voters } = node
  const reply = {
    state: { role, term, vote, log: [], committed: 0 },
    sent: has('shuffles') && Math.random() < 0.5 ? sent.toReversed() : sent,
    ...(has('omits-sent') && { sent: [] }),
    timers: role === 'leader' ? [] : ['election'],
    ...(!has('no-key') && { key: has('incomplete-key') ? '' : voters.join() }),
  }
  const fault = input.do === 'receive' ? faults[switches.find((name) => name in faults)] : undefined
  ;(fault ?? print)(reply)
}

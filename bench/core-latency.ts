/**
 * Prints the one-way latency between two threads in nanoseconds, measured by bouncing a shared word. A hypervisor can move virtual cores to
 * physical cores that share no cache, which multiplies the latency.
 */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'

const durationMs = 50
const end = -1
const word = new Int32Array(new SharedArrayBuffer(4))
const echo = `
const { parentPort, workerData: word } = require('node:worker_threads')
parentPort.postMessage('ready')
for (let said = 0; said !== ${end}; said = Atomics.load(word, 0)) if (said === 1) Atomics.store(word, 0, 0)
`
await once(new Worker(echo, { eval: true, execArgv: [], workerData: word }), 'message')
const started = performance.now()
let trips = 0
// Reading the clock costs as much as a round trip, so do it only every 256 trips.
while (trips % 256 !== 0 || performance.now() - started < durationMs) {
  Atomics.store(word, 0, 1)
  while (Atomics.load(word, 0) === 1);
  trips++
}
console.log((1e6 * (performance.now() - started)) / (2 * trips))
Atomics.store(word, 0, end)

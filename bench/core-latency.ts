/**
 * Prints how many nanoseconds a word takes from one thread to another. The host of a virtual machine moves its cores about: where they share no cache,
 * this is several times as long.
 */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'

const forMs = 50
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
// Looking at the clock takes as long as a trip.
while (trips % 256 !== 0 || performance.now() - started < forMs) {
  Atomics.store(word, 0, 1)
  while (Atomics.load(word, 0) === 1);
  trips++
}
console.log((1e6 * (performance.now() - started)) / (2 * trips))
Atomics.store(word, 0, end)

import { promisify } from 'node:util'
import { keepConnected } from './socket.js'

const { Connection } = await import(`${process.env.PACKAGE}/lib/client/index.js`)

let connection
keepConnected('ws://server', (socket) => {
  if (connection === undefined) connection = new Connection(socket)
  else connection.bindToSocket(socket)
})
const doc = connection.get('counters', 'total')
const subscribed = new Promise((resolve) => doc.subscribe(resolve))

export async function add(amount) {
  await subscribed
  await promisify(doc.submitOp).call(doc, [{ p: ['count'], na: amount }])
}

export async function read() {
  await subscribed
  return doc.data.count
}

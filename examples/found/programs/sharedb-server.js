import { Duplex } from 'node:stream'
import { WebSocketServer } from 'ws'

const { default: Backend } = await import(process.env.PACKAGE)

const backend = new Backend({ disableDocAction: true, disableSpaceDelimitedActions: true })
const doc = backend.connect().get('counters', 'total')
await new Promise((resolve) => doc.create({ count: 0 }, resolve))

new WebSocketServer({ port: 80 }).on('connection', (socket) => {
  const stream = new Duplex({
    objectMode: true,
    read() {},
    write(message, _, next) {
      socket.send(JSON.stringify(message))
      next()
    },
  })
  socket.on('message', (data) => stream.push(JSON.parse(data)))
  socket.on('error', () => {})
  socket.on('close', () => {
    stream.push(null)
    stream.end()
  })
  backend.listen(stream)
})

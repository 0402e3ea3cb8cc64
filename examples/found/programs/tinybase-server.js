import { WebSocketServer } from 'ws'

const { createWsServer } = await import(`${process.env.PACKAGE}/synchronizers/synchronizer-ws-server`)

createWsServer(new WebSocketServer({ port: 80 }))

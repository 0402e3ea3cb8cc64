const { WebSocketServer } = require('ws')
const { setupWSConnection } = require('y-websocket/bin/utils')

new WebSocketServer({ port: 1234 }).on('connection', setupWSConnection)

import { Server } from 'socket.io'

new Server(3000).on('connection', (socket) => socket.on('add', (item, acknowledge) => acknowledge(item)))

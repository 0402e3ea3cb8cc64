// A program that runs a Raft node with a file and real sockets. The first argument is `tcp` or `http`, and the others are the node's switches.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import net from 'node:net'
import { RaftNode } from './raft-node.mjs'

const [transport, ...switches] = process.argv.slice(2)
const id = Number(process.env.ID)
const peers = [0, 1, 2].filter((other) => other !== id)
const sockets = new Map()
const storage = {
  load: () => (existsSync('/raft.json') ? JSON.parse(readFileSync('/raft.json', 'utf8')) : {}),
  save(state) {
    writeFileSync('/raft.new', JSON.stringify(state))
    renameSync('/raft.new', '/raft.json')
  },
}

/** Keeps a connection to a peer. Messages are lost while there is none. */
function connect(peer) {
  const socket = net.connect(7000, `raft-${peer}`, () => sockets.set(peer, socket))
  socket
    .on('error', () => {})
    .on('close', () => {
      sockets.delete(peer)
      setTimeout(connect, 40, peer)
    })
}

function send(to, message) {
  const body = JSON.stringify([id, message])
  if (transport === 'tcp') sockets.get(to)?.write(`${body}\n`)
  else
    http
      .request(`http://raft-${to}:7000`, { method: 'POST', agent: false }, (response) => response.resume())
      .on('error', () => {})
      .end(body)
}

function readLines(stream, onEnd) {
  let text = ''
  const handle = (chunk) => {
    const lines = (text + chunk).split('\n')
    text = lines.pop()
    for (const line of lines) if (line !== '') void node.receive(...JSON.parse(line))
  }
  stream.on('error', () => {}).on('data', handle)
  if (onEnd !== undefined) stream.on('end', () => onEnd(handle('\n')))
}

export const node = new RaftNode({ id, peers, send, storage, switches })
if (transport === 'tcp') {
  net.createServer((socket) => readLines(socket)).listen(7000)
  for (const peer of peers) connect(peer)
} else http.createServer((request, response) => readLines(request, () => response.end())).listen(7000)

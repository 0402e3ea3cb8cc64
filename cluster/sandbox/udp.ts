/** Simulates `node:dgram`. The methods are replaced on the prototype, so it does not matter how a library imported the module. */
import { type BindOptions, Socket } from 'node:dgram'
import { fillRecord } from '../../core/groups.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { createSocketError, type PortBinding, PortTable, sourceAddress } from './addresses.ts'
import { simulateMethods } from './context.ts'

const maxDatagramBytes = 65_507
const ports = new PortTable<Socket>()
const bindings = new WeakMap<Socket, PortBinding<Socket>>()
/** The default destinations of connected sockets. */
const peers = new WeakMap<Socket, { readonly port: number; readonly address: string }>()

const socketOptions = [
  ...['addMembership', 'dropMembership', 'setMulticastInterface', 'setMulticastLoopback', 'setMulticastTTL'],
  ...['setBroadcast', 'setTTL', 'setRecvBufferSize', 'setSendBufferSize'],
]

export function simulateUdp(patches: Patches): void {
  simulateMethods(patches, Socket.prototype, {
    ...fillRecord(socketOptions, () => {}),
    bind,
    send,
    connect(node, ...args: unknown[]) {
      listenOnce(this, 'connect', args)
      requireBinding(this, node)
      peers.set(this, { port: Number(args[0]), address: String(args[1] ?? '127.0.0.1') })
      node.schedule(0, 'socket is connected', () => this.emit('connect'))
    },
    disconnect() {
      peers.delete(this)
    },
    remoteAddress() {
      return { ...peers.get(this), family: 'IPv4' }
    },
    address(node) {
      const { host, port } = requireBinding(this, node)
      return { address: host, family: 'IPv4', port }
    },
    close(node, ...args: unknown[]) {
      listenOnce(this, 'close', args)
      requireBinding(this, node).socket = null
      process.nextTick(() => this.emit('close'))
      return this
    },
  })
}

/** Removes a trailing callback from `args`, and registers it for an event. */
export function listenOnce(emitter: NodeJS.EventEmitter, event: string, args: unknown[]): void {
  if (typeof args.at(-1) === 'function') emitter.once(event, args.pop() as () => void)
}

function bind(this: Socket, node: Incarnation, ...args: unknown[]): Socket {
  listenOnce(this, 'listening', args)
  const { port, address } = (typeof args[0] === 'object' && args[0] !== null ? args[0] : { port: args[0], address: args[1] }) as BindOptions
  const binding = ports.bind(node, this, Number(port ?? 0), address ?? '')
  if (binding !== null) bindings.set(this, binding)
  node.schedule(0, 'socket is bound', () => {
    if (binding === null) this.emit('error', createSocketError('bind', 'EADDRINUSE', String(port)))
    else if (binding.socket !== null) this.emit('listening')
  })
  return this
}

/** Binds an unbound socket to an unused port. */
function requireBinding(socket: Socket, node: Incarnation): PortBinding<Socket> {
  if (!bindings.has(socket)) bind.call(socket, node)
  const binding = bindings.get(socket) as PortBinding<Socket>
  if (binding.socket === null) throw Object.assign(new Error('Not running'), { code: 'ERR_SOCKET_DGRAM_NOT_RUNNING' })
  return binding
}

/** The arguments after the data are `[offset, length,] [port, address,] [callback]`. */
function send(this: Socket, caller: Incarnation, data: string | Uint8Array | readonly (string | Uint8Array)[], ...args: unknown[]): void {
  const binding = requireBinding(this, caller)
  const { node } = binding
  const callback = typeof args.at(-1) === 'function' ? (args.pop() as (error: Error | null, bytes?: number) => void) : () => {}
  const [offset = 0, length = Number.POSITIVE_INFINITY] = typeof args[1] === 'number' ? (args.splice(0, 2) as number[]) : []
  const bytes = Buffer.concat([data].flat().map((part) => Buffer.from(part))).subarray(offset, offset + length)
  const { port, address } = peers.get(this) ?? { port: Number(args[0]), address: String(args[1] || '127.0.0.1') }
  if (bytes.length > maxDatagramBytes) {
    process.nextTick(callback, createSocketError('send', 'EMSGSIZE', `${address}:${port}`))
    return
  }
  if (!node.beginEffect()) return
  const deliver = (receiver: Incarnation): unknown =>
    ports.find(receiver, port)?.emit('message', Buffer.from(bytes), { ...sourceAddress(binding, address), size: bytes.length })
  const transmit = (): void => {
    for (const to of ports.route(node, port, address)) node.simulator.transmit({ from: node.id, to, content: bytes, deliver })
  }
  // At the start of a run, the other nodes have yet to bind their ports.
  if (node.simulator.nowMs > 0) transmit()
  else node.schedule(0, 'socket is ready', transmit)
  process.nextTick(callback, null, bytes.length)
}

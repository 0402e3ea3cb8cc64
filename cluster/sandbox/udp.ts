/** Simulates `node:dgram`. The methods are replaced on the prototype, so it does not matter how a library imported the module. */
import { AsyncResource } from 'node:async_hooks'
import { type BindOptions, type RemoteInfo, Socket } from 'node:dgram'
import { fillRecord } from '../../core/groups.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import {
  createSocketError,
  createUsageError,
  normalizeHost,
  type PortBinding,
  PortTable,
  parsePort,
  sourceAddress,
  targetAddress,
} from './addresses.ts'
import { simulateMethods } from './context.ts'
import type { UnboundAddresses } from './unbound-addresses.ts'

const maxDatagramBytes = 65_507
/** The size of a socket's buffers in Linux, which also doubles any size that is set. */
const defaultBufferBytes = 212_992
const ports = new PortTable<Socket>()
const bindings = new WeakMap<Socket, PortBinding<Socket>>()
/** The asynchronous context in which each socket was bound. */
const scopes = new WeakMap<Socket, AsyncResource>()
/** The only peers of connected sockets. */
const peers = new WeakMap<Socket, Destination>()
/** The sockets that do not keep their processes running. */
const unreferenced = new WeakSet<Socket>()

interface Destination {
  readonly port: number
  readonly address: string
}

/** Node's record of a socket, which has the options of its constructor. */
interface SocketState {
  /** `null` once the socket is closed. */
  handle: object | null
  readonly reuseAddr?: boolean
  readonly reusePort?: boolean
  recvBufferSize?: number
  sendBufferSize?: number
}

const ignoredOptions = [
  ...['addMembership', 'dropMembership', 'addSourceSpecificMembership', 'dropSourceSpecificMembership'],
  ...['setMulticastInterface', 'setMulticastLoopback', 'setMulticastTTL', 'setBroadcast', 'setTTL'],
]

export function simulateUdp(patches: Patches, unbound: UnboundAddresses): void {
  simulateMethods(patches, Socket.prototype, {
    ...fillRecord(ignoredOptions, () => {}),
    ...fillRecord(['getSendQueueSize', 'getSendQueueCount'], () => 0),
    bind,
    ref() {
      unreferenced.delete(this)
      return this
    },
    unref() {
      unreferenced.add(this)
      return this
    },
    send(node, data: unknown, ...args: unknown[]) {
      send.call(this, node, unbound, data, args)
    },
    connect(node, ...args: unknown[]) {
      const port = parsePort(args[0], 1)
      if (peers.has(this)) throw createUsageError('ERR_SOCKET_DGRAM_IS_CONNECTED', 'Already connected')
      listenOnce(this, 'connect', args)
      const binding = requireBinding(this, node)
      peers.set(this, { port, address: String(args[1] || '127.0.0.1') })
      const announce = AsyncResource.bind(() => binding.socket?.emit('connect'))
      node.schedule(0, 'socket is connected', announce)
    },
    disconnect() {
      requirePeer(this)
      peers.delete(this)
    },
    remoteAddress() {
      const { port, address } = requirePeer(this)
      return targetAddress(port, address)
    },
    address(node) {
      if (!bindings.has(this)) throw createSocketError('getsockname', 'EBADF')
      const { host, port } = requireBinding(this, node)
      return { address: host, family: 'IPv4', port }
    },
    close(node, ...args: unknown[]) {
      listenOnce(this, 'close', args)
      requireBinding(this, node).socket = null
      stateOf(this).handle = null
      process.nextTick(() => this.emit('close'))
      return this
    },
    setRecvBufferSize(_, size: number) {
      stateOf(this).recvBufferSize = size
    },
    setSendBufferSize(_, size: number) {
      stateOf(this).sendBufferSize = size
    },
    getRecvBufferSize() {
      return 2 * (stateOf(this).recvBufferSize ?? 0) || defaultBufferBytes
    },
    getSendBufferSize() {
      return 2 * (stateOf(this).sendBufferSize ?? 0) || defaultBufferBytes
    },
  })
}

function stateOf(socket: Socket): SocketState {
  const key = Object.getOwnPropertySymbols(socket).find(({ description }) => description === 'state symbol')
  return Reflect.get(socket, key as symbol)
}

function requirePeer(socket: Socket): Destination {
  const peer = peers.get(socket)
  if (peer === undefined) throw createUsageError('ERR_SOCKET_DGRAM_NOT_CONNECTED', 'Not connected')
  return peer
}

/** Removes a trailing callback from `args`, and registers it for an event. */
export function listenOnce(emitter: NodeJS.EventEmitter, event: string, args: unknown[]): void {
  if (typeof args.at(-1) === 'function') emitter.once(event, args.pop() as () => void)
}

function bind(this: Socket, node: Incarnation, ...args: unknown[]): Socket {
  if (bindings.get(this)?.node === node) {
    requireBinding(this, node)
    throw createUsageError('ERR_SOCKET_ALREADY_BOUND', 'Socket is already bound')
  }
  listenOnce(this, 'listening', args)
  const { port, address } = (typeof args[0] === 'object' && args[0] !== null ? args[0] : { port: args[0], address: args[1] }) as BindOptions
  const { reuseAddr, reusePort } = stateOf(this)
  const binding = ports.bind(node, this, Number(port ?? 0), address ?? '', Boolean(reuseAddr || reusePort))
  if (binding !== null) bindings.set(this, binding)
  node.handles.push(() => binding?.socket === this && !unreferenced.has(this))
  const scope = new AsyncResource('SimulatedSocket')
  scopes.set(this, scope)
  const announce = (): void => {
    if (binding === null) this.emit('error', createSocketError('bind', 'EADDRINUSE', normalizeHost(address ?? ''), port))
    else if (binding.socket !== null) this.emit('listening')
  }
  node.schedule(0, 'socket is bound', () => scope.runInAsyncScope(announce))
  return this
}

/** Binds an unbound socket to an unused port. */
function requireBinding(socket: Socket, node: Incarnation): PortBinding<Socket> {
  if (!bindings.has(socket)) bind.call(socket, node)
  const binding = bindings.get(socket) as PortBinding<Socket>
  if (binding.socket === null) throw createUsageError('ERR_SOCKET_DGRAM_NOT_RUNNING', 'Not running')
  return binding
}

/** The arguments after the data are `[offset, length,] [port, address,] [callback]`. */
function send(this: Socket, caller: Incarnation, unbound: UnboundAddresses, data: unknown, args: unknown[]): void {
  const binding = requireBinding(this, caller)
  const { node } = binding
  const callback = typeof args.at(-1) === 'function' ? (args.pop() as (error: Error | null, bytes?: number) => void) : () => {}
  const [offset = 0, length = Number.POSITIVE_INFINITY] = typeof args[1] === 'number' ? (args.splice(0, 2) as number[]) : []
  const bytes = Buffer.concat([data].flat().map(toBytes)).subarray(offset, offset + length)
  const { port, address } = peers.get(this) ?? { port: parsePort(args[0], 1), address: String(args[1] || '127.0.0.1') }
  if (bytes.length > maxDatagramBytes) {
    process.nextTick(callback, createSocketError('send', 'EMSGSIZE', address, port))
    return
  }
  if (!node.beginEffect()) return
  let isCancelled: boolean | undefined
  const deliver = (receiver: Incarnation): void => {
    if (isCancelled) {
      node.simulator.log?.addOutput(
        'console',
        'This datagram is discarded, because its sender closed the socket before the callback of send.',
      )
      return
    }
    for (const socket of ports.find(receiver, port, address)) {
      if (!acceptsSender(socket, receiver, binding)) continue
      const sender = { ...sourceAddress(binding, address), size: bytes.length } as RemoteInfo
      scopes.get(socket)?.runInAsyncScope(() => socket.emit('message', Buffer.from(bytes), sender))
    }
  }
  const source = node.simulator.log?.locateSender()
  const transmit = (): void => {
    for (const to of unbound.route(ports, node, port, address))
      node.simulator.transmit({ from: node.id, to, content: bytes, source, deliver })
  }
  // At the start of a run, the other nodes have yet to bind their ports.
  if (node.simulator.nowMs > 0) transmit()
  else node.schedule(0, 'socket is ready', transmit)
  // Unless the socket is connected, Node first looks up the address, and gives up if the socket has been closed meanwhile.
  // Only a synchronous `close` is sure to come first, so the earlier of a microtask and a tick decides.
  const finishLookup = (): void => {
    isCancelled ??= binding.socket === null && !peers.has(this)
  }
  void Promise.resolve().then(finishLookup)
  process.nextTick(() => {
    finishLookup()
    if (!isCancelled) callback(null, bytes.length)
  })
}

function acceptsSender(socket: Socket, receiver: Incarnation, sender: PortBinding<Socket>): boolean {
  const peer = peers.get(socket)
  return peer === undefined || (peer.port === sender.port && ports.listOwners(receiver, peer.port, peer.address).includes(sender.node.id))
}

function toBytes(part: unknown): Uint8Array {
  if (typeof part === 'string') return Buffer.from(part)
  if (ArrayBuffer.isView(part)) return new Uint8Array(part.buffer, part.byteOffset, part.byteLength)
  throw createUsageError('ERR_INVALID_ARG_TYPE', 'The "buffer" argument must be a string, Buffer, TypedArray or DataView.', TypeError)
}

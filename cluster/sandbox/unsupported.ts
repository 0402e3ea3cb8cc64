/** Stops nodes from using the parts of Node that are not simulated, before those have any effect, and says what to do instead. */
import childProcess from 'node:child_process'
import fs from 'node:fs'
import http2 from 'node:http2'
import { Socket } from 'node:net'
import tls from 'node:tls'
import workerThreads from 'node:worker_threads'
import { UserError } from '../../core/errors.ts'
import { fillRecord } from '../../core/groups.ts'
import { findPackageName, isForeignFile, listCallerFiles, listCallSites } from '../../runtime/caller-files.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { simulateMethods } from './context.ts'
import { simulateConstructor } from './node-resources.ts'

/** A kind of real I/O. */
interface RealIo {
  /** A noun phrase for messages. */
  readonly what: string
  /** The class of Node that does the I/O. */
  readonly className?: string
  /** The advice that replaces the general one, if that does not apply. */
  readonly remedy?: string
}

const parallelRemedy = 'in this test, do that work in the node itself, or in another node'
const worker: RealIo = { what: 'a worker thread', className: 'Worker', remedy: parallelRemedy }
const child: RealIo = { what: 'a child process', className: 'ChildProcess', remedy: parallelRemedy }
const statWatcher: RealIo = { what: 'a file watcher', className: 'StatWatcher' }
const tlsConnection: RealIo = {
  what: 'a TLS connection',
  className: 'TLSSocket',
  remedy: 'in this test, use http:// or ws:// and the address of a node, which may stand in for an outside service',
}
export const http2Session: RealIo = {
  what: 'an HTTP/2 or gRPC connection',
  className: 'Http2Session',
  remedy: 'use HTTP/1.1 or WebSocket in this test',
}

/** The I/O that a resource of each of these types stands for. */
const handleTypes: Readonly<Record<string, RealIo>> = {
  FSEVENTWRAP: { what: 'a file watcher', className: 'FSWatcher' },
  STATWATCHER: statWatcher,
  PROCESSWRAP: child,
  WORKER: worker,
}
/** Refusals look for their cause among this many frames. */
const maxFrames = 30

/** Describes a resource that was noticed only as Node created it, because the node has bypassed the patches. */
export function describeResource(node: Incarnation, what: string, type = ''): RealIo {
  if (type !== 'MESSAGEPORT') return handleTypes[type] ?? { what }
  const constructors = listCallSites(describeResource, maxFrames).flatMap((site) => (site.isConstructor() ? [site.getFunctionName()] : []))
  if (constructors.includes('Worker')) return worker
  const remedy = `a module saved the class before the check, so ${adviseImport(node)}`
  return { what, className: constructors.includes('BroadcastChannel') ? 'BroadcastChannel' : 'MessageChannel', remedy }
}

/** Returns the advice for a module that has saved a global before the check. */
export function adviseImport({ simulator }: Incarnation): string {
  return `import that module ${simulator.roles === undefined ? 'in the option load' : 'in a program instead of the test'}`
}

/** Names the calling package, since the user may not know what it does. The error's stack leads to the code that started the I/O. */
export function describeEscape({ simulator, id }: Incarnation, { what, className, remedy }: RealIo): UserError {
  const general =
    simulator.roles === undefined
      ? 'run the nodes as programs, which have files, or use send, disk, sockets, fetch or a stub, and import modules in the option load'
      : 'replace it with a stub in this test'
  const name = findPackageName(listCallerFiles(describeEscape, maxFrames).find(isForeignFile) ?? '')
  const source = `${what}${name === undefined ? '' : ` of the package ${name}`}${className === undefined ? '' : `, with ${className}`}`
  const problem = `${simulator.nameOf(id)} started real I/O (${source}), which Counterpoint does not simulate`
  return new UserError('impure', `checkCluster: ${problem}; ${remedy ?? general}`)
}

/** @param onEscape receives each error before it is thrown to the node, which may catch it */
export function refuseUnsupported(patches: Patches, onEscape: (error: UserError) => void): void {
  const refuse = (node: Incarnation, io: RealIo): never => {
    const error = describeEscape(node, io)
    onEscape(error)
    throw error
  }
  const refuseMethods = (target: object, names: readonly string[], io: RealIo): void =>
    simulateMethods(
      patches,
      target,
      fillRecord(names, (node: Incarnation) => refuse(node, io)),
    )

  // A simulated socket has its own versions of these.
  refuseMethods(Socket.prototype, ['_write', '_writev'], { what: 'a socket that it did not open', className: 'Socket' })
  refuseMethods(childProcess, ['spawnSync', 'execSync', 'execFileSync'], child)
  refuseMethods(childProcess.ChildProcess.prototype, ['spawn'], child)
  simulateConstructor(patches, workerThreads, 'Worker', (node) => refuse(node, worker))
  // Node shares one watcher among all callers for a file, so only the first would create a resource.
  refuseMethods(fs, ['watchFile'], statWatcher)
  refuseMethods(tls.TLSSocket.prototype, ['_start', 'connect'], tlsConnection)
  const wrapHandle = Reflect.get(tls.TLSSocket.prototype, '_wrapHandle')
  simulateMethods(patches, tls.TLSSocket.prototype, {
    // Every TLS socket is constructed with this method. Importing got wraps a plain stream in one, only to inspect it.
    _wrapHandle(node, transport?: { stream?: object }, ...rest: unknown[]) {
      if (transport?.stream === undefined || transport.stream instanceof Socket) refuse(node, tlsConnection)
      return wrapHandle.call(this, transport, ...rest)
    },
  })
  simulateMethods(patches, tls, {
    connect: (node, first?: tls.ConnectionOptions) =>
      refuse(node, { ...tlsConnection, what: `a TLS connection${first?.host ? ` to ${first.host}` : ''}` }),
  })
  refuseMethods(http2, ['connect'], http2Session)
}

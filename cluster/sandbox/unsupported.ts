/** Stops nodes from using the parts of Node that are not simulated, before those have any effect, and says what to do instead. */
import childProcess from 'node:child_process'
import http2 from 'node:http2'
import { Socket } from 'node:net'
import tls from 'node:tls'
import workerThreads from 'node:worker_threads'
import { UserError } from '../../core/errors.ts'
import { fillRecord } from '../../core/groups.ts'
import { listCallerFiles } from '../../runtime/caller-files.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { findPackageName } from '../programs/package-name.ts'
import { loadSqlite } from '../sqlite/native.ts'
import { simulateMethods } from './context.ts'
import { simulateConstructor } from './node-resources.ts'

const remedies = {
  tls: 'in this test, use http:// or ws:// and the address of a node, which may stand in for an outside service',
  parallel: 'in this test, do that work in the node itself, or in another node',
} as const

export const http2Session = { what: 'an HTTP/2 or gRPC connection', remedy: 'use HTTP/1.1 or WebSocket in this test' } as const

/** The error's stack leads to the code that started the I/O. */
export function describeEscape({ simulator, id }: Incarnation, what: string, remedy?: string): UserError {
  const general =
    simulator.roles === undefined
      ? 'run the nodes as programs, which have files, or use send, disk, sockets, fetch or a stub, and import modules in the option load'
      : 'replace it with a stub in this test'
  const problem = `${simulator.nameOf(id)} started real I/O (${what}), which Counterpoint does not simulate`
  return new UserError('impure', `checkCluster: ${problem}; ${remedy ?? general}`)
}

/** @param onEscape receives each error before it is thrown to the node, which may catch it */
export function refuseUnsupported(patches: Patches, warnings: Set<string>, onEscape: (error: UserError) => void): void {
  const refuse = (node: Incarnation, what: string, remedy?: string): never => {
    const error = describeEscape(node, what, remedy)
    onEscape(error)
    throw error
  }
  const refuseMethods = (target: object, names: readonly string[], what: string, remedy?: string): void =>
    simulateMethods(
      patches,
      target,
      fillRecord(names, (node: Incarnation) => refuse(node, what, remedy)),
    )

  // A simulated socket has its own versions of these.
  refuseMethods(Socket.prototype, ['_write', '_writev'], 'a socket that it did not open')
  refuseMethods(childProcess, ['spawnSync', 'execSync', 'execFileSync'], 'a child process', remedies.parallel)
  refuseMethods(childProcess.ChildProcess.prototype, ['spawn'], 'a child process', remedies.parallel)
  simulateConstructor(patches, workerThreads, 'Worker', (node) => refuse(node, describeWorker(), remedies.parallel))
  refuseMethods(tls.TLSSocket.prototype, ['_start', 'connect'], 'a TLS connection', remedies.tls)
  const wrapHandle = Reflect.get(tls.TLSSocket.prototype, '_wrapHandle')
  simulateMethods(patches, tls.TLSSocket.prototype, {
    // Every TLS socket is constructed with this method. Importing got wraps a plain stream in one, only to inspect it.
    _wrapHandle(node, transport?: { stream?: object }, ...rest: unknown[]) {
      if (transport?.stream === undefined || transport.stream instanceof Socket) refuse(node, 'a TLS connection', remedies.tls)
      return wrapHandle.call(this, transport, ...rest)
    },
  })
  simulateMethods(patches, tls, {
    connect: (node, first?: tls.ConnectionOptions) =>
      refuse(node, `a TLS connection${first?.host ? ` to ${first.host}` : ''}`, remedies.tls),
  })
  refuseMethods(http2, ['connect'], http2Session.what, http2Session.remedy)
  const sqlite = loadSqlite()
  if (sqlite !== undefined)
    simulateConstructor(patches, sqlite, 'DatabaseSync', (node, args, construct) => {
      // The databases of programs are simulated.
      if (node.simulator.roles === undefined && !/^$|:memory:|mode=memory/.test(String(args[0])))
        warnings.add(
          'A node used real I/O (node:sqlite). Its file is shared by all nodes and runs, and no fault affects it; use disk or programs.',
        )
      return construct(args)
    })
}

/** Names the package that is constructing a worker, since the user may not know that it starts threads. */
function describeWorker(): string {
  // The first two frames are the replacement of the constructor and its proxy.
  const name = findPackageName(listCallerFiles(describeWorker, 3)[2] ?? '')
  return name === undefined ? 'a worker thread' : `a worker thread of the package ${name}`
}

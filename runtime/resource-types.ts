/**
 * What each type of Node's asynchronous resources means for code under test. The table lists the known types one by one, so that a type of
 * a later version of Node or of a native addon is reported instead of ignored.
 */
import asyncHooks, { AsyncResource } from 'node:async_hooks'

export interface ResourceKind {
  /**
   * The way in which a resource of this kind completes.
   * - `inert`: it completes in JavaScript, or does its I/O through other resources.
   * - `timer`: a timeout, an interval or an immediate.
   * - `request`: it ends with one callback.
   * - `optional-request`: the same, except that a synchronous call creates one too, and gives it no callback.
   * - `unobservable`: it may call back at any time, and any number of times.
   * - `unknown`: the table lacks it.
   */
  readonly behaviour: 'inert' | 'timer' | 'request' | 'optional-request' | 'unobservable' | 'unknown'
  /** A noun phrase that describes the resource in messages. */
  readonly what: string
}

export const fileCall = 'a file system call'
export const udpSocket = 'a UDP socket'
export const zlibCall = 'an asynchronous zlib call'
export const cryptoCall = 'an asynchronous crypto call'

const inert: ResourceKind = { behaviour: 'inert', what: '' }

/** The known types of asynchronous resource. Each row has a kind and the names of its types, separated by white space. */
const table: readonly (readonly [ResourceKind, string])[] = [
  [inert, 'PROMISE TickObject BLOBREADER ELDHISTOGRAM SIGNALWRAP SIGINTWATCHDOG TTYWRAP FILEHANDLE DIRHANDLE DNSCHANNEL'],
  // Sockets are noticed when they connect or are written to, and zlib streams when they get input.
  [inert, 'TCPWRAP TCPSERVERWRAP PIPEWRAP PIPESERVERWRAP UDPWRAP TLSWRAP JSSTREAM WRITEWRAP SHUTDOWNWRAP ZLIB'],
  [inert, 'HTTPINCOMINGMESSAGE HTTPCLIENTREQUEST HTTP2SESSION HTTP2SETTINGS HTTP2PING'],
  // Addons built with NAPI-RS create this when they are loaded, and use it only to free buffers.
  [inert, 'CustomGC'],
  [{ behaviour: 'timer', what: 'a real timer' }, 'Timeout Immediate'],
  [{ behaviour: 'request', what: 'the closing of a file' }, 'FILEHANDLECLOSEREQ'],
  [{ behaviour: 'optional-request', what: fileCall }, 'FSREQCALLBACK FSREQPROMISE'],
  [
    { behaviour: 'optional-request', what: cryptoCall },
    `ARGON2REQUEST CHECKPRIMEREQUEST CIPHERREQUEST DERIVEBITSREQUEST HASHREQUEST KEYEXPORTREQUEST KEYGENREQUEST KEYPAIRGENREQUEST
     PBKDF2REQUEST RANDOMBYTESREQUEST RANDOMPRIMEREQUEST SCRYPTREQUEST SIGNREQUEST VERIFYREQUEST`,
  ],
  [{ behaviour: 'unobservable', what: 'a new TCP connection' }, 'TCPCONNECTWRAP'],
  [{ behaviour: 'unobservable', what: 'a new Unix socket connection' }, 'PIPECONNECTWRAP'],
  [{ behaviour: 'unobservable', what: 'a DNS lookup' }, 'GETADDRINFOREQWRAP GETNAMEINFOREQWRAP QUERYWRAP'],
  [{ behaviour: 'unobservable', what: udpSocket }, 'UDPSENDWRAP'],
  [{ behaviour: 'unobservable', what: 'an HTTP/2 stream' }, 'HTTP2STREAM'],
  [{ behaviour: 'unobservable', what: 'a file watcher' }, 'FSEVENTWRAP STATWATCHER'],
  [{ behaviour: 'unobservable', what: 'a child process' }, 'PROCESSWRAP'],
  [{ behaviour: 'unobservable', what: 'a worker thread' }, 'WORKER'],
  [{ behaviour: 'unobservable', what: 'a message port' }, 'MESSAGEPORT'],
]

const kindsByType = new Map(table.flatMap(([kind, types]) => types.split(/\s+/).map((type) => [type, kind] as const)))

/** Returns the kind of an asynchronous resource. It takes the arguments that the `init` hook of `node:async_hooks` receives. */
export function classifyResource(type: string, resource: object): ResourceKind {
  // Such a resource only carries a context, and JavaScript decides when it runs.
  if (resource instanceof AsyncResource) return inert
  if (type.startsWith('sqlite3.')) return { behaviour: 'request', what: 'a SQLite call' }
  return kindsByType.get(type) ?? { behaviour: 'unknown', what: describeUnknown(type) }
}

/** Returns whether a resource of an unknown type may stand for a computation of a native addon. */
export function mayBeAddonComputation(type: string): boolean {
  // NAPI-RS gives this type to asynchronous Rust functions, which exist to do I/O, such as the queries of Prisma's engine.
  return type !== 'napi_resolve_deferred' && !(type in Reflect.get(asyncHooks, 'asyncWrapProviders'))
}

export function describeUnknown(type: string): string {
  if (type === 'undefined' || type === '') return 'an unnamed asynchronous resource of a native addon'
  return `an asynchronous resource of type ${type}`
}

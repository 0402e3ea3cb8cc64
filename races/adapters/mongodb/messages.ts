/** Encodes and decodes the messages of MongoDB's wire protocol. */
import { createRequire } from 'node:module'
import type { Wire } from '../wire/protocol.ts'

export type MongoDocument = Readonly<Record<string, unknown>>

export const opCodes = { query: 2004, compressed: 2012, message: 2013 } as const
const flags = { checksumPresent: 1, moreToCome: 2 }
/** The offsets of the fields that begin an `OP_MSG`. Other messages share those before `flags`. */
const offsets = { requestId: 4, responseTo: 8, opCode: 12, flags: 16, sections: 20 }
const maxMessageLength = 48_000_000

const require = createRequire(import.meta.url)
let bson: typeof import('bson') | undefined

export function loadBson(): typeof import('bson') {
  bson ??= require('bson') as typeof import('bson')
  return bson
}

export function measureMessage(bytes: Buffer): number {
  return bytes.length >= 4 && bytes.length >= bytes.readInt32LE(0) ? bytes.readInt32LE(0) : 0
}

export function isRequest(bytes: Buffer): boolean {
  if (bytes.length < offsets.flags || bytes.readInt32LE(offsets.responseTo) !== 0) return false
  const length = bytes.readInt32LE(0)
  return length > offsets.sections && length <= maxMessageLength && Object.values<number>(opCodes).includes(readOpCode(bytes))
}

export function readOpCode(message: Buffer): number {
  return message.readInt32LE(offsets.opCode)
}

/** Returns whether the server replies to a message, which it does unless the message is an unacknowledged write. */
export function expectsReply(message: Buffer): boolean {
  return readOpCode(message) !== opCodes.message || (message.readUInt32LE(offsets.flags) & flags.moreToCome) === 0
}

/**
 * Returns the body of an `OP_MSG`, with its document sequences as arrays.
 * @param keepsTypes whether numbers stay objects of their BSON types
 */
export function decodeMessage(message: Buffer, keepsTypes = false): MongoDocument {
  const options = { ...(keepsTypes ? { promoteValues: false } : { useBigInt64: true }), bsonRegExp: true, validation: { utf8: false } }
  const decodeAt = (at: number): MongoDocument => loadBson().deserialize(message.subarray(at, at + message.readInt32LE(at)), options)
  const end = message.length - (message.readUInt32LE(offsets.flags) & flags.checksumPresent ? 4 : 0)
  let body: MongoDocument = {}
  // A section is a kind and a length, followed by the rest of the body, or by a name and documents.
  for (let at = offsets.sections + 1; at < end; at += message.readInt32LE(at) + 1) {
    if (message[at - 1] === 0) {
      body = { ...decodeAt(at), ...body }
      continue
    }
    const nameEnd = message.indexOf(0, at + 4)
    const documents: MongoDocument[] = []
    for (let next = nameEnd + 1; next < at + message.readInt32LE(at); next += message.readInt32LE(next)) documents.push(decodeAt(next))
    body = { ...body, [message.toString('utf8', at + 4, nameEnd)]: documents }
  }
  return body
}

/**
 * Encodes a document as an `OP_MSG` message.
 * @param request the message to which this is the reply
 */
export function encodeMessage(body: MongoDocument, request?: Buffer): Buffer {
  const message = Buffer.concat([Buffer.alloc(offsets.sections + 1), loadBson().serialize(body, { ignoreUndefined: true })])
  message.writeInt32LE(message.length, 0)
  message.writeInt32LE(request?.readInt32LE(offsets.requestId) ?? 0, offsets.responseTo)
  message.writeInt32LE(opCodes.message, offsets.opCode)
  return message
}

/** Returns a request with another body, whose reply the client accepts as that of the original. */
export function replaceBody(request: Buffer, body: MongoDocument): Buffer {
  const message = encodeMessage(body)
  message.writeInt32LE(request.readInt32LE(offsets.requestId), offsets.requestId)
  return message
}

/**
 * Runs a command of the adapter's own. On an application's connection, it has the application's privileges.
 * @param keepsTypes see `decodeMessage`
 */
export async function runCommand(wire: Wire, command: MongoDocument, keepsTypes = false): Promise<MongoDocument> {
  return decodeMessage(await wire.exchange(encodeMessage(command), measureMessage), keepsTypes)
}

/** Returns the value at a path of members, or `undefined`. */
export function pick(value: unknown, ...path: string[]): unknown {
  return path.reduce((parent, name) => (parent as MongoDocument | null | undefined)?.[name], value)
}

/** Returns the documents of the array at a path, or none. */
export function pickAll(value: unknown, ...path: string[]): MongoDocument[] {
  const documents = pick(value, ...path)
  return Array.isArray(documents) ? documents : []
}

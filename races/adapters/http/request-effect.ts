/** Describes an HTTP request as an outgoing effect. */

import { isUtf8 } from 'node:buffer'
import { parseIfJson } from '../../../core/lossless-json.ts'
import type { OutgoingEffect } from '../../scheduler/types.ts'
import { describeRequest, redactTokens } from './describe-request.ts'

export interface SentRequest {
  readonly method: string
  /** A URL or a path. */
  readonly target: string
  /** The request's headers, keyed by lowercase name. */
  readonly headers: ReadonlyMap<string, string>
  /** Returns the body of the request. It is called after the run. */
  readonly readBody: () => Buffer | Promise<Buffer>
}

/** The names of headers and of fields of the body under which providers accept an idempotency key. */
const keyName = /^((x-)?([a-z]+-)?idempotency[-_]?(key|token)|paypal-request-id)$/i

/** Returns whether a method changes nothing on the server (RFC 9110, section 9.2), or only opens a tunnel. */
export function isSafeMethod(method: string): boolean {
  return /^(get|head|options|trace|query|connect)$/i.test(method)
}

/** Converts a request to an outgoing effect. Returns `undefined` if its method is safe. */
export function toEffect({ method, target, headers, readBody }: SentRequest): OutgoingEffect | undefined {
  if (isSafeMethod(method)) return undefined
  const text = describeRequest(method, target)
  const read: OutgoingEffect['read'] = async () => {
    const bytes = await readBody()
    const body = parseBody(bytes, headers.get('content-type') ?? '')
    const path = target.replace(/^\w+:\/\/[^/?#]*/, '')
    const [, key] = [...headers, ...Object.entries(typeof body === 'object' ? body : {})].find(([name]) => keyName.test(name)) ?? []
    if (key && typeof key !== 'object') return { payload: { path, body }, idempotencyKey: String(key) }
    return { payload: { path, body }, resource: /^(put|delete)$/i.test(method) ? path : undefined }
  }
  // The name must be equal in all runs, so it leaves out the segments that may be IDs.
  return { name: redactTokens(text).replace(/\/(?!v\d+\b)[^/]*(\d|\*\*\*)[^/]*/g, '/*'), text, read }
}

function parseBody(bytes: Buffer, contentType: string): string | object {
  if (!isUtf8(bytes)) return bytes
  const text = bytes.toString()
  if (contentType.includes('x-www-form-urlencoded')) return Object.fromEntries(new URLSearchParams(text))
  const boundary = /boundary="?([^";]+)/.exec(contentType)?.[1]
  return boundary === undefined ? parseIfJson(text) : text.replaceAll(boundary, '')
}

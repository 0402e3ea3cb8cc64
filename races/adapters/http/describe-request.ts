import { createRequest } from '../../scheduler/step-facts.ts'
import type { StepRequest } from '../../scheduler/types.ts'

/** Returns the method and path of a request. The query and the user part of a URL are left out, because they may hold credentials. */
export function describeRequest(method: string, target: string): string {
  return `${method.toUpperCase()} ${extractPath(target)}`
}

/** Returns the resource that a request reads or writes, for the log. */
export function describeAccess(method: string, target: string): StepRequest {
  return createRequest('url', [redactTokens(extractPath(target))], /^(get|head|options)$/i.test(method))
}

function extractPath(target: string): string {
  return target.replace(/^\w+:\/\/[^/?#]*|[?#].*$/g, '') || '/'
}

/** Matches a path segment that is safe to print: a word, a short number, or a name such as `v2` or `sendMessage`. */
const plainWord = /^(\d{0,9}|[A-Z]{1,4}|[a-z]{1,6}\d{1,2}|[A-Za-z][a-z]{0,14}([A-Z][a-z]{2,14}|By|Id)*)$/
const credentialWord = /token|secret|password|api.?key/i
const minTokenLength = 8

/** Replaces the segments of a path that may be credentials, as in the URL of a webhook or of a password reset. */
export function redactTokens(request: string): string {
  const mayBeToken = (segment: string, previous: string): boolean =>
    segment.length >= minTokenLength &&
    (credentialWord.test(`${previous}/${segment}`) || !segment.split(/[-_.]/).every((word) => plainWord.test(word)))
  return request
    .split('/')
    .map((segment, i, all) => (i > 0 && mayBeToken(segment, all[i - 1] as string) ? '***' : segment))
    .join('/')
}

import { describe, expect, it } from 'vitest'
import type { Json } from '../../core/json.ts'
import type { AnyRaceOptions } from '../options.ts'
import { InjectedFault } from '../scheduler/faults.ts'
import { type RaceOutcome, thrownKey } from './outcome.ts'
import { hasStatus, isConflict, isDefect, isFailure, isRejection, listNewServerErrors } from './refusal.ts'

const named = (name: string, message = 'failed'): Error => Object.assign(new Error(message), { name })

it.each<[Json, boolean]>([
  [{ status: 399 }, false],
  [{ status: 400 }, true],
  [{ statusCode: 499 }, true],
  [{ status: 500 }, false],
  [{ status: 503, error: 'unavailable' }, false],
  [{ status: '404' }, false],
  [{ status: 200, body: { ok: false } }, true],
  [{ status: 200, body: { ok: true } }, false],
  [{ [thrownKey]: '' }, true],
  [{ success: false }, true],
  [{ ok: 0, success: null, error: null }, false],
  [{ error: null, errorCode: 7 }, true],
  [{ errorCode: 0 }, false],
  [[{ ok: false }], false],
  [false, false],
  [null, false],
])('isRejection(%j) is %s', (result, expected) => {
  expect(isRejection(result)).toBe(expected)
})

it.each<[unknown, number, boolean]>([
  [{ status: 500 }, 500, true],
  [{ httpStatus: 499 }, 500, false],
  [{ status: 200, response: { statusCode: 502 } }, 500, true],
  [{ output: { httpStatus: 599 } }, 500, true],
  [{ status: 600 }, 500, false],
  [{ status: '500' }, 500, false],
  [{ status: 100 }, 0, true],
  [{ status: 99 }, 0, false],
  [undefined, 0, false],
])('hasStatus(%j, %i) is %s', (value, minStatus, expected) => {
  expect(hasStatus(value, minStatus)).toBe(expected)
})

describe('isConflict', () => {
  const marking = (conflict?: unknown) => ({ results: { conflict } }) as AnyRaceOptions
  class Busy {}
  /** An error class as compilers for ES5 write it. */
  function LegacyError(): void {}
  Object.setPrototypeOf(LegacyError.prototype, Error.prototype)

  it.each<[string, unknown, unknown, boolean]>([
    ['a status of its own', { status: 409, response: { status: 500 } }, undefined, true],
    ['a status that its own overrides', { status: 502, response: { status: 409 } }, undefined, false],
    ['an exit status beside that of a response', { status: 1, response: { status: 429 } }, undefined, true],
    ['a status although the mark says no', 423, () => false, true],
    ['an injected fault, whatever the mark says', new InjectedFault('crash'), () => true, false],
    ['an error if Error is the mark', new RangeError('busy'), Error, true],
    ['a value if Error is the mark', 'done', Error, false],
    ['an instance of a class that is no error', new Busy(), Busy, true],
    ['an instance of a function that extends Error', Object.create(LegacyError.prototype), LegacyError, true],
    ['a value for which the predicate is truthy', { class: 'busy' }, (result: { class: string }) => result.class, true],
    ['a value that the predicate cannot read', undefined, (result: { code: string }) => result.code, false],
  ])('judges %s', (_, value, mark, expected) => {
    expect(isConflict(value, marking(mark))).toBe(expected)
  })

  it('passes on any other error of the predicate', () => {
    expect(() => isConflict('text', marking(JSON.parse))).toThrow(SyntaxError)
  })

  it('rejects an asynchronous predicate, even if its promise is rejected', () => {
    expect(() =>
      isConflict(
        1,
        marking(() => Promise.reject(new Error('unread'))),
      ),
    ).toThrow('must be synchronous')
  })
})

it('isDefect accepts the errors of the language and injected faults, but no errors with similar names', () => {
  const defects = [new TypeError('a'), new ReferenceError('a'), new SyntaxError('a'), new InjectedFault('lostReply'), { status: 500 }]
  expect(defects.filter(isDefect)).toEqual(defects)
  expect([named('MimeTypeError'), named('TypeErrors'), new RangeError('a'), { status: 499 }, undefined].filter(isDefect)).toEqual([])
})

it.each<[string, Json | Error, string, boolean]>([
  ['a defect', { status: 500 }, '', true],
  ["an error of MongoDB's driver", named('MongoBulkWriteError'), '', true],
  ['an error with a longer prefix', named('MyMongoError'), '', false],
  ['an error with a longer suffix', named('MongoErrorPage'), '', false],
  ["a returned object with the name of MongoDB's error", { ok: false, name: 'MongoServerError' }, '', false],
  ["a server's error with other quotes", new Error('Duplicate entry `a`'), "Duplicate entry 'a'", true],
  ["the first line of a server's error", new Error('deadlock'), 'deadlock\nDETAIL: process 7', true],
  ["a server's error deep in the causes", new Error('a', { cause: { b: { c: { d: { e: 'deadlock' } } } } }), 'deadlock', true],
  ["a refusal that quotes a server's error", { error: 'deadlock' }, 'deadlock', true],
  ["a success that quotes a server's error", { retried: 'deadlock' }, 'deadlock', false],
  ["a refusal after a server's error was handled", new Error('already exists'), 'duplicate key', false],
  ['a short message of a server, which any text may contain', new Error('no column'), 'column "a" is missing', false],
])('isFailure judges %s', (_, value, serverError, expected) => {
  const copy = value instanceof Error ? { [thrownKey]: value.message } : value
  expect(isFailure(value, copy, ['another error', serverError])).toBe(expected)
})

it('reads the serial outcomes only if a call has answered with a 5xx status', () => {
  let reads = 0
  const serial = [Object.defineProperty({}, 'results', { get: () => ++reads && { a: { status: 200 } } }) as RaceOutcome]
  expect([listNewServerErrors({ a: { status: 200 } }, serial), reads]).toEqual([[], 0])
  expect([listNewServerErrors({ a: { status: 500 } }, serial), reads]).toEqual([['a'], 1])
})

/** Tests of the etcd specification: against brute force on small histories, and on large concurrent ones with crashed requests. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Random } from '../../core/random.ts'
import { effort } from '../../core/testing/effort.ts'
import { isRecord, type Value } from '../../core/value.ts'
import type { Spec } from '../spec.ts'
import { etcdRequests } from '../specs/etcd.ts'
import { etcd } from '../specs/index.ts'
import { isLinearizable } from '../testing/brute-force.ts'
import { busyHistory } from '../testing/busy-store.ts'
import { type Call, type Clients, histories } from '../testing/histories.ts'
import { verifyOperations } from '../verify.ts'

const spec = etcd as unknown as Spec
const initial: Value = { revision: 3, keys: { k0: { value: 1, create_revision: 2, mod_revision: 3, version: 2 } }, leases: [] }

/** Returns a function that computes etcd's responses. With `isShort`, it omits version and creation fields, as some recorders do. */
function answering(isShort: boolean): NonNullable<Clients['answer']> {
  const short = (value: Value): Value =>
    Array.isArray(value)
      ? value.map(short)
      : isRecord(value)
        ? Object.fromEntries(Object.entries(value).flatMap(([name, one]) => (/^(version|create_)/.test(name) ? [] : [[name, short(one)]])))
        : value
  return (state, [f, input]) => {
    const done = etcdRequests[f]?.(state as Parameters<(typeof etcdRequests)[string]>[0], input as never)
    if (done === undefined || typeof done === 'string') return null
    return isShort ? short(done.response) : done.response
  }
}

/** Returns a generator of requests over `keys` keys. Some values are written more than once. */
function requests(keys: number): (random: Random, n: number) => Call {
  return (random, n) => {
    const key = `k${random(keys)}`
    const put = ['put', { key, value: random(4) === 0 ? 1 : n }]
    const field = random(2) === 0 ? ['version', '>', 1] : ['value', '=', 1]
    const calls: Call[] = [
      ['delete', key],
      ['put', put[1] as Value],
      ['txn', { compare: [[key, ...field]], success: [put], failure: [['range', key]] }],
      ['txn', { compare: [[key, 'mod_revision', '=', 0]], success: [put, ['delete', `k${random(keys)}`]], failure: [] }],
    ]
    return random(2) === 0 ? ['range', random(4) === 0 ? ['k0', 'k9'] : key] : (calls[random(calls.length)] as Call)
  }
}

/** Returns a transaction that may not advance the revision, or may delete the key that it puts. */
function deleting(n: number): Call {
  const key = `k${n % 2}`
  const put = ['put', { key: 'k1', value: n }]
  const lists: Value[] = [
    [['range', key]],
    [['delete', 'k1']],
    [['delete', 'k1'], put],
    [put, ['delete', 'k1'], ['range', key]],
    [['delete', ['k0', 'k9']], put],
  ]
  const compare = [[key, n % 3 === 0 ? 'version' : 'create_revision', '=', 0]]
  return ['txn', { compare, success: lists[n % 5] as Value, failure: lists[(n >> 1) % 5] as Value }]
}

it.each([false, true])('agrees with brute force on etcd histories (abbreviated responses: %s)', (isShort) => {
  const random = (n: number) => (max: number) => Math.floor(n / 7) % max
  const calls = Array.from(
    { length: 60 },
    (_, i) => (n: number) => (i % 5 === 0 ? deleting(n) : requests(2)(((max: number) => random(n * 31 + i * 97)(max)) as Random, n)),
  )
  const found = { holds: 0, violated: 0 }
  fc.assert(
    fc.property(
      histories({ spec, initial, calls, answer: answering(isShort) }, { processes: 4, ticks: 26, changes: 2, crashes: 5 }),
      (all) => {
        const operations = all.filter(({ completion }) => completion !== 'fail').map((operation, id) => ({ ...operation, id }))
        fc.pre(operations.some(({ completion }) => completion === 'ok'))
        const { verdict } = verifyOperations(operations, spec, { initial, algorithm: 'general', evidence: 'any' })
        const isRight = isLinearizable(operations, spec, initial)
        expect(verdict).toBe(isRight ? 'holds' : 'violated')
        found[isRight ? 'holds' : 'violated']++
      },
    ),
    { numRuns: effort(2000) },
  )
  expect(found.holds).toBeGreaterThan(effort(200))
  expect(found.violated).toBeGreaterThan(effort(100))
})

it.each([
  [1, 10, false],
  [3, 10, true],
  [2, 40, true],
])('accepts 2,500 operations of 20 clients with one in 20 crashed (seed %i, %i keys, abbreviated responses: %s)', (seed, keys, isShort) => {
  const operations = busyHistory({ spec, answer: answering(isShort), call: requests(keys) }, { seed })
  expect(operations.filter(({ completion }) => completion === 'info').length).toBeGreaterThan(90)
  expect(verifyOperations(operations, spec).verdict).toBe('holds')
})

it.each([
  ['lost', 1],
  ['twice', 2],
  ['stale', 3],
] as const)('detects the injected fault "%s" (seed %i)', (fault, seed) => {
  const operations = busyHistory({ spec, answer: answering(false), call: requests(10) }, { seed, fault })
  expect(verifyOperations(operations, spec, { evidence: 'any' }).verdict).toBe('violated')
})

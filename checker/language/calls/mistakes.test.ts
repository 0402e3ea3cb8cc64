import assert from 'node:assert'
import * as nodeCrypto from 'node:crypto'
import { compileFunction } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { check, explore } from '../../check.ts'
import { defineModel } from '../../define-model.ts'
import { traceOfError } from '../../search/error-trace.ts'
import { withSettings } from '../../settings.ts'
import { createSteppingClock } from '../../testing/settings.ts'
import type { Model } from '../model.ts'
import { monitor } from '../monitors.ts'
import { everyOf } from '../quantifiers.ts'
import { cell, cells, fifo, ids } from '../slots.ts'

const stamp = compileFunction('return Date.now()', [], { filename: '/app/node_modules/logger/index.js' })
const scope = { assert, nodeCrypto, defineModel, monitor, everyOf, cell, cells, fifo, ids, stamp, savedClone: structuredClone }

/** Compiles a counter as a user's file, because frames in this folder are not model code. Each part has its own line, from line 2. */
function compileModel({ state = '', event = '', effect = '', property = 'true' }): Model {
  const source = `return defineModel({ name: 'm', about: '',
    state: () => { ${state}; return { n: cell(0), family: cells(2, 'a'), list: cell(['a']), queue: fifo(['a']),
      seen: monitor({ name: 'seen', initial: 0, events: { note: () => { ${event}; return 1 } }, queries: { ok: () => 'a stale read' } }) } },
    actions: (on) => ({ go: on.action({ when: (s) => s.n < 300, then: (s) => { s.seen.note(); if (++s.n === 277) { ${effect} } } }) }),
    properties: (on) => ({ p: on.always((s) => ${property}) }) })`
  return compileFunction(source, Object.keys(scope), { filename: '/app/model.js' })(...Object.values(scope))
}

describe('a message in a quantifier', () => {
  it.each(['s.family', 's.list', '[...s.queue]', 'ids(2)', '[1, 2]'])('is an error, with the line, on %s', { tags: 'slow' }, (list) => {
    for (const quantifier of ['every', 'some'])
      expect(() => check(compileModel({ property: `${list}.${quantifier}(() => s.n < 277 || 'overdrawn')` }))).toThrow(
        new RegExp(`model.js:5:\\d+: .*the callback of \`${quantifier}\` returned "overdrawn".*everyOf`),
      )
  })

  it.each([
    "[9].map((max) => s.n < max || 'too many').every(Boolean)",
    "[9, 999].map((max) => s.n < max || 'overdrawn').every(Boolean)",
    "[999, 9].map((max) => s.n < max || 'overdrawn').every((ok) => ok)",
    "((below) => [9].every((max) => below(max)))((max) => s.n < max || 'too many')",
  ])('is an error if the callback only passes it on: %s', (property) => {
    expect(() => check(compileModel({ property }))).toThrow(/model.js:5:\d+: the callback of `every` .*everyOf/)
  })

  it('is a gap if it is a single word that could be data', () => {
    const property = "[9].map((max) => s.n < max || 'overdrawn').every(Boolean)"
    expect(check(compileModel({ property })).gaps).toMatchObject([{ name: 'string-as-condition:overdrawn' }])
  })

  it.each(["['Ann Lee'].some((_, i, names) => names[i])", "[new Map([[0, 'Ann Lee']])].some((names) => names.get(0))"])(
    'is not suspected in data with spaces: %s',
    (property) => expect(check(compileModel({ property })).verdict).toBe('holds'),
  )

  it.each([
    's.family.every(Boolean)',
    's.family.every((name) => name)',
    's.list.some((name) => name)',
    "everyOf(s.list, () => s.n < 9 || 'too many')",
  ])('does not warn about %s', (property) => expect(check(compileModel({ property })).warnings).toEqual([]))
})

describe('the clock and random numbers', () => {
  it.each([
    'Date.now()',
    'new Date()',
    'Date()',
    'performance.now()',
    'process.hrtime()',
    'process.hrtime.bigint()',
    'Math.random()',
    'crypto.randomUUID()',
    'crypto.getRandomValues(new Uint8Array(1))',
    'nodeCrypto.randomUUID()',
    'nodeCrypto.getRandomValues(new Uint8Array(1))',
  ])('rejects %s even if the error is caught', { tags: 'slow' }, (call) => {
    for (const [i, part] of ['state', 'event', 'effect'].entries())
      expect(() => check(compileModel({ [part]: `try { ${call} } catch {}` }))).toThrow(new RegExp(`model.js:${i + 2}:.* is impure`))
  })

  it('allows them without the purity check', () => {
    expect(check(compileModel({ state: 'Date.now()', effect: 'Math.random()' }), { checkPurity: false }).verdict).toBe('holds')
  })

  it('lists it as untested if a library reads the clock', () => {
    expect(check(compileModel({ effect: 'stamp()' }))).toMatchObject({
      verdict: 'holds',
      untested: [expect.stringMatching(/model.js:4:\d+: a library calls Date.now\(\)/)],
    })
  })

  it('leaves dates with a given time unchanged', () => {
    const property =
      '[new Date(5), new (class extends Date {})(5)].every((d, i) => +d === 5 && d instanceof Date && (d.constructor === Date) === !i)'
    expect(check(compileModel({ property }))).toMatchObject({ verdict: 'holds', warnings: [] })
  })
})

it('restores the built-in functions at each yield and after an error', { tags: 'slow' }, () => {
  const listBuiltIns = () => [structuredClone, Date, Date.now, Math.random, Array.prototype.every, performance.now, nodeCrypto.randomUUID]
  const before = listBuiltIns()
  const run = explore(compileModel({ effect: 'Date.now()' }), withSettings({ clock: createSteppingClock(1000) }, {}))
  expect(run.next().done).toBe(false)
  expect(listBuiltIns()).toEqual(before)
  expect(() => [...run]).toThrow('impure')
  expect(listBuiltIns()).toEqual(before)
})

it('clones a family with a saved reference to structuredClone', () => {
  expect(() => check(compileModel({ effect: 'savedClone(s.family)' }))).not.toThrow()
})

it('reports a failed assertion with its line, its values and a trace', async () => {
  const error = await (async () => check(compileModel({ effect: 'assert.strictEqual(s.n, 0)' })))().catch((thrown: Error) => thrown)
  expect(String(error)).toMatch(/model.js:4:.*277 !== 0/)
  expect(traceOfError(error)?.steps).toHaveLength(276)
})

it('omits the expression that Node quotes for assert(x), which is wrong in a compiled file', () => {
  expect(() => check(compileModel({ effect: 'assert(s.n < 0)' }))).toThrow(/model.js:4:.* threw: assertion failed$/)
})

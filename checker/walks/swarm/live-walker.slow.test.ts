import { describe, expect, it } from 'vitest'
import { check, program, simulation } from '../../index.ts'
import { compileDefinition, describeStoredState, followLiveWalks } from '../../testing/live-walks.ts'
import { referenceExplore } from '../../testing/reference.ts'

/** Node 0 sends two messages, and node 1 logs the first two that it receives. */
function defineSender(options: string, log = 'cell([])', message = '{ n: s.sent }'): string {
  return `state: () => ({ sent: cell(0), log: ${log}, net: network({ nodes: 2, ${options} }) }),
    actions: (on) => ({
      send: on.action({ when: (s) => s.sent < 2, then: (s) => { s.sent++; s.net.send(0, 1, ${message}) } }),
      receive: on.receive('net', { when: (s) => s.log.length < 2, then: (s, to, message) => { s.log.push(message.n) } }),
    })`
}

const prelude = `
  class Note { constructor(n) { this.n = n } }
  class Secret { #n; constructor(n) { this.#n = n } get n() { return this.#n } [Symbol.for('nodejs.util.inspect.custom')]() { return 'Secret ' + this.#n } }
  const codecs = { Secret: { is: (x) => x instanceof Secret, encode: (x) => x.n, decode: (n) => new Secret(n) } }
  const empty = { items: [] }`

const features: Readonly<Record<string, string>> = {
  'an unordered network': defineSender(''),
  'a fifo network': defineSender("order: 'fifo'"),
  drops: defineSender('drops: 1'),
  'drops on a fifo network': defineSender("order: 'fifo', drops: 1"),
  duplicates: defineSender('duplicates: 1'),
  'duplicates on a fifo network': defineSender("order: 'fifo', duplicates: 1"),
  'unlimited duplicates': defineSender('duplicates: Infinity, drops: 1'),
  'equal messages with unlimited duplicates': defineSender('duplicates: Infinity, drops: 1', 'cell([])', '{ n: 0 }'),
  partitions: defineSender('partitions: 1'),
  cuts: defineSender('cuts: 1'),
  'obsolete messages': defineSender('obsolete: (s) => s.log.length === 2, duplicates: 1'),
  'initial messages': defineSender('initial: [{ from: 1, to: 0, message: { n: 7 } }]'),
  'initial messages beside plain fields': defineSender('initial: [{ from: 1, to: 0, message: new Note(7) }]', '[]'),
  'messages with unsorted keys': defineSender('', '[]', '{ z: 0, n: s.sent }'),
  'messages of a class': defineSender('duplicates: Infinity', '[]', 'new Note(s.sent)'),
  'messages with a codec': `codecs, ${defineSender('duplicates: 1', '[]', 'new Secret(s.sent)')}`,
  'a handler that changes a message that stays in flight': `
    state: () => ({ log: [], net: network({ nodes: 1, duplicates: Infinity, initial: [{ from: 0, to: 0, message: { n: 0 } }] }) }),
    actions: (on) => ({ receive: on.receive('net', { when: (s) => s.log.length < 3, then: (s, to, m) => { s.log.push(m.n++) } }) })`,
  'a sender that changes what it has sent': `
    state: () => ({ own: [], got: [], net: network({ nodes: 2 }) }),
    actions: (on) => ({
      send: on.action({ when: (s) => s.own.length < 2, then: (s) => { s.net.broadcast(0, s.own); s.own.push(1) } }),
      receive: on.receive('net', { then: (s, to, list) => { s.got = list } }),
    })`,
  'several handlers that accept one message': `
    state: () => ({ by: cell(''), net: network({ nodes: 1, initial: [{ from: 0, to: 0, message: 1 }] }) }),
    actions: (on) => Object.fromEntries(['a', 'b', 'c'].map((name) =>
      [name, on.receive('net', { when: () => name !== 'b', then: (s) => { s.by = name } })]))`,
  anyOf: `state: () => ({ a: cell(anyOf([0, 1])), b: anyOf([{ n: 0 }, { n: 5 }]), c: cells(2, (i) => i === 0 ? anyOf([0, 1]) : 0) }),
    actions: (on) => ({ add: on.action({ when: (s) => s.a < 2, then: (s) => { s.b.n += ++s.a } }) })`,
  choose: `state: () => ({ n: cell(0), picked: cell(null) }),
    actions: (on) => ({ pick: on.action({ when: (s) => s.n < 2, then: (s) => { s.n++; s.picked = choose([{ a: choose([1, 2]) }, null]) } }) })`,
  'a choice from an empty list after a write': `state: () => ({ n: 0, m: 0 }),
    actions: (on) => ({
      pick: on.action({ then: (s) => { s.m++; s.m = choose(s.n === 1 ? [4, 5] : []) } }),
      count: on.action({ when: (s) => s.n < 2, then: (s) => { s.n++ } }),
    })`,
  'equal objects in over and choose': `state: () => ({ list: [{ n: 0 }, { n: 0 }], left: 2 }),
    actions: (on) => ({
      add: on.action({ over: (s) => s.list, when: (s) => s.left > 0, then: (s, one) => { s.left--; one.n++; choose(s.list).n += 10 } }),
    })`,
  'objects in each': `state: () => ({ sum: 0 }),
    actions: (on) => ({ add: on.action({ each: [{ n: 1 }, { n: 3 }], when: (s) => s.sum < 4, then: (s, { n }) => { s.sum += n } }) })`,
  'bags, fifos and sets': `state: () => ({ bag: bag([{ n: 1 }, { n: 1 }, { n: 2 }]), queue: fifo(), seen: set() }),
    actions: (on) => ({
      move: on.action({ over: (s) => s.bag, then: (s, item) => { s.bag.remove(item); s.queue.push(item) } }),
      see: on.action({ when: (s) => s.queue.length > 0, then: (s) => { s.seen.add(s.queue.shift()) } }),
    })`,
  'cells that are assigned a constant or each other': `state: () => ({ a: cell(empty), b: cell(null) }),
    actions: (on) => ({
      reset: on.action({ then: (s) => { s.a = empty } }),
      share: on.action({ then: (s) => { s.b = s.a } }),
      add: on.action({ when: (s) => s.a.items.length < 2, then: (s) => { s.a.items.push(0) } }),
    })`,
  'classes, maps and shared objects': `state: () => { const note = new Note(0); return { note, byName: new Map([['a', note]]) } },
    actions: (on) => ({
      add: on.action({ when: (s) => s.note.n < 2, then: (s) => { s.note.n++ } }),
      replace: on.action({ then: (s) => { s.byName.set('a', new Note(s.note.n)) } }),
    })`,
  'a cell with a codec': `codecs, state: () => ({ secret: cell(new Secret(0)) }),
    actions: (on) => ({ add: on.action({ when: (s) => s.secret.n < 2, then: (s) => { s.secret = new Secret(s.secret.n + 1) } }) })`,
  'a disk that crashes': `state: () => ({ step: cell(0), disk: disk({ initial: { log: [] }, crashes: 1 }) }),
    actions: (on) => ({
      append: on.action({ when: (s) => s.step === 0, then: (s) => { s.step = 1; s.disk.append('log', { z: 1, a: 2 }) } }),
      sync: on.action({ when: (s) => s.step === 1, then: (s) => { s.disk.sync('log'); s.step = 2 } }),
      crash: on.crash('disk', { then: (s) => { s.step = 3 } }),
    })`,
  'disks whose syncs fail': `state: () => ({ done: false, disk: disk({ nodes: 2, initial: { log: [] }, crashes: 1, syncFailures: 1, atomicWrites: true }) }),
    actions: (on) => ({
      append: on.action({ when: (s) => !s.done, then: (s) => { s.done = true; s.disk[1].append('log', 1); s.disk[1].sync('log') } }),
      crash: on.crash('disk', { then: (s) => { s.done = true } }),
    })`,
  'a monitor': `state: () => ({
      last: cell(null),
      seen: monitor({ name: 'seen', initial: [], events: { add: (all, n) => [...all, n] }, queries: { all: (all) => all, count: (all) => all.length } }),
    }),
    actions: (on) => ({
      add: on.action({ each: [0, 1], when: (s) => s.seen.count < 2, then: (s, n) => { s.seen.add(n); s.last = s.seen.count } }),
    })`,
  'a boundary': `state: () => ({ a: 0, b: 0 }), boundary: (s) => s.a + s.b < 3,
    actions: (on) => ({ a: on.action({ then: (s) => { s.a++ } }), b: on.action({ then: (s) => { s.b += 2 } }) })`,
}

describe('walks on ordinary objects', () => {
  it.each(Object.keys(features))('take only transitions, and visit every reachable state, with %s', (feature) => {
    const model = compileDefinition(features[feature] as string, prelude)
    const instance = program(model)
    const reachable = [...referenceExplore(instance).states.values()].map((state) => describeStoredState(simulation(instance), state))
    expect(reachable.length).toBeGreaterThan(2)
    expect(followLiveWalks(instance, { walks: 10_000, length: 8, states: reachable.length })).toEqual(new Set(reachable))
    // Walks on a machine would add to the counted calls.
    const { modelRuns } = check(model, { strategy: 'swarm', walks: 3, maxDepth: 8, checkPurity: false })
    expect(modelRuns).toBe(0)
  })
})

/**
 * Generates small protocols whose messages expire: a handler ignores those of earlier terms, until a restart or another node revives them.
 * They declare a symmetry, and treat all nodes alike unless a trap breaks it.
 */
import { isDeepStrictEqual } from 'node:util'
import { compileFunction } from 'node:vm'
import { seeded } from '../../core/random.ts'
import * as counterpoint from '../index.ts'

/** Conditions under which the node `i` ignores the term `t` from the node `j`. */
const filters = [
  't < s.node[i].term',
  't <= s.node[i].term',
  't !== s.node[i].term',
  's.node[i].term > 0',
  's.node[i].mark === 1',
  's.node[i].mark === 0',
  't <= s.node[i].term || s.node[i].mark === 1',
  't !== s.node[j].term',
  's.node[j].mark === 0 && s.node[i].term > 0',
  's.flag === 0',
  's.flag === 1 || t < s.node[i].term',
  '!s.net.connected(j, i)',
  's.seen.has(t)',
  'false',
]
/** Only statements that spend fuel or raise a term send, so the state space is finite. */
const reactions = [
  's.node[i].term = t',
  's.node[i].mark = 1',
  's.node[i] = { term: t, mark: 1 }',
  's.node[i].mark = 1 - s.node[i].mark',
  's.node[j].mark = 1',
  's.flag = t % 2',
  's.seen.add(t)',
  's.node[i].mark = choose([0, s.node[i].mark])',
  'if (t > s.node[i].term) { s.node[i].term = t; s.net.send(i, j, t) }',
  'if (s.fuel > 0) { s.fuel--; s.net.send(i, j, t) }',
  's.acks.send(0, 0, t % 2)',
  's.log.note(t)',
]
/** Steps of the node `i` that may revive a message. They come late, so that the search has discarded it by then. */
const revivals = [
  'if (s.node[i].term > 0) s.node[i].term = 0',
  'if (s.fuel === 0) s.node[i] = { term: 0, mark: 0 }',
  'if (s.fuel === 0 && s.node.every((node) => node.term > 0)) s.node[i].term--',
  'if (s.node.every((node) => node.mark === 1)) s.node[i].mark = 0',
  'if (s.node[i].term > 0) s.node[i].mark = 1',
  'if (s.fuel === 0) s.flag = 1 - s.flag',
  'if (s.fuel === 0 && s.flag === 1) s.seen.delete(1)',
  '',
]
const observations = [
  's.flag === 1',
  's.node.every((node) => node.mark === 1)',
  's.node.some((node) => node.mark === 1 && node.term === 0)',
  's.node.every((node) => node.term === 1)',
  's.node.some((node) => node.term === 2)',
  's.seen.has(1)',
  's.fuel === 0',
  's.log.isOrdered',
]
const networkOptions = [
  '',
  '',
  'drops: 1',
  'drops: Infinity',
  'duplicates: 1',
  'drops: Infinity, duplicates: Infinity',
  'partitions: 1',
  'partitions: 1, heals: false',
  'cuts: 1',
  "order: 'fifo', drops: 1",
]
const stepProperties = [
  '',
  '',
  "rises: on.step('', (a, b) => a.node.every((node, i) => node.term <= b.node[i].term)),",
  "grows: on.step('', 'flag', (before, after) => before < after),",
  "acts: on.step('', (a, b) => a.flag === 0 || a.fuel !== b.fuel || a.node.some((node, i) => node.mark !== b.node[i].mark)),",
]

/** Something that only the delivery of an ignored message reveals, so that inference could hide it. */
export type Trap = 'lopsided handler' | 'lopsided step property' | 'compared networks'

/** Returns the source of an action and a property that set a trap. Each may be empty. */
function setTrap(trap: Trap | undefined, pick: (items: readonly string[]) => string): { action: string; property: string } {
  if (trap === undefined) return { action: '', property: '' }
  const node = `s.node[${pick(['0', '1'])}]`
  const isSpecial = `${node}.term ${pick(['>', '<'])} s.node[${node.includes('0') ? 1 : 0}].term`
  if (trap === 'lopsided handler') {
    // Only the first candidate pleads, so the representatives may never send to the one node that listens.
    const action = `plead: on.action({ each: ids(2), when: (s, i) => !s.hasPleaded && s.node[i].term === 1 && s.node.every((node, j) => j === i || node.term === 0),
      then: (s, i) => { s.hasPleaded = true; s.netOfPleas.send(i, 1 - i, 0) } }),
    listen: on.receive('netOfPleas', { then: (s, i) => { if (i === ${pick(['0', '1'])} && ${pick(['true', ...observations])}) s.flag = 2 } }),`
    return { action, property: '' }
  }
  const cells = '(s) => [s.node.map((node) => [node.term, node.mark]), s.flag, s.fuel, [...s.seen], s.log.isOrdered]'
  const isQuiet = pick(['s.net === after.net', 'isDeepStrictEqual(s.net, after.net)'])
  const excuse = trap === 'compared networks' ? isQuiet : `!(${isSpecial})`
  return {
    action: '',
    property: `useful: on.step('', (s, after) => String([s].map(${cells})) !== String([after].map(${cells})) || ${excuse}),`,
  }
}

/** Returns a model with its source text, for the message of a failure. */
export function createTermProtocol(seed: number, trap?: Trap): { readonly model: counterpoint.Model; readonly source: string } {
  const random = seeded(seed)
  const pick = (items: readonly string[]): string => items[random(items.length)] as string
  const nodes = pick(['2', '2', '2', trap === undefined ? '3' : '2'])
  const handler = (): string =>
    pick([
      `{ then: (s, i, t, j) => { if (${pick(filters)}) return; ${pick(reactions)}; ${pick(['', ...reactions])} } }`,
      `{ when: (s, i, t, j) => !(${pick(filters)}), then: (s, i, t, j) => { ${pick(reactions)} } }`,
    ])
  const observe = (): string => `(${pick(observations)}) && ${pick(['', '!'])}(${pick(observations)})`
  const node = '() => ({ term: 0, mark: 0 })'
  const fuel = nodes === '2' ? pick(['1', '2', '2']) : '1'
  const { action, property } = setTrap(trap, pick)
  const source = `return defineModel({
  name: 'terms', about: '',
  state: () => ({
    ${pick([`node: cells(${nodes}, ${node}), flag: cell(0)`, `node: ids(${nodes}).map(${node}), flag: 0`])}, fuel: cell(${fuel}), seen: set(),
    log: monitor({ name: 'log', initial: 0, events: { note: (last, t) => (last < 0 || t < last ? -1 : t) }, queries: { isOrdered: (last) => last >= 0 } }),
    net: network({ nodes: ${nodes}, ${pick(networkOptions)} }),
    acks: network({ nodes: 1, duplicates: Infinity }),
    ${action && 'hasPleaded: cell(false), netOfPleas: network({ nodes: 2 }),'}
  }),
  symmetry: () => ({ ids: ids(${nodes}), in: { node: perId(), net: {}, ${action && 'netOfPleas: {}'} } }),
  ${pick(['', '', '', `boundary: (s) => !(${observe()} && s.flag === 1),`])}
  actions: (on) => ({
    campaign: on.action({
      each: ids(${nodes}),
      when: (s) => s.fuel > 0,
      then: (s, i) => { s.fuel--; s.node[i].term++; for (const j of ids(${nodes})) if (${pick(['true', 'j !== i'])}) s.net.send(i, j, s.node[i].term) },
    }),
    revive: on.action({ each: ids(${nodes}), then: (s, i) => { ${pick(revivals)}; ${pick(['', ...revivals])} } }),
    first: on.receive('net', ${handler()}),
    ${pick(['', '', `second: on.receive('net', ${handler()}),`])}
    ${action}
    ack: on.receive('acks', { then: (s, _, t) => { if (${pick(['s.flag === 0', 's.fuel > 0', 'false'])}) return; s.seen.add(t) } }),
  }),
  properties: (on) => ({
    one: on.always((s) => !(${observe()})),
    other: on.always((s) => !(${observe()} && ${observe()})),
    reached: on.sometimes((s) => ${observe()}),
    ${property || pick(stepProperties)}
  }),
})`
  const scope = { ...counterpoint, isDeepStrictEqual }
  return { model: compileFunction(source, Object.keys(scope))(...Object.values(scope)), source }
}

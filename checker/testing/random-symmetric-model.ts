/**
 * Generates small random models with symmetric processes, optionally with code that breaks the symmetry. Permutation is implemented here
 * independently of the engine, slot by slot, to count orbits by brute force.
 */
import fc from 'fast-check'
import { canonicalKey, type Json } from '../../core/json.ts'
import type { State } from '../interpreter/simulation.ts'
import type { Program } from '../language/program.ts'
import { type Code, code, oneOf, text } from './random-code.ts'
import { compile, type RandomModel } from './random-model.ts'

export interface RandomSymmetricModel extends RandomModel {
  /** The lists of interchangeable process IDs. */
  readonly lists: readonly (readonly number[])[]
}

const lists: readonly RandomSymmetricModel['lists'][] = [
  [[0, 1]],
  [[0, 1, 2]],
  [[0, 1, 2]],
  [[0, 2, 1]],
  [[0, 1, 2, 3]],
  [
    [0, 1],
    [2, 3],
  ],
  [[1, 2]],
]

/** @param allowAsymmetry whether generated code may single out a process */
export function randomSymmetricModel(allowAsymmetry: boolean): fc.Arbitrary<RandomSymmetricModel> {
  return fc.constantFrom(...lists).chain((drawn) =>
    definition(drawn, allowAsymmetry).map((source) => ({
      source,
      model: compile(source),
      lists: drawn,
      [fc.toStringMethod]: () => source,
    })),
  )
}

const k = text('0', '1', '2')
const either = (allowAsymmetry: boolean, right: Code, wrong: Code): Code =>
  allowAsymmetry ? fc.oneof({ weight: 9, arbitrary: right }, { weight: 1, arbitrary: wrong }) : right

function definition(drawn: RandomSymmetricModel['lists'], allowAsymmetry: boolean): Code {
  const n = Math.max(...drawn.flat()) + 1
  const alone = Array.from({ length: n }, (_, id) => id).filter((id) => !drawn.flat().includes(id))
  // Code may name a process that is in no list, or distinguish between the lists, without breaking the symmetry.
  const named = [...alone.map((id) => `$i === ${id}`), ...(drawn.length > 1 ? ['$i < 2'] : [])]
  const condition = either(
    allowAsymmetry,
    oneOf(
      code`s.at[$i] === ${k}`,
      code`s.at[$i] !== s.at[$j]`,
      text(
        's.peer[$i] === null',
        's.peer[$i] === $j',
        's.owner === $i',
        's.owner === null',
        's.seen[$i].includes($j)',
        's.seen[$i].length > 1',
      ),
      code`s.view[$i][$j] === ${k}`,
      code`s.at.count((at) => at === ${k}) > 1`,
      code`s.at.some((at) => at === ${k})`,
      code`s.sent.has({ to: $i, k: ${k} })`,
      code`s.sent.where({ to: $j }).length > 0`,
      ...(named.length > 0 ? [text(...named)] : []),
    ),
    text('$i === 1', 's.at[1] === 1', 's.owner === 0', '$i < $j'),
  )
  const statement = either(
    allowAsymmetry,
    oneOf(
      code`s.at[$i] = ${k}`,
      text(
        's.at[$i] = (s.at[$i] + 1) % 3',
        's.at[$j] = s.at[$i]',
        's.peer[$i] = $j',
        's.peer[$i] = null',
        's.owner = $i',
        's.owner = null',
      ),
      text(
        's.seen[$i] = [...new Set([...s.seen[$i], $j])].sort()',
        's.seen[$i] = s.seen[$j]',
        's.view[$i] = s.view[$j]',
        's.seen[$i] = []',
      ),
      code`s.view[$i][$j] = ${k}`,
      code`s.sent.add({ to: $j, k: ${k} })`,
      code`for (const to of ids(${text(String(n))})) if (to !== $i) s.sent.add({ k: ${k}, to })`,
      text('s.last.push($i)', 's.net.send($i, $j, { about: $i })', 's.net.send($i, $j, { about: $j })'),
    ),
    text('s.owner = 1', `s.peer[$i] = ($i + 1) % ${n}`, 's.at[0] = 1', 's.seen[$i] = [$i, ...s.seen[$i]]'),
  )
  const claim = either(
    allowAsymmetry,
    oneOf(
      code`s.at.every((at) => at !== ${k})`,
      code`s.owner === null || s.at[s.owner] === ${k}`,
      text(
        's.peer.every((peer, i) => peer !== i)',
        's.seen.every((all) => all.length < 2)',
        's.peer.every((peer) => peer === null || peer === s.owner)',
      ),
      code`s.at.count((at) => at === ${k}) < 2`,
      text('s.view.every((all, i) => all[i] === 0)', 's.sent.size < 2'),
    ),
    text('s.owner !== 1', 's.at[1] === 0', 's.peer[0] !== 1', 's.seen[1].length === 0'),
  )
  const action = fc
    .record({
      each: fc.constantFrom(
        { head: `each: ids(${n}), over: () => ids(${n}), `, parameters: 's, i, j', i: 'i', j: 'j' },
        { head: `each: ids(${n}).flatMap((i) => ids(${n}).map((j) => [i, j])), `, parameters: 's, [i, j]', i: 'i', j: 'j' },
        { head: `each: ids(${n}), `, parameters: 's, i', i: 'i', j: 'i' },
        { head: `each: [0, 1], over: () => ids(${n}), `, parameters: 's, v, i', i: 'i', j: 'i' },
        { head: 'over: (s) => s.sent, ', parameters: 's, message', i: 'message.to', j: 'message.to' },
        { head: `each: ids(${n}), over: (s) => s.sent, `, parameters: 's, i, message', i: 'i', j: 'message.to' },
        { head: 'over: (s) => s.last.front, ', parameters: 's, last', i: 'last', j: 'last' },
      ),
      when: fc.array(condition, { maxLength: 1 }),
      then: fc.array(statement, { minLength: 1, maxLength: 2 }),
    })
    .map(({ each: { head, parameters, i, j }, when, then }) => {
      const fill = (source: string): string => source.replaceAll('$i', i).replaceAll('$j', j)
      const guard = when.length === 0 ? '' : `when: (${parameters}) => ${fill(when.join(' && '))}, `
      return `on.action({ ${head}${guard}then: (${parameters}) => { ${fill(then.join('; '))} } })`
    })
  const receive = statement.map((then) => {
    const filled = then.replaceAll('$i', 'to').replaceAll('$j', 'm.about')
    return `on.receive('net', { then: (s, to, m, from) => { ${filled} } })`
  })
  const property = oneOf(
    code`on.always('a', (s) => ${claim})`,
    code`on.always('b', { one: (s) => ${claim}, two: (s) => ${claim} })`,
    code`on.sometimes('c', (s) => !(${claim}))`,
    code`on.step('d', 'at', (before, after) => after !== ${k} || before !== ${k})`,
    code`on.step('e', (before, after) => ((s) => ${claim})(before) || ((s) => ${claim})(after))`,
  )
  return fc
    .record({
      actions: fc.array(action, { minLength: 2, maxLength: 3, size: 'max' }),
      receive,
      properties: fc.array(property, { minLength: 1, maxLength: 3, size: 'max' }),
      done: fc.option(claim),
      inside: fc.option(claim),
      at: either(allowAsymmetry, text('0', '0', 'anyOf([0, 1])'), text('(i) => (i === 1 ? 1 : 0)')),
      sent: text('set()', `setAmong([], ids(${n}).flatMap((to) => [0, 1].map((k) => ({ to, k }))))`),
      net: text('', '', '', ', drops: 1', ", order: 'fifo'", ', duplicates: Infinity', ', partitions: 1', ', cuts: 1'),
    })
    .map((d) =>
      [
        'defineModel({',
        "  name: 'random', about: '', valueSemantics: true,",
        '  state: () => ({',
        `    at: cells(${n}, ${d.at}), peer: cells(${n}, null), owner: cell(null), seen: cells(${n}, []),`,
        `    view: cells(${n}, () => ids(${n}).map(() => 0)), sent: ${d.sent}, last: fifo(), net: network({ nodes: ${n}${d.net} }),`,
        '  }),',
        '  symmetry: () => ({',
        `    ids: ${JSON.stringify(drawn)},`,
        "    in: { at: perId(), peer: perId('id'), owner: 'id', seen: perId('ids'), view: perId(perId()), sent: { to: 'id' }, last: 'id', net: { about: 'id' } },",
        '  }),',
        `  boundary: (s) => s.sent.size < 3 && s.last.length < 2 && s.net.size < 2${d.inside === null ? '' : ` && (s.owner === null || ${d.inside})`},`,
        ...(d.done === null ? [] : [`  done: (s) => ${d.done},`]),
        '  actions: (on) => ({',
        ...d.actions.map((each, i) => `    a${i}: ${each},`),
        `    hear: ${d.receive},`,
        '  }),',
        '  properties: (on) => ({',
        ...d.properties.map((each, i) => `    p${i}: ${each},`),
        '  }),',
        '})',
      ].join('\n'),
    )
}

type Sent = { readonly from: number; readonly message: { readonly about: number } }

/** Returns a key for a state's orbit: the least canonical key among its permutations. */
export function orbitOf({ shape }: Program, state: State, permutations: readonly (readonly number[])[]): string {
  const record = new Map(shape.slots.map(({ name }, slot) => [name, state[slot] as Json]))
  return permutations.map((to) => canonicalKey([...record.keys()].map((name) => permuteSlot(name, record, to)))).sort()[0] as string
}

/** Returns the value of a slot after each process p is renamed to `to[p]`. */
function permuteSlot(name: string, record: ReadonlyMap<string, Json>, to: readonly number[]): Json {
  const [, family = '', index = ''] = /^([\w.]+)(?:\[(\d+)\])?$/.exec(name) ?? []
  const from = (id: number): number => to.indexOf(id)
  const id = (value: Json | undefined): Json => (typeof value === 'number' ? (to[value] as number) : (value ?? null))
  const held = record.get(`${family}[${from(Number(index))}]`) as Json
  const nodes = to.length
  const envelope = (sent: Json): Json => ({ from: id((sent as Sent).from), message: { about: id((sent as Sent).message.about) } })
  const inOrder = (all: readonly Json[]): Json => all.map((one) => canonicalKey(one)).sort()
  switch (family) {
    case 'at':
      return held
    case 'peer':
      return id(held)
    case 'owner':
      return id(record.get(name))
    case 'seen':
      return (held as number[]).map((one) => to[one] as number).sort()
    case 'view':
      return (held as Json[]).map((_, i) => (held as Json[])[from(i)] as Json)
    case 'sent':
      return inOrder((record.get(name) as { to: number; k: number }[]).map((one) => ({ ...one, to: id(one.to) })))
    case 'last':
      return (record.get(name) as Json[]).map(id)
    case 'net.inbox':
      return inOrder((held as Json[]).map(envelope))
    case 'net.channel': {
      const [receiver, sender] = [Math.floor(Number(index) / nodes), Number(index) % nodes]
      return (record.get(`${family}[${from(receiver) * nodes + from(sender)}]`) as Json[]).map(envelope)
    }
    case 'net.side': {
      const side = record.get(name) as number[] | null
      const after = side?.map((one) => to[one] as number) ?? []
      return side && to.map((_, i) => after.includes(i) !== after.includes(0))
    }
    case 'net.unheard':
      return (record.get(name) as number[] | null)?.map((one) => to[one] as number).sort() ?? null
    default:
      return record.get(name) as Json
  }
}

/** Returns all permutations that keep each process within its list. */
export function permutationsOf(drawn: RandomSymmetricModel['lists']): readonly (readonly number[])[] {
  const nodes = Math.max(...drawn.flat()) + 1
  const orders = (ids: readonly number[]): number[][] =>
    ids.length === 0 ? [[]] : ids.flatMap((id) => orders(ids.filter((other) => other !== id)).map((rest) => [id, ...rest]))
  return drawn.reduce<readonly (readonly number[])[]>(
    (all, ids) =>
      all.flatMap((to) => orders(ids).map((order) => to.map((same, id) => (ids.includes(id) ? (order[ids.indexOf(id)] as number) : same)))),
    [Array.from({ length: nodes }, (_, id) => id)],
  )
}

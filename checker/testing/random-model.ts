/**
 * Generates small random models that use the whole modelling language. Each is compiled from `source`, so a failure shrinks to a few lines
 * that can be pasted into a file.
 */

import fc from 'fast-check'
import type { Model } from '../index.ts'
import * as language from '../index.ts'
import { setAmong } from '../language/slots.ts'
import { type Code, code, oneOf, type SlotName, slotNames, text } from './random-code.ts'
import { type Grammar, grammar } from './random-grammar.ts'
import { conjoin, type Statement } from './random-statements.ts'

export interface RandomModel {
  readonly source: string
  readonly model: Model
}

export const randomModel: fc.Arbitrary<RandomModel> = randomModels(2, definition)

/** Random models with fair actions and only liveness properties. */
export const randomLivenessModel: fc.Arbitrary<RandomModel> = randomModels(1, livenessDefinition)

function randomModels(slotsMin: number, define: (slots: readonly SlotName[]) => Code): fc.Arbitrary<RandomModel> {
  return fc
    .shuffledSubarray([...slotNames], { minLength: slotsMin, maxLength: 2 * slotsMin })
    .chain(define)
    .map((source) => ({ source, model: compile(source), [fc.toStringMethod]: () => source }))
}

/** Maps any value to an integer that generated code can compare and store. */
function num(value: unknown): number {
  if (typeof value === 'number') return value
  if (typeof value === 'string') return value.length
  if (typeof value !== 'object' || value === null) return value === true ? 1 : 0
  return Object.keys(value).length + Object.values(value).reduce((total: number, member) => total + num(member), 0)
}

/** Returns whether generated code may assign a field of the value. */
function isRecord(value: unknown): boolean {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

export function compile(source: string): Model {
  const names = { ...language, setAmong, num, isRecord }
  return new Function(...Object.keys(names), `'use strict'; return ${source}`)(...Object.values(names)) as Model
}

const optional = (arbitrary: Code, [present, absent]: readonly [number, number]): Code =>
  fc.oneof({ weight: absent, arbitrary: fc.constant('') }, { weight: present, arbitrary })

function definition(slots: readonly SlotName[]): Code {
  const written = grammar(slots)
  const actions = fc.array(action(written), { minLength: 1, maxLength: 4, size: 'max' })
  const received = slots.includes('net') ? fc.option(receive(written)) : fc.constant(null)
  const declared = fc.tuple(...slots.map((name) => declaration(name).map((slot) => `${name}: ${slot}`)))
  const properties = fc.array(property(slots, written), { maxLength: 4 })
  const m = text('2', '3')
  const likely = code`!(${withoutArguments(written.condition)} && ${withoutArguments(written.condition)})`
  const initially = optional(likely, [1, 9])
  const boundary = optional(likely, [1, 9])
  const done = optional(withoutArguments(written.condition), [1, 3])
  return fc.record({ m, declared, actions, received, properties, initially, boundary, done }).map((d) => {
    const all = [...d.actions, ...(d.received ? [d.received] : [])]
    const layout = [...d.declared, ...(slots.includes('net') ? ['sent: cell(0)'] : [])]
    const inside = all.map((each) => each.boundary).reduce(conjoin, d.boundary)
    return [
      'defineModel({',
      "  name: 'random', about: '', valueSemantics: true,",
      `  constants: { m: ${d.m} },`,
      `  state: (c) => ({ ${layout.join(', ')} }),`,
      ...(d.initially ? [`  initially: (s, c) => ${d.initially},`] : []),
      ...(inside ? [`  boundary: (s, c) => ${inside},`] : []),
      ...(d.done ? [`  done: (s, c) => ${d.done},`] : []),
      '  actions: (on, c) => ({',
      ...all.map((each, i) => `    a${i}: ${each.text},`),
      '  }),',
      '  properties: (on, c) => ({',
      ...d.properties.map((each, i) => `    p${i}: ${each},`),
      '  }),',
      '})',
    ].join('\n')
  })
}

/** Generates a model like `definition`, with liveness properties and random fairness. */
function livenessDefinition(slots: readonly SlotName[]): Code {
  const { condition } = grammar(slots)
  const test = withoutArguments(condition)
  const claim = oneOf(
    code`on.eventually('e', (s) => ${test})`,
    code`on.leadsTo('l', (s) => ${test}, (s) => ${test})`,
    code`on.alwaysEventually('a', (s) => ${test})`,
    code`on.stabilizes('s', (s) => ${test})`,
  )
  const fairness = text('', " fair: 'weak',", " fair: 'strong',", " fair: 'each',", " fair: 'process',")
  const mixed = fc.array(fairness, { minLength: 5, maxLength: 5, size: 'max' })
  // Process fairness is only exercised when several actions have it.
  const uniform = fairness.map((one) => Array.from({ length: 5 }, () => one))
  const steps = code`  fair: (c) => ({ f: { ${text('weak', 'strong')}: (before, after) => ((s) => ${test})(before) && ((s) => ${test})(after) } }),`
  return fc
    .tuple(definition(slots), fc.array(claim, { minLength: 1, maxLength: 4 }), fc.oneof(mixed, uniform), optional(steps, [1, 2]))
    .map(([source, claims, fair, fairSteps]) => {
      const lines = source.split('\n')
      const declared = lines
        .slice(
          0,
          lines.findIndex((line) => line.startsWith('  properties:')),
        )
        .filter((line) => !line.startsWith('  done:'))
      let action = 0
      const actions = declared.map((line) =>
        line.replace(/^( {4}a\d+: on\.(?:action\(|receive\('net', ){)/, (head) => `${head}${fair[action++]}`),
      )
      return [...actions, fairSteps, '  properties: (on, c) => ({', ...claims.map((each, i) => `    p${i}: ${each},`), '  }),', '})'].join(
        '\n',
      )
    })
}

/** Replaces the argument placeholders with 0, for code outside actions. */
function withoutArguments(fragment: Code): Code {
  return fragment.map(replaceArguments)
}

function replaceArguments(source: string): string {
  return source.replaceAll('$e', '0').replaceAll('$x', '0').replaceAll('$X', '0')
}

function declaration(name: SlotName): Code {
  const rec = '{ a: 0, b: { c: 0, d: [0, 1] } }'
  const elements = text('', '[0]', '[{ k: 1, v: 0 }, { v: 0, k: 1 }]', "['p', null]", '[1, 0]')
  switch (name) {
    case 'n':
      return text('cell(0)', 'cell(anyOf([0, 1]))', 'cell(1)')
    case 'mode':
      return text('cell(null)', "cell(anyOf(['a', null]))")
    case 'rec':
      return text(`cell(${rec})`, `cell(anyOf([${rec}, { b: { d: [1, 0], c: 1 }, a: 1 }]))`)
    case 'list':
      return text('cell([])', 'cell([0, 1])')
    case 'rows':
      return text('cell([{ v: 0 }, { v: 1 }])')
    case 'map':
      return text('cell({})', 'cell({ x: 1 })')
    case 'any':
      return text('cell(null)', 'cell(anyOf([null, { c: 0 }]))')
    case 'num':
      return text('cells(3, 0)', 'cells(3, (i) => i % 2)', 'cells(3, (i) => i === 1 ? anyOf([0, 1]) : 0)', 'cells(3, anyOf([0, 1]))')
    case 'node':
      return text(`cells(2, ${rec})`, `cells(2, (i) => ({ a: i, b: { c: 0, d: [0, 1] } }))`)
    case 'bag':
      return code`bag(${elements})`
    case 'bags':
      return text('bags(2)', 'bags(2, [0])', 'bags(2, (i) => [{ k: i, v: 0 }, 1])')
    case 'queue':
      return code`fifo(${elements})`
    case 'queues':
      return text('fifos(2)', 'fifos(2, (i) => [i, 0])')
    case 'set':
      return oneOf(code`set(${elements})`, code`setAmong(${elements.map((all) => all || '[]')}, [0, { k: 1, v: 0 }, 'p'])`)
    case 'sets':
      return text('sets(2)', 'sets(2, (i) => [{ k: i, v: 0 }, { v: 0, k: 1 }])')
    case 'net': {
      const fault = (option: string): Code => text('', '', '', `, ${option}: 1`, `, ${option}: 1`, `, ${option}: Infinity`)
      const order = oneOf(text('', ", order: 'fifo'"), code`${text(', duplicates: 1', ', duplicates: Infinity')}`)
      const initial = text('', ', initial: [{ from: 0, to: 1, message: 1 }, { from: 1, to: 0, message: { k: 0 } }]')
      return code`network({ nodes: ${text('2', '3')}${order}${fault('drops')}${fault('partitions')}${fault('cuts')}${initial} })`
    }
  }
}

const eachChoices = ['', 'ids(2)', 'ids(2)', 'ids(3)', '[[0, 1], [1, 0]]', '[1, 1]', "['p', 'qq']", '[{ p: 0 }, { q: 1 }]']

function action({ condition, statement, domain }: Grammar): fc.Arbitrary<Statement> {
  const statements = fc.array(statement, { minLength: 1, maxLength: 3, size: 'max' })
  return fc
    .record({ each: text(...eachChoices), domain: fc.option(domain), when: optional(condition, [1, 2]), statements, takes: fc.boolean() })
    .map((a) => {
      const parameters = ['s', ...(a.each ? ['e'] : []), ...(a.domain ? ['x'] : [])].join(', ')
      const e = a.each === '' ? '0' : a.each.startsWith('ids') ? 'e' : 'num(e)'
      const withEach = (source: string): string => source.replaceAll('$e', e)
      const fill = (source: string): string =>
        a.domain ? withEach(source).replaceAll('$x', 'num(x)').replaceAll('$X', 'x') : replaceArguments(withEach(source))
      const fields = [
        ...(a.each ? [`each: ${a.each}`] : []),
        ...(a.domain ? [`over: (${a.each ? 's, e' : 's'}) => ${replaceArguments(withEach(a.domain.over))}`] : []),
        ...guarded(a.statements, a.when, (source) => `(${parameters}) => ${fill(source)}`),
        `then: (${parameters}) => { ${fill([...(a.takes && a.domain?.take ? [a.domain.take] : []), ...a.statements.map((each) => each.text)].join('; '))} }`,
      ]
      return {
        text: `on.action({ ${fields.join(', ')} })`,
        guard: '',
        boundary: a.statements.map((each) => each.boundary).reduce(conjoin, ''),
      }
    })
}

function receive({ condition, statement }: Grammar): fc.Arbitrary<Statement> {
  return fc
    .record({ when: optional(condition, [1, 2]), statements: fc.array(statement, { minLength: 1, maxLength: 3 }) })
    .map(({ when, statements }) => {
      const fill = (source: string): string =>
        `(s, to, m, from) => ${source.replaceAll('$e', 'to').replaceAll('$x', 'num(m)').replaceAll('$X', 'm')}`
      const fields = [...guarded(statements, when, fill), `then: ${fill(`{ ${statements.map((each) => each.text).join('; ')} }`)}`]
      return {
        text: `on.receive('net', { ${fields.join(', ')} })`,
        guard: '',
        boundary: statements.map((each) => each.boundary).reduce(conjoin, ''),
      }
    })
}

function guarded(statements: readonly Statement[], when: string, fill: (source: string) => string): string[] {
  const guard = statements.map((each) => each.guard).reduce(conjoin, when)
  return guard === '' ? [] : [`when: ${fill(guard)}`]
}

function property(slots: readonly SlotName[], { condition, expression }: Grammar): Code {
  const [test, value] = [withoutArguments(condition), withoutArguments(expression)]
  const unlikely = code`!(${test} && ${test})`
  const cells = slots.filter((name) => ['n', 'mode', 'rec', 'list', 'rows', 'map', 'any', 'num', 'node'].includes(name))
  const steps = (): Code =>
    code`on.step('changes well', '${text(...cells)}', (before, after) => num(after) ${text('>=', '!==', '<=')} num(before)${optional(text(' || `fell to ${num(after)}`'), [1, 2])})`
  return oneOf(
    code`on.always('${text('p', 'q')}', (s) => ${unlikely})`,
    code`on.always((s) => ${unlikely})`,
    code`on.always('m', (s) => ${unlikely} || \`it is \${${value}}\`)`,
    code`on.always('all', (s) => everyOf([${value}, ${value}], (v, i) => v < 3 || (v > 3 ? \`\${i} is \${v}\` : false)))`,
    code`on.always('parts', { one: (s) => ${unlikely}, two: (s) => ${test} || 'two fails' })`,
    code`on.sometimes('often', (s) => ${test})`,
    code`on.sometimes((s) => ${test} && ${test})`,
    code`on.step('moves well', (before, after) => ((s) => ${value})(before) ${text('>=', '!==', '<=')} ((s) => ${value})(after)${optional(text(slots.includes('net') ? ' || `${after.sent}`' : ' || `it moves`'), [1, 4])})`,
    ...(cells.length > 0 ? [steps()] : []),
    ...(slots.includes('node')
      ? [
          code`on.always('each', (s) => everyOf(s.node, ({ a, b }, i) => a + b.c < ${text('2', '3')} || (${test} && \`node \${i} has \${a}\`)))`,
        ]
      : []),
  )
}

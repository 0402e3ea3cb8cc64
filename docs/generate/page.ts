/** Generates the index of the models, and a page for each of the five core protocols, from the model definitions. */
import groupBy from 'lodash/groupBy.js'
import isEqual from 'lodash/isEqual.js'
import sortBy from 'lodash/sortBy.js'
import { type Instance, type Model, type PropertyKind, program, type Table, type Variant } from '../../checker/index.ts'
import { deadlockProperty, deadlockSentence } from '../../checker/language/program.ts'
import { protocolBugs } from '../../cli/init/templates.ts'
import { reproduceCommand } from '../../cli/output/reproduce.ts'
import { cellLabel, columnHeading, findCellDefinitions, headingLabel } from '../../cli/output/table-labels.ts'
import { formatCount } from '../../core/text/quantities.ts'

/** The output folder, relative to the repository root. */
export const pagesFolder = 'docs/models'

/** Returns whether a model is a core protocol. The index and `list MODEL` describe the others. */
export function hasPage({ name }: Model): boolean {
  return Object.hasOwn(protocolBugs, name)
}

export function pageName(model: Model): string {
  return `${model.name}.md`
}

/** Returns the core protocol of which a model is a variant, as `raft` for `raft-clients`. */
function findProtocolOf({ name }: Model): string | undefined {
  return Object.keys(protocolBugs).find((protocol) => name.startsWith(`${protocol}-`))
}

/** Returns the page of a core protocol or the section of a variant, relative to `pagesFolder`. Other models have neither. */
export function findLocationOf(model: Model): string | undefined {
  if (hasPage(model)) return pageName(model)
  const protocol = findProtocolOf(model)
  return protocol === undefined ? undefined : `${protocol}.md#${model.name}`
}

const replicaGuide = 'To run a stale read or a lost write on your own application, see [Test replica lag](../how-to/test-replica-lag.md).'

/**
 * Returns the page of a core protocol as Markdown. It leaves the constants, the details of the scope and the sources of bugs to `list`.
 * @param example the known bug to illustrate, with its diagram
 * @param models all models, of which the protocol's variants get a section each
 */
export function modelPage(model: Model, example: Example, models: readonly Model[]): string {
  const blocks = [
    `# ${model.name}`,
    sentence(model.about),
    `Source: ${sentence(model.source)}`,
    ...(model.spec.questions?.examples ?? []).map(({ question, answer, command }) => `**${question}** ${answer}\n\n${code(command)}`),
    describeEditableCopy(model.name),
    ...(model.name === 'replication' ? [replicaGuide] : []),
    '## Scope',
    listOmissions(model),
    `\`counterpoint list ${model.name} --verbose\` gives the reason for each omission, what the model covers, its constants, and the source of each known bug.`,
    '## Properties',
    properties(model),
    '## Known bugs',
    '`--bug NAME` enables a bug, with constants small enough to expose it.',
    bugs(model),
    `The shortest counterexample of \`${example.bug}\`:`,
    code(example.diagram),
    ...listTables(model, '##'),
    '## State space',
    stateSpace(model),
    ...models.filter((other) => findProtocolOf(other) === model.name).flatMap(describeVariant),
    written,
  ]
  return `${blocks.join('\n\n')}\n`
}

function describeVariant(model: Model): string[] {
  return [
    `## ${model.name}`,
    `${sentence(model.about)} \`counterpoint list ${model.name} --verbose\` describes this model in full.`,
    bugs(model),
    ...listTables(model, '###'),
  ]
}

function listTables(model: Model, headingMarks: string): string[] {
  return Object.entries(model.tables).flatMap(([name, shown]) => [`${headingMarks} Table: ${name}`, tableText(model, name, shown)])
}

function describeEditableCopy(protocol: string): string {
  const source = `[a short version](../../examples/protocols/${protocol}-model.ts)`
  const replay = '[replay on real systems](../how-to/replay.md#replay-an-edited-protocol)'
  return `To change the protocol, copy ${source} with \`counterpoint init --from ${protocol}\`. Its counterexamples ${replay} too.`
}

export interface Example {
  readonly bug: string
  readonly diagram: string
}

/** Returns the bug with the shortest counterexample, or null if there are no bugs. Ties go to the bug with the fewest distinct states. */
export function exampleBug(model: Model): string | null {
  const known = Object.keys(model.bugs).map((bug) => ({ bug, ...instanceOf(model, bug) }))
  return sortBy(known, ['depth', 'distinct'])[0]?.bug ?? null
}

/** Returns the index page, with a row for each model. */
export function indexPage(models: readonly Model[]): string {
  const head = ['model', 'description', 'known bugs', 'tables']
  const summarize = (model: Model): string[] => [
    escaped(model.about),
    `${Object.keys(model.bugs).length}`,
    `${Object.keys(model.tables).length || '-'}`,
  ]
  const core = models.filter((model) => findLocationOf(model) !== undefined)
  const coreRows = core.map((model) => [`[${model.name}](${findLocationOf(model)})`, ...summarize(model)])
  const others = models.filter((model) => !core.includes(model))
  const otherRows = others.map((model) => [`\`${model.name}\``, ...summarize(model), escaped(model.source)])
  return `${[
    '# The models',
    'Each of the [core protocols](#core-protocols) has a page, with a section for each of its variants. These commands describe and run any model, here `kafka`:',
    table(['command', 'prints'], indexCommands),
    '[Model language](../reference/model-language.md) explains the terms.',
    '## Core protocols',
    table(head, coreRows),
    '## Other models',
    table([...head, 'source'], otherRows),
    '## Further properties',
    '`list` shows the properties that a model declares with its default constants. These are checked too, where the constants call for them:',
    furtherProperties(models.filter((model) => !hasPage(model))),
    written,
  ].join('\n\n')}\n`
}

const indexCommands = [
  [
    '`counterpoint list kafka --verbose`',
    'its source, what it covers and omits, and its constants, properties, tables and known bugs, with their sources',
  ],
  ['`counterpoint check kafka`', 'the verdict on each property, and the number of states'],
  ['`counterpoint check kafka --bug unknown-epoch`', 'the counterexample of a known bug, with constants small enough to expose it'],
  ['`counterpoint check kafka --table writes`', 'a [table of guarantees](../reference/tables.md)'],
]

/** Returns a table of the properties that `list MODEL` leaves out. Models with the same property share a row. */
function furtherProperties(models: readonly Model[]): string {
  const found = models.flatMap((model) =>
    Object.entries(propertiesOf(model))
      .filter(([name]) => !program(model).properties.has(name) && !Object.hasOwn(model.spec.questions?.enablers ?? {}, name))
      .map(([name, { kind, sentence: meaning }]) => ({ model: model.name, cells: [`\`${name}\``, kinds[kind], escaped(meaning)] })),
  )
  const rows = Object.values(groupBy(found, ({ cells }) => cells.join())).map((same) => [
    same.map(({ model }) => `\`${model}\``).join(', '),
    ...(same[0]?.cells ?? []),
  ])
  return table(['model', 'property', 'kind', 'meaning'], rows)
}

const written = 'Generated by `npm run docs -- models`. Do not edit.'

function listOmissions({ omits }: Model): string {
  return `Not modelled: ${Object.keys(omits).join('; ')}.`
}

function properties(model: Model): string {
  const rows = Object.entries(propertiesOf(model)).map(([name, { kind, sentence: meaning }]) => [
    `\`${name}\``,
    kinds[kind],
    escaped(meaning),
  ])
  return table(['property', 'kind', 'meaning'], rows)
}

const kinds: Readonly<Record<PropertyKind, string>> = {
  always: 'invariant',
  step: 'invariant (steps)',
  sometimes: 'reachability',
  eventually: 'liveness',
  leadsTo: 'liveness',
  alwaysEventually: 'liveness',
  stabilizes: 'liveness',
  remains: 'liveness',
  temporal: 'liveness',
  deadlock: 'deadlock',
}

interface PropertyDescription {
  readonly kind: PropertyKind
  readonly sentence: string
}

/**
 * Collects a model's properties across its defaults, instances, bugs and table cells, because a property's existence and description can
 * depend on the constants.
 */
function propertiesOf(model: Model): Record<string, PropertyDescription> {
  const cells = Object.values(model.tables).flatMap(({ rows, columns }) =>
    Object.values(rows).flatMap((row) =>
      Object.values(columns).flatMap(({ variants = [{}] }) =>
        variants.map(({ constants: own, bugs: enabled = [] }) => ({
          constants: { ...row.constants, ...own },
          bugs: [...(row.bugs ?? []), ...enabled],
        })),
      ),
    ),
  )
  const known = Object.keys(model.bugs).map((bug) => ({ constants: {}, bugs: [bug] }))
  const enabled = Object.values(model.spec.questions?.enablers ?? {}).map((constants) => ({ constants }) as Variant)
  const found = [{}, ...model.instances, ...known, ...cells, ...enabled].flatMap(
    ({ constants: values = {}, bugs: enabled = [] }: Partial<Instance>) => [
      ...program(model, { constants: values, bugs: enabled }).properties,
    ],
  )
  const described = Object.entries(groupBy(found, ([name]) => name)).map(([name, all]) => {
    const sentences = new Set(all.map(([, { sentence: meaning }]) => meaning))
    return [name, { kind: all[0]?.[1].kind, sentence: mergeSentences([...sentences]) }]
  })
  const deadlock: PropertyDescription = { kind: 'deadlock', sentence: deadlockSentence }
  return { ...Object.fromEntries(described), ...(model.spec.done === undefined ? {} : { [deadlockProperty]: deadlock }) }
}

/** Joins the descriptions that a property has under different constants, and states the words with which they all begin or end only once. */
function mergeSentences(sentences: readonly string[]): string {
  if (sentences.length === 1) return sentences.join('')
  const words = sentences.map((one) => one.split(' '))
  const [first = []] = words
  const shortest = Math.min(...words.map(({ length }) => length))
  const start = first.findIndex((word, i) => i === shortest - 1 || words.some((other) => other[i] !== word))
  const end = first.toReversed().findIndex((word, i) => start + i === shortest - 1 || words.some((other) => other.at(-1 - i) !== word))
  const variants = words.map((one) => one.slice(start, one.length - end))
  if (variants.some(({ length }) => length > 1)) return `depending on the constants: ${sentences.join('; ')}`
  const choices = new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(variants.flat())
  return `${[...first.slice(0, start), choices, ...first.slice(first.length - end)].join(' ')}, depending on the constants`
}

function bugs(model: Model): string {
  const rows = Object.entries(model.bugs).map(([name, { about, violates = '' }]) => [
    `\`${name}\``,
    escaped(about),
    `\`${violates}\``,
    `${(instanceOf(model, name)?.depth ?? 1) - 1}`,
  ])
  return table(['bug', 'description', 'violates', 'steps'], rows)
}

/** Returns the catalogue instance that enables only `bug`, with the bug's default constants. */
function instanceOf(model: Model, bug: string): Instance | undefined {
  const shown = program(model, { bugs: [bug] }).constants
  return model.instances.find(
    ({ constants: values = {}, bugs: planted = [] }) =>
      isEqual(planted, [bug]) && isEqual(program(model, { constants: values, bugs: planted }).constants, shown),
  )
}

function tableText(model: Model, name: string, shown: Table): string {
  const { about, source, rows, columns, expect } = shown
  const names = Object.keys(columns)
  const labelsOf = (row: string): (string | null)[] => (expect[row] ?? []).map((word, i) => cellLabel(shown, names[i] ?? '', word))
  const asked = Object.values(columns).map(({ property }) => `\`${property}\``)
  const words = Object.keys(rows).map((row) => [
    escaped(headingLabel(model.name, row)),
    ...labelsOf(row).map((word) => escaped(word ?? '-')),
  ])
  const computed = `\`${reproduceCommand({ model: model.name, table: name })}\` computes this table.`
  const origin = source === undefined ? [] : [`Source: ${sentence(source)}`]
  const parameters = shown.parameters?.map((parameter) => `\`${parameter}\``).join(', ')
  const defaults = parameters === undefined ? [] : [`It is shown for the defaults of ${parameters}, which \`--set\` changes.`]
  const head = [sentence(about), computed, ...defaults, ...origin].join(' ')
  const scopes = Object.values(columns).map(({ scope = '' }) => escaped(scope))
  const scopeRows = scopes.some((scope) => scope !== '') ? [['**scope**', ...scopes]] : []
  const headings = names.map((column) => escaped(columnHeading(model.name, shown, column)))
  const grid = table(['', ...headings], [['**property**', ...asked], ...scopeRows, ...words])
  const legend = findCellDefinitions(Object.keys(rows).flatMap(labelsOf)).map(({ name: label, value }) => `**${label}**: ${value}`)
  return [head, grid, ...(legend.length === 0 ? [] : [bullets(legend)])].join('\n\n')
}

/** Returns a table of the smallest and largest bug-free instances whose properties hold. */
function stateSpace(model: Model): string {
  const holding = sortBy(
    model.instances.filter(({ expect, bugs: enabled = [] }) => expect === 'holds' && enabled.length === 0),
    ['distinct'],
  )
  const rows = [...new Set([holding[0], holding.at(-1)])].flatMap((instance) => {
    if (instance === undefined) return []
    const { constants: values = {}, distinct = 0, generated = 0, depth = 1 } = instance
    const named = Object.entries(values).map(([constant, value]) => `${constant}=${value}`)
    return [[named.join(' ') || 'default', formatCount(distinct), formatCount(generated), `${depth - 1}`]]
  })
  return table(['constants', 'distinct states', 'generated states', 'steps to the farthest state'], rows)
}

function bullets(texts: readonly string[]): string {
  return texts.map((text) => `- ${text}`).join('\n')
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n')
}

function code(text: string): string {
  return `\`\`\`\n${text.trimEnd()}\n\`\`\``
}

function sentence(text: string): string {
  return /[.?!]\)?$/.test(text) ? text : `${text}.`
}

/** Escapes pipes, which would end a Markdown table cell. */
function escaped(text: string): string {
  return text.replaceAll('|', '\\|')
}

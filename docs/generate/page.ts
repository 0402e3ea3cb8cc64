/** Generates each model's documentation page, and the index of those pages, from the model definitions. */
import groupBy from 'lodash/groupBy.js'
import isEqual from 'lodash/isEqual.js'
import sortBy from 'lodash/sortBy.js'
import { describeConstants, type Instance, type Model, type PropertyKind, program, type Table } from '../../checker/index.ts'
import { deadlockProperty, deadlockSentence } from '../../checker/language/program.ts'
import { reproduceCommand } from '../../cli/output/reproduce.ts'
import { formatCount } from '../../core/text/quantities.ts'

/** The output folder, relative to the repository root. */
export const pagesFolder = 'docs/models'

export function pageName(model: Model): string {
  return `${model.name}.md`
}

/**
 * Returns a model's page as Markdown.
 * @param example the known bug to illustrate, with its diagram, or null if the model has no known bugs
 */
export function modelPage(model: Model, example: Example | null): string {
  const sections: (readonly [string, string])[] = [
    ['Scope', scope(model)],
    ['Properties', properties(model)],
    ['Known bugs', bugs(model, example)],
    ...Object.entries(model.tables).map(([name, shown]) => [`Table: ${name}`, tableText(model, name, shown)] as const),
    ['Constants', constants(model)],
    ['State space', stateSpace(model)],
  ]
  const commands = [
    reproduceCommand({ model: model.name }),
    ...(example === null ? [] : [reproduceCommand({ model: model.name, bugs: [example.bug] })]),
    `counterpoint explore ${model.name}`,
  ]
  const head = [
    `# ${model.name}`,
    sentence(model.about),
    ...(model.source === '' ? [] : [`Source: ${sentence(model.source)}`]),
    code(commands.join('\n')),
  ]
  const body = sections.filter(([, text]) => text !== '').map(([title, text]) => `## ${title}\n\n${text}`)
  return `${[...head, ...body, written].join('\n\n')}\n`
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

/** Returns the index page, a table with one summary row per model. */
export function indexPage(models: readonly Model[]): string {
  const rows = models.map((model) => [
    `[${model.name}](${pageName(model)})`,
    escaped(model.about),
    `${Object.keys(propertiesOf(model)).length}`,
    `${Object.keys(model.bugs).length}`,
    `${Object.keys(model.tables).length || '-'}`,
    formatCount(Math.max(0, ...model.instances.map(({ distinct = 0 }) => distinct))),
  ])
  const head = ['model', 'description', 'properties', 'known bugs', 'tables', 'largest instance, in states']
  return `# The models\n\n${written}\n\n${table(head, rows)}\n\nTwo pages show [how many random walks](walks.md) find each known bug, and [that no smaller constants](smallest.md) expose it. [Models](../reference/model-language.md) explains the terms.\n`
}

const written = '`npm run docs:models` writes this page from the model.'

function scope({ covers, omits }: Model): string {
  const left = Object.entries(omits).map(([what, why]) => `**${what}**: ${why}`)
  return [
    ...(covers.length === 0 ? [] : [`Modelled:\n\n${bullets(covers)}`]),
    ...(left.length === 0 ? [] : [`Left out:\n\n${bullets(left)}`]),
  ].join('\n\n')
}

function constants(model: Model): string {
  const rows = describeConstants(model.constants).map(({ name, default: value, range, about }) => [
    `\`${name}\``,
    `${value}`,
    escaped(range.replaceAll(' | ', ', ')),
    escaped(about),
  ])
  return rows.length === 0 ? '' : table(['constant', 'default', 'values', 'meaning'], rows)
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
  deadlock: 'deadlock',
}

interface Promised {
  readonly kind: PropertyKind
  readonly sentence: string
}

/**
 * Collects a model's properties across its defaults, instances, bugs and table cells, because a property's existence and description can
 * depend on the constants.
 */
function propertiesOf(model: Model): Record<string, Promised> {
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
  const found = [{}, ...model.instances, ...known, ...cells].flatMap(
    ({ constants: values = {}, bugs: enabled = [] }: Partial<Instance>) => [
      ...program(model, { constants: values, bugs: enabled }).properties,
    ],
  )
  const promises = Object.entries(groupBy(found, ([name]) => name)).map(([name, all]) => {
    const sentences = new Set(all.map(([, { sentence: meaning }]) => meaning))
    return [name, { kind: all[0]?.[1].kind, sentence: [...sentences].join('; ') }]
  })
  const deadlock: Promised = { kind: 'deadlock', sentence: deadlockSentence }
  return { ...Object.fromEntries(promises), ...(model.spec.done === undefined ? {} : { [deadlockProperty]: deadlock }) }
}

function bugs(model: Model, example: Example | null): string {
  if (example === null) return ''
  const rows = Object.entries(model.bugs).map(([name, { about, violates = '', source = '' }]) => [
    `<a id="${name}"></a>\`${name}\``,
    escaped(about),
    `\`${violates}\``,
    `${(instanceOf(model, name)?.depth ?? 1) - 1}`,
    escaped(source),
  ])
  return [
    '`--bug NAME` enables a bug, with constants small enough to expose it.',
    table(['bug', 'description', 'violates', 'steps', 'source'], rows),
    `The shortest counterexample of \`${example.bug}\`:`,
    code(example.diagram),
  ].join('\n\n')
}

/** Returns the catalogue instance that enables only `bug`, with the bug's default constants. */
function instanceOf(model: Model, bug: string): Instance | undefined {
  const shown = program(model, { bugs: [bug] }).constants
  return model.instances.find(
    ({ constants: values = {}, bugs: planted = [] }) =>
      isEqual(planted, [bug]) && isEqual(program(model, { constants: values, bugs: planted }).constants, shown),
  )
}

function tableText(model: Model, name: string, { about, source, rows, columns, expect }: Table): string {
  const asked = Object.values(columns).map(({ property }) => `\`${property}\``)
  const words = Object.keys(rows).map((row) => [escaped(row), ...(expect[row] ?? []).map((word) => escaped(word ?? '-'))])
  const computed = `\`${reproduceCommand({ model: model.name, table: name })}\` computes this table.`
  const origin = source === undefined ? [] : [`Source: ${sentence(source)}`]
  const head = [sentence(about), computed, ...origin].join(' ')
  const scopes = Object.values(columns).map(({ scope = '' }) => escaped(scope))
  const scopeRows = scopes.some((scope) => scope !== '') ? [['**scope**', ...scopes]] : []
  return `${head}\n\n${table(['', ...Object.keys(columns).map(escaped)], [['**property**', ...asked], ...scopeRows, ...words])}`
}

/** Returns a table of the smallest and largest bug-free instances whose properties hold. */
function stateSpace(model: Model): string {
  const holding = sortBy(
    model.instances.filter(({ expect, bugs: enabled = [] }) => expect === 'holds' && enabled.length === 0),
    ['distinct'],
  )
  const rows = [...new Set([holding[0], holding.at(-1)])].flatMap((instance) => {
    if (instance === undefined) return []
    const { constants: values = {}, distinct = 0, generated = 0, depth = 0 } = instance
    const named = Object.entries(values).map(([constant, value]) => `${constant}=${value}`)
    return [[named.join(' ') || 'default', formatCount(distinct), formatCount(generated), `${depth}`]]
  })
  return table(['constants', 'distinct states', 'generated states', 'depth'], rows)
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
  return /[.?!)]$/.test(text) ? text : `${text}.`
}

/** Escapes pipes, which would end a Markdown table cell. */
function escaped(text: string): string {
  return text.replaceAll('|', '\\|')
}

/// <reference types="vite/types/importMeta.d.ts" />
/** Checks that every addition is registered in all the files that CONTRIBUTING.md lists. A failure names the file and the missing entry. */
import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import type { Variant } from '../checker/index.ts'
import { isModel } from '../checker/language/model.ts'
import { formats } from '../histories/formats/formats.ts'
import { modelNamed, modelNames } from '../models/by-name.ts'
import { models } from '../models/index.ts'
import { controlNames, guaranteedLevels } from '../models/transactions/controls/controls.ts'
import { instances } from '../models/transactions/instances.ts'
import { tables } from '../models/transactions/tables.ts'
import * as properties from '../properties/index.ts'
import { levels } from '../properties/levels/index.ts'
import { levelNames } from '../properties/levels/names.ts'
import { specs } from '../properties/specs/index.ts'
import { workloads } from '../properties/testing/workloads.ts'
import { targets } from '../traces/targets/targets.ts'

const root = new URL('..', import.meta.url)
const read = (path: string): string => readFileSync(new URL(path, root), 'utf8')

/** Returns the words in the first column of the table whose header row starts with `head`. */
function listed(page: string, head: string): string[] {
  const [, rest = ''] = read(page).split(`\n| ${head} |`)
  const [table = ''] = rest.split('\n\n')
  return [...table.matchAll(/^\|([^|]*)\|/gm)].flatMap(([, cell = '']) => cell.toLowerCase().match(/[\w-]+/g) ?? [])
}

type Exported = ReturnType<typeof JSON.parse>
const exported = (modules: Record<string, unknown>): Exported[] =>
  Object.values(modules).flatMap((module) => Object.values(module as object))

/** Asserts that `there` contains every item of `all`. The assertion is soft, so one run reports all incomplete files. */
function expectIn(place: string, all: Iterable<Exported>, there: readonly unknown[]): void {
  const missing = [...new Set(all)].filter((one) => !there.includes(one))
  const names = missing.map((one) => one.name ?? one)
  expect.soft(names, `missing in ${place}: ${names.join(', ')}`).toEqual([])
}

it('every specification is registered, exported, tested and documented', () => {
  const found = exported(import.meta.glob(['../properties/specs/*.ts', '!**/*.test.ts'], { eager: true })).filter(
    (one) => one?.observers instanceof Set,
  )
  expect(found.length).toBeGreaterThanOrEqual(specs.size)
  expectIn('properties/specs/index.ts', found, [...specs.values()])
  expectIn('properties/index.ts', specs.values(), Object.values(properties))
  const tested = workloads.map(({ spec }) => spec.name)
  expectIn('properties/testing/workloads.ts', specs.keys(), tested)
  expectIn('docs/reference/consistency.md, the specifications', specs.keys(), listed('docs/reference/consistency.md', 'specification'))
  for (const { name, operations, signatures = {} } of specs.values())
    expectIn(`the signatures of ${name}`, Object.keys(operations), Object.keys(signatures))
})

it('every consistency level is registered and documented', () => {
  expectIn('properties/levels/index.ts', levelNames, ['linearizable', ...Object.keys(levels)])
  expectIn('docs/reference/consistency.md, the levels', levelNames, listed('docs/reference/consistency.md', 'level'))
})

it('every model is registered, loadable by name and documented', async () => {
  const found = exported(import.meta.glob(['../models/*/**/*.ts', '!**/*.test.ts', '!**/testing/**'], { eager: true })).filter(isModel)
  expect(found.length).toBeGreaterThanOrEqual(models.length)
  expectIn('models/index.ts', found, models)
  expect(modelNames, 'models/by-name.ts').toEqual(models.map(({ name }) => name))
  for (const model of models) expect(await modelNamed(model.name), `models/by-name.ts, ${model.name}`).toBe(model)
  const described = models.filter(({ name }) => new RegExp(`^\\| [[\`]${name}[\\]\`]`, 'm').test(read('docs/models/README.md')))
  expectIn('docs/models (npm run docs -- models)', models, described)
})

it('every concurrency control is registered, tested and documented', () => {
  const files = readdirSync(new URL('models/transactions/controls', root))
  const sources = files.map((file) => read(`models/transactions/controls/${file}`)).join('')
  const imported = files.filter((file) => file === 'controls.ts' || sources.includes(`'./${file}'`))
  expectIn('models/transactions/controls/controls.ts', files, imported)
  const controlsOf = (all: readonly Variant[]): unknown[] => all.map(({ constants }) => constants?.['control'])
  const promising = controlNames.filter((name) => guaranteedLevels[name] !== null)
  const rows = Object.values(tables).flatMap((table) => Object.values(table.rows))
  expectIn('models/transactions/instances.ts', promising, controlsOf(instances))
  expectIn('models/transactions/tables.ts', controlNames, controlsOf(rows))
  expectIn('docs/models/transactions.md (npm run docs -- models)', controlNames, read('docs/models/transactions.md').match(/[\w-]+/g) ?? [])
})

it('every replay target is registered and documented', () => {
  const names = targets.map(({ name }) => name)
  const found = exported(import.meta.glob(['../traces/targets/*/*-{target,targets}.ts', '!**/testing/**'], { eager: true })).filter(
    (one) => typeof one?.open === 'function',
  )
  expect(found.length).toBeGreaterThanOrEqual(targets.length)
  expectIn('traces/targets/targets.ts', found, targets)
  expectIn('docs/reference/replay-targets.md, the targets', names, listed('docs/reference/replay-targets.md', 'target | replays'))
  expectIn('docs/reference/replay-targets.md, the facts', names, listed('docs/reference/replay-targets.md', 'target | facts'))
})

it('every history format is documented', () => {
  const shown = [...listed('docs/reference/history-formats.md', '`--format`'), ...listed('docs/reference/transactions.md', 'source')]
  expectIn('docs/reference/history-formats.md, the formats (of transactions: docs/reference/transactions.md)', Object.keys(formats), shown)
  expectIn(
    'docs/reference/history-formats.md, lines without events',
    Object.keys(formats),
    listed('docs/reference/history-formats.md', 'in'),
  )
})

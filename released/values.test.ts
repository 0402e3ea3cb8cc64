/** Tests that the table headings and algorithm names of release 17b6742 are unchanged. Reword their display labels instead. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { assert, expect, it, onTestFinished } from 'vitest'
import { runCli } from '../cli/testing/io.ts'
import { models } from '../models/index.ts'
import { copyRelease } from './inputs.ts'
import { readReleases } from './surface.ts'

const release = readReleases().find(({ version }) => version === '17b6742')
assert(release)
const { headings, algorithms } = JSON.parse(readFileSync(join(release.folder, 'values.json'), 'utf8')) as {
  /** The row and column names, by model and table. */
  readonly headings: Readonly<Record<string, { readonly rows: string[]; readonly columns: string[] }>>
  /** The algorithms that `verify --level all` reports, by history. */
  readonly algorithms: Readonly<Record<string, string[]>>
}

it.each(Object.entries(headings))('keeps the row and column names of %s', (name, { rows, columns }) => {
  const [model, tableName = ''] = name.split(' ')
  const table = models.find((candidate) => candidate.name === model)?.tables[tableName]
  expect(Object.keys(table?.rows ?? {})).toEqual(expect.arrayContaining(rows))
  expect(Object.keys(table?.columns ?? {})).toEqual(expect.arrayContaining(columns))
})

it.each(Object.entries(algorithms))('keeps the algorithm names for %s', async (file, names) => {
  const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-released-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  copyRelease(release, cwd)
  const { stdout } = await runCli(['verify', file, '--level', 'all', '--json'], { cwd })
  const { levels } = JSON.parse(stdout) as { levels: { readonly algorithm: string }[] }
  expect(levels.map(({ algorithm }) => algorithm)).toEqual(expect.arrayContaining(names))
})

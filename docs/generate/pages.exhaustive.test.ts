import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { Bug } from '../../checker/index.ts'
import { models } from '../../models/index.ts'
import { exampleOf } from './example.ts'
import { hasPage, indexPage, modelPage, pageName, pagesFolder } from './page.ts'

const folder = resolve(import.meta.dirname, '../..', pagesFolder)
const readPage = (name: string): string => (existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8') : '')
const remedy = 'npm run docs -- models regenerates the pages'

describe('the page of', () => {
  it.each(models.filter(hasPage))('$name matches the generated text', (model) => {
    const page = readPage(pageName(model))
    expect(page, remedy).toBe(modelPage(model, exampleOf(model), models))
  })
})

describe('the model pages', () => {
  it('are all listed in the index, with no leftover files', () => {
    expect(readPage('README.md'), remedy).toBe(indexPage(models))
    expect(readdirSync(folder).sort()).toEqual(['README.md', ...models.filter(hasPage).map(pageName)].sort())
  })

  it('include a random-walk measurement for every known bug', () => {
    const listed = [...readPage('../../bench/walks.md').matchAll(/^\| `([^`]+)` \| `([^`]+)`/gm)].map(
      ([, model, bug]) => `${model}, ${bug}`,
    )
    expect(listed, 'npm run bench -- walks MODEL measures them').toEqual(
      models.flatMap(({ name, bugs }) => Object.keys(bugs).map((bug) => `${name}, ${bug}`)),
    )
  })

  it('list the constants of every known bug, and report no smaller constants that expose it', () => {
    const rows = readPage('../../bench/smallest.md')
      .split('\n')
      .filter((line) => line.startsWith('| `'))
      .map((line) => line.split(' | '))
    const listed = rows.map(([model, bug, constants]) => [model?.slice(3, -1), bug?.slice(1, -1), constants])
    const brought = ({ constants = {} }: Bug): string =>
      Object.entries(constants)
        .map(([name, value]) => `\`${name}=${value}\``)
        .join(', ') || '-'
    expect(listed, 'npm run bench -- smallest MODEL searches for them').toEqual(
      models.flatMap(({ name, bugs }) => Object.entries(bugs).map(([bug, its]) => [name, bug, brought(its)])),
    )
    for (const row of rows)
      expect(row.at(-1), row.join()).toMatch(
        /^(not found with smaller constants|no smaller constants exist|undecided at .*|not checked yet) \|$/,
      )
  })
})

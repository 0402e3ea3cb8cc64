/** `npm run docs -- models`: regenerates the pages of the named models (all by default) and the index. */
import { mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { writeFileAtomically } from '../../io/whole-file.ts'
import { models } from '../../models/index.ts'
import { exampleOf } from './example.ts'
import { hasPage, indexPage, modelPage, pageName, pagesFolder } from './page.ts'

const names = process.argv.slice(2)
const unknown = names.filter((name) => !models.some((model) => model.name === name))
if (unknown.length > 0) throw new Error(`unknown model ${unknown.join(', ')}`)
const folder = resolve(import.meta.dirname, '../..', pagesFolder)
mkdirSync(folder, { recursive: true })
for (const model of models.filter(hasPage))
  if (names.length === 0 || names.includes(model.name))
    writeFileAtomically(join(folder, pageName(model)), modelPage(model, exampleOf(model), models))
writeFileAtomically(join(folder, 'README.md'), indexPage(models))

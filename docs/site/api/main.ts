/**
 * Writes docs/api/ from the doc comments, and fails if an export or an option has none. With `--check`, it writes nothing, and also fails
 * if a page is stale.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { convertEntryPoints, root } from './convert.ts'
import { printPages } from './markdown.ts'
import { listUndocumented, planPages } from './pages.ts'

const { values } = parseArgs({ options: { check: { type: 'boolean' } } })
const folder = join(root, 'docs/api')
const pages = planPages(await convertEntryPoints())
const expected = printPages(pages)
const problems = pages.flatMap(listUndocumented)

mkdirSync(folder, { recursive: true })
const actual = new Map(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]))
for (const name of new Set([...expected.keys(), ...actual.keys()])) {
  const text = expected.get(name)
  if (text === actual.get(name)) continue
  if (values.check) problems.push(`docs/api/${name} is stale; run npm run docs -- api`)
  else if (text === undefined) rmSync(join(folder, name))
  else writeFileSync(join(folder, name), text)
}

for (const problem of problems) console.error(`not ok: ${problem}`)
process.exitCode = problems.length > 0 ? 1 : 0

/** Checks the column of the running runtime in the table of docs/reference/bun-and-deno.md. An argument selects rows by a part of their text. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { probes } from './probes.js'

const runtime = 'Bun' in globalThis ? 'Bun' : 'Deno'
const hostLimit = new RegExp(`${runtime} lacks .*; run this test with Node`)
const read = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')

/** Returns `found`, `refused`, `gap` or `passed`. Throws for any other error or warning. */
async function classify(check) {
  try {
    const { warnings, exhausted, untested } = await check
    assert.deepEqual(warnings, [])
    // The search of `operations` is never exhaustive, and says why.
    assert.ok(exhausted !== false || untested.length > 0, 'the search is not exhaustive')
    return 'passed'
  } catch (error) {
    if (/^(Race|Cluster|Violation)Error$/.test(error.name)) return 'found'
    if (error.message.includes('the gap not-reordered') && hostLimit.test(error.message)) return 'gap'
    if (error.name === 'UserError' && hostLimit.test(error.message)) return 'refused'
    throw error
  }
}

// The entry point for Vitest works only there.
for (const path of Object.keys(JSON.parse(read('package.json')).exports))
  if (!/vitest|\.json$/.test(path)) await import(`counterpoint${path.slice(1)}`)

const [header, , ...rows] = read('docs/reference/bun-and-deno.md')
  .match(/^\|.*/gm)
  .map((line) => line.split(/ *\| */).slice(1, -1))
assert.deepEqual(
  rows.map(([name]) => name),
  Object.keys(probes),
)
const outcomes = { yes: ['found', 'passed'], gap: ['found', 'gap'], refused: ['refused', 'refused'] }
console.warn = () => {}
for (const row of rows.filter(([name]) => name.includes(process.argv[2] ?? '')))
  for (const [index, probe] of probes[row[0]].entries()) {
    const title = `${row[0]}, probe ${index + 1}`
    try {
      assert.deepEqual([await classify(probe(false)), await classify(probe(true))], outcomes[row[header.indexOf(runtime)]])
      console.log(`ok: ${title}`)
    } catch (error) {
      console.log(`not ok: ${title}: ${error.message}`)
      process.exitCode = 1
    }
  }

import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { expect, it } from 'vitest'
import { knownBugsPath, renderKnownBugs } from './known-bugs-page.ts'

it('the page of known bugs matches the cases of the drivers and targets; if not, run npm run docs -- known-bugs', () => {
  expect(readFileSync(resolve(import.meta.dirname, '../..', knownBugsPath), 'utf8')).toBe(renderKnownBugs())
})

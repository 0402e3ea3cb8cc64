import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { expect, it } from 'vitest'
import { gapsPath, renderGaps } from './gaps-page.ts'

it('the list of gaps matches their table; if not, run npm run docs -- gaps', () => {
  expect(readFileSync(resolve(import.meta.dirname, '../..', gapsPath), 'utf8')).toBe(renderGaps())
})

import { expect, it } from 'vitest'
import { framesOf } from '../../../core/stack-frames.ts'

const parse = (frame: string) => framesOf(Object.assign(new Error(), { stack: `Error: see /a/b.ts:1:1\n    at ${frame}` }))

it.each([
  ['then (/srv/my models/a.ts:6:9)', '/srv/my models/a.ts'],
  ['/srv/my models/a.ts:6:9', '/srv/my models/a.ts'],
  ['Object.then [as run] (/srv/copy (2)/a (old).ts:6:9)', '/srv/copy (2)/a (old).ts'],
  ['async /srv/copy (2)/a.ts:6:9', '/srv/copy (2)/a.ts'],
  ['then (file:///srv/my%20models/a.ts?tsx-namespace=1:6:9)', '/srv/my models/a.ts'],
  ['then (/srv/a.ts?tsx-namespace=1:6:9)', '/srv/a.ts'],
  ['then (C:\\Program Files (x86)\\a.ts:6:9)', 'C:\\Program Files (x86)\\a.ts'],
])('parses the stack frame %s', (frame, file) => {
  expect(parse(frame)).toEqual([{ file, line: '6', column: '9' }])
})

it.each([
  'new DOMException (node:internal/per_context/domexception:53:5)',
  'node:internal/main/run_main_module:28:49',
  'Array.map (<anonymous>)',
  'eval (eval at compile (/srv/a.ts:6:9), <anonymous>:3:1)',
])('skips the stack frame %s, which is not in a file', (frame) => {
  expect(parse(frame)).toEqual([])
})

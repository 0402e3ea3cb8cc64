import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'

/** The tag is made of the flags, and compiled code is used only under the tag that it was made with. */
const script = `
import { cachedDataVersionTag, setFlagsFromString } from 'node:v8'
import { inlineAsUsual, inlineLess } from '${new URL('inlining.ts', import.meta.url)}'
const first = cachedDataVersionTag()
const unasked = inlineAsUsual()
inlineLess()
const less = cachedDataVersionTag()
const flags = inlineAsUsual()
const usual = cachedDataVersionTag()
if (flags !== null) setFlagsFromString(flags)
console.log(JSON.stringify({ unasked, isUsual: usual === first, isLessAgain: cachedDataVersionTag() === less }))
`

it('has the flags as they were while a thread starts, and leaves them alone in a process of somebody else', () => {
  const printed = execFileSync(process.execPath, ['--import', 'tsx', '--input-type=module', '--eval', script], { encoding: 'utf8' })
  expect(JSON.parse(printed)).toEqual({ unasked: null, isUsual: true, isLessAgain: true })
})

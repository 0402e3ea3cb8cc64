import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'

/** Observes V8's flags through the code cache tag, which is derived from them. Cached code is used only if its tag matches. */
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

it('restores the default flags while a thread starts, and changes nothing unless inlining was reduced', () => {
  const printed = execFileSync(process.execPath, ['--import', 'tsx', '--input-type=module', '--eval', script], { encoding: 'utf8' })
  expect(JSON.parse(printed)).toEqual({ unasked: null, isUsual: true, isLessAgain: true })
})

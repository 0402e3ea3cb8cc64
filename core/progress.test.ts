import { afterEach, expect, it, vi } from 'vitest'
import type { SharedCheckOptions } from './check-options.ts'
import { clock } from './clock.ts'
import { withPrintedProgress } from './progress.ts'

afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
})

it.each<[string, string | undefined, SharedCheckOptions, string[]]>([
  ['every ten seconds by default', undefined, {}, ['check: 10 s\n', 'check: 20 s\n']],
  ['nowhere with COUNTERPOINT_PROGRESS=0', '0', {}, []],
  ['nowhere with onProgress', undefined, { onProgress: () => {} }, []],
])('progress is printed %s', (_, variable, options, expected) => {
  vi.stubEnv('COUNTERPOINT_PROGRESS', variable)
  let seconds = 0
  vi.spyOn(clock, 'wall').mockImplementation(() => 1000 * seconds)
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const { onProgress } = withPrintedProgress('check', options)
  for (; seconds < 25; seconds++) onProgress?.(`${seconds} s`)
  expect(write.mock.calls.flat()).toEqual(expected)
})

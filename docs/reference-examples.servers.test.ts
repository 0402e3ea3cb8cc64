/** Runs the opening scripts of the reference pages against the build. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, it } from 'vitest'

const root = resolve(import.meta.dirname, '..')

it.each([
  ['api', 0, /^$/],
  ['fast-check', 0, /^$/],
  ['systems', 0, /^system.check: not tested: Operations were not interrupted.*\n$/],
  ['passes', 0, /^$/],
  ['runtime', 0, /^$/],
  ['races', 1, /RaceError: /],
  ['race-clients', 1, /RaceError: .*count/],
  ['operations', 1, /RaceError: .*add throws "injected failure/s],
  ['cluster', 1, /ClusterError: eventual is violated: lost write.*1 call and 1 fault/s],
  ['model-steps', 1, /diverged.*observed\s+state/s],
])('the first example of %s.md exits with status %i', (name, expectedStatus, expectedErrors) => {
  const page = readFileSync(join(root, `docs/reference/${name}.md`), 'utf8')
  const [, script = ''] = /^```js\n(.*?)^```$/ms.exec(page) ?? []
  expect(script).toContain("from 'counterpoint/")
  const { status, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], {
    cwd: root,
    env: { ...process.env, COUNTERPOINT_PROGRESS: '0' },
    encoding: 'utf8',
  })
  expect(stderr).toMatch(expectedErrors)
  expect(status).toBe(expectedStatus)
})

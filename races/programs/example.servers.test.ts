/** Runs examples/races and the guide to faults with `node:test`, in a project that has the build and its own copy of pg. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { postgresSkipNote, startTestPostgres } from '../testing/postgres.ts'

const root = resolve(import.meta.dirname, '../..')
const listBlocks = (page: string): string[] =>
  [...readFileSync(join(root, 'docs', page), 'utf8').matchAll(/^```(?:js|text)\n(.*?)^```$/gms)].map(([, text = '']) => text)

describe.skipIf(postgresSkipNote !== '')(`the example project${postgresSkipNote}`, () => {
  let postgres: Awaited<ReturnType<typeof startTestPostgres>>
  let [folder, project] = ['', '']

  beforeAll(async () => {
    postgres = await startTestPostgres()
  })
  afterAll(() => postgres?.stop())

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'counterpoint-example-'))
    project = join(folder, 'project')
    cpSync(join(root, 'examples/races'), project, { recursive: true, filter: (path) => path !== join(root, 'examples/races/node_modules') })
    mkdirSync(join(project, 'node_modules'))
    symlinkSync(root, join(project, 'node_modules/counterpoint'))
    cpSync(join(root, 'node_modules/pg'), join(project, 'node_modules/pg'), { recursive: true })
    // The copy of pg finds its dependencies here.
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  function runTests(file: string): { readonly status: number | null; readonly output: string } {
    const env = { ...process.env, DATABASE_URL: postgres.url, NO_COLOR: '1' }
    const ended = spawnSync(process.execPath, ['--test', '--test-reporter=spec', file], { cwd: project, env, encoding: 'utf8' })
    return { status: ended.status, output: removeIndentation(ended.stdout + ended.stderr) }
  }

  it('passes its tests', () => {
    expect(runTests('accounts.test.js')).toEqual({ status: 0, output: expect.stringContaining('pass 2') })
  })

  it('prints the reports of the guide to faults, and passes after its fixes', () => {
    const [preamble = '', ...rest] = listBlocks('how-to/test-crashes-and-retries.md')
    const sections = [0, 3, 6].map((at) => rest.slice(at, at + 3) as [code: string, report: string, fix: string])
    writeFileSync(join(project, 'faults.test.js'), [preamble, ...sections.map(([code]) => code)].join('\n'))
    const { output } = runTests('faults.test.js')
    for (const [, shown] of sections) expect(output).toContain(removeIndentation(shown))
    const fixed = sections.map(([code, , fix]) => code.replace(/^async function.*?^\}\n/ms, () => fix))
    writeFileSync(join(project, 'faults.test.js'), [preamble, ...fixed].join('\n'))
    expect(runTests('faults.test.js')).toEqual({ status: 0, output: expect.stringContaining('replicaLag was never injected') })
  })
})

/** The reporter indents error messages. */
function removeIndentation(text: string): string {
  return text.replace(/^ +/gm, '')
}

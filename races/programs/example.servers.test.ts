/** Runs examples/races and its tutorial with `node:test`, in a project that has the build and its own copy of pg. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { postgresSkipNote, startTestPostgres } from '../testing/postgres.ts'

const root = resolve(import.meta.dirname, '../..')
const tutorial = readFileSync(join(root, 'docs/tutorial/first-race.md'), 'utf8')
const blocks = [...tutorial.matchAll(/^```(?:js|text)\n(.*?)^```$/gms)].map(([, text = '']) => text)
const [racyCode = '', testCode = '', report = '', replayOption = '', fixedCode = '', result = ''] = blocks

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

  it.each([
    ['a search', testCode],
    ['a replay', testCode.replace(/^ {4}calls: .*\n/m, (line) => line + replayOption)],
  ])("prints the tutorial's report after %s", (_, code) => {
    writeFileSync(join(project, 'first.test.js'), code)
    const { status, output } = runTests('first.test.js')
    expect(output).toContain(removeIndentation(report))
    expect(report).toContain(replayOption.trim().replace(/,$/, ''))
    expect(status).toBe(1)
  })

  it("prints the tutorial's result after its fix", () => {
    const accounts = readFileSync(join(project, 'accounts.js'), 'utf8')
    expect(accounts).toContain(racyCode)
    writeFileSync(
      join(project, 'accounts.js'),
      accounts.replace(racyCode, () => fixedCode),
    )
    writeFileSync(join(project, 'first.test.js'), testCode)
    const { status, output } = runTests('first.test.js')
    expect(output).toContain(removeIndentation(result))
    expect(status).toBe(0)
  })
})

/** The reporter indents error messages. */
function removeIndentation(text: string): string {
  return text.replace(/^ +/gm, '')
}

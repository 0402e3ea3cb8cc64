/** Runs the examples of the installed README in each test runner that it names. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatPathVariable, installed, root, run } from './tarball-projects.ts'
import { expectText } from './tarball-steps.ts'

interface TestRunner {
  /** The shell command that runs `readme.test.js`. It prints the title of each test. */
  readonly command: string
  /** The statement that provides `test` and `afterAll`. */
  readonly imports: string
  /** The fields that the runner needs in package.json. */
  readonly settings: object
}

/** The runners that the README names. Their timeouts are raised, because the machine may be busy. */
export const runners: Readonly<Record<'node:test' | 'Vitest' | 'Jest' | 'Mocha', TestRunner>> = {
  'node:test': {
    command: 'node --test readme.test.js',
    imports: "import { after as afterAll, test } from 'node:test'",
    settings: { type: 'module' },
  },
  Vitest: {
    command: 'vitest run --reporter=verbose --testTimeout=250000',
    imports: "import { afterAll, test } from 'vitest'",
    settings: { type: 'module' },
  },
  Jest: {
    command: 'jest --verbose --testTimeout=250000 --cacheDirectory=.cache',
    imports: '',
    settings: { jest: { transform: { '\\.js$': ['ts-jest', { tsconfig: { allowJs: true, isolatedModules: true, target: 'es2022' } }] } } },
  },
  Mocha: {
    command: 'mocha --timeout 250000 readme.test.js',
    imports: "import { after as afterAll, it as test } from 'mocha'",
    settings: { type: 'module' },
  },
}

/** Returns the code blocks of the installed README. Throws if it has others, which would go untested. */
export function readReadmeExamples(): { readonly model: string; readonly race: string } {
  const blocks = readFileSync(join(installed, 'README.md'), 'utf8').matchAll(/^```[jt]s\b[^\n]*\n(.*?)^```$/gms)
  const [model, race, ...others] = [...blocks].map(([, code]) => code)
  if (model === undefined || race === undefined || others.length > 0) throw new Error('expected a model and a race test in README.md')
  return { model, race }
}

/** Runs the README's examples inside the project `parent`. The race test must pass on correct code, and report the race in faulty code. */
export function runReadmeExamples({ command, imports, settings }: TestRunner, parent: string, node: string, databaseUrl: string): void {
  const folder = join(parent, 'readme')
  cpSync(join(root, '.ci/readme'), folder, { recursive: true })
  const { model, race } = readReadmeExamples()
  const prelude = readFileSync(join(folder, 'prelude.js'), 'utf8')
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ ...settings, scripts: { test: `${command} 2>&1` } }))
  writeFileSync(join(folder, 'seats.js'), model)
  writeFileSync(join(folder, 'readme.test.js'), [imports, prelude, race].join('\n'))

  const environment = [formatPathVariable(node), `DATABASE_URL=${databaseUrl}`]
  expectText(run('env', [...environment, 'BOOKING=atomic', 'npm', 'test'], 0, folder), 'no seat is sold twice')
  const report = run('env', [...environment, 'BOOKING=racy', 'npm', 'test'], 1, folder)
  expectText(report, 'no serial order has these results')
  expectText(report, 'bookings.js:')
  rmSync(folder, { recursive: true })
}

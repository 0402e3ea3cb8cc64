/** Runs the examples of the installed README and compares their output with its excerpts. Its tests run in each runner that it names. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { readCodeBlocks } from '../docs/testing/code-blocks.ts'
import { counterpoint, installed, prependToPath, project, root, run, runShell } from './tarball-projects.ts'
import { expectEqual, expectText } from './tarball-steps.ts'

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

/** The README's examples in JavaScript or TypeScript, in order. */
const exampleNames = ['model', 'object', 'race', 'nodes'] as const

/** Returns the text of the installed README's code blocks whose language matches a pattern. */
function readBlocks(language: RegExp): string[] {
  return readCodeBlocks(join(installed, 'README.md')).flatMap((block) => (language.test(block.language) ? [block.text] : []))
}

/** Returns the code of an example. Throws if the README has other examples, which would go untested. */
export function readReadmeExample(name: (typeof exampleNames)[number]): string {
  const examples = readBlocks(/^[jt]s$/)
  if (examples.length !== exampleNames.length) throw new Error(`expected these examples in README.md: ${exampleNames.join(', ')}`)
  return examples[exampleNames.indexOf(name)] as string
}

/** Throws unless the output contains the text between the ellipses of an excerpt. Indentation is ignored, because test runners add their own. */
function expectExcerpt(printed: string, excerpt: string): void {
  const trimLines = (text: string): string => text.replace(/^ +| +$/gm, '')
  for (const part of excerpt.split('…\n')) expectText(trimLines(printed), trimLines(part))
}

/** Runs the README's transcripts as they are printed. Each ends with a command that reports a violation. */
export function runReadmeTranscripts(): void {
  writeFileSync(join(project, 'nodes.mjs'), readReadmeExample('nodes'))
  const transcripts = readBlocks(/^console$/)
  expectEqual('transcripts', transcripts.length, 2)
  for (const transcript of transcripts) {
    const [, source, command = '', excerpt = ''] = /^(?:\$ cp (\S+) \.\n)?\$ npx counterpoint (.*?)\n(.*)/s.exec(transcript) ?? []
    if (source !== undefined) cpSync(join(project, source), join(project, basename(source)))
    expectExcerpt(counterpoint(command.split(' '), 1), excerpt)
  }
}

/** Pastes a printed command, which has a file name that needs quotes, into each shell of this system. */
export function runPrintedCommand(): void {
  const printed = runShell(`npx counterpoint check seats.ts --out "Ann's seats & co.json"`, 1)
  const [, command = ''] = /^replay: +(.*)/m.exec(printed) ?? []
  expectText(runShell(command, 1), 'still violated')
  if (process.platform === 'win32') expectText(run('pwsh', ['-NoProfile', '-Command', command], 1), 'still violated')
}

/** Runs the README's tests inside the project `parent`. They must report the races in faulty code, and the bookings must pass once fixed. */
export function runReadmeExamples({ command, imports, settings }: TestRunner, parent: string, node: string, databaseUrl: string): void {
  const folder = join(parent, 'readme')
  cpSync(join(root, '.ci/readme'), folder, { recursive: true })
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ ...settings, scripts: { test: `${command} 2>&1` } }))
  const runTest = (code: string, status: number, variables: NodeJS.ProcessEnv = {}): string => {
    writeFileSync(join(folder, 'readme.test.js'), `${imports}\n${code}`)
    return runShell('npm test', status, folder, { PATH: prependToPath(node), DATABASE_URL: databaseUrl, ...variables })
  }

  writeFileSync(join(folder, 'seats.js'), readReadmeExample('model'))
  const race = readFileSync(join(folder, 'prelude.js'), 'utf8') + readReadmeExample('race')
  expectText(runTest(race, 0, { BOOKING: 'atomic' }), 'no seat is sold twice')
  const report = runTest(race, 1, { BOOKING: 'racy' })
  expectText(report, 'but the results are not')
  expectText(report, 'bookings.js:')

  writeFileSync(join(folder, 'cache.js'), readCodeBlocks('tutorial/first-object.md')[0]?.text ?? '')
  expectExcerpt(runTest(readReadmeExample('object'), 1), readBlocks(/^text$/)[0] as string)
  rmSync(folder, { recursive: true })
}

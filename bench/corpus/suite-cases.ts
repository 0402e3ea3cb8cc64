/**
 * Varies the suite around a race test: its runner, its frozen date, its data and its transaction. Each suite runs once, in the real runner
 * and with the built package. A case keeps the verdicts of its bug and its fix, or names the cause and the remedy. The record has `null` for
 * the latter; anything else is an error, including a warning about the fix, unless that is about the budget.
 */
import { execFile } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { build } from 'esbuild'
import once from 'lodash/once.js'
import { formatSkipNote, type ProgramServers } from '../../races/programs/testing/servers.ts'
import type { CorpusCase } from './case.ts'
import type { SuiteHabits, SuiteProgram } from './subjects/vouchers.ts'
import { type SearchOutcome, type SuiteOutcomes, suitePrograms } from './suite-test.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const jest = join(root, 'examples/found/node_modules/jest/bin/jest.js')

/** The arguments of `node` that run the test file in the current folder, and the file's first line. */
const runners = {
  Vitest: { args: [join(root, 'node_modules/vitest/vitest.mjs'), 'run', '--globals', '--no-cache', '--testTimeout=0'], imports: '' },
  Jest: { args: [jest, '--runInBand', '--transform={}', '--cacheDirectory=cache', '--testTimeout=600000'], imports: '' },
  'node:test': { args: ['race.test.js'], imports: "const { mock, test } = require('node:test')" },
}

interface Suite {
  readonly name: string
  readonly runner: keyof typeof runners
  readonly habits: SuiteHabits
  /** The statements that run before and after the import of Counterpoint. */
  readonly before?: string
  readonly after?: string
  readonly includes: (program: SuiteProgram) => boolean
}

const allButDate = ['hrtime', 'nextTick', 'performance', 'queueMicrotask'].concat(
  ['Immediate', 'Interval', 'Timeout'].flatMap((timer) => [`set${timer}`, `clear${timer}`]),
)

/** The usual ways to freeze the date at `now`. The first of each runner is tried with every store, and the others only in memory. */
const freezes: Readonly<Record<Suite['runner'], Readonly<Record<string, string>>>> = {
  Vitest: {
    setSystemTime: 'vi.setSystemTime(now)',
    toFake: "vi.useFakeTimers({ toFake: ['Date'], now })",
    spyOn: "vi.spyOn(Date, 'now').mockReturnValue(now)",
    'all timers': 'vi.useFakeTimers({ now })',
  },
  Jest: {
    doNotFake: `jest.useFakeTimers({ doNotFake: ${JSON.stringify(allButDate)}, now })`,
    spyOn: "jest.spyOn(Date, 'now').mockReturnValue(now)",
    assignment: 'Date.now = jest.fn(() => now)',
    'all timers': 'jest.useFakeTimers({ now })',
  },
  'node:test': {
    'mock.timers': "mock.timers.enable({ apis: ['Date'], now })",
    'mock.method': "mock.method(Date, 'now', () => now)",
    'all timers': 'mock.timers.enable({ now })',
  },
}

/** A date in the future for a mock that precedes the import, and one in the past for a mock that follows it. */
const frozenMs = { before: Date.parse('2050-01-01T00:00:00Z'), after: Date.parse('2024-03-01T12:00:00Z') }
const isCheap = ({ name }: SuiteProgram): boolean => /in memory|behind a timer/.test(name)

const frozenSuites = Object.entries(freezes).flatMap(([runner, ways]) =>
  Object.entries(ways).flatMap(([way, statement], i) =>
    (['before', 'after'] as const).map(
      (place): Suite => ({
        name: `${runner}, ${way} ${place} the import`,
        runner: runner as Suite['runner'],
        habits: { dateMs: frozenMs[place] },
        [place]: statement,
        includes:
          i === 0 && place === (runner === 'Jest' ? 'before' : 'after')
            ? (one) => runner === 'Vitest' || one.habits !== undefined
            : isCheap,
      }),
    ),
  ),
)

function defineHabit(name: string, habit: keyof SuiteHabits): Suite {
  return { name, runner: 'node:test', habits: { [habit]: true }, includes: ({ habits }) => habits?.includes(habit) === true }
}

const suites: readonly Suite[] = [
  ...frozenSuites,
  defineHabit('beside other rows', 'hasOtherRows'),
  defineHabit('beside an interval', 'hasSweeper'),
  defineHabit('with fresh fixtures', 'hasFreshFixtures'),
  defineHabit("in the test's transaction", 'isInTransaction'),
]

/** Matches the messages that name a cause in the suite, and its remedy. */
const refusal = /turn off the test runner's fake timers, or fake only Date|share a transaction that the test began.* a pool/s

export const suiteCases: readonly CorpusCase[] = suites.flatMap((suite) => {
  const runnerNote = suite.runner !== 'Jest' || existsSync(jest) ? '' : ' (skipped: run npm ci --ignore-scripts --prefix examples/found)'
  const programs = suitePrograms.filter(suite.includes)
  const runnable = programs.filter((program) => formatSkipNote(program) === '')
  const run = once((servers: ProgramServers) => runSuite(suite, runnable, servers))
  return programs.map((program): CorpusCase => {
    const findBug = async (servers: ProgramServers): Promise<number | null> =>
      judge(suite, program, (await run(servers))[suitePrograms.indexOf(program)] as SuiteOutcomes[number])
    return {
      subject: program.name,
      entryPoint: program.hasOperations ? 'operations' : 'checkRaces',
      variation: suite.name,
      skipNote: formatSkipNote(program) + runnerNote,
      isQuick: false,
      findBug,
      passFix: findBug,
    }
  })
})

/** Returns the work that found the bug, or `null` if the search has rightly said that it cannot tell the bug from the fix. */
function judge({ habits }: Suite, { symptom }: SuiteProgram, { racy, fixed }: SuiteOutcomes[number]): number | null {
  const isFound = racy.verdict === 'race' && symptom.test(racy.text)
  const passes = fixed.verdict === 'pass' && fixed.text.split('\n').every((line) => /^$|raise schedules/.test(line) || refusal.test(line))
  const verify = (isRight: boolean, subject: string, { verdict, text }: SearchOutcome): void => {
    // In the test's transaction, even a right verdict must name the cause.
    if ((!isRight || habits.isInTransaction) && !refusal.test(text))
      throw new Error(`the verdict on the ${subject} is "${verdict}": ${text}`)
  }
  verify(isFound, 'bug', racy)
  verify(passes, 'fix', fixed)
  return isFound && passes ? racy.schedules : null
}

/** Writes a project that depends on this repository's packages, and runs its one test. */
async function runSuite(suite: Suite, programs: readonly SuiteProgram[], servers: ProgramServers): Promise<SuiteOutcomes> {
  const urls = await servers.start(programs.flatMap((program) => program.servers))
  const folder = mkdtempSync(join(tmpdir(), 'corpus-suite-'))
  try {
    const project = join(folder, 'project')
    mkdirSync(join(project, 'node_modules'), { recursive: true })
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
    symlinkSync(root, join(project, 'node_modules/counterpoint'))
    writeFileSync(join(project, 'package.json'), '{}')
    const entryPoints = [join(root, 'bench/corpus/suite-test.ts')]
    await build({ entryPoints, outfile: join(project, 'app.js'), bundle: true, platform: 'node', packages: 'external' })
    const { args, imports } = runners[suite.runner]
    const indexes = programs.map((program) => suitePrograms.indexOf(program))
    const lines = [
      imports,
      `const now = ${suite.habits.dateMs}`,
      "test('races', () => {",
      suite.before,
      "const { searchPrograms } = require('./app.js')",
      suite.after,
      `return searchPrograms(...${JSON.stringify([indexes, urls, suite.habits, 'outcomes.json'])})`,
      '})',
    ]
    writeFileSync(join(project, 'race.test.js'), lines.join('\n'))
    await promisify(execFile)(process.execPath, args, { cwd: project }).catch((error) => {
      throw new Error(error.message + error.stdout)
    })
    return JSON.parse(readFileSync(join(project, 'outcomes.json'), 'utf8'))
  } finally {
    rmSync(folder, { recursive: true })
  }
}

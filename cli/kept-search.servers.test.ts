/** Searches that are kept in a folder, killed, and gone on with. Runs the build, as users do. */
import { fork, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import type { CheckResult } from '../checker/index.ts'
import { seeded } from '../core/random.ts'
import { binary, root, shell, start, startInTurn } from './testing/process.ts'

let folder: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'counterpoint-kept-'))
  // Saves at the end of each level, where users wait for two seconds in between.
  const href = (path: string): string => JSON.stringify(pathToFileURL(path).href)
  writeFileSync(
    join(folder, 'eager.mjs'),
    `import { saving } from ${href(join(root, 'dist/checker/search/journal.js'))}\nsaving.everyMs = 0\nawait import(${href(binary)})\n`,
  )
  writeFileSync(join(folder, 'Queue.cfg'), 'CONSTANT a = a INIT Init NEXT Next INVARIANT Short CHECK_DEADLOCK FALSE')
  writeFileSync(
    join(folder, 'Queue.tla'),
    String.raw`---- MODULE Queue ----
EXTENDS Naturals, Sequences
CONSTANT a
VARIABLE q
Init == q = <<>>
Next == Len(q) < 15 /\ \E e \in {[to |-> {a}], [to |-> {}]} : q' = Append(q, e)
Short == Len(q) <= 15
====`,
  )
})
afterAll(() => rmSync(folder, { recursive: true }))

const random = seeded(1)

/** Runs a check, and kills it at some moment after it has saved so many levels. */
async function killed(levels: number, argv: readonly string[]): Promise<void> {
  const child = spawn(process.execPath, [join(folder, 'eager.mjs'), 'check', ...argv], { cwd: folder, stdio: 'ignore' })
  const ended = new Promise((resolve) => child.on('close', resolve))
  const summary = join(folder, 'kept/search.json')
  const saved = (): string => (existsSync(summary) ? readFileSync(summary, 'utf8') : '')
  for (let left = levels, last = saved(); left > 0 && child.exitCode === null; ) {
    await setTimeout(1)
    if (saved() === last) continue
    last = saved()
    left--
  }
  await setTimeout(random(60))
  child.kill('SIGKILL')
  await ended
}

const found = ({ distinct, generated, levels, actions, properties, violations }: CheckResult): object => {
  const verdicts = Object.entries(properties).map(([name, { verdict, depth }]) => [name, verdict, depth])
  return { distinct, generated, levels, actions, verdicts, violations }
}

it.each([
  ['a search of the whole space', ['two-phase-commit', '--set', 'resourceManagers=7']],
  ['a search by symmetry', ['two-phase-commit', '--set', 'resourceManagers=8', '--symmetry']],
  ['a counterexample', ['raft', '--bug', 'vote-without-log-check']],
  ['a TLA+ specification, whose values the process has not made itself,', ['Queue.tla']],
])('%s is the same after kill -9 at any moment', async (_, argv) => {
  await killed(3, [...argv, '--disk', 'kept'])
  for (const levels of [1, 2]) await killed(levels, [...argv, '--resume', 'kept'])
  const [whole, resumed] = await Promise.all([[], ['--resume', 'kept']].map((more) => start(['check', ...argv, ...more, '--json'], folder)))
  expect(resumed?.stderr).toBe('')
  expect(found(JSON.parse(resumed?.stdout ?? ''))).toEqual(found(JSON.parse(whole?.stdout ?? '')))
  rmSync(join(folder, 'kept'), { recursive: true })
})

it('a search for which there is no more room says so, and goes on when there is', async () => {
  const argv = ['check', 'two-phase-commit', '--set', 'resourceManagers=7', '--json']
  // Of more than 3 MB. A limit on the size of files makes a write fail halfway, as a full disk does.
  const full = shell(`ulimit -f 1000; "${process.execPath}" eager.mjs ${argv.join(' ')} --disk full`, folder)
  expect(full.status).toBe(2)
  expect(full.stderr).toMatch(/^error: --disk full: cannot write \(.*\); make room, and go on with --resume\n$/)
  const [whole, resumed] = await Promise.all([start(argv, folder), start([...argv, '--resume', 'full'], folder)])
  expect(found(JSON.parse(resumed.stdout))).toEqual(found(JSON.parse(whole.stdout)))
})

it('files that only have the names of those of a search are left alone', () => {
  const files = {
    'notes/process': 'how we work',
    'lists/process': '',
    'lists/states': 'Ohio',
    'killed/process': '4194305 7',
    'killed/states': 'half a block',
  }
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(join(folder, dirname(name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  const runs = startInTurn(
    ['notes', 'lists', 'killed'].map((name) => ['check', 'token-ring', '--disk', name]),
    folder,
  )
  expect(runs.map(({ stderr }) => stderr)).toEqual([
    'error: --disk notes: the search would overwrite notes/process; move that away, or name another folder\n',
    'error: --disk lists: the search would overwrite lists/states; move that away, or name another folder\n',
    '',
  ])
  for (const name of ['notes/process', 'lists/states'] as const) expect(readFileSync(join(folder, name), 'utf8')).toBe(files[name])
})

it('another search, a damaged one, and none are refused', async () => {
  const check = (...more: string[]): string[] => ['check', 'token-ring', ...more]
  const refusals = startInTurn(
    [
      check('--resume', 'kept'),
      check('--disk', 'kept'),
      check('--disk', 'kept'),
      check('--resume', 'kept', '--set', 'nodes=4'),
      check('--resume', 'kept', '--strategy', 'dfs'),
      check('--resume', 'kept', '--symmetry'),
      check('--disk', 'no/new'),
      check('--disk', 'eager.mjs'),
    ],
    folder,
  ).map(({ stderr }) => stderr)
  expect(refusals).toEqual([
    'error: --resume kept: no search was saved there; begin one with --disk\n',
    '',
    expect.stringMatching(/^error: --disk kept: there is a search already; go on with it by --resume/),
    expect.stringMatching(/^error: --resume kept: that search has another set of constants, /),
    expect.stringMatching(/^error: only a breadth-first search can be kept/),
    expect.stringMatching(/^error: --resume kept: that search has another use of --symmetry; /),
    'error: --disk no/new: folder no not found; create it first\n',
    'error: --disk eager.mjs: not a folder; choose another name\n',
  ])
  expect(existsSync(join(folder, 'new'))).toBe(false)
  const resumed = (): string => (startInTurn([check('--resume', 'kept')], folder)[0] as { stderr: string }).stderr
  const [searcher, states, summary] = ['process', 'states', 'search.json'].map((name) => join(folder, 'kept', name)) as [
    string,
    string,
    string,
  ]
  writeFileSync(searcher, String(process.pid))
  expect(resumed()).toBe(
    `error: --resume kept: process ${process.pid} is searching there; wait until it ends, or delete kept/process if that is another program\n`,
  )
  rmSync(searcher)
  const saved = readFileSync(summary, 'utf8')
  for (const [text, reason] of [
    [saved.replace(/"generated":\d/, '"generated":7'), 'is damaged \\(its checksum differs\\)'],
    ['{"schema":1,"sum":0}', 'is damaged \\(.*\\)'],
    [saved.replace(/,"sum":\d+/, ''), 'was written by another version of counterpoint; use that one, or'],
  ]) {
    writeFileSync(summary, text as string)
    expect(resumed()).toMatch(new RegExp(`^error: --resume kept: search.json ${reason};? begin anew with --disk in another`))
  }
  writeFileSync(summary, saved)
  truncateSync(states, readFileSync(states).length - 8)
  // Of a process that has ended, and whose number this one has by now.
  writeFileSync(searcher, `${process.pid} 0`)
  const damaged = 'error: --resume kept: the file states is damaged; begin anew with --disk in another folder\n'
  expect(resumed()).toBe(damaged)
  rmSync(states)
  expect(resumed()).toBe(damaged)
})

it('of processes that take the folder of a killed search at once, one gets it', async () => {
  const folders = Array.from({ length: 500 }, (_, i) => join(folder, 'contested', `${i}`))
  for (const one of folders) {
    mkdirSync(one, { recursive: true })
    writeFileSync(join(one, 'process'), '4194305 7')
  }
  const script = `
    import { takeFolder } from ${JSON.stringify(pathToFileURL(join(root, 'dist/cli/searcher.js')).href)}
    process.on('message', (folders) => process.send(folders.filter((one) => takeFolder(one) === null)))
    process.send('ready')`
  writeFileSync(join(folder, 'rival.mjs'), script)
  const rivals = [0, 1, 2].map(() => fork(join(folder, 'rival.mjs'), { execArgv: [] }))
  onTestFinished(() => {
    for (const rival of rivals) rival.kill()
  })
  const answers = () => Promise.all(rivals.map((rival) => once(rival, 'message')))
  await answers()
  for (const rival of rivals) rival.send(folders)
  expect((await answers()).flatMap(([won]) => won).sort()).toEqual(folders.sort())
})

it('a search says how much room it has, and at a limit how to go on with the same workers and files', async () => {
  const argv = ['check', 'two-phase-commit', '--workers', '2', '--memory', '1g', '--max-states', '100', '--disk', 'stopped']
  const { stdout } = await start([...argv, '--out', 'my trace.json'], folder)
  expect(stdout).toMatch(/^room for about \d\d,000,000 states in memory and [\d,]+ on the disk\n\(fewer if /m)
  expect(stdout).toContain("go on: counterpoint check two-phase-commit --workers 2 --out 'my trace.json' --resume stopped\n")
})

/** Follows each tutorial in an empty project that has the build. Only the workers and the guides to locks and replicas need a server. docs.test.ts compares the other transcripts. */

import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { debugProcess } from '../cli/testing/debugger.ts'
import { binary, createClockFlag, root } from '../cli/testing/process.ts'
import { postgresSkipNote } from '../races/testing/postgres.ts'
import { redisSkipNote, startTestRedis } from '../races/testing/redis.ts'
import { applyDiffs, type CodeBlock, readCodeBlocks, replaceInFile, saveFiles } from './testing/code-blocks.ts'

/** A reader's project, which starts with the files that the tutorial's code fences name. */
class TutorialProject {
  readonly blocks: readonly CodeBlock[]
  readonly #folder: string = createProject(['@electric-sql/pglite', 'drizzle-orm', 'fast-check', 'ioredis', 'pg', 'tsx'])

  /** @param page the page's path in docs/ */
  constructor(page: string) {
    this.blocks = readCodeBlocks(page)
    saveFiles(this.blocks, this.#folder)
  }

  pathOf(file: string): string {
    return join(this.#folder, file)
  }

  listBlocks(heading: string): CodeBlock[] {
    return this.blocks.filter((block) => block.heading === heading)
  }

  /** Returns the text of a code block by its position under a heading. */
  readBlock(heading: string, index = 0): string {
    const block = this.listBlocks(heading)[index]
    return block?.text ?? expect.unreachable(`"${heading}" has no block ${index}`)
  }

  save(file: string, text: string): void {
    writeFileSync(this.pathOf(file), text)
  }

  /** Runs the `counterpoint` commands under a heading, which must exit with `statuses`. Returns their output. */
  runSection(heading: string, ...statuses: readonly number[]): string {
    const commands = this.listBlocks(heading).flatMap(({ text }) => text.match(/(?<=^(?:\$ )?counterpoint ).*/gm) ?? [])
    expect(commands).toHaveLength(statuses.length)
    return commands.map((command, i) => this.runCommand(command, statuses[i] as number)).join('')
  }

  /** Runs the transcripts under a heading, which must exit with `statuses` and print what they show. An ellipsis matches any text. */
  compareTranscripts(heading: string, ...statuses: readonly number[]): void {
    const transcripts = this.listBlocks(heading).flatMap(({ text }) => [...text.matchAll(/^\$ counterpoint (.*?)\n(.*)/gs)])
    expect(transcripts).toHaveLength(statuses.length)
    for (const [i, [, command = '', shown = '']] of transcripts.entries()) {
      const output = this.runCommand(command, statuses[i] as number)
      // Standard output and standard error are captured separately, so the order of the excerpts is not compared.
      for (const excerpt of shown.split(/…\n/)) expect(output).toContain(excerpt)
    }
  }

  runCommand(command: string, status: number): string {
    return this.#runNode([binary, ...command.split(' ')], status)
  }

  /** Returns the output without the indentation that the reporter adds. */
  runTests(status: number, ...args: readonly string[]): string {
    return trimLines(this.#runNode(['--test', '--test-reporter=spec', ...args], status))
  }

  #runNode(args: readonly string[], expectedStatus: number): string {
    const env = { ...process.env, NO_COLOR: '1', FORCE_COLOR: undefined, NODE_OPTIONS: createClockFlag() }
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: this.#folder, env, encoding: 'utf8' })
    expect(status, stdout + stderr).toBe(expectedStatus)
    return stdout + stderr
  }
}

/** Creates an empty project with links to the build and to `dependencies`, and returns its folder. It is removed after the test. */
function createProject(dependencies: readonly string[]): string {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-manual-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'package.json'), '{ "type": "commonjs" }\n')
  for (const name of ['counterpoint', ...dependencies]) {
    const link = join(folder, 'node_modules', name)
    mkdirSync(dirname(link), { recursive: true })
    symlinkSync(name === 'counterpoint' ? root : join(root, 'node_modules', name), link)
  }
  return folder
}

/** Lists the rows of a page's table of expressions and their values in the debugger. */
function listVariables(page: string): RegExpExecArray[] {
  return [...readFileSync(join(import.meta.dirname, page), 'utf8').matchAll(/^\| `(.*)` \| `'?(.*?)'?` \|$/gm)]
}

function trimLines(text: string): string {
  return text.replace(/^ +| +$/gm, '')
}

const tutorials: Readonly<Record<string, (project: TutorialProject) => Promise<void> | void>> = {
  'first-model.md': (project) => {
    project.runSection('Check it', 1)
    expect(project.runSection('Read the counterexample', 0)).toContain('noLostUpdate requires')
    expect(project.runSection('Fix the bug', 0, 0)).toContain('616 distinct states')
  },

  'first-protocol.md': (project) => {
    expect(project.runSection('Find the bug', 1, 0)).toContain('linearizable requires')
    const model = project.pathOf('primary-backup.ts')
    applyDiffs(project.listBlocks('Fix it'), model)
    expect(project.runCommand('check ./primary-backup.ts', 0)).toContain(project.readBlock('Fix it', 2))
    replaceInFile(model, 'nodes: 2', 'nodes: 2, duplicates: 1')
    expect(project.runCommand('check ./primary-backup.ts', 2)).toMatch(/step \d+ led to an error/)

    project.save('replica-group.ts', project.readBlock('Grow the protocol'))
    project.compareTranscripts('See how far a check gets', 3)
    project.compareTranscripts('Skip ignored messages', 1)
    project.compareTranscripts('Merge symmetric states', 1)
    project.compareTranscripts('Sample long executions', 1)
    project.runCommand('check ./replica-group.ts --set crashes=1 --reduce --no-probe-bounds', 0)
    applyDiffs(project.listBlocks('Reject old epochs'), project.pathOf('replica-group.ts'))
    project.compareTranscripts('Reject old epochs', 0)
    project.compareTranscripts('Add workers and disk', 3, 0)

    // No other test spends the whole budget of a sample.
    applyDiffs(project.listBlocks('Accept a sample in CI'), project.pathOf('replica-group.ts'))
    project.save('replica-group.test.ts', project.readBlock('Accept a sample in CI', 2))
    expect(project.runTests(0, '--import=tsx', 'replica-group.test.ts')).toMatch(/sample accepted.*pass 2/s)
  },

  'first-race.md': (project) => {
    const test = project.readBlock('Write the test')
    const replayOption = project.readBlock('Replay it')
    const report = trimLines(project.readBlock('Read the report'))
    project.save('database.mjs', project.readBlock('Write the code'))
    project.save('accounts.mjs', project.readBlock('Write the code', 1))
    // PGlite takes seconds to start, so the search and the replay share a process.
    const replayed = test.slice(test.indexOf("test('")).replace(/^ {4}calls: .*\n/m, (line) => line + replayOption)
    project.save('race.test.mjs', test + replayed)
    const [, ...failures] = project.runTests(1).split(/^test at /m)
    expect(failures).toEqual(Array(2).fill(expect.stringContaining(report)))
    expect(report).toContain(replayOption.trim().replace(/,$/, ''))

    project.save('race.test.mjs', test)
    replaceInFile(project.pathOf('accounts.mjs'), /^export .*/ms, project.readBlock('Fix it'))
    expect(project.runTests(0)).toContain(trimLines(project.readBlock('Fix it', 1)))
  },

  'first-object.md': (project) => {
    project.save('cache.mjs', project.readBlock('Write the code'))
    project.save('cache.test.mjs', project.readBlock('List its operations'))
    expect(project.runTests(1)).toContain(trimLines(project.readBlock('Read the report')))
    replaceInFile(project.pathOf('cache.mjs'), /^ {4}const value(.*\n){4}/m, project.readBlock('Fix it'))
    expect(project.runTests(0)).toContain('pass 1')
  },

  'first-cluster.md': (project) => {
    project.save('replica.mjs', project.readBlock('Write the node'))
    // The tutorial's timeout and the default time limit are too short for a loaded machine.
    const test = project.readBlock('Write the test').replace('60_000', 'Infinity').replace('signal,', 'signal, timeMs: 3_600_000,')
    project.save('cluster.test.mjs', test)
    expect(project.runTests(1)).toContain(trimLines(project.readBlock('Read the report')))
    replaceInFile(project.pathOf('replica.mjs'), /^ {4}this\.queues = .*\n/m, project.readBlock('Fix it'))
    expect(project.runTests(0)).toContain(trimLines(project.readBlock('Fix it', 1)))
  },

  'first-system.md': (project) => {
    expect(project.runSection('Replay a counterexample', 1, 1)).toContain('reproduced: serializable violated')
    expect(project.runSection('Replay every known anomaly', 1)).toContain('✗ write-skew')
    project.save('store.test.mjs', project.readBlock('Stop at the bug'))
    expect(project.runTests(1)).toContain('fail 2')
    replaceInFile(project.pathOf('snapshot-store.mjs'), 'for (const key of writes.keys()) {', project.readBlock('Fix it'))
    expect(project.runTests(0)).toContain('pass 2')
  },

  'first-implementation.md': (project) => {
    expect(project.runSection('Find a difference', 1)).toContain('diverged at step 2')
    replaceInFile(project.pathOf('lock.mjs'), 'this.owner = null', project.readBlock('Fix it'))
    expect(project.runSection('Fix it', 0, 0)).toContain('conforms')
    project.save('lock.test.mjs', project.readBlock('Fix it', 2))
    expect(project.runTests(0)).toContain('pass 1')
  },

  'first-replay.md': async (project) => {
    expect(project.runSection('Check the model', 1)).toContain('durable is violated')
    expect(project.runSection('Replay the counterexample', 1)).toContain('✗ reproduced')

    const command = project.readBlock('Stop at the bug').trim().split(' ').slice(1)
    const variables = listVariables('tutorial/first-replay.md')
    expect(variables).toHaveLength(5)
    const debugged = await debugProcess([binary, ...command], project.pathOf('.'), async ({ evaluate, stepInto }) => {
      for (const [, expression = '', value] of variables) expect(String(await evaluate(expression))).toBe(value)
      await stepInto('mirror.mjs')
      expect(await evaluate('ack')).toEqual({ kind: 'ack' })
    })
    expect(debugged).toMatchObject({ status: 1, pauses: 1 })

    const [ofModel, ...halves] = project.listBlocks('Fix it').slice(0, 3)
    const [code, unfixed] = [project.pathOf('mirror.mjs'), project.readBlock('Write the code')]
    applyDiffs([ofModel as CodeBlock], project.pathOf('mirror-model.mjs'))
    applyDiffs(halves, code)
    expect(project.runSection('Fix it', 0, 0)).toContain('✓ conforms')
    project.save('mirror.test.mjs', project.readBlock('Keep it as a test'))
    expect(project.runTests(0)).toContain('pass 1')
    for (const reverted of [0, 1]) {
      project.save('mirror.mjs', unfixed)
      applyDiffs(halves.toSpliced(reverted, 1), code)
      expect(project.runTests(1)).toContain(project.readBlock('Keep it as a test', 1 + reverted).trim())
    }
  },

  'first-workers.md': async (project) => {
    const [ofWorker, ofTest] = project.listBlocks('Fix the worker') as [CodeBlock, CodeBlock]
    const worker = project.readBlock('Write the code')
    // The default time limit is too short for a loaded machine.
    replaceInFile(project.pathOf('search.test.mjs'), /^ {4}always:/m, '    runs: 40,\n    always:')
    const report = project.runTests(1, 'search.test.mjs')
    for (const { text } of project.listBlocks('Read the report')) expect(report).toContain(trimLines(text))
    applyDiffs([ofWorker], project.pathOf('job-worker.mjs'))
    applyDiffs([ofTest], project.pathOf('search.test.mjs'))
    const summary = project.runTests(0, 'search.test.mjs')
    for (const excerpt of project.readBlock('Fix the worker', 2).split('…')) expect(summary).toContain(trimLines(excerpt))
    project.save('job-worker.mjs', worker)

    expect(project.runSection('Check the design', 1)).toContain('fenced is violated')
    project.compareTranscripts('Replay the counterexample', 1)

    const command = project.readBlock('Stop at the bug').trim().split(' ').slice(1)
    const variables = listVariables('tutorial/first-workers.md')
    expect(variables).toHaveLength(3)
    const debugged = await debugProcess([binary, ...command], project.pathOf('.'), async ({ evaluate, stepInto }) => {
      for (const [, expression = '', value] of variables) expect(String(await evaluate(expression))).toBe(value)
      await stepInto('job-worker.mjs')
      expect(await evaluate('me')).toBe('worker-0')
    })
    expect(debugged).toMatchObject({ status: 1, pauses: 1 })

    applyDiffs(project.listBlocks('Fix the design').slice(0, 1), project.pathOf('job-model.mjs'))
    project.save('jobs.test.mjs', project.readBlock('Keep it as a test'))
    expect(project.runTests(1, 'jobs.test.mjs')).toContain('but the model predicts')
    applyDiffs([ofWorker], project.pathOf('job-worker.mjs'))
    expect(project.runSection('Fix the design', 0, 0, 0)).toContain('✓ conforms')
    expect(project.runTests(0, 'jobs.test.mjs')).toContain('pass 1')
  },

  'first-history.md': (project) => {
    expect(project.runSection('Check it', 1)).toContain('not linearizable')
    project.runSection('Try a weaker level', 0)
    replaceInFile(project.pathOf('first.edn'), ':value 0', ':value 1')
    project.runSection('Check it', 0)
    expect(project.runSection('Check a CSV log', 1)).toContain('stale read')
  },
}

it.for(readdirSync(join(import.meta.dirname, 'tutorial')))('%s finds its bug, and passes after its fix', async (page, { skip }) => {
  skip(page === 'first-workers.md' && postgresSkipNote !== '', postgresSkipNote)
  const follow = tutorials[page] ?? expect.unreachable(`add the steps of ${page} to this test`)
  await follow(new TutorialProject(`tutorial/${page}`))
})

it.skipIf(redisSkipNote !== '')(`the guide to locks gives the answers that it states${redisSkipNote}`, async () => {
  const project = new TutorialProject('how-to/check-a-lock.md')
  expect(project.runSection('Two holders after a pause', 1, 1)).toContain('reproduced')
  project.runSection('Fencing tokens', 0, 1, 0)
  expect(project.runSection('A Redlock node restarts', 1, 1, 0)).toContain('reproduced')

  const server = await startTestRedis()
  onTestFinished(() => server.stop())
  vi.stubEnv('REDIS_URL', server.url)
  onTestFinished(() => void vi.unstubAllEnvs())
  const lock = project.pathOf('job-lock.mjs')
  expect(project.runTests(1)).toContain('next has lost its lock')
  replaceInFile(lock, 'await redis.del', "if ((await redis.get('lock')) === token) await redis.del")
  expect(project.runTests(1)).toContain('next has lost its lock')
  project.save('job-lock.mjs', project.readBlock('Releasing with DEL'))
  applyDiffs(project.listBlocks('Releasing with DEL'), lock)
  expect(project.runTests(0)).toContain('pass 1')

  const deposed = 'A deposed leader revokes a lease'
  project.save('chubby-model.ts', readFileSync(join(root, 'examples/protocols/chubby-model.ts'), 'utf8'))
  applyDiffs(project.listBlocks(deposed), project.pathOf('chubby-model.ts'))
  project.runSection(deposed, 1, 0)
  replaceInFile(
    project.pathOf('chubby-model.ts'),
    '(s, i) => s.lock.holder === i,',
    '(s, i) => s.lock.holder === i && s.sessions[i] === 0,',
  )
  project.runSection(deposed, 0, 0)
})

it.skipIf(postgresSkipNote !== '')(
  `the guide to replicas stops at its stale read, and passes after its fixes${postgresSkipNote}`,
  async () => {
    const page = 'how-to/test-replica-lag.md'
    const project = new TutorialProject(page)
    for (const { file = '', text } of project.listBlocks('Describe the application'))
      expect(text).toBe(readFileSync(join(root, 'examples/replicas', file), 'utf8'))
    // The default time limit is too short for a loaded machine.
    replaceInFile(project.pathOf('comments-cluster.mjs'), /^ {2}consistency:/m, '  runs: 40,\n  consistency:')
    project.runSection('Check the design', 1)
    project.compareTranscripts('Replay the counterexample', 1)

    const command = project.readBlock('Stop at the stale read').trim().split(' ').slice(1)
    const variables = listVariables(page)
    expect(variables).toHaveLength(2)
    const debugged = await debugProcess([binary, ...command], project.pathOf('.'), async ({ evaluate, stepInto }) => {
      for (const [, expression = '', value] of variables) expect(String(await evaluate(expression))).toBe(value)
      await stepInto('comments.mjs')
      expect(await evaluate('typeof listComments')).toBe('function')
    })
    expect(debugged).toMatchObject({ status: 1, pauses: 1, stdout: expect.stringContaining(`${command.slice(-2).join(' ')}\n`) })
    expect(project.runTests(1)).toContain('lacked commit')

    applyDiffs(project.listBlocks('Fix the stale read'), project.pathOf('comments.mjs'))
    expect(project.runSection('Fix the stale read', 0)).toContain('✓ prevented')
    project.runTests(0)

    expect(project.runSection('Fail over', 1, 1)).toContain(project.readBlock('Fail over', 1))
    applyDiffs(project.listBlocks('Fail over'), project.pathOf('comments.test.mjs'))
    expect(project.runTests(1)).toContain('the failover of db')
    applyDiffs(project.listBlocks('Fix the lost write'), project.pathOf('comments.mjs'))
    expect(project.runCommand('replay lost-write.json --on comments-cluster.mjs', 0)).toContain('✓ prevented')
    project.runTests(0)
  },
)

it('the guide to replicated services reproduces the bug of its Raft library, whose nodes load their own modules', () => {
  const project = new TutorialProject('how-to/test-nodes.md')
  project.save('raft.mjs', readFileSync(join(root, 'examples/raft-library/raft.mjs'), 'utf8'))
  expect(project.runCommand('replay --on nodes.mjs --only vote-not-persisted', 1)).toContain('reproduced: electionSafety is violated')
})

it('the guide to replicated services finds a bug in each, and passes after their fixes', () => {
  const project = new TutorialProject('how-to/test-nodes.md')
  const bugs = {
    'quorum-store.mjs': 'no-tombstones',
    'sibling-store.mjs': 'siblings-dropped',
    'replica-set.mjs': 'fencing-assumed',
    'lease-service.mjs': 'lease-from-receipt',
  }
  const readSource = (file: string): string => readFileSync(join(root, 'traces/steering/testing', file), 'utf8')
  for (const [file, bug] of Object.entries(bugs)) project.save(file, readSource(file).replaceAll(', bug) {', `, bug = '${bug}') {`))
  expect(project.runSection('A quorum store', 1, 1)).toContain(project.readBlock('A quorum store', 2).trim())
  expect(project.runSection('Siblings', 1)).toContain('reproduced: eventual is violated\n')
  expect(project.runSection('A replicated store', 1, 1)).toMatch(/✗ reproduced: eventual.*\n {2}eventual requires: /s)
  expect(project.runSection('A lease service', 1, 1)).toMatch(/✗ reproduced: exclusive.*\n {2}exclusive requires: /s)
  expect(project.runTests(1, 'known-bugs.test.mjs')).toContain('fail 3')

  for (const file of Object.keys(bugs)) project.save(file, readSource(file))
  expect(project.runTests(0, 'known-bugs.test.mjs')).toContain('pass 3')
  project.runSection('Siblings', 0)
  expect(project.runSection('Try every known bug', 0, 0, 0)).not.toContain('warning')
})

import os from 'node:os'
import { resolve } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkCluster } from '../../api/cluster.ts'
import { createProject } from '../testing/project.ts'
import { createEnvironment } from './process-state.ts'
import { observeProject, observeStarts } from './testing/starts.ts'

// If the simulation of one of these methods broke, a test would otherwise act on a real process.
beforeEach(() => {
  for (const name of ['kill', 'abort', 'chdir'] as const)
    vi.spyOn(process, name).mockImplementation(() => expect.unreachable(`the real process.${name} was called`))
})
afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
})

const empty = { 'main.cjs': '' }

describe('the process ID', () => {
  it('is positive, differs between nodes, and is kept by the restarts of some', async () => {
    const { results } = await observeProject(empty, { count: 8, starts: 3, observe: () => process.pid })
    const counts = Array.from({ length: 8 }, (_, id) => new Set(results.filter((_, index) => index % 8 === id)).size)
    expect(new Set(counts)).toEqual(new Set([1, 3]))
    expect(new Set(results).size).toBe(counts.reduce((sum, count) => sum + count))
    expect(results.every((pid) => Number.isInteger(pid) && pid > 0)).toBe(true)
  })

  function checkLock(isHeld: string): Promise<unknown> {
    const main = `const fs = require('fs'), path = __dirname + '/lock'
      const isAlive = (pid) => { try { return process.kill(pid, 0) } catch { return false } }
      if (fs.existsSync(path) && ${isHeld}) throw new Error('already running')
      fs.writeFileSync(path + '.new', String(process.pid))
      fs.renameSync(path + '.new', path)`
    const programs = { app: { entry: createProject({ 'main.cjs': main })('main.cjs') } }
    return checkCluster({ programs, calls: { idle: () => {} }, faults: ['crash'], runs: 30, quiet: true })
  }

  it('lets a restart take over a lock file only if it asks whether the owner is another living process', { tags: 'slow' }, async () => {
    await expect(checkLock('true')).rejects.toThrow('already running')
    const owner = `Number(fs.readFileSync(path, 'utf8'))`
    await expect(checkLock(`isAlive(${owner})`)).rejects.toThrow(/already running.*process.pid is the same/s)
    await expect(checkLock(`${owner} !== process.pid && isAlive(${owner})`)).resolves.toHaveProperty('warnings', [])
  })

  it('is the only one that a node can signal', async () => {
    const own = await observeProject(empty, { observe: () => process.kill(process.pid, 0) })
    const other = await observeProject(empty, { observe: () => process.kill(process.pid + 1, 0) })
    expect([...own.results, ...other.results]).toMatchObject([true, { code: 'ESRCH', syscall: 'kill' }])
  })
})

it('refuses to change the working directory, unless it stays the same', async () => {
  expect((await observeProject(empty, { observe: () => process.chdir('.') })).results).toEqual([undefined])
  const [error] = (await observeProject(empty, { observe: () => process.chdir('other') })).results
  expect(error.code).toBe('impure')
  expect(error.message).toContain('app calls process.chdir')
  expect(error.message).toContain(`run the test in ${resolve('other')}`)
})

it('gives each program its own arguments and host name, and each of its nodes an index from 0', async () => {
  const entry = createProject(empty)('main.cjs')
  const env = (index: number) => ({ INDEX: index })
  const observe = () => [os.hostname(), process.env['INDEX'], process.argv]
  const { results } = await observeStarts({ client: {}, one: { entry }, two: { entry, count: 2, env, args: ['-v'] } }, { observe })
  expect(results).toEqual([
    ['client', undefined, [process.execPath]],
    ['one', undefined, [process.execPath, entry]],
    ['two-0', '0', [process.execPath, entry, '-v']],
    ['two-1', '1', [process.execPath, entry, '-v']],
  ])
})

it('shows each node its own network address', async () => {
  const observe = () => Object.values(os.networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address))
  expect((await observeProject(empty, { count: 2, observe })).results).toEqual([
    ['127.0.0.1', '10.0.0.1'],
    ['127.0.0.1', '10.0.0.2'],
  ])
})

it('gives a property the host name localhost and the real process ID', async () => {
  const { pid } = process
  const isOutside = () => (os.hostname() === 'localhost' && process.pid === pid) || `${os.hostname()} ${process.pid}`
  const programs = { app: { entry: createProject(empty)('main.cjs') } }
  await checkCluster({ programs, calls: { idle: () => {} }, always: { isOutside }, faults: [], runs: 1, quiet: true })
})

it("hides the channel to the test's parent process", async () => {
  if (process.send === undefined) {
    process.send = () => true
    onTestFinished(() => void Reflect.deleteProperty(process, 'send'))
  }
  expect((await observeProject(empty, { observe: () => process.send })).results).toEqual([undefined])
})

it('removes the wrappers that a program puts around the methods of process after its run', async () => {
  const main = `const names = ['cwd', 'chdir', 'emit', 'reallyExit']
    exports.wrapped = names.filter((name) => process[name].isWrapper)
    for (const name of names) process[name] = Object.assign(process[name].bind(process), { isWrapper: true })`
  const wrapped: string[] = []
  const programs = { app: { entry: createProject({ 'main.cjs': main })('main.cjs') } }
  await checkCluster({ programs, calls: { read: (node) => void wrapped.push(...node.wrapped) }, faults: [], runs: 2, quiet: true })
  expect(wrapped).toEqual([])
})

describe('the environment', () => {
  it.each([
    ...['VITEST', 'VITEST_POOL_ID', 'JEST_WORKER_ID', 'NODE_TEST_CONTEXT', 'TEST', 'MODE', 'BASE_URL', 'DEV', 'PROD', 'SSR'],
    ...['PROXY', 'http_proxy', 'HTTPS_PROXY', 'ALL_PROXY', 'npm_config_proxy', 'npm_config_https_proxy', 'NODE_USE_ENV_PROXY', 'NODE_ENV'],
  ])('does not inherit %s', (name) => {
    vi.stubEnv(name, name === 'NODE_ENV' ? 'test' : '1')
    expect(createEnvironment('app', {})).not.toHaveProperty(name)
  })

  it.each(['NODE_ENV', 'NO_PROXY', 'PROXY_PORT', 'VITESTS'])('inherits %s', (name) => {
    vi.stubEnv(name, 'production')
    expect(createEnvironment('app', {})).toHaveProperty(name, 'production')
  })

  it('inherits MODE outside Vitest', () => {
    vi.stubEnv('VITEST', undefined).stubEnv('MODE', 'fast')
    expect(createEnvironment('app', {})).toHaveProperty('MODE', 'fast')
  })

  it("lets a program's variables override or remove others, as strings", () => {
    vi.stubEnv('FIRST', '1').stubEnv('SECOND', '2')
    const environment = createEnvironment('app', { FIRST: undefined, SECOND: null as never, HOSTNAME: false })
    expect(['FIRST', 'SECOND'].filter((name) => name in environment)).toEqual([])
    expect(environment['HOSTNAME']).toBe('false')
  })

  it('stores strings, and is reset by a restart, also for a package that has saved it', async () => {
    const files = {
      'main.cjs': `const env = require('saves'), before = [env.ADDED, env.GIVEN]
        process.env.ADDED = process.env.GIVEN = 1
        exports.observe = () => [...before, env.ADDED]`,
      'node_modules/saves/index.js': 'module.exports = process.env',
    }
    const life = [undefined, 'given', '1']
    expect((await observeProject(files, { starts: 2, env: { GIVEN: 'given' } })).results).toEqual([life, life])
  })

  it('may be replaced by a node, without effect on the others', async () => {
    const main = `if (process.env.HOSTNAME === 'app-0') process.env = { HOSTNAME: 'replaced' }`
    const { results } = await observeProject({ 'main.cjs': main }, { count: 2, observe: () => process.env['HOSTNAME'] })
    expect(results).toEqual(['replaced', 'app-1'])
  })

  it("is extended by loadEnvFile from the node's files, without overriding", async () => {
    const main = `require('fs').writeFileSync('.env', 'LOADED=file\\nGIVEN=file'); process.loadEnvFile()
      exports.observe = () => [process.env.LOADED, process.env.GIVEN]`
    expect((await observeProject({ 'main.cjs': main }, { env: { GIVEN: 'given' } })).results).toEqual([['file', 'given']])
    expect(process.env).not.toHaveProperty('LOADED')
  })
})

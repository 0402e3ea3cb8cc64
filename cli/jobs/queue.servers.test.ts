/** Tests `check --queue` and `verify --queue` with the built CLI and real workers. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { RedisServer, redisProgram, redisRemedy } from '../../servers/redis/redis-server.ts'
import { ServerSandbox } from '../../servers/server-sandbox.ts'
import { type ProcessResult, root, start } from '../testing/process.ts'
import { overrideTimeouts } from '../testing/queue-timeouts.ts'
import { lockModel } from '../testing/user-model.ts'

const sweep = ['check', 'two-phase-commit', '--sweep', 'resourceManagers=3..7']
/** For workers that die, whose jobs are restarted once their locks have expired. Workers extend the locks every second. */
const shortLocks = overrideTimeouts({ lockMs: 4000, stalledCheckMs: 250 })
const comparableResults = ({ stdout }: ProcessResult) =>
  JSON.parse(stdout).checks.map(({ constants, verdict, distinct }: Record<string, unknown>) => ({ constants, verdict, distinct }))
const verdicts = ({ stdout }: ProcessResult): string[] =>
  JSON.parse(stdout).checks.map(({ verdict, failed }: Record<string, unknown>) => verdict ?? failed)

describe.skipIf(redisProgram() === null)(`check --queue${redisProgram() === null ? ` (${redisRemedy})` : ''}`, () => {
  let place: ServerSandbox
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-queue-'))
  let url = ''
  beforeAll(async () => {
    place = new ServerSandbox('queue-test')
    const user = ['--user', 'bob', 'on', '>secret', '~*', '&*', '+@all']
    const { port } = await RedisServer.start(place, redisProgram() ?? '', user)
    url = `redis://bob:secret@127.0.0.1:${port}`
  })
  afterAll(async () => {
    await place?.close()
    rmSync(folder, { recursive: true })
  })

  const checkOnWorker = (check: readonly string[], worker: readonly string[], workerFolder = folder, env = {}): Promise<ProcessResult> =>
    withWorker(worker, workerFolder, () => start(['check', ...check, '--json', '--queue', url], folder, undefined, env))

  /** Runs `use` while one worker is running in `workerFolder`. */
  async function withWorker<T>(worker: readonly string[], workerFolder: string, use: () => Promise<T>): Promise<T> {
    let stop = (): void => {}
    let ended: Promise<ProcessResult> | undefined
    await new Promise<void>((resolve, reject) => {
      ended = start(['worker', ...worker, '--queue', url], workerFolder, (text, kill) => {
        stop = () => kill('SIGTERM')
        if (text.includes('waiting for jobs')) resolve()
      })
      void ended.then(({ stderr }) => reject(new Error(stderr)))
    })
    try {
      return await use()
    } finally {
      stop()
      await ended
    }
  }

  it.concurrent('matches a local sweep even if a worker is killed during a job', async () => {
    // A separate database, so that the workers of concurrent tests do not take these jobs.
    const apart = `${url}/1`
    let ready = 0
    const stops: ((signal: NodeJS.Signals) => void)[] = []
    const workers = [0, 1, 2].map((i) =>
      start(
        ['worker', 'two-phase-commit', '--workers', '1', '--queue', apart],
        tmpdir(),
        (text, kill) => {
          stops[i] = kill
          if (text.includes('waiting for jobs')) ready++
          // The worker has logged a result. After 50 ms it has taken its next job.
          else if (i === 0) setTimeout(() => kill('SIGKILL'), 50)
        },
        shortLocks,
      ),
    )
    await expect.poll(() => ready).toBe(3)
    const remote = await start([...sweep, '--json', '--queue', apart], tmpdir())
    expect(remote).toMatchObject({ status: 0, stderr: '' })
    expect(comparableResults(remote)).toEqual(comparableResults(await start([...sweep, '--json'], tmpdir())))
    for (const stop of stops) stop('SIGTERM')
    const ended = await Promise.all(workers)
    expect(ended.map(({ status, signal }) => status ?? signal)).toEqual(['SIGKILL', 0, 0])
    expect(ended.map(({ stderr }) => stderr).join()).not.toContain('secret')
  })

  it.concurrent('fails a check that has killed three workers, but not one that ran beside it', async () => {
    const there = join(folder, 'deadly')
    mkdirSync(there)
    // The harmless check does not end before two workers have died, and takes long enough to die with a third.
    const acting = `
      if (c.clients === 2) { appendFileSync('deaths', '+'); process.kill(process.pid, 'SIGKILL') }
      do Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000); while (statSync('deaths').size < 2);`
    const model = lockModel.replace('s.holder = i', `${acting}\n$&`).replace('s.holder === 1', 's.holder === 0')
    writeFileSync(join(there, 'lock.ts'), `import { appendFileSync, statSync } from 'node:fs'\n${model}`)
    writeFileSync(join(there, 'deaths'), '')
    const apart = ['--queue', `${url}/2`]
    const checked = start(['check', './lock.ts', '--sweep', 'clients=1..2', '--json', ...apart], there)
    const work = () =>
      start(['worker', './lock.ts', '--workers', '2', ...apart], there, (_, kill) => void checked.then(() => kill('SIGTERM')), shortLocks)
    for (let i = 0; i < 3; i++) expect((await work()).signal).toBe('SIGKILL')
    await work()
    expect(verdicts(await checked)).toEqual(['holds', '3 workers died while running this job'])
    expect(readFileSync(join(there, 'deaths'), 'utf8')).toBe('+++')
  })

  it.concurrent('runs a check only on a worker with the same model files', async () => {
    const there = join(folder, 'there')
    mkdirSync(there)
    const model = lockModel
      .replace("from 'counterpoint'", "from 'counterpoint'\nimport { allowed } from './allowed.ts'")
      .replace('s.inside < 2', 's.inside < allowed')
    for (const place of [folder, there]) {
      writeFileSync(join(place, 'lock.ts'), model)
      writeFileSync(join(place, 'allowed.ts'), 'export const allowed = 2\n')
    }
    const check = ['./lock.ts', '--bug', 'no-guard']
    expect(verdicts(await checkOnWorker(check, ['./lock.ts'], there))).toEqual(['violated'])
    writeFileSync(join(there, 'allowed.ts'), 'export const allowed = 9\n')
    const mismatched = await checkOnWorker(check, ['./lock.ts'], there, { COUNTERPOINT_QUEUE_TIMEOUT: '5' })
    const difference = 'a worker has a different version of the model (allowed.ts); copy the files to it'
    expect([mismatched.status, verdicts(mismatched)]).toEqual([3, [difference]])
    expect(mismatched.stderr).toContain(`no compatible worker, waiting up to 5 s for one: ${difference}\n`)
  })

  it.concurrent('passes the TLA+ configuration and the search options to the worker', { tags: 'smoke' }, async () => {
    const lease = join(root, 'examples/tla/Lease.tla')
    cpSync(lease, join(folder, 'Lease.tla'))
    const text = readFileSync(lease.replace('.tla', '.cfg'), 'utf8')
    writeFileSync(join(folder, 'Lease.cfg'), text)
    writeFileSync(join(folder, 'broken.cfg'), text.replace('Fencing = TRUE', 'Fencing = FALSE'))
    expect(verdicts(await checkOnWorker(['Lease.tla', '--config', 'broken.cfg'], ['Lease.tla#broken.cfg']))).toEqual(['violated'])
    const { stdout } = await checkOnWorker(['two-phase-commit', '--symmetry'], ['two-phase-commit', 'Lease.tla'])
    expect(JSON.parse(stdout).checks).toMatchObject([{ verdict: 'holds', symmetry: { orbits: 314 } }])
  })

  it.concurrent("verifies histories as a local run does, also with a user's specification", async () => {
    const there = join(folder, 'specs')
    mkdirSync(there)
    const spec = `import { register } from 'counterpoint/properties'\nexport default { ...register, name: 'mine' }\n`
    for (const file of [join(folder, 'mine.ts'), join(there, 'own.ts')]) writeFileSync(file, spec)
    for (const name of ['stale-read.edn', 'write-skew.edn']) cpSync(join(root, 'examples', name), join(folder, name))
    const event = { process: 0, f: 'write', value: 1 }
    const history = (['invoke', 'ok'] as const).map((type) => `${JSON.stringify({ ...event, type })}\n`)
    writeFileSync(join(folder, 'write.jsonl'), history.join(''))
    writeFileSync(join(folder, 'large.jsonl'), history.join('').padEnd(2 ** 25 + 1, '\n'))

    const untimed = ({ status, stdout, stderr }: ProcessResult) => ({
      status,
      stdout: stdout.replace(/[\d.]+ m?s\b|"seconds": .*/g, ''),
      stderr: stderr.replace(/^\d+ of .* checked\n/gm, ''),
    })
    const both = async (...argv: readonly string[]) => {
      const [here, away] = await Promise.all([[], ['--queue', url]].map((more) => start(['verify', ...argv, ...more], folder)))
      expect(untimed(away as ProcessResult)).toEqual(untimed(here as ProcessResult))
      return away as ProcessResult
    }
    await withWorker(['--histories', './own.ts'], there, async () => {
      expect((await both('stale-read.edn', 'none.edn', 'write-skew.edn', 'write.jsonl')).status).toBe(1)
      expect((await both('write.jsonl', '--model', './mine.ts', '--json')).status).toBe(0)
      expect((await both('write.jsonl', '--model', './mine.ts', '--merge', '--fail-on-warning')).status).toBe(1)
      const refused = ['verify', 'large.jsonl', 'write.jsonl', '--model', 'register', '--level', 'serializable', '--queue', url]
      expect(await start(refused, folder)).toMatchObject({
        status: 2,
        stderr: [
          "error: large.jsonl: exceeds the queue's size limit of 32 MB; check it without --queue\n",
          'error: --level serializable: applies only to transactions (--model list-append or rw-register), not to register\n',
        ].join(''),
      })
    })
  })

  it('rejects an invalid address or login without printing the password', async () => {
    const run = async (address: string) => (await start([...sweep, '--queue', address], tmpdir())).stderr
    expect(await run('localhost')).toBe('error: --queue: expected a Redis or Valkey URL, such as redis://localhost:6379\n')
    expect(await run(url.replace('secret', 'secrets'))).toBe(
      `error: --queue: authentication failed at ${new URL(url).host}; give the credentials as in redis://USER:PASSWORD@HOST\n`,
    )
    const unreachableUrl = `redis://bob:top@secret@127.0.0.1:${await place.freePort()}`
    expect(await run(unreachableUrl)).toMatch(
      /^error: --queue: cannot reach a Redis server at redis:\/\/127\.0\.0\.1:\d+: .*; start one, or correct the URL\n$/,
    )
  })
})

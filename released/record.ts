/**
 * Records the stored files of a release, which every later version must open, and replaces the surface in latest/. release.ts runs it
 * after the build, in a temporary clone. It needs Python, PostgreSQL, MariaDB and Redis.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { recorder, transactionRecorder } from '../api/histories.ts'
import { checkRaces } from '../api/races.ts'
import { program } from '../checker/index.ts'
import { identifySearch } from '../cli/checkpoint/identity.ts'
import { runCli } from '../cli/testing/io.ts'
import { binary, createPreloadFlag, locateExport, type ProcessResult, start } from '../cli/testing/process.ts'
import { models } from '../models/index.ts'
import { ProgramServers } from '../races/programs/testing/servers.ts'
import { removeSharedInputs } from './inputs.ts'
import { failingPrograms, serverPrograms } from './programs.ts'
import { readReleases, type StoredFiles, splitCommand } from './releases.ts'
import { type CommandRun, collectFieldTypes, generateExportsModule, listModelNames, listOptions, type Surface } from './surface.ts'

const [version] = process.argv.slice(2)
if (version === undefined) throw new Error('usage: npm run release -- VERSION')
const root = join(import.meta.dirname, '..')
const folder = join(import.meta.dirname, version)
if (existsSync(folder)) throw new Error(`${version} is recorded already, and what is released does not change`)
mkdirSync(join(folder, 'traces'), { recursive: true })
const latest = join(import.meta.dirname, 'latest')
rmSync(latest, { recursive: true })
mkdirSync(join(latest, 'exports'), { recursive: true })

for (const name of [
  'stale-read.edn',
  'write-skew.edn',
  'lost-update.ts',
  'protocols/raft-model.ts',
  'trace-validation/wrong.jsonl',
  'maelstrom',
  'model-based-testing',
  'tla',
  'drivers/chubby',
  'drivers/dynamo',
  'drivers/implementation',
])
  cpSync(join(root, 'examples', name), join(folder, 'inputs', name), {
    recursive: true,
    filter: (path) => !/(\.test\.ts|\.md|\.gitignore|__pycache__)$/.test(path),
  })
for (const name of ['election-driver.mjs', 'election-node.mjs'])
  cpSync(join(root, 'traces/drivers/testing', name), join(folder, 'inputs/drivers/raft', name))
for (const name of ['raft-node.mjs', 'quorum-store.mjs']) cpSync(join(root, 'traces/steering/testing', name), join(folder, 'inputs', name))
cpSync(join(import.meta.dirname, 'fixtures'), join(folder, 'inputs'), { recursive: true })

// The file that the command `translate` rewrites.
cpSync(join(folder, 'inputs/tla/Withdraw.tla'), join(folder, 'inputs/translated/Withdraw.tla'))
cpSync(join(folder, 'inputs/tla/Withdraw.cfg'), join(folder, 'inputs/translated/Withdraw.cfg'))

const { exports: entries } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  exports: Record<string, string | { readonly default: string }>
}
for (const [entry, target] of Object.entries(entries)) {
  if (typeof target === 'string') continue
  const source = join(root, target.default.replace(/^\.\/dist\/(.*)\.js$/, '$1.ts'))
  const name = entry === '.' ? 'checker' : entry.slice(2)
  writeFileSync(join(latest, 'exports', `${name}.ts`), generateExportsModule(source, `counterpoint${entry.slice(1)}`))
}

const register = recorder()
const client = register.client()
await client.call('write', 'ä"1', async () => null, { key: 'x' })
await client.call('cas', ['ä"1', 2n ** 64n], async () => true, { key: 'x' })
await client.call('read', null, async () => null, { key: 'y' })
const transactions = transactionRecorder()
await transactions.run('client', async (t) => {
  t.append('list', 1)
  t.read('list', [1])
})
const scans = transactionRecorder()
await scans.run('client', async (t) => t.write('ann', { room: 7 }))
await scans.run('client', async (t) => t.scan(['field', 'room', ['=', 7]], []))
for (const format of ['jepsen-edn', 'jepsen-json', 'counterpoint'] as const) {
  scans.save(join(folder, 'histories', `scans.${format}`), format)
  register.save(join(folder, 'histories', `register.${format}`), format)
  transactions.save(join(folder, 'histories', `transactions.${format}`), format)
}

for (const model of models)
  for (const bug of Object.keys(model.bugs)) {
    const trace = `${model.name}.${bug}.json`
    const { status, stderr } = await runCli(['check', model.name, '--bug', bug, '--out', join(folder, 'traces', trace)])
    reportRun(trace, status, stderr)
  }

/** The drivers are copies, so they keep speaking this release's protocols. */
const raftDriver = 'node inputs/drivers/raft/election-driver.mjs'
const [dynamoDriver, chubbyDriver, queueDriver] = ['dynamo', 'chubby', 'implementation'].map(
  (name) => `python3 -B inputs/drivers/${name}/driver.py`,
)

/** Typical scripted commands, which run in the recorded folder. They are quick, and cover the exit statuses 0 to 3. */
const commands = [
  'check two-phase-commit --set resourceManagers=3 --json',
  'check raft --bug vote-not-persisted --json',
  'check peterson --bug after-you --json',
  'check token-ring --strategy random --walks 10 --json',
  'check raft --max-states 1000 --json',
  'check inputs/lost-update.ts --json',
  'check chubby --table protection --json',
  'check no-such-model',
  'check raft --witness leaderElected --json',
  'check two-phase-commit --set resourceManagers=3 --symmetry --json',
  'check two-phase-commit --set resourceManagers=3 --strategy pct --walks 10 --json',
  'check two-phase-commit --sweep resourceManagers=2..3 --workers 1 --json',
  'check inputs/tla/Lease.tla --json',
  'check inputs/tla/Lease.tla --config inputs/tla/Lease.cfg --set Fencing=false --out lease.json --json',
  'replay lease.json --json',
  'show lease.json --itf lease.itf.json --mermaid lease.mmd --tlc lease.tlc',
  'check inputs/tla/Lease.tla --set Fencing=false --strategy simulate --seed 1 --out simulated.json --json',
  'replay simulated.json --json',
  'check inputs/tla/Withdraw.tla --out pluscal.json --json',
  'replay pluscal.json --json',
  'translate inputs/translated/Withdraw.tla',
  'check inputs/translated/Withdraw.tla --json',
  'check inputs/translated/Withdraw.tla --retranslate --json',
  'check inputs/plain-state.ts --out plain-state.json --json',
  'replay plain-state.json --json',
  'check inputs/processes.ts --out processes.json --json',
  'replay processes.json --json',
  'check raft --set maxTerm=1 --no-boundary --reduce=infer --property electionSafety --no-probe-bounds --json',
  'check two-phase-commit --set resourceManagers=2 --graph graph.json --json',
  'check dynamo --probe-bounds --json',
  'check raft --preset thorough --max-states 1000 --json',
  "check transactions --table controls --set 'workload=r[x] w[y] c | r[y] w[x] c' --json",
  'compare dynamo --json',
  'compare postgres mysql --json',
  'compare 2010 postgres mysql --json',
  'compare 2pl mvcc --json',
  'check etcd --json',
  'check two-phase-commit --set resourceManagers=3 --no-require-exhaustive --json',
  'check raft --no-require-exhaustive --max-states 1000 --json',
  'check inputs/protocols/raft-model.ts --bug vote-not-persisted --out edited-raft.json --json',
  'show edited-raft.json --verbose',
  'replay edited-raft.json --json',
  'list --json',
  'list raft --json',
  'show traces/raft.vote-not-persisted.json',
  'replay traces/raft.vote-not-persisted.json --json',
  'verify inputs/stale-read.edn --json',
  'verify inputs/stale-read.edn --level all --json',
  'verify inputs/stale-read.edn --level read-your-writes --out evidence.json --json',
  'verify inputs/write-skew.edn --json',
  'verify inputs/write-skew.edn --level snapshot-isolation --json',
  'verify inputs/write-skew.edn --level all --anomalies --json',
  'verify no-such-file.edn',
  ...['jepsen-edn', 'jepsen-json', 'counterpoint'].flatMap((format) => [
    `verify histories/register.${format} --json`,
    `verify histories/transactions.${format} --json`,
    `verify histories/scans.${format} --level strict-serializable --json`,
  ]),
  'verify inputs/rows.csv --model key-value --json',
  'verify inputs/statements.csv --json',
  'verify inputs/decoded.jsonl --model ./inputs/decoded-spec.ts --json',
  'validate inputs/trace-validation/wrong.jsonl --json',
  'fuzz ./inputs/model-based-testing/lease-model.ts --on ./inputs/model-based-testing/wrong.ts --out fuzz.json --json',
  'show fuzz.json',
  'replay fuzz.json --on ./inputs/model-based-testing/wrong.ts --json',
  'maelstrom --bin inputs/maelstrom/lin-kv-cached.mjs --workload lin-kv --out schedule.json --json',
  'maelstrom --replay schedule.json --json',
  ...['delays', 'random', 'pct'].flatMap((strategy) => [
    `maelstrom --bin inputs/maelstrom/broadcast-once.mjs --workload broadcast --nodes 2 --ops 4 --drops 2 --duplicates 1 --partitions 1 --strategy ${strategy} --seed 7 --out schedule-${strategy}.json --json`,
    `maelstrom --replay schedule-${strategy}.json --json`,
  ]),
  `check raft --driver '${raftDriver} quiet fifo' --strategy bfs --set elections=1 --set restarts=1 --json`,
  `check raft --driver '${raftDriver} forgets-vote' --set elections=2 --set restarts=1 --out driver-raft.json --json`,
  `check raft --driver '${raftDriver} forgets-vote' --seed 1 --out driver-simulated.json --json`,
  `replay driver-simulated.json --driver '${raftDriver} forgets-vote' --json`,
  `check raft --driver '${raftDriver} panics' --set elections=1 --json`,
  `check raft --driver '${raftDriver} invalid-json' --set elections=1`,
  `replay traces/raft.vote-not-persisted.json --driver '${raftDriver} forgets-vote' --json`,
  `replay driver-raft.json --driver '${raftDriver} forgets-vote' --json`,
  `replay driver-raft.json --driver '${raftDriver}' --json`,
  'show driver-raft.json',
  `check dynamo --driver '${dynamoDriver}' --strategy bfs --set writes=1 --set crashes=0 --json`,
  ...[
    ['dynamo', 'no-tombstones', dynamoDriver],
    ['chubby', 'no-sequencer-check', chubbyDriver],
    ['chubby-cache', 'late-fill', chubbyDriver],
    ['chubby-cell', 'promise-forgotten', chubbyDriver],
  ].flatMap(([model, bug, driver]) => [
    `replay traces/${model}.${bug}.json --driver '${driver} ${bug}' --out driver-${model}.json --json`,
    `replay driver-${model}.json --driver '${driver} ${bug}' --json`,
  ]),
  `fuzz inputs/drivers/implementation/Jobs.tla --driver '${queueDriver}' --runs 10 --json`,
  `fuzz ./inputs/drivers/implementation/jobs.ts --driver '${queueDriver} --lossy' --out driver-fuzz.json --json`,
  `replay driver-fuzz.json --driver '${queueDriver} --lossy' --json`,
]
const runs = await recordRuns(commands, (argv) => runCli(argv, { cwd: folder }))
const serverCommands = [
  'database redis --transactions 50 --json',
  'check inputs/campaign.mjs --runs 100 --seed 1 --workers 1 --json',
  'check inputs/campaign-without-faults.mjs --runs 20 --workers 1 --json',
  'replay edited-raft.json --on inputs/raft-nodes.mjs --json',
  'replay --on inputs/raft-nodes.mjs --only vote-not-persisted --json',
  'replay --on inputs/quorum-nodes.mjs --model dynamo --only no-tombstones --json',
]
const serverRuns = await recordRuns(serverCommands, (argv) => start(argv, folder))

// A trace that an earlier release has recorded is tested there.
const earlier = readReleases()
for (const trace of readdirSync(join(folder, 'traces')).map((name) => `traces/${name}`)) {
  const bytes = readFileSync(join(folder, trace))
  const isCopy = earlier.map((release) => join(release.folder, trace)).some((file) => existsSync(file) && bytes.equals(readFileSync(file)))
  if (isCopy && !commands.some((command) => command.includes(trace))) rmSync(join(folder, trace))
}

const races: Record<string, string> = {}
const servers = new ProgramServers()
try {
  for (const program of serverPrograms) races[program.name] = await findReplay(program.name, servers.run(program, 'racy', checkRaces))
} finally {
  await servers.stop()
}
const replays: Record<string, string> = {}
for (const { name, check } of failingPrograms) replays[name] = await findReplay(name, check({}))

/** Each search is saved where the limit stops it, or at its end if there is no limit. */
const searches: Readonly<Record<string, readonly [command: string, limit?: string]>> = {
  bundled: ['check two-phase-commit --set resourceManagers=4', '--max-depth 6'],
  'bundled-complete': ['check two-phase-commit --set resourceManagers=3'],
  'bundled-symmetry': ['check two-phase-commit --set resourceManagers=4 --symmetry', '--max-depth 6'],
  'bundled-violated': ['check raft --bug vote-not-persisted', '--max-depth 4'],
  user: ['check inputs/lost-update.ts --set workers=3', '--max-depth 2'],
  'user-complete': ['check inputs/retried-charge.ts'],
  tla: ['check inputs/tla/Lease.tla', '--max-depth 3'],
  pluscal: ['check inputs/tla/Withdraw.tla', '--max-depth 2'],
  'plain-state': ['check inputs/plain-state.ts', '--max-depth 2'],
  processes: ['check inputs/processes.ts', '--max-depth 2'],
}
// The built program writes them outside the checkout, as it does for users, but saves after every level because these searches are short.
const outside = mkdtempSync(join(tmpdir(), 'counterpoint-record-'))
cpSync(join(folder, 'inputs'), join(outside, 'inputs'), { recursive: true })
mkdirSync(join(outside, 'checkpoints'))
const checkpointer = locateExport('checker/strategies/checkpointer.ts', 'Checkpointer')
const saveAlways = `import { Checkpointer } from '${checkpointer}'; Object.defineProperty(Checkpointer.prototype, 'isDue', { value: true })`
const node = [createPreloadFlag(saveAlways), binary]
const checkpoints = Object.entries(searches).map(([name, [command, limit]]) => {
  const directory = `checkpoints/${name}`
  const args = `${command} ${limit ?? ''} --disk ${directory}`.split(/ +/)
  const { status, stderr } = spawnSync(process.execPath, [...node, ...args], { cwd: outside, encoding: 'utf8' })
  reportRun(args.join(' '), status, stderr)
  if (!existsSync(join(outside, directory, 'search.json'))) throw new Error(`${command}: no checkpoint was saved\n${stderr}`)
  return { command, directory }
})
cpSync(join(outside, 'checkpoints'), join(folder, 'checkpoints'), { recursive: true })
rmSync(outside, { recursive: true })

// A checkpoint of a bundled model continues only while the model still accepts this digest.
const digests = models.map((model) => [model.name, identifySearch(program(model), { model: model.name }, {}).modelDigest])
writeFileSync(join(folder, 'model-digests.json'), `${JSON.stringify(Object.fromEntries(digests), null, 2)}\n`)

const surface: Surface = {
  options: await listOptions(runCli),
  names: await listModelNames(runCli),
  runs,
  serverRuns,
  races,
  replays,
}
writeFileSync(join(latest, 'surface.json'), `${JSON.stringify(surface, null, 1)}\n`)
const stored: StoredFiles = {
  commands: runs
    .filter(({ command, status }) => /^(replay|show|verify|validate|maelstrom --replay) /.test(command) && status !== 2)
    .map(({ command, status }) => ({ command, status })),
  checkpoints,
}
writeFileSync(join(folder, 'stored.json'), `${JSON.stringify(stored, null, 1)}\n`)
// This comes last, because the commands above need all inputs.
removeSharedInputs(folder, earlier.at(-1)?.inputs ?? new Map())

async function recordRuns(
  commands: readonly string[],
  run: (argv: readonly string[]) => Promise<Omit<ProcessResult, 'signal'>>,
): Promise<CommandRun[]> {
  const runs: CommandRun[] = []
  for (const command of commands) {
    const { status, stdout, stderr } = await run(splitCommand(command))
    reportRun(command, status, stderr)
    const isJson = stdout.startsWith('{') && command.endsWith('--json')
    runs.push({ command, status, fields: isJson ? collectFieldTypes(JSON.parse(stdout)) : {} })
  }
  return runs
}

/** @throws Error if a command fails by accident, because later versions would have to keep failing */
function reportRun(command: string, status: number | null, stderr: string): asserts status is number {
  console.log(`${command}: ${status}`)
  const expected = /no-such-|invalid-json/.test(command) ? [2] : [0, 1, 3]
  if (status === null || !expected.includes(status)) throw new Error(`${command}: unexpected exit status ${status}\n${stderr}`)
}

async function findReplay(name: string, search: Promise<unknown>): Promise<string> {
  const outcome = await search.catch((thrown: unknown) => thrown)
  const { replay }: { readonly replay?: unknown } = Object(outcome)
  if (typeof replay !== 'string') throw new Error(`${name}: no failure was found`, { cause: outcome })
  console.log(`${name}: ${replay}`)
  return replay
}

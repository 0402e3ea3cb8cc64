/**
 * Installs the package from its tarball into an empty project outside this repository, and tests it as a user would: the binary, the
 * library from JavaScript, the type declarations, a custom model and the examples. Further projects test CommonJS, Jest,
 * node:test, Mocha, pnpm, the oldest and newest peers, newer versions of Node and installing from Git. No project has a lock file, so
 * each gets the newest dependencies that the package allows. Deletes its temporary files.
 *
 * Usage: tsx .ci/tarball-check.ts [FILE.tgz] [--readme [--postgres URL]]. Without a file it runs `npm pack` first. With `--readme`, it
 * installs the package once, and stops after checking its contents and the README's examples. Only that part is written for Windows and
 * macOS too. Windows cannot start a private server, so there `--postgres` must name a database in which the examples may create a table.
 */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join, resolve, sep } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import xor from 'lodash/xor.js'
import { compilerNotice } from '../checker/wasm/bytes.ts'
import { shellQuote } from '../core/text/shell-quote.ts'
import { readCodeBlocks } from '../docs/testing/code-blocks.ts'
import { findDeadLinks } from '../docs/testing/links.ts'
import { assertRecipe } from '../docs/testing/recipes.ts'
import { postgresSkipNote, startTestPostgres } from '../races/testing/postgres.ts'
import {
  checkJson,
  counterpoint,
  createProject,
  formatPathVariable,
  installed,
  localBinary,
  locateNode,
  project,
  root,
  run,
  runInstaller,
  runShell,
  tsc,
  work,
} from './tarball-projects.ts'
import { readReadmeExample, runners, runPrintedCommand, runReadmeExamples, runReadmeTranscripts } from './tarball-readme.ts'
import { expectEqual, expectNone, expectText, step, stepConcurrently } from './tarball-steps.ts'

interface Manifest {
  readonly version: string
  readonly devDependencies: Readonly<Record<string, string>>
  readonly optionalDependencies: Readonly<Record<string, string>>
  readonly peerDependencies: Readonly<Record<string, string>>
}

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: { readme: { type: 'boolean' }, postgres: { type: 'string' } },
})
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Manifest

step('npm pack reports a missing npm ci in a fresh clone', () => {
  const clone = join(work, 'clone')
  mkdirSync(clone)
  cpSync(join(root, 'package.json'), join(clone, 'package.json'))
  expectEqual('remedy', /run npm ci first/.exec(runShell('npm pack 2>&1', 1, clone))?.[0], 'run npm ci first')
})

const tarball = positionals[0] === undefined ? pack() : resolve(positionals[0])
const install = ['install', '--no-audit', '--no-fund', '--prefer-offline']

step('the package installs from its tarball without warnings about it', () => {
  const printed = runShell(`npm install --no-audit --no-fund ${shellQuote(tarball)} 2>&1`)
  expectNone(
    'warnings',
    printed.split('\n').filter((line) => line.includes('counterpoint@')),
  )
  cpSync(join(installed, 'examples'), join(project, 'examples'), { recursive: true })
})

step('the package contains only the build, manual, examples, changelog and licences', () => {
  const files = listFiles(installed)
  const expected = /^(?:dist|docs|examples)\/|^(?:LICENSE|(?:README|CHANGELOG)\.md|package\.json|maelstrom\/virtual-clock\.cjs)$/
  const unexpected = files.filter((file) => !expected.test(file) || file.endsWith('.map'))
  expectNone('unexpected files', [
    ...unexpected,
    ...files.filter((file) => /\.test\.|\/testing\/|\/fixtures\//.test(file) && !file.startsWith('examples/')),
  ])
  expectNone(
    'missing files',
    [
      'LICENSE',
      'README.md',
      'CHANGELOG.md',
      'package.json',
      'docs/README.md',
      'dist/cli/main.js',
      'dist/api/checker.d.ts',
      'dist/cjs/api/checker.js',
      'dist/reports/html/page/page.js',
    ].filter((file) => !files.includes(file)),
  )
  expectNone(
    'binaries without execute permission',
    process.platform !== 'win32' && !(statSync(join(installed, 'dist/cli/main.js')).mode & 0o100) ? ['dist/cli/main.js'] : [],
  )
})

step('the installed pages link only to installed files', () => {
  const pages = listFiles(installed).filter((file) => file.endsWith('.md'))
  expectNone(
    'dead links',
    pages.flatMap((page) => findDeadLinks(join(installed, page), readFileSync(join(installed, page), 'utf8'))),
  )
})

step('the package has the notices of the code that it bundles', () => {
  const notices = readFileSync(join(installed, 'dist/THIRD-PARTY-NOTICES.txt'), 'utf8')
  const bundled = ['bson', 'csv-parse', 'get-tsconfig', 'preact', 'zod']
  expectNone(
    'missing notices',
    bundled.filter((name) => !notices.includes(readLicence(name))),
  )
  expectText(notices, compilerNotice)
  expectText(compilerNotice, 'Apache License')
})

step('the package takes at most 22 MiB without its dependencies', () => {
  const mebibytes = measureDiskUsage(installed) / 2 ** 20
  console.log(`size: ${mebibytes.toFixed(1)} MiB`)
  if (mebibytes > 22) throw new Error(`it takes ${mebibytes.toFixed(1)} MiB`)
})

step('the binary prints its version', () => {
  expectEqual('version', runShell('npx --no-install counterpoint --version').trim(), manifest.version)
})

if (options.postgres === undefined && postgresSkipNote !== '') throw new Error('the race examples need PostgreSQL; run .ci/install-servers')
const postgres = options.postgres === undefined ? await startTestPostgres() : { url: options.postgres, stop: async () => {} }

step("the binary finds the counterexample of the README's model", () => {
  writeFileSync(join(project, 'seats.ts'), readReadmeExample('model'))
  expectText(counterpoint(['check', 'seats.ts'], 1), '4 steps')
})

step('the queue names the command that installs BullMQ', () => {
  expectText(runShell('npx --no-install counterpoint check peterson --queue redis://127.0.0.1:0 2>&1', 2), 'npm install bullmq@6')
})

step('a printed command can be pasted', runPrintedCommand)

step('fuzz needs no further package', () => {
  const folder = 'examples/model-based-testing'
  expectText(counterpoint(['fuzz', `${folder}/lease-model.ts`, '--on', `./${folder}/wrong.ts`, '--seed', '1'], 1), 'diverge')
})

step("the README's commands find a bug in Raft, and reproduce it on a library", runReadmeTranscripts)

step("the README's examples work in node:test", () => runReadmeExamples(runners['node:test'], project, process.execPath, postgres.url))

if (options.readme) {
  await postgres.stop()
  process.exit(0)
}

step('the binary checks a bundled model', () => {
  const result = checkJson(['two-phase-commit', '--set', 'resourceManagers=3'])
  expectEqual('verdict', result.verdict, 'holds')
  expectEqual('distinct states (published count)', result.distinct, 288)
})

step('the binary checks a user model, then displays and replays its counterexample', () => {
  expectEqual('verdict', checkJson(['my-model.ts']).verdict, 'holds')
  expectEqual('verdict', checkJson(['my-model.ts', '--bug', 'no-test', '--out', 'trace.json'], 1).verdict, 'violated')
  counterpoint(['show', 'trace.json'])
  counterpoint(['replay', 'trace.json'], 1)
})

step('the binary checks a user model in a CommonJS project', () => {
  const folder = join(project, 'commonjs')
  mkdirSync(folder)
  writeFileSync(join(folder, 'package.json'), '{}\n')
  cpSync(join(project, 'my-model.ts'), join(folder, 'my-model.ts'))
  writeFileSync(join(folder, 'main.ts'), "export { default } from './my-model'\n")
  expectEqual('verdict', checkJson(['commonjs/main.ts']).verdict, 'holds')
})

step('the binary resolves the paths of a referenced tsconfig.json', () => {
  const folder = join(project, 'aliases')
  mkdirSync(folder)
  writeFileSync(join(folder, 'tsconfig.json'), '{ "files": [], "references": [{ "path": "./tsconfig.app.json" }] }')
  writeFileSync(join(folder, 'tsconfig.app.json'), '{ "compilerOptions": { "paths": { "@/*": ["../*"] } } }')
  writeFileSync(join(folder, 'main.ts'), "export { default } from '@/my-model'\n")
  expectEqual('verdict', checkJson(['aliases/main.ts']).verdict, 'holds')
  rmSync(folder, { recursive: true })
})

step('the binary copies a protocol into the project, and finds its known bug', () => {
  counterpoint(['init', 'specs', '--from', 'replication'])
  expectEqual('verdict', checkJson(['specs/replication-model.ts', '--bug', 'promotes-the-last'], 1).verdict, 'violated')
})

step('the binary verifies a recorded history', () => counterpoint(['verify', 'examples/stale-read.edn'], 1))

step('the binary reads CSV, runs jobs in threads, and writes a page', () => {
  writeFileSync(join(project, 'history.csv'), 'client,op,value,start,end\n0,"write",1,1,2\n1,"read",1,3,4\n')
  counterpoint(['verify', 'history.csv', '--model', 'register'])
  counterpoint(['check', 'my-model.ts', '--sweep', 'clients=1,2'])
  counterpoint(['check', 'my-model.ts', '--bug', 'no-test', '--html', 'report.html'], 1)
  expectEqual('the page has its script', readFileSync(join(project, 'report.html'), 'utf8').includes('<script'), true)
  expectEqual("the page has Preact's licence", readFileSync(join(project, 'report.html'), 'utf8').includes(readLicence('preact')), true)
})

const prefix = join(work, 'global')
const globalBinary = join(prefix, process.platform === 'win32' ? '' : 'bin', 'counterpoint')

const cache = 'examples/fast-check-oracle/cache.ts'
const commonJs = createProject('commonjs', { jest: { preset: 'ts-jest', testMatch: ['**/*.test.ts'] } }, ['my-model.ts', cache])
const compilerOptions = { strict: true, esModuleInterop: true, target: 'es2022', module: 'commonjs', types: ['jest', 'node'] }
writeFileSync(join(commonJs, 'tsconfig.json'), JSON.stringify({ compilerOptions }))
const runTool = (name: string, args: readonly string[], cwd: string): string => run(join(commonJs, 'node_modules/.bin', name), args, 0, cwd)
const pnpm = createProject('pnpm', { type: 'module' }, [cache, 'examples/model-based-testing'])
const gitUser = createProject('consumer', { type: 'module' }, [])
const peerRanges = Object.entries(manifest.peerDependencies).filter(([name]) => name !== 'bullmq')
const peerProjects = [
  { age: 'oldest', node: process.execPath, packages: peerRanges.map(([name, range]) => `${name}@${findLowerBound(range)}`) },
  { age: 'intermediate', node: process.execPath, packages: ['vitest@3.0.0', 'fast-check@4'] },
  { age: 'newest', node: locateNode('node-latest'), packages: peerRanges.map(([name, range]) => `${name}@${range}`) },
].map((peers) => ({ ...peers, folder: createProject('peers', { type: 'module' }, ['my-model.ts', cache, 'examples/model-based-testing']) }))

// An installation mostly waits for the registry and the disk, so they all run at once.
await stepConcurrently('the package installs globally, from a Git URL, with pnpm, in a CommonJS project and beside its peers', [
  runInstaller('npm', [...install, '--global', '--prefix', prefix, tarball], work),
  runInstaller('npm', [...install, `git+${pathToFileURL(commitWorkingTree())}`], gitUser),
  installTools(),
  ...peerProjects.map(({ node, packages, folder }) =>
    runInstaller(
      'env',
      [formatPathVariable(node), 'npm', 'install', '--no-audit', '--no-fund', tarball, ...packages, '@types/node@22'],
      folder,
    ),
  ),
])

step('the package from a Git URL has the same files, and checks a user model', () => {
  expectNone('files that differ from the tarball', xor(listFiles(join(gitUser, 'node_modules/counterpoint')), listFiles(installed)))
  run(localBinary, ['check', 'my-model.ts'], 0, gitUser)
  run(localBinary, ['check', 'my-model.ts', '--bug', 'no-test', '--html', 'report.html'], 1, gitUser)
})

step('the binary works when installed globally', () => {
  const elsewhere = join(work, 'elsewhere')
  mkdirSync(elsewhere)
  cpSync(join(project, 'my-model.ts'), join(elsewhere, 'my-model.ts'))
  run(globalBinary, ['check', 'two-phase-commit'], 0, elsewhere)
  run(globalBinary, ['check', './my-model.ts', '--bug', 'no-test'], 1, elsewhere)
  run(globalBinary, ['verify', join(installed, 'examples/stale-read.edn')], 1, elsewhere)
})

for (const [server, client] of Object.entries({ postgres: 'pg', mariadb: 'mysql2', redis: 'ioredis' })) {
  step(`the binary checks ${server} with the newest ${client}`, () =>
    counterpoint(['database', server, '--transactions', '60', '--out', work]),
  )

  step(`the binary says how to install ${client} if it is missing`, () => {
    rmSync(join(prefix, 'lib/node_modules/counterpoint/node_modules', client), { recursive: true })
    expectText(run('sh', ['-c', `'${globalBinary}' database ${server} 2>&1`], 2), `is not installed; run: npm install ${client}`)
  })
}

step('the library works in plain JavaScript', () => run(process.execPath, ['use.js']))

for (const unchecked of ['true', 'false']) {
  const compile = ['--project', '.', '--noUncheckedIndexedAccess', unchecked]
  const nodeTypes = ['--lib', 'ES2022', '--types', 'node', '--typeRoots', join(root, 'node_modules/@types')]
  step(`the types compile in a strict project, noUncheckedIndexedAccess ${unchecked}`, () => tsc(compile))
  step(`the types compile with Node types instead of DOM types, noUncheckedIndexedAccess ${unchecked}`, () =>
    tsc([...compile, ...nodeTypes]),
  )
}

// The declarations of fast-check itself need --skipLibCheck in this mode.
step('the types compile with "module": "commonjs"', () => runTool('tsc', ['--noEmit', '--skipLibCheck'], commonJs))
step('the types compile with "module": "node16"', () => runTool('tsc', ['--noEmit', '--module', 'node16'], commonJs))

step('the library works in Jest with ts-jest and coverage', () => {
  const coverage = ['--coverage', '--coverageReporters=text-summary', '--collectCoverageFrom=traffic-light.ts']
  const printed = runTool('jest', ['--runInBand', '--testTimeout=250000', '--cacheDirectory', join(work, 'jest'), ...coverage], commonJs)
  expectText(printed, 'Branches     : 100% ( 2/2 )')
})

step('the library works in node:test with require', () => run(process.execPath, ['--test', 'require.test.cjs'], 0, commonJs))

for (const [runner, existing] of [
  ['mocha', 'test/a.js'],
  ['jest', '__tests__/a.js'],
] as const) {
  step(`init adds a test that ${runner} finds beside ${existing}`, () => {
    const folder = join(commonJs, `${runner}-project`)
    mkdirSync(dirname(join(folder, existing)), { recursive: true })
    writeFileSync(join(folder, existing), "it('exists', () => {})\n")
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ scripts: { test: runner } }))
    runTool('counterpoint', ['init'], folder)
    expectEqual(
      'passed tests',
      /(\d+) passing|Tests: +(\d+) passed/
        .exec(runShell('npm test 2>&1', 0, folder))
        ?.slice(1)
        .join(''),
      '6',
    )
    rmSync(folder, { recursive: true })
  })
}

step('the binary and the library work with pnpm and fast-check 5', () => {
  const compile = ['--strict', '--skipLibCheck', '--module', 'nodenext', '--target', 'es2022', '--lib', 'esnext', 'shrink.ts']
  runTool('tsc', compile, pnpm)
  // fast-check 5 needs the iterator helpers of Node 22.
  const polyfill = 'Iterator' in globalThis ? [] : ['--require', 'core-js/actual/iterator']
  run(process.execPath, [...polyfill, 'shrink.js'], 0, pnpm)
  const fuzz = ['fuzz', 'model-based-testing/lease-model.ts', '--on', './model-based-testing/wrong.ts', '--seed', '1']
  const printed = run(process.execPath, [...polyfill, 'node_modules/counterpoint/dist/cli/main.js', ...fuzz], 1, pnpm)
  expectEqual('the walk diverges', /diverge/.test(printed), true)
  runTool('pnpm', ['exec', 'counterpoint', 'check', 'model-based-testing/lease-model.ts'], pnpm)
})

const peers = ['vitest', 'fast-check', 'typescript', '@types/node']
const examples = readdirSync(join(project, 'examples'), { withFileTypes: true }).filter(
  (entry) => entry.isDirectory() && existsSync(join(project, 'examples', entry.name, 'package.json')),
)

step('the binary runs the example Maelstrom nodes and detects the faulty one', () => {
  const node = (name: string): string[] => [
    'maelstrom',
    '--bin',
    `examples/maelstrom/${name}.mjs`,
    '--schedules',
    '2',
    '--workload',
    'lin-kv',
  ]
  counterpoint(node('lin-kv-proxy'), 0)
  counterpoint(node('lin-kv-cached'), 1)
})

const races = join(project, 'examples/races')

step('the example races passes its tests with its own copy of pg, and without fast-check', () => {
  // Yarn does not install peer dependencies.
  rmSync(join(project, 'node_modules/fast-check'), { recursive: true })
  cpSync(join(project, 'node_modules/pg'), join(races, 'node_modules/pg'), { recursive: true })
  run('env', [`DATABASE_URL=${postgres.url}`, 'npm', 'test'], 0, races)
})

step('a race search intercepts postgres.js at its socket', () => {
  cpSync(join(root, 'node_modules/postgres'), join(races, 'node_modules/postgres'), { recursive: true })
  const program = join(races, 'postgres-js.mjs')
  cpSync(join(root, '.ci/postgres-js.mjs'), program)
  run(process.execPath, [program, postgres.url], 0, races)
  rmSync(program)
})

for (const name of ['Jest', 'Mocha'] as const)
  step(`the README's examples work in ${name}`, () => runReadmeExamples(runners[name], commonJs, process.execPath, postgres.url))

step('the Jest recipe fails until it is fixed', () => {
  const folder = join(commonJs, 'recipe')
  mkdirSync(folder)
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ jest: { cacheDirectory: '.cache' } }))
  assertRecipe('Jest', folder)
  rmSync(folder, { recursive: true })
})

const recipeDatabase = await startTestPostgres(readCodeBlocks('how-to/recipes.md').find(({ language }) => language === 'sql')?.text)
for (const name of ['Vitest', 'pnpm', 'Drizzle'] as const) {
  const path = [join(commonJs, 'node_modules/.bin'), process.env['PATH']].join(delimiter)
  step(`the ${name} recipe fails until it is fixed`, () => assertRecipe(name, pnpm, { PATH: path, DATABASE_URL: recipeDatabase.url }))
}
await recipeDatabase.stop()

for (const { age, node, folder } of peerProjects) {
  step(`the types, matchers, properties and fuzzer work with the ${age} peers`, () => {
    const path = formatPathVariable(node)
    const typed = age === 'oldest' ? ['peers.test.ts'] : ['peers.test.ts', 'levels.test.ts']
    tsc(['--noEmit', '--strict', '--module', 'nodenext', '--target', 'esnext', '--types', 'node', ...typed], folder)
    run('env', [path, 'node_modules/.bin/vitest', 'run', '--testTimeout=250000'], 0, folder)
  })

  step(`the README's examples work in the ${age} Vitest`, () => runReadmeExamples(runners.Vitest, folder, node, postgres.url))
}

for (const name of ['node22', 'node24', 'node-latest'] as const) {
  step(`the binary and the library work on ${name}`, () => {
    const node = locateNode(name)
    const environment = [formatPathVariable(node), `DATABASE_URL=${postgres.url}`]
    const expectOutput = (command: string, expected: string, status = 0, cwd = project): void =>
      expectText(run('env', [...environment, ...command.split(' ')], status, cwd), expected)
    expectOutput('node --version', run(node, ['--version']))
    expectOutput(`${localBinary} check my-model.ts --bug no-test --out ${name}.json --html ${name}.html`, 'violated', 1)
    expectOutput(`${localBinary} replay ${name}.json`, 'violat', 1)
    expectOutput(`${localBinary} check commonjs/main.ts --sweep clients=1,2`, 'holds')
    expectOutput(`${localBinary} check two-phase-commit --set resourceManagers=7 --workers 2`, '296,448')
    expectOutput(`${localBinary} check Clock.tla --disk states-${name}`, 'distinct states', 0, commonJs)
    expectOutput(`${localBinary} verify examples/stale-read.edn`, 'not linearizable', 1)
    expectOutput('node --test require.test.cjs', 'fail 0', 0, commonJs)
    expectOutput('npm test', 'fail 0', 0, races)
    run(node, ['use.js'])
  })
}
await postgres.stop()

// Install the peers last, so that the steps above prove that the package works without them.
step('the dependencies of the examples install', () => {
  const versions = { ...manifest.optionalDependencies, ...manifest.devDependencies }
  const exampleDependencies = examples.flatMap(({ name }) => readDevDependencies(join(project, 'examples', name)))
  const names = [...new Set([...peers, ...exampleDependencies])].filter((name) => name !== 'counterpoint')
  run('npm', [...install, ...names.map((name) => `${name}@${versions[name]}`)])
})

for (const { name } of examples) {
  const cwd = join(project, 'examples', name)
  step(`the example ${name} type-checks`, () => run(join(project, 'node_modules/.bin/tsc'), ['--project', '.'], 0, cwd))
  if (name !== 'races') step(`the example ${name} passes its tests`, () => run('npm', ['test', '--', '--testTimeout=600000'], 0, cwd))
}

/** Installs the CommonJS project, which has the test runners and pnpm, and then the project that uses pnpm. */
async function installTools(): Promise<void> {
  const tools = ['jest@30', 'ts-jest@29', 'typescript@5.9', '@types/jest@30', '@types/node@20', 'fast-check@4', 'pnpm@10', 'mocha@11']
  await runInstaller('npm', [...install, tarball, ...tools], commonJs)
  const packages = ['fast-check@5', '@types/node@20', 'core-js@3', 'vitest@4', 'drizzle-orm@0', 'pg@8']
  await runInstaller(join(commonJs, 'node_modules/.bin/pnpm'), ['add', '--store-dir', join(work, 'store'), tarball, ...packages], pnpm)
}

/** Returns a new Git repository with one commit of the working tree, which is also what the tarball was made of. */
function commitWorkingTree(): string {
  const repository = join(work, 'repository.git')
  const settings = ['user.name=ci', 'user.email=ci', 'commit.gpgsign=false'].flatMap((setting) => ['-c', setting])
  const git = (...args: string[]): string => run('git', [...settings, '--git-dir', repository, '--work-tree', root, ...args], 0, root)
  run('git', ['init', '--quiet', '--bare', repository])
  git('add', '--all')
  git('commit', '--quiet', '--message', 'Snapshot')
  return repository
}

/** Returns the oldest version in an ascending range such as `^3.0.0 || ^4.0.0`. */
function findLowerBound(range: string): string {
  const version = /^\^(\d+\.\d+\.\d+)/.exec(range)?.[1]
  if (version === undefined) throw new Error(`cannot find the lower bound of ${range}`)
  return version
}

function readLicence(name: string): string {
  const folder = join(root, 'node_modules', name)
  return readFileSync(join(folder, existsSync(join(folder, 'LICENSE')) ? 'LICENSE' : 'LICENSE.md'), 'utf8')
    .replaceAll('\r', '')
    .trim()
}

function pack(): string {
  runShell(`npm pack --silent --pack-destination ${shellQuote(work)}`, 0, root)
  const [name = ''] = readdirSync(work).filter((file) => file.endsWith('.tgz'))
  return join(work, name)
}

/** Returns the names of the `devDependencies` of the project in `folder`. */
function readDevDependencies(folder: string): string[] {
  const { devDependencies } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { devDependencies: Record<string, string> }
  return Object.keys(devDependencies)
}

/** Returns the bytes that a package's own files take on a file system with 4 KiB blocks. */
function measureDiskUsage(folder: string): number {
  const sizes = listFiles(folder).map((file) => statSync(join(folder, file)).size)
  return sizes.reduce((total, size) => total + Math.ceil(size / 4096) * 4096, 0)
}

/** Lists a package's own files, without the dependencies that npm has nested in it. */
function listFiles(folder: string): string[] {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  return entries
    .map((entry) =>
      join(entry.parentPath, entry.name)
        .slice(folder.length + 1)
        .replaceAll(sep, '/'),
    )
    .filter((file) => !file.startsWith('node_modules/'))
}

/** Detects the conventions of the project that `init` adds files to. */

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, sep } from 'node:path'
import { thrownText, UserError } from '../../core/errors.ts'
import { listAncestors } from '../../io/ancestors.ts'
import { decodeText } from '../../io/text-file.ts'

export interface ProjectSetup {
  /** The directory of the nearest package.json, or null if there is none. */
  readonly root: string | null
  /** The directory for the model. */
  readonly directory: string
  /** The directory for the test: that of the model, or one below it. */
  readonly testDirectory: string
  readonly runner: 'vitest' | 'jest' | 'mocha' | 'node:test'
  /** Whether the project uses TypeScript, and its runner can be expected to compile it. */
  readonly isTypeScript: boolean
  /** Whether package.json has `"type": "module"`. True for a new project. */
  readonly isModule: boolean
  /** Whether the type checker requires extensions in relative imports. */
  readonly requiresExtensions: boolean
  /** `check` keeps the file from a runner that `init` cannot write for. */
  readonly testSuffix: 'test' | 'spec' | 'check'
  /** The `test` script, or ''. */
  readonly testScript: string
  /** The declared dependencies, including those of an enclosing workspace. */
  readonly dependencies: ReadonlySet<string>
  /** The command that adds development dependencies. */
  readonly installCommand: string
  readonly hasCounterpoint: boolean
}

interface PackageManifest {
  readonly type?: unknown
  readonly scripts?: { readonly test?: unknown }
  readonly dependencies?: object
  readonly devDependencies?: object
}

type TestLocation = Pick<ProjectSetup, 'directory' | 'testDirectory' | 'testSuffix'>

/** The runners that compile TypeScript only with one of these packages. */
const typeScriptLoaders: Partial<Record<ProjectSetup['runner'], readonly string[]>> = {
  jest: ['ts-jest', '@swc/jest', '@babel/preset-typescript'],
  mocha: ['tsx', 'ts-node', 'ts-mocha', 'esbuild-register', '@swc-node/register', '@babel/preset-typescript'],
}
const testFolders = ['test', 'tests', '__tests__', 'spec']
/** The tests in these folders usually have a runner or a configuration of their own, or are only data. */
const ignoredFolders = /^(node_modules|e2e|(__)?(fixtures|mocks|helpers|support)(__)?)$/
const installCommands = [
  ['pnpm-lock.yaml', 'pnpm add --save-dev'],
  ['yarn.lock', 'yarn add --dev'],
  ['bun.lock', 'bun add --dev'],
  ['bun.lockb', 'bun add --dev'],
] as const

/**
 * @param directory an absolute path, which need not exist
 * @throws UserError if a package.json is malformed
 */
export function detectProject(directory: string): ProjectSetup {
  const ancestors = listAncestors(directory)
  const roots = ancestors.filter((ancestor) => existsSync(join(ancestor, 'package.json')))
  const manifests = roots.map((root) => readManifest(join(root, 'package.json')))
  const [root = null] = roots
  const dependencies = new Set(manifests.flatMap(listDependencies))
  const runner = manifests.map(findRunner).find((found) => found !== undefined)
  const location = findTestLocation(root ?? directory, runner)
  const tsconfig = join(root ?? directory, 'tsconfig.json')
  const usesTypeScript = existsSync(tsconfig) || listDependencies(manifests[0] ?? {}).includes('typescript')
  const isModule = root === null || manifests[0]?.type === 'module'
  return {
    root,
    ...(root === directory ? location : { ...location, directory, testDirectory: directory }),
    runner: runner ?? 'node:test',
    isTypeScript: usesTypeScript && (typeScriptLoaders[runner ?? 'node:test']?.some((name) => dependencies.has(name)) ?? true),
    isModule,
    requiresExtensions: isModule && existsSync(tsconfig) && /^[^/\n]*"module"\s*:\s*"node/im.test(readFileSync(tsconfig, 'utf8')),
    testScript: String(manifests[0]?.scripts?.test ?? ''),
    dependencies,
    installCommand: installCommands.find(([lock]) => roots.some((one) => existsSync(join(one, lock))))?.[1] ?? 'npm install --save-dev',
    hasCounterpoint: ancestors.some((one) => existsSync(join(one, 'node_modules/counterpoint'))) || dependencies.has('counterpoint'),
  }
}

function readManifest(file: string): PackageManifest {
  try {
    return (JSON.parse(decodeText(readFileSync(file))) as PackageManifest | null) ?? {}
  } catch (error) {
    throw new UserError('bad-file', `${file}: cannot be read as JSON (${thrownText(error)}); correct the file`)
  }
}

function listDependencies({ dependencies, devDependencies }: PackageManifest): string[] {
  return Object.keys({ ...dependencies, ...devDependencies })
}

/** The `test` script takes precedence, because a project may depend on several runners. */
function findRunner(manifest: PackageManifest): ProjectSetup['runner'] | undefined {
  const script = String(manifest.scripts?.test ?? '')
  const runners = ['vitest', 'jest', 'mocha'] as const
  const scripted = runners.find((name) => new RegExp(`\\b${name}\\b`).test(script))
  return scripted ?? (/\s--test(\s|$)/.test(script) ? 'node:test' : runners.find((name) => listDependencies(manifest).includes(name)))
}

/**
 * Follows the existing tests, because the runner may be configured to look only in their directory, or only for their suffix.
 * @param runner undefined if package.json names none that `init` knows
 */
function findTestLocation(root: string, runner: ProjectSetup['runner'] | undefined): TestLocation {
  const source = isDirectory(join(root, 'src')) ? join(root, 'src') : root
  const scripts = ['src', ...testFolders, 'lib'].flatMap((folder) => listScripts(root, folder))
  const isInTestFolder = (file: string): boolean => file.split(sep).some((name) => testFolders.includes(name))
  const test = scripts.find((file) => /\.(test|spec)\.\w+$/.test(file)) ?? scripts.find(isInTestFolder)
  if (test === undefined) return { directory: source, testDirectory: source, testSuffix: 'test' }
  if (runner === undefined && !readFileSync(join(root, test), 'utf8').includes('node:test'))
    return { directory: source, testDirectory: source, testSuffix: 'check' }
  const folders = dirname(test).split(sep)
  // A test beside the code that it tests says only where the sources are.
  const chosen = isInTestFolder(test) ? folders : folders.slice(0, 1)
  return {
    // Jest takes every file below `__tests__` for a test.
    directory: join(root, ...(chosen.includes('__tests__') ? chosen.slice(0, chosen.indexOf('__tests__')) : chosen)),
    testDirectory: join(root, ...chosen),
    testSuffix: /\.spec\.\w+$/.test(test) ? 'spec' : 'test',
  }
}

/** Returns the source files below a folder, relative to `root`, with the least nested first. */
function listScripts(root: string, folder: string): string[] {
  if (!isDirectory(join(root, folder))) return []
  return readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .map((file) => join(folder, file))
    .filter((file) => /\.[cm]?[jt]sx?$/.test(file) && !file.split(sep).some((name) => ignoredFolders.test(name)))
    .filter((file) => statSync(join(root, file), { throwIfNoEntry: false })?.isFile())
    .sort((a, b) => a.split(sep).length - b.split(sep).length || (a < b ? -1 : 1))
}

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true
}

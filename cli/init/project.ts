/** Detects the conventions of the project that `init` adds files to. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { thrownText, UserError } from '../../core/errors.ts'

export interface ProjectSetup {
  /** The directory of the nearest package.json, or null if there is none. */
  readonly root: string | null
  /** The directory for the new files. */
  readonly directory: string
  readonly runner: 'vitest' | 'jest' | 'node:test'
  /** Whether the project uses TypeScript, and its runner can be expected to compile it. */
  readonly isTypeScript: boolean
  /** Whether package.json has `"type": "module"`. True for a new project. */
  readonly isModule: boolean
  /** Whether the type checker requires extensions in relative imports. */
  readonly requiresExtensions: boolean
  readonly testSuffix: 'test' | 'spec'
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

const jestTypeScriptTransforms = ['ts-jest', '@swc/jest', '@babel/preset-typescript']
const installCommands = [
  ['pnpm-lock.yaml', 'pnpm add --save-dev'],
  ['yarn.lock', 'yarn add --dev'],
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
  const runner = manifests.map(findRunner).find((found) => found !== undefined) ?? 'node:test'
  const tsconfig = join(root ?? directory, 'tsconfig.json')
  const usesTypeScript = existsSync(tsconfig) || listDependencies(manifests[0] ?? {}).includes('typescript')
  const isModule = root === null || manifests[0]?.type === 'module'
  return {
    root,
    ...(root === directory ? findTestLocation(root) : { directory, testSuffix: findTestLocation(root ?? directory).testSuffix }),
    runner,
    isTypeScript: usesTypeScript && (runner !== 'jest' || jestTypeScriptTransforms.some((name) => dependencies.has(name))),
    isModule,
    requiresExtensions: isModule && existsSync(tsconfig) && /^[^/\n]*"module"\s*:\s*"node/im.test(readFileSync(tsconfig, 'utf8')),
    testScript: String(manifests[0]?.scripts?.test ?? ''),
    dependencies,
    installCommand: installCommands.find(([lock]) => roots.some((one) => existsSync(join(one, lock))))?.[1] ?? 'npm install --save-dev',
    hasCounterpoint: ancestors.some((one) => existsSync(join(one, 'node_modules/counterpoint'))) || dependencies.has('counterpoint'),
  }
}

/** Returns the directory and its ancestors, nearest first. */
function listAncestors(directory: string): string[] {
  return dirname(directory) === directory ? [directory] : [directory, ...listAncestors(dirname(directory))]
}

function readManifest(file: string): PackageManifest {
  try {
    return (JSON.parse(readFileSync(file, 'utf8').replace(/^\uFEFF/, '')) as PackageManifest | null) ?? {}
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
  const runners = ['vitest', 'jest'] as const
  const scripted = runners.find((name) => new RegExp(`\\b${name}\\b`).test(script))
  return scripted ?? (/\s--test(\s|$)/.test(script) ? 'node:test' : runners.find((name) => listDependencies(manifest).includes(name)))
}

/** Follows the existing tests, because the runner may be configured to look only in their directory, or only for their suffix. */
function findTestLocation(root: string): Pick<ProjectSetup, 'directory' | 'testSuffix'> {
  const [source, ...others] = ['src', 'test', 'tests'].map((name) => join(root, name)) as [string, ...string[]]
  const isDirectory = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true
  for (const directory of [source, ...others].filter(isDirectory)) {
    const test = readdirSync(directory, { recursive: true, encoding: 'utf8' }).find((file) => /\.(test|spec)\.[cm]?[jt]sx?$/.test(file))
    if (test !== undefined) return { directory, testSuffix: /\.spec\.\w+$/.test(test) ? 'spec' : 'test' }
  }
  return { directory: isDirectory(source) ? source : root, testSuffix: 'test' }
}

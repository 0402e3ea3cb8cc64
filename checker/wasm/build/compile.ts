/** Compiles the search to WebAssembly, as text for `bytes.ts`. Run by itself, it writes that file where the source has changed. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const compiler = fileURLToPath(import.meta.resolve('assemblyscript/asc')).replace(/dist.asc\.js$/, 'bin/asc.js')
const folder = fileURLToPath(new URL('../assembly', import.meta.url))
const file = fileURLToPath(new URL('../bytes.ts', import.meta.url))

export function compileSearch(): string {
  return `/** The search in WebAssembly, for states of so many words. \`npm run build\` writes it, from the source ${sourceDigest()}. */

/** \`assembly/search.ts\`, for one thread. */
export const bytes: Readonly<Record<number, string>> = ${record((words) => compile('search.ts', words, []))}

/** The same for states that are kept elsewhere. */
export const keptBytes: Readonly<Record<number, string>> = ${record((words) => compile('search.ts', words, ['KEPT'], ['--importTable']))}

/** \`assembly/visited.ts\`, which knows those states. */
export const visitedBytes: Readonly<Record<number, string>> = ${record((words) => compile('visited.ts', words, ['KEPT'], ['--importTable']))}

/** \`assembly/together.ts\`, for several. */
export const sharedBytes: Readonly<Record<number, string>> = ${record((words) => compile('together.ts', words, ['SHARED'], shared))}
`
}

/** The memory of several threads has a fixed largest size. */
const shared = ['--enable', 'threads', '--sharedMemory', '--initialMemory', '1', '--maximumMemory', `${2 ** 16}`]

function record(module: (words: number) => Buffer): string {
  return `{\n${[2, 3, 4].map((words) => `  ${words}: '${module(words).toString('base64')}',\n`).join('')}}`
}

function compile(entry: string, words: number, uses: readonly string[], options: readonly string[] = []): Buffer {
  const out = mkdtempSync(join(tmpdir(), 'counterpoint-search-'))
  try {
    const given = [`WORDS=${words}`, ...['SHARED', 'KEPT'].map((name) => `${name}=${uses.includes(name) ? 1 : 0}`)]
    const constants = given.flatMap((use) => ['--use', use])
    const settings = ['-O3', '--noAssert', '--runtime', 'stub', '--importMemory', ...constants, ...options]
    execFileSync(process.execPath, [compiler, entry, '--outFile', join(out, 'search.wasm'), ...settings], { cwd: folder })
    return readFileSync(join(out, 'search.wasm'))
  } finally {
    rmSync(out, { recursive: true, force: true })
  }
}

/** Changes with every file of the source. */
export function sourceDigest(): string {
  const hash = createHash('sha256')
  for (const name of readdirSync(folder).sort()) hash.update(readFileSync(join(folder, name)))
  return hash.digest('hex')
}

if (process.argv[1] === fileURLToPath(import.meta.url) && !readFileSync(file, 'utf8').includes(sourceDigest()))
  writeFileSync(file, compileSearch())

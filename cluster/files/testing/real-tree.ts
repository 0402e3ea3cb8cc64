/** A temporary tree of real files, on which simulated calls are compared with real ones. */
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect } from 'vitest'
import { observeRuns } from '../../testing/check.ts'
import { listResults } from './lives.ts'

let root: string

/** Gives each test of the calling file the files `a` and `dir/a`, and a symbolic link `link` to `dir`. */
export function useRealTree(): void {
  beforeEach(() => {
    root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'counterpoint-files-')))
    fs.mkdirSync(at('dir'))
    fs.writeFileSync(at('a'), 'first\nsecond\n')
    fs.writeFileSync(at('dir/a'), 'nested')
    fs.symlinkSync('dir', at('link'))
  })
  afterEach(() => fs.rmSync(root, { recursive: true }))
}

/** Returns the absolute path of a name in the current test's tree. */
export function at(name: string): string {
  return join(root, name)
}

export function readTree(path: string = root): unknown {
  const stats = fs.lstatSync(path)
  if (stats.isSymbolicLink()) return ['link', fs.readlinkSync(path)]
  if (stats.isFile()) return [stats.size, stats.nlink, fs.readFileSync(path, 'utf8')]
  return Object.fromEntries(fs.readdirSync(path).map((name) => [name, readTree(join(path, name))]))
}

/** Returns the result of a function, or the code of its error. */
export async function attempt(body: () => unknown): Promise<unknown> {
  try {
    return await body()
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? String(error)
  }
}

/** Compares a script's result, and the files that a restart finds, with those of the real file system. */
export async function expectRealBehaviour(script: () => unknown): Promise<void> {
  const before = readTree()
  let result: unknown
  const run = async (): Promise<void> => {
    result = [await script(), readTree()]
  }
  const [restarted] = await listResults([run, readTree])
  expect(readTree()).toEqual(before)
  expect(result).toEqual([await script(), readTree()])
  expect(restarted).toEqual(readTree())
}

/** Expects that a node of `start` which makes a change is refused, although it catches the error, and that the files stay as they are. */
export async function expectRefusal(change: () => unknown, message: RegExp): Promise<void> {
  const before = readTree()
  const start = async (): Promise<void> => {
    try {
      await change()
    } catch {}
  }
  await expect(observeRuns({ nodes: 1, start })).rejects.toThrow(message)
  expect(readTree()).toEqual(before)
}

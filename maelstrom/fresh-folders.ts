/**
 * Gives each schedule a temporary copy of the working directory and the program's directory, so that files written in one run are not seen
 * by the next. Large and hidden entries are symlinked instead of copied. So is everything around the copied directories, because programs
 * load paths such as `../library`. The temporary home directory links only to the hidden entries of the real one (tools and settings).
 */
import {
  constants,
  copyFileSync,
  type Dirent,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { rm } from 'node:fs/promises'
import { homedir, tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import type { ProcessReaper } from '../io/reaper.ts'
import type { NodeProgram } from './node-process.ts'
import { pythonSiteCustomize } from './patient-python.ts'

/**
 * Entries above these limits are symlinked: the bytes of a file, the entries of one subdirectory, and the entries of all subdirectories.
 */
const copyLimits = { bytes: 1_000_000, entries: 100, all: 1000 } as const

interface Entry {
  readonly path: string
  readonly as: 'folder' | 'copy' | 'link'
}

export class FreshFolders {
  readonly #program: NodeProgram
  readonly #root = realpathSync(mkdtempSync(join(tmpdir(), 'counterpoint-maelstrom-')))
  readonly #python = join(this.#root, 'python')
  /** The root of the copy: the closest common ancestor of the working directory and the program's directory. */
  readonly #original: string
  readonly #entries: readonly Entry[]
  #count = 0

  /** @param guard deletes the temporary directory when it ends */
  constructor(program: NodeProgram, guard: ProcessReaper) {
    guard.register('folder', this.#root)
    const roots = [program.folder, dirname(program.source ?? join(program.folder, 'none'))] as const
    this.#program = program
    this.#original = [roots[0], ...foldersAbove(roots[0])].find((folder) => isWithin(roots[1], folder)) as string
    this.#entries = planCopy(this.#original, roots)
    // Node searches upwards for a package.json to determine the module type. Stop it from finding one above the temporary directory.
    writeFileSync(join(this.#root, 'package.json'), '{}')
    mkdirSync(this.#python)
    writeFileSync(join(this.#python, 'sitecustomize.py'), pythonSiteCustomize)
    this.#mirrorAncestors()
  }

  /** Creates the directories for one schedule, and returns the program with its paths redirected to them. */
  make(): NodeProgram {
    const number = ++this.#count
    const home = join(this.#root, `home-${number}`)
    mkdirSync(home)
    for (const { name } of entriesOf(homedir())) if (name.startsWith('.')) symlinkSync(join(homedir(), name), join(home, name))
    const copy = this.#mirrorPath(`${this.#original}.counterpoint-${number}`)
    const inCopy = (path: string): string => join(copy, relative(this.#original, path))
    for (const { path, as } of this.#entries) createEntry(path, inCopy(path), as)
    const { command, args, folder, source } = this.#program
    const redirect = (text: string): string => (text === source ? inCopy(text) : text)
    return {
      ...this.#program,
      command,
      args: args.map(redirect),
      folder: inCopy(folder),
      home,
      python: this.#python,
      copy: { of: this.#original, at: copy },
    }
  }

  /** Deletes a schedule's directories in the background. */
  remove({ home, copy }: NodeProgram): void {
    // Ignore errors: a node's child process may still be writing, and the whole temporary directory is deleted at the end.
    for (const folder of [home, copy?.at]) if (folder !== undefined) rm(folder, { recursive: true, force: true }).catch(() => {})
  }

  /** Mirrors the ancestors of the copied directory, with symlinks to all their other entries. */
  #mirrorAncestors(): void {
    const above = foldersAbove(this.#original)
    mkdirSync(this.#mirrorPath(dirname(this.#original)), { recursive: true })
    for (const path of above.flatMap((folder) => entriesOf(folder).map(({ name }) => join(folder, name))))
      if (!above.includes(path)) symlinkSync(path, this.#mirrorPath(path))
  }

  /** Maps an absolute path into the mirrored tree. */
  #mirrorPath(path: string): string {
    return join(this.#root, 'root', path)
  }
}

/**
 * Plans the copy of a directory.
 * @param roots the directories whose files are copied regardless of their number. In their ancestors, all other entries are symlinked.
 */
function planCopy(folder: string, roots: readonly string[]): readonly Entry[] {
  const isRoot = roots.includes(folder)
  const isAbove = !isRoot && roots.some((root) => isWithin(root, folder))
  const entries: Entry[] = [{ path: folder, as: 'folder' }]
  for (const entry of entriesOf(folder)) {
    const path = join(folder, entry.name)
    if (roots.some((root) => isWithin(root, path))) entries.push(...planCopy(path, roots))
    else if (isAbove || entry.name.startsWith('.') || (entry.isDirectory() && entries.length > copyLimits.all))
      entries.push({ path, as: 'link' })
    else if (entry.isDirectory()) entries.push(...planCopy(path, roots))
    else entries.push({ path, as: entry.isFile() && sizeOf(path) <= copyLimits.bytes ? 'copy' : 'link' })
    if (!isRoot && !isAbove && entries.length > copyLimits.entries) return [{ path: folder, as: 'link' }]
  }
  return entries
}

function createEntry(path: string, to: string, as: Entry['as']): void {
  if (as === 'folder') {
    mkdirSync(to)
    return
  }
  if (as === 'copy') {
    try {
      copyFileSync(path, to, constants.COPYFILE_FICLONE)
      return
    } catch {
      // The file is unreadable or was just deleted. With a symlink, the program gets the error only if it uses the file.
    }
  }
  symlinkSync(path, to)
}

function isWithin(path: string, folder: string): boolean {
  return path === folder || path.startsWith(join(folder, '/'))
}

function foldersAbove(path: string): readonly string[] {
  const above = dirname(path)
  return above === path ? [] : [above, ...foldersAbove(above)]
}

function sizeOf(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.size ?? 0
}

/** Lists a directory, or returns nothing if it is missing or unreadable. */
function entriesOf(folder: string): readonly Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true })
  } catch {
    return []
  }
}

/**
 * Where the nodes of one schedule run: in copies of the current folder and of that of their program, which are deleted afterwards, so that
 * no later schedule finds what they have written. What is large or hidden in them is a link to what the user has there, and so is all
 * around them, since programs load such things as `../library`. Of the user's home they find only what is hidden: tools and settings.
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
import type { Guard } from '../io/reaper.ts'
import type { NodeProgram } from './node-process.ts'
import { patientPython } from './patient-python.ts'

/** Of a file, in bytes, and of a subfolder and of all of them, in files and folders: what is larger is not copied. */
const largest = { bytes: 1_000_000, entries: 100, all: 1000 } as const

interface Entry {
  readonly path: string
  readonly as: 'folder' | 'copy' | 'link'
}

export class FreshFolders {
  readonly #program: NodeProgram
  readonly #root = realpathSync(mkdtempSync(join(tmpdir(), 'counterpoint-maelstrom-')))
  readonly #python = join(this.#root, 'python')
  /** The folder that is copied: the current one and that of the program are in it. */
  readonly #original: string
  readonly #entries: readonly Entry[]
  #count = 0

  /** @param guard removes at its end what is left */
  constructor(program: NodeProgram, guard: Guard) {
    guard.keep('folder', this.#root)
    const own = [program.folder, dirname(program.source ?? join(program.folder, 'none'))] as const
    this.#program = program
    this.#original = [own[0], ...foldersAbove(own[0])].find((folder) => isWithin(own[1], folder)) as string
    this.#entries = contentsOf(this.#original, own)
    // Node looks above a program for its type of modules, and must not find what lies above the copy alone.
    writeFileSync(join(this.#root, 'package.json'), '{}')
    mkdirSync(this.#python)
    writeFileSync(join(this.#python, 'sitecustomize.py'), patientPython)
    this.#surround()
  }

  /** The program as it runs in one schedule. */
  make(): NodeProgram {
    const number = ++this.#count
    const home = join(this.#root, `home-${number}`)
    mkdirSync(home)
    for (const { name } of entriesOf(homedir())) if (name.startsWith('.')) symlinkSync(join(homedir(), name), join(home, name))
    const copy = this.#around(`${this.#original}.counterpoint-${number}`)
    const inCopy = (path: string): string => join(copy, relative(this.#original, path))
    for (const { path, as } of this.#entries) place(path, inCopy(path), as)
    const { command, args, folder, source } = this.#program
    const placed = (text: string): string => (text === source ? inCopy(text) : text)
    return {
      ...this.#program,
      command,
      args: args.map(placed),
      folder: inCopy(folder),
      home,
      python: this.#python,
      copy: { of: this.#original, at: copy },
    }
  }

  /** Later, while others run. */
  remove({ home, copy }: NodeProgram): void {
    // A process that a node has started may still write; the guard comes later.
    for (const folder of [home, copy?.at]) if (folder !== undefined) rm(folder, { recursive: true, force: true }).catch(() => {})
  }

  /** Makes the folders above the copies, with links to all that is there. */
  #surround(): void {
    const above = foldersAbove(this.#original)
    mkdirSync(this.#around(dirname(this.#original)), { recursive: true })
    for (const path of above.flatMap((folder) => entriesOf(folder).map(({ name }) => join(folder, name))))
      if (!above.includes(path)) symlinkSync(path, this.#around(path))
  }

  /** Where nodes find what is not in a copy. */
  #around(path: string): string {
    return join(this.#root, 'root', path)
  }
}

/**
 * What a copy of a folder consists of.
 * @param own those whose files are copied, however many there are; above them, all others are links
 */
function contentsOf(folder: string, own: readonly string[]): readonly Entry[] {
  const isOwn = own.includes(folder)
  const isAbove = !isOwn && own.some((one) => isWithin(one, folder))
  const entries: Entry[] = [{ path: folder, as: 'folder' }]
  for (const entry of entriesOf(folder)) {
    const path = join(folder, entry.name)
    if (own.some((one) => isWithin(one, path))) entries.push(...contentsOf(path, own))
    else if (isAbove || entry.name.startsWith('.') || (entry.isDirectory() && entries.length > largest.all))
      entries.push({ path, as: 'link' })
    else if (entry.isDirectory()) entries.push(...contentsOf(path, own))
    else entries.push({ path, as: entry.isFile() && sizeOf(path) <= largest.bytes ? 'copy' : 'link' })
    if (!isOwn && !isAbove && entries.length > largest.entries) return [{ path: folder, as: 'link' }]
  }
  return entries
}

function place(path: string, to: string, as: Entry['as']): void {
  if (as === 'folder') {
    mkdirSync(to)
    return
  }
  if (as === 'copy') {
    try {
      copyFileSync(path, to, constants.COPYFILE_FICLONE)
      return
    } catch {
      // It cannot be read, or has just gone; a link says so to whoever needs it.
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

/** Some users have no home, or folders that they may not read. */
function entriesOf(folder: string): readonly Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true })
  } catch {
    return []
  }
}

/** The durable state of a node's files. Real files show through wherever the node has stored nothing, and are only ever read. */
import fs from 'node:fs'
import { join, parse, relative } from 'node:path'
import { mixHash } from '../../core/random-stream.ts'
import { reportFileRead } from '../file-reads.ts'
import { runAsNode } from '../sandbox/context.ts'

/** A write or a truncation. */
export type Edit = { readonly position: number; readonly bytes: Buffer } | { readonly size: number }

export interface RealFile {
  readonly path: string
  readonly size: number
}

const { S_IFMT, S_IFDIR } = fs.constants
/** The modification time of every real file: a day before the start of a run. */
const realTimeMs = Date.UTC(2023, 11, 31)
/** Real files are numbered from here by a hash of their paths, so that the order in which they are read does not matter. */
const firstRealInode = 2 ** 32
/** These files measure the simulator, and differ between runs. Packages for metrics do without them, as on systems other than Linux. */
const processMeasurements = /^\/proc\/\d+\/(status|fd)$/

/** A file, folder or symbolic link, independent of its names. */
export class StoredFile {
  readonly ino: number
  readonly birthtimeMs: number
  mtimeMs: number
  mode: number
  /** The number of names. */
  nlink = 0
  /** The target of a symbolic link. */
  target = ''
  /** The real file that provides the initial contents or entries. */
  real: RealFile | undefined
  /** The changes to the initial contents, in order. */
  readonly edits: Edit[] = []
  /** Rejects the check. It is set once SQLite holds the contents, which makes the bytes of this file meaningless. */
  refuseAccess: (() => never) | undefined
  /** The known entries of a folder. `null` hides a real one. */
  readonly #entries: Map<string, StoredFile | null> = new Map()

  constructor(ino: number, mode: number, birthtimeMs: number) {
    this.ino = ino
    this.mode = mode
    this.birthtimeMs = this.mtimeMs = birthtimeMs
  }

  static createRoot(): StoredFile {
    const root = new StoredFile(1, S_IFDIR | 0o755, realTimeMs)
    root.real = { path: parse(process.cwd()).root, size: 0 }
    return root
  }

  readInitialContents(): Buffer {
    const { real } = this
    if (real !== undefined) reportFileRead(real.path, 'data')
    return real === undefined ? Buffer.alloc(0) : runAsNode(undefined, () => fs.readFileSync(real.path))
  }

  applyEdit(edit: Edit): void {
    if ('size' in edit && edit.size === 0) {
      this.real = undefined
      this.edits.length = 0
    } else this.edits.push(edit)
  }

  findEntry(name: string): StoredFile | null {
    const { real } = this
    if (real !== undefined && !this.#entries.has(name))
      this.#entries.set(
        name,
        runAsNode(undefined, () => findRealFile(join(real.path, name))),
      )
    return this.#entries.get(name) ?? null
  }

  /** Returns every name for which `findEntry` may find a file, possibly with repeats. */
  listCandidates(): string[] {
    const { real } = this
    return [...this.#entries.keys(), ...(real === undefined ? [] : runAsNode(undefined, () => fs.readdirSync(real.path)))]
  }

  setEntry(name: string, file: StoredFile | null): void {
    const replaced = this.#entries.get(name)
    if (replaced) replaced.nlink--
    if (file) file.nlink++
    this.#entries.set(name, file)
  }
}

/** Fills `target` from a real file, and returns the number of bytes read. */
export function readRealBytes(path: string, target: Uint8Array, position: number): number {
  reportFileRead(path, 'data')
  return runAsNode(undefined, () => {
    const fd = fs.openSync(path, 'r')
    try {
      return fs.readSync(fd, target, { position })
    } finally {
      fs.closeSync(fd)
    }
  })
}

/** Returns a copy-on-write view of a real file. Its permissions are fixed, so that results do not depend on the user. */
function findRealFile(path: string): StoredFile | null {
  if (processMeasurements.test(path)) return null
  let stats: fs.Stats | undefined
  try {
    stats = fs.lstatSync(path, { throwIfNoEntry: false })
  } catch (error) {
    if (!['EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
  }
  if (stats === undefined) return null
  const ino = firstRealInode + (Buffer.from(relative('.', path)).reduce(mixHash, 0) >>> 0)
  const permissions = stats.isDirectory() || stats.mode & 0o100 ? 0o755 : 0o644
  const file = new StoredFile(ino, (stats.mode & S_IFMT) | permissions, realTimeMs)
  file.nlink = 1
  file.real = { path, size: stats.size }
  if (stats.isSymbolicLink()) file.target = fs.readlinkSync(path)
  return file
}

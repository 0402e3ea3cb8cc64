/**
 * The files of a node as one of its lives sees them. Every system call that changes the volume is an effect, and reaches the journal only
 * if the node survives it. The rest of an interrupted handler keeps its volume, so it reads its own writes, but they do not last.
 */
import { isUtf8 } from 'node:buffer'
import { isAbsolute, relative, resolve } from 'node:path'
import { RandomStream } from '../../core/random-stream.ts'
import { redact } from '../../core/redact.ts'
import { clip } from '../../core/text/characters.ts'
import { plural } from '../../core/text/quantities.ts'
import type { Incarnation } from '../engine/simulator.ts'
import type { Entry, Journal } from './journal.ts'
import { createVolume, eventTypes, type Inode, type Link, loadMemfs, type Volume, type VolumeEvent, wrapCall } from './memfs.ts'
import { Overlay } from './overlay.ts'
import { type Edit, StoredFile } from './stored-file.ts'

/** The state that the lives of a node share. */
export interface Storage {
  readonly root: StoredFile
  readonly journal: Journal
  /** The absolute paths of the files and folders that the node has changed. */
  readonly changedPaths: ReadonlySet<string>
  allocateInode(): number
  /** Called with the absolute path of each file that a living node changes. */
  noteChange(path: string): void
}

/** The keys of this module's random streams, which are separate from those that the node's code draws from. */
const streams = { latency: -20, names: -21, crash: -22 } as const
const maxQuotedColumns = 48
/** The part of a write that is decoded for the log. It is long enough for a secret that begins in the quoted columns, such as a private key. */
const maxDecodedBytes = 8192
const sqlitePageBytes = 4096
/** The flag `O_DSYNC` of Linux, whose flags memfs uses. `O_SYNC` includes it. */
export const syncFlag = 0o10000

export class Mount {
  readonly node: Incarnation
  readonly volume: Volume = createVolume()
  /** The source of temporary names. */
  readonly names: RandomStream
  readonly #storage: Storage
  readonly #overlay: Overlay
  readonly #latencies: RandomStream
  readonly #maxLatencyMs: number

  constructor(storage: Storage, node: Incarnation) {
    const createStream = (key: number): RandomStream => new RandomStream(node.simulator.plan.seed, key, node.id, node.restarts)
    this.node = node
    this.names = createStream(streams.names)
    this.#storage = storage
    this.#overlay = new Overlay(this.volume._core, storage.root)
    this.#latencies = createStream(streams.latency)
    this.#maxLatencyMs = this.#latencies.pick([0.125, 0.5, 2])
    this.volume._core.changes.listen((event) => this.#recordEvent(event))
    this.#watchContents()
    if (node.isAlive)
      node.onStop(() => {
        if (node.hasExited) storage.journal.syncAll()
        for (const loss of storage.journal.crash(createStream(streams.crash))) node.simulator.log?.addOutput('disk', loss)
      })
  }

  /** Runs an asynchronous system call as a later event. As in Node's thread pool, concurrent calls finish in any order. */
  schedule(name: string, run: () => void): void {
    const { node } = this
    node.pendingFileCalls++
    node.schedule(((1 + this.#latencies.below(16)) / 16) * this.#maxLatencyMs, `fs.${name}`, () => {
      node.pendingFileCalls--
      run()
    })
  }

  /** Returns whether any life of the node has changed the file at an absolute path in this run. */
  hasChanged(path: string): boolean {
    return this.#storage.changedPaths.has(path)
  }

  sync(fd: number): void {
    const { link, node } = this.volume._core.getFileByFdOrThrow(fd, 'fsync')
    if (this.#beginEffect(() => `sync ${formatPath(link.getPath())}`) !== null) this.#storage.journal.sync(this.#fileOf(node))
  }

  /** Returns the file of a SQLite database, whose name is then durable, or `undefined` if it cannot be opened. */
  openDatabase(path: string, mayCreate: boolean): StoredFile | undefined {
    const { volume } = this
    try {
      if (mayCreate && !volume.existsSync(path)) volume.closeSync(volume.openSync(path, 'a'))
      const { node } = volume._core.getResolvedLinkOrThrow(resolve(path))
      if (!node.isFile()) return undefined
      this.#storage.journal.sync(this.#fileOf(node))
      return this.#fileOf(node)
    } catch {
      return undefined
    }
  }

  /** Records a commit to a SQLite database. An empty file grows to one page, because programs recognize a new database by its size. */
  noteCommit(file: StoredFile, path: string): void {
    this.#storage.noteChange(resolve(path))
    if (file.edits.length > 0 || file.real?.size) return
    file.applyEdit({ size: sqlitePageBytes })
    this.#overlay.findInode(file)?.truncate(sqlitePageBytes)
  }

  #watchContents(): void {
    const core = this.volume._core
    const { O_APPEND, O_TRUNC } = loadMemfs().fs.constants
    wrapCall(core, 'openLink', (open) => (link, flags, ...rest) => {
      const oldSize = link.node.getSize()
      const file = open(link, flags, ...rest)
      if (flags & O_TRUNC && oldSize > 0) this.#recordEdit(link, { size: 0 }, oldSize)
      return file
    })
    wrapCall(core, 'ftruncate', (truncate) => (fd, size) => {
      const { link, node } = core.getFileByFdOrThrow(fd, 'ftruncate')
      const oldSize = node.getSize()
      truncate(fd, size)
      if (node.getSize() !== oldSize) this.#recordEdit(link, { size: node.getSize() }, oldSize)
    })
    wrapCall(core, 'write', (write) => (fd, buffer, offset = 0, length = buffer.length - offset, requested = null) => {
      const bytes = Buffer.from(buffer.subarray(offset, offset + length))
      if (isConsole(fd)) {
        if (this.node.isAlive) this.node.simulator.log?.addStderr(bytes.toString())
        return length
      }
      const { link, node, flags, position: current } = core.getFileByFdOrThrow(fd, 'write')
      if (node.isCharacterDevice()) return length
      const oldSize = node.getSize()
      const position = flags & O_APPEND ? oldSize : requested !== null && requested >= 0 ? requested : current
      write(fd, buffer, offset, length, requested)
      if (length > 0) this.#recordEdit(link, { position, bytes }, oldSize)
      if (flags & syncFlag) this.sync(fd)
      return length
    })
  }

  #recordEdit(link: Link, edit: Edit, oldSize: number): void {
    this.#overlay.files.get(link.node)?.refuseAccess?.()
    const text = this.#beginEffect(() => describeEdit(formatPath(link.getPath()), edit, oldSize))
    if (text === null) return
    this.#storage.journal.addEdit(text, this.#fileOf(link.node), edit, oldSize)
    this.#noteChange(link)
  }

  #recordEvent({ type, link, node, oldSteps = [] }: VolumeEvent): void {
    const describe = (verb: string): string => `${verb} ${formatPath(link.getPath())}${node.isDirectory() ? '/' : ''}`
    if (type === eventTypes.create) this.#recordMove(() => describe('create'), link, null, link.steps)
    else if (type === eventTypes.remove) this.#recordMove(() => describe('remove'), link, link.steps, null)
    else if (type === eventTypes.rename)
      this.#recordMove(() => describe(`rename ${formatPath(oldSteps.join('/'))} to`), link, oldSteps, link.steps)
    else if (type === eventTypes.attributes && this.#beginEffect(() => describe('set attributes of')) !== null) this.#noteChange(link)
  }

  /** `from` and `to` are paths that are split at each slash. */
  #recordMove(describe: () => string, link: Link, from: string[] | null, to: string[] | null): void {
    const text = this.#beginEffect(describe)
    if (text === null) return
    const touchEntry = (steps: string[]): Entry => {
      const parent = this.volume._core.getLink(steps.slice(1, -1)) as Link
      this.#noteChange(parent)
      this.#storage.noteChange(resolve(steps.join('/')))
      return { folder: this.#fileOf(parent.node), name: steps.at(-1) as string }
    }
    this.#storage.journal.addMove(text, this.#fileOf(link.node), from && touchEntry(from), to && touchEntry(to))
    this.#noteDescendants(link)
  }

  /** The rename of a folder changes the paths of everything in it. */
  #noteDescendants({ children }: Link): void {
    for (const [name, child] of children.entries()) {
      if (child === undefined || name === '.' || name === '..') continue
      this.#storage.noteChange(resolve(child.getPath()))
      this.#noteDescendants(child)
    }
  }

  /** Logs an effect and returns its text, which is empty in a run without a log. Returns `null` if the effect must not last. */
  #beginEffect(describe: () => string): string | null {
    const { node } = this
    const { simulator } = node
    if (node === simulator.observer || !node.beginEffect()) return null
    const text = simulator.log === null ? '' : describe()
    simulator.log?.addOutput('disk', text)
    return text
  }

  /** Permissions and times are durable at once. */
  #noteChange(link: Link): void {
    const file = this.#fileOf(link.node)
    file.mode = link.node.mode
    file.mtimeMs = link.node.mtime.getTime()
    this.#storage.noteChange(resolve('/', link.getPath()))
  }

  /** Returns the stored counterpart of an inode, and creates one for a new inode. */
  #fileOf(inode: Inode): StoredFile {
    let file = this.#overlay.files.get(inode)
    if (file === undefined) {
      inode.ino = this.#storage.allocateInode()
      file = new StoredFile(inode.ino, inode.mode, inode.btime.getTime())
      file.target = inode.symlink
      this.#overlay.files.set(inode, file)
    }
    return file
  }
}

/** Returns whether a descriptor is the standard output or the standard error. */
export function isConsole(fd: unknown): boolean {
  return fd === 1 || fd === 2
}

/** Shortens an absolute path that is inside the working directory. */
export function formatPath(path: string): string {
  const short = relative('.', path || '/')
  return short.startsWith('..') || isAbsolute(short) ? path || '/' : short || '.'
}

function describeEdit(path: string, edit: Edit, oldSize: number): string {
  if ('size' in edit) return `truncate ${path}${edit.size === 0 ? '' : ` to ${plural(edit.size, 'byte')}`}`
  const { position, bytes } = edit
  const action = position !== oldSize ? `write ${path} at byte ${position}` : oldSize === 0 ? `write ${path}` : `append to ${path}`
  const text = redact(bytes.toString('utf8', 0, maxDecodedBytes))
    .replace(/\s+/g, ' ')
    .trim()
  const isText = text !== '' && isUtf8(bytes) && !/\p{Cc}/u.test(text)
  return `${action}: ${isText ? clip(text, maxQuotedColumns) : plural(bytes.length, 'byte')}`
}

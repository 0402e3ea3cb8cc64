/**
 * The functions of `node:fs` as sequences of system calls. Each is written once, with the arguments of its synchronous form. One that makes
 * several calls is a generator that yields between them, which is where other events can interleave with its asynchronous forms.
 */
import fs from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { types } from 'node:util'
import { findPackageName } from '../../runtime/caller-files.ts'
import type { Untyped } from '../disk.ts'
import { createSystemError, loadMemfs } from './memfs.ts'
import { isConsole, type Mount, syncFlag } from './mount.ts'

type Steps<Result = void> = Generator<void, Result>
type FileOperation = (mount: Mount, ...args: Untyped[]) => unknown

interface FileOptions {
  readonly encoding?: BufferEncoding | 'buffer' | null
  readonly flag?: string | number
  readonly mode?: fs.Mode
  readonly flush?: boolean
  readonly signal?: AbortSignal
  readonly recursive?: boolean
  readonly force?: boolean
  readonly withFileTypes?: boolean
}

/** The functions that memfs provides as they are. Its `glob` needs a package without a licence text, which we cannot bundle. */
const delegated = [
  ...['access', 'exists', 'read', 'readv', 'readlink', 'realpath', 'opendir', 'statfs'],
  ...['write', 'ftruncate', 'copyFile', 'cp', 'rename', 'link', 'symlink', 'unlink'],
  ...['chmod', 'chown', 'utimes'].flatMap((name) => [name, `f${name}`, `l${name}`]),
]
const readingOperations = ['access', 'exists', 'stat', 'lstat', 'fstat', 'realpath', 'readdir', 'readFile', 'open', 'read', 'close']
const consolePaths: ReadonlyMap<unknown, number> = new Map([
  ['/dev/stdout', 1],
  ['/dev/stderr', 2],
])
/** The values of `uv_dirent_type_t`, which the constructor of `fs.Dirent` takes. */
const entryTypes = { file: 1, folder: 2, symlink: 3 } as const

export const operations: Readonly<Record<string, FileOperation>> = {
  ...Object.fromEntries(
    delegated.map((name): [string, FileOperation] => [
      name,
      ({ volume }, ...args) => Reflect.get(volume, `${name}Sync`).apply(volume, args),
    ]),
  ),
  open,
  close,
  readFile,
  writeFile,
  truncate,
  readdir,
  mkdir,
  mkdtemp,
  rm,
  fsync: sync,
  fdatasync: sync,
  appendFile: (mount, file, data, options) => writeFile(mount, file, data, { ...toOptions(options), flag: options?.flag ?? 'a' }),
  writev: ({ volume }, fd, buffers: unknown[], position) => {
    const bytes = Buffer.concat(buffers.map((buffer) => toBytes(buffer)))
    return volume.writeSync(fd, bytes, 0, bytes.length, position)
  },
  rmdir: (mount, path, options) => (options?.recursive ? rm(mount, path, options) : mount.volume.rmdirSync(path)),
  stat: ({ volume }, path, options) => adoptStats(volume.statSync(path, { bigint: false, ...options })),
  lstat: ({ volume }, path, options) => adoptStats(volume.lstatSync(path, options)),
  fstat: ({ volume }, fd, options) => {
    if (!isConsole(fd)) return adoptStats(volume.fstatSync(fd, options))
    return adoptStats(Object.assign(volume.statSync('/'), { mode: fs.constants.S_IFIFO | 0o600 }))
  },
}

export function runSync(mount: Mount, name: string, args: readonly unknown[]): unknown {
  const steps = listSteps(mount, name, args)
  let step = steps.next()
  while (!step.done) step = steps.next()
  return step.value
}

/** Runs each system call of an operation as an event, unless it is immediate. After a crash, the callback is never called. */
export function runAsync(mount: Mount, name: string, args: readonly unknown[], callback: (error: unknown, result?: unknown) => void): void {
  const steps = listSteps(mount, name, args)
  const proceed = isImmediate(mount, name, args) ? () => process.nextTick(advance) : () => mount.schedule(name, advance)
  const advance = (): void => {
    let step: IteratorResult<void>
    try {
      step = steps.next()
    } catch (error) {
      callback(error)
      return
    }
    if (!step.done) proceed()
    else if (mount.node.isAlive) callback(null, step.value)
  }
  proceed()
}

/**
 * Returns whether an operation takes no event: it reads an installed file of a package, or closes a file that the node has never changed.
 * Packages do both once and cache the result. If that took events, a start that reuses them would differ from one that evaluates them.
 */
function isImmediate(mount: Mount, name: string, [file, flags]: readonly Untyped[]): boolean {
  if (!readingOperations.includes(name)) return false
  if ((name === 'open' || name === 'readFile') && ((name === 'open' ? flags : flags?.flag) ?? 'r') !== 'r') return false
  let path: string
  try {
    path = resolve(typeof file === 'number' ? mount.volume._core.getFileByFdOrThrow(file, name).link.getPath() : toPath(file))
  } catch {
    // The operation itself reports an invalid argument.
    return false
  }
  return !mount.hasChanged(path) && (name === 'close' || findPackageName(path) !== undefined)
}

export function runAsPromise<Result>(mount: Mount, name: string, args: readonly unknown[]): Promise<Result> {
  return new Promise((resolve, reject) =>
    runAsync(mount, name, args, (error, result) => (error ? reject(error) : resolve(result as Result))),
  )
}

function* listSteps(mount: Mount, name: string, args: readonly unknown[]): Steps<unknown> {
  if (args[0] === '' && name === 'exists') return false
  // memfs would take the empty path for the working directory.
  if (args[0] === '' && name !== 'mkdtemp' && name !== 'realpath') throw createSystemError('ENOENT', name, '')
  const result = (operations[name] as FileOperation)(mount, ...args)
  return types.isGeneratorObject(result) ? yield* result as Steps<unknown> : result
}

function open({ volume }: Mount, path: fs.PathLike, flags?: string | number, mode?: fs.Mode): number {
  return consolePaths.get(path) ?? volume.openSync(path, translateFlags(flags ?? 'r'), mode ?? 0o666)
}

/** memfs uses the numbers of Linux on every system, and lacks the flags `as` and `as+`. */
function translateFlags(flags: string | number): string | number {
  const { O_APPEND, O_CREAT, O_RDWR, O_WRONLY } = loadMemfs().fs.constants
  if (typeof flags === 'string')
    return /^(as|sa)\+?$/.test(flags) ? O_APPEND | O_CREAT | syncFlag | (flags.endsWith('+') ? O_RDWR : O_WRONLY) : flags
  let result = flags & (fs.constants.O_SYNC | fs.constants.O_DSYNC) ? syncFlag : 0
  for (const name of ['O_WRONLY', 'O_RDWR', 'O_CREAT', 'O_EXCL', 'O_TRUNC', 'O_APPEND', 'O_DIRECTORY', 'O_NOFOLLOW'] as const)
    if (flags & fs.constants[name]) result |= loadMemfs().fs.constants[name]
  return result
}

function close({ volume }: Mount, fd: number): void {
  if (!isConsole(fd)) volume.closeSync(fd)
}

function sync(mount: Mount, fd: number): void {
  if (!isConsole(fd)) mount.sync(fd)
}

/** Calls `body` with a descriptor, which it opens and closes if `file` is a path. */
function* withFile<T>(mount: Mount, file: fs.PathOrFileDescriptor, options: FileOptions, body: (fd: number) => T): Steps<T> {
  throwIfAborted(options.signal)
  const fd = typeof file === 'number' ? file : open(mount, file, options.flag, options.mode)
  try {
    if (fd !== file) yield
    throwIfAborted(options.signal)
    const result = body(fd)
    if (options.flush) {
      yield
      sync(mount, fd)
    }
    if (fd !== file) yield
    return result
  } finally {
    if (fd !== file) close(mount, fd)
  }
}

function readFile(mount: Mount, file: fs.PathOrFileDescriptor, given: unknown): Steps<string | Buffer> {
  const options = toOptions(given)
  return withFile(mount, file, options, (fd) => mount.volume.readFileSync(fd, options.encoding ?? undefined))
}

function writeFile(mount: Mount, file: fs.PathOrFileDescriptor, data: unknown, given: unknown): Steps {
  const options = toOptions(given)
  const bytes = toBytes(data, options.encoding)
  return withFile(mount, file, { ...options, flag: options.flag ?? 'w' }, (fd) => void mount.volume.writeSync(fd, bytes))
}

function truncate(mount: Mount, file: fs.PathOrFileDescriptor, size?: number): Steps {
  return withFile(mount, file, { flag: 'r+' }, (fd) => mount.volume.ftruncateSync(fd, size))
}

function readdir({ volume }: Mount, path: fs.PathLike, given: unknown): unknown[] {
  const { encoding, recursive, withFileTypes } = toOptions(given)
  const results: unknown[] = []
  const folders = ['']
  for (const folder of folders) {
    const parent = folder === '' ? toPath(path) : join(toPath(path), folder)
    for (const entry of volume.readdirSync(parent, { withFileTypes: true }) as unknown as fs.Dirent[]) {
      const type = entryTypes[entry.isDirectory() ? 'folder' : entry.isSymbolicLink() ? 'symlink' : 'file']
      const name = encodeName(withFileTypes ? entry.name : join(folder, entry.name), encoding)
      results.push(withFileTypes ? Reflect.construct(fs.Dirent, [name, type, parent]) : name)
      if (recursive && entry.isDirectory()) folders.push(join(folder, entry.name))
    }
  }
  return results
}

/** With `recursive`, returns the first folder that it creates. */
function mkdir(mount: Mount, given: fs.PathLike, options?: FileOptions | fs.Mode): string | undefined {
  const { volume } = mount
  const path = toPath(given)
  const { recursive = false, mode = 0o777 } = typeof options === 'object' ? { ...options } : { mode: options }
  if (recursive && volume.statSync(path, { throwIfNoEntry: false })?.isDirectory()) return undefined
  const first = recursive && !volume.existsSync(dirname(resolve(path))) ? mkdir(mount, dirname(join(path)), options) : undefined
  volume.mkdirSync(path, { mode })
  return recursive ? (first ?? path) : undefined
}

function mkdtemp({ volume, names }: Mount, prefix: fs.PathLike, options: unknown): string | Buffer {
  const path = toPath(prefix) + Array.from({ length: 6 }, () => names.below(36).toString(36)).join('')
  volume.mkdirSync(path, 0o700)
  return encodeName(path, toOptions(options).encoding)
}

function* rm(mount: Mount, given: fs.PathLike, { force, recursive }: FileOptions = {}): Steps {
  const { volume } = mount
  const path = toPath(given)
  const stats = force ? volume.lstatSync(path, { throwIfNoEntry: false }) : volume.lstatSync(path)
  if (stats === undefined) return
  if (!stats.isDirectory()) return volume.unlinkSync(path)
  if (!recursive) throw Object.assign(createSystemError('EISDIR', 'rm', path), { code: 'ERR_FS_EISDIR' })
  for (const name of volume.readdirSync(path)) {
    yield* rm(mount, join(path, name as string), { force: true, recursive })
    yield
  }
  // A concurrent call may have removed it.
  if (volume.existsSync(path)) volume.rmdirSync(path)
}

/** Makes the statistics of memfs instances of `fs.Stats`, which those with big integers are not in Node either. */
function adoptStats(stats: { readonly size: unknown } | undefined): unknown {
  return typeof stats?.size === 'number' ? Object.setPrototypeOf(stats, fs.Stats.prototype) : stats
}

export function toOptions(options: unknown): FileOptions {
  return (typeof options === 'string' ? { encoding: options } : (options ?? {})) as FileOptions
}

export function toPath(path: fs.PathLike): string {
  if (typeof path === 'string') return path
  return types.isUint8Array(path) ? Buffer.from(path).toString() : fileURLToPath(path)
}

function toBytes(data: unknown, encoding?: FileOptions['encoding']): Buffer {
  if (typeof data === 'string') return Buffer.from(data, (encoding ?? 'utf8') as BufferEncoding)
  if (ArrayBuffer.isView(data)) return Buffer.from(data.buffer, data.byteOffset, data.byteLength)
  const message = `The "data" argument must be of type string or an instance of Buffer, TypedArray, or DataView. Received type ${typeof data}`
  throw Object.assign(new TypeError(message), { code: 'ERR_INVALID_ARG_TYPE' })
}

function encodeName(name: string, encoding: FileOptions['encoding']): string | Buffer {
  return encoding === 'buffer' ? Buffer.from(name) : Buffer.from(name).toString(encoding ?? 'utf8')
}

function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted)
    throw Object.assign(new Error('The operation was aborted', { cause: signal.reason }), { name: 'AbortError', code: 'ABORT_ERR' })
}

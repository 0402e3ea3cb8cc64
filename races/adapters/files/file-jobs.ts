/**
 * Splits the file jobs of Node 26 into system calls. A job, such as that of `writeFile`, makes several system calls on another thread. Other
 * code can still run between them, so each must be a step. They are the calls that Node 24 makes, so a replay string fits both.
 *
 * A job that is not split runs as usual, and is reported as uncontrolled.
 */
import fs, { type CopyOptions, type Dirent, type Mode, type ObjectEncodingOptions, type OpenMode, type PathLike } from 'node:fs'
import { dirname, isAbsolute, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import type { Patches } from '../../../runtime/patches.ts'
import { rawContext } from '../../scheduler/context.ts'
import { controlledRequests } from '../../scheduler/real-io.ts'
import { installFileHooks } from './file-hooks.ts'

/** An object of Node's binding that makes several system calls on another thread. */
interface FileJob {
  /** The state of a `readFile` with a callback. */
  readonly context?: { readonly options: { readonly flag?: OpenMode } }
  ondone?(error: unknown, ...results: unknown[]): void
  run(path: PathLike): unknown
}

interface JobClass {
  new (...args: never[]): FileJob
  readonly prototype: FileJob
}

/** The members of Node's binding that create jobs. */
export type JobClasses = Partial<Record<'ReadFileJob' | 'WriteFileJob' | 'CpDirJob', JobClass>>

interface WriteOptions extends ObjectEncodingOptions {
  readonly flag?: OpenMode
  readonly mode?: Mode
}

interface ListOptions extends ObjectEncodingOptions {
  readonly recursive?: boolean
  readonly withFileTypes?: boolean
}

// These are saved, so that a test's spies do not see the calls of a job.
/** The original functions, saved so that a test's spies do not see the calls of a job. */
const { chmod, copyFile, cp, lstat, mkdir, open, readdir, readlink, stat, symlink, utimes } = fs.promises
const { fstatSync, readdirSync, statSync } = fs
const openDescriptor = promisify(fs.open)
const writeDescriptor = promisify(fs.writeFile)
const closeDescriptor = promisify(fs.close)

/** Replaces the file jobs of a run's code by their separate system calls. */
export function splitFileJobs(patches: Patches, binding: JobClasses): void {
  const { ReadFileJob, WriteFileJob } = binding
  if (ReadFileJob === undefined || WriteFileJob === undefined) return

  /** The arguments of the latest `writeFile`, which its job does not reveal. */
  let lastWrite: { readonly data: string | Uint8Array; readonly options: WriteOptions } | undefined
  // While there are hooks, the `readFile` of `node:fs/promises` uses no job.
  installFileHooks(patches, {
    writeFile(_path: unknown, data: string | Uint8Array, options: WriteOptions): undefined {
      lastWrite = { data, options }
    },
    readdir(path: PathLike, { recursive, withFileTypes = false, encoding }: ListOptions) {
      const isSplit = rawContext() !== undefined && recursive && /^utf-?8$/i.test(encoding ?? 'utf8')
      return isSplit ? listTree(String(path), withFileTypes) : undefined
    },
  })

  // The functions with callbacks have saved the classes, whereas those with promises look them up for each job.
  replaceRun(patches, ReadFileJob, ({ context }, path) => context && openForReading(path, context.options.flag))
  replaceRun(patches, WriteFileJob, (_, path) => lastWrite && writeThroughDescriptor(path, lastWrite.data, lastWrite.options))
  replaceClass(patches, binding, 'WriteFileJob', writeThroughHandle)
  replaceClass(
    patches,
    binding,
    'CpDirJob',
    (from: string, to: string, _force, _dereference, _errorOnExist, verbatimSymlinks: boolean, preserveTimestamps: boolean, mode: number) =>
      copyTree(from, to, { verbatimSymlinks, preserveTimestamps, mode }),
  )
}

/**
 * Replaces the method `run` of a class of jobs.
 * @param perform returns a promise for the job's results, or `undefined` if it cannot do the job
 */
function replaceRun(
  patches: Patches,
  { prototype }: JobClass,
  perform: (job: FileJob, path: PathLike) => Promise<unknown[]> | undefined,
): void {
  patches.replace(prototype, 'run', (original) => {
    return function run(this: FileJob, path: PathLike): unknown {
      const results = rawContext() && perform(this, path)
      if (results === undefined) return original.call(this, path)
      controlledRequests.add(this).add(this.context ?? this)
      // An exception in the application's callback must not become a rejection.
      const complete = (error: unknown, values: unknown[] = []): void => process.nextTick(() => this.ondone?.(error, ...values))
      return void results.then((values) => complete(null, values), complete)
    }
  })
}

/**
 * Replaces the constructor of a class of jobs.
 * @param perform does the job, given the arguments of its constructor
 */
function replaceClass(patches: Patches, binding: JobClasses, name: keyof JobClasses, perform: (...args: never[]) => Promise<void>): void {
  const construct = (Original: JobClass, args: never[]): FileJob => {
    if (rawContext() === undefined) return new Original(...args)
    const job: FileJob = { run: () => void perform(...args).then(() => job.ondone?.(null), job.ondone) }
    return job
  }
  patches.replace(binding, name, (original) => original && new Proxy(original, { construct }))
}

/** Returns what a job returns for a large file: no content, but a descriptor and a size. Node then reads the file itself. */
async function openForReading(path: PathLike, flag: OpenMode | undefined): Promise<unknown[]> {
  const descriptor = await openDescriptor(path, flag ?? 'r')
  const status = fstatSync(descriptor)
  return [undefined, descriptor, status.isFile() ? status.size : 0]
}

/**
 * Writes a file with separate calls to open, write and close it. Unlike `writeThroughHandle`, this makes a system call even for empty
 * data.
 */
async function writeThroughDescriptor(path: PathLike, data: string | Uint8Array, { flag, mode, encoding }: WriteOptions): Promise<[]> {
  const descriptor = await openDescriptor(path, flag || 'w', mode)
  await writeDescriptor(descriptor, data, { encoding }).finally(() => closeDescriptor(descriptor))
  return []
}

async function writeThroughHandle(path: PathLike, flags: number, mode: number, data: Uint8Array): Promise<void> {
  const handle = await open(path, flags, mode)
  await handle.writeFile(data).finally(() => handle.close())
}

/** Implements a recursive `readdir`. */
async function listTree(root: string, withFileTypes: boolean): Promise<(string | Dirent)[]> {
  const entries: (string | Dirent)[] = []
  const directories = ['']
  for (const directory of directories)
    for (const entry of await readdir(directory === '' ? root : join(root, directory), { withFileTypes: true })) {
      const name = join(directory, entry.name)
      entries.push(withFileTypes ? entry : name)
      if (entry.isDirectory() || (entry.isSymbolicLink() && leadsToDirectory(join(root, name)))) directories.push(name)
    }
  return entries
}

function leadsToDirectory(link: string): boolean {
  return fs.existsSync(link) && statSync(link).isDirectory()
}

/** Copies a directory to a path that does not exist. */
async function copyTree(from: string, to: string, options: CopyOptions): Promise<void> {
  const { mode, atime, mtime } = statSync(from)
  await mkdir(to)
  for (const name of readdirSync(from)) await copyEntry(join(from, name), join(to, name), options)
  if (options.preserveTimestamps) fs.utimesSync(to, atime, mtime)
  await chmod(to, mode)
}

async function copyEntry(from: string, to: string, options: CopyOptions): Promise<void> {
  await Promise.all([lstat(from), lstat(to).catch(() => null)])
  const status = await lstat(from)
  if (status.isDirectory()) return copyTree(from, to, options)
  if (status.isSymbolicLink()) {
    const target = await readlink(from)
    return symlink(options.verbatimSymlinks || isAbsolute(target) ? target : resolve(dirname(from), target), to)
  }
  // Node has an error for each kind of special file.
  if (!status.isFile()) return cp(from, to, options)
  await copyFile(from, to, options.mode)
  if (options.preserveTimestamps) {
    const { atime, mtime } = await stat(from)
    await utimes(to, atime, mtime)
  }
  await chmod(to, status.mode)
}

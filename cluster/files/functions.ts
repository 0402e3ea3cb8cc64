/** The replacements for the exports of `node:fs` and `node:fs/promises`. Node's own streams work unchanged, because they call these. */
import { AsyncResource } from 'node:async_hooks'
import { type EventEmitter, on } from 'node:events'
import fs from 'node:fs'
import { resolve } from 'node:path'
import type { Untyped } from '../disk.ts'
import { FileHandle, isChunked, normalizeRead } from './file-handle.ts'
import type { Mount } from './mount.ts'
import { operations, runAsPromise, runAsync, runSync, toOptions } from './operations.ts'

export type FileFunction = (mount: Mount, ...args: Untyped[]) => unknown
type FileFunctions = Readonly<Record<string, FileFunction>>

/** The functions whose callback also receives their buffers. */
const transfers = ['read', 'readv', 'write', 'writev']
const wholeTree = { recursive: true, force: true } as const

export const fsFunctions: FileFunctions = {
  ...deriveForms('Sync', (name, mount, args) => runSync(mount, name, args)),
  ...deriveForms('', runWithCallback),
  exists: (mount, ...args) => {
    const callback = takeCallback(args)
    runAsync(mount, 'exists', args, (_, exists) => callback(exists))
  },
  close: (mount, fd, callback = throwIfError) => runWithCallback('close', mount, [fd, callback]),
  cp: (mount, ...args) => {
    const callback = takeCallback(args)
    copyTree(mount, args[0], args[1], args[2]).then(() => callback(null), callback)
  },
  createReadStream: (_, path, options) =>
    options?.fd instanceof FileHandle ? options.fd.createReadStream(options) : Reflect.construct(fs.ReadStream, [path, options]),
  createWriteStream: (_, path, options) =>
    options?.fd instanceof FileHandle ? options.fd.createWriteStream(options) : Reflect.construct(fs.WriteStream, [path, options]),
  openAsBlob: async (mount, path, options) => readBlob(mount, path, options),
  openAsBlobSync: readBlob,
  mkdtempDisposableSync: (mount, ...args) => {
    const path = runSync(mount, 'mkdtemp', args)
    const remove = runSync.bind(null, mount, 'rm', [resolve(String(path)), wholeTree])
    return { path, remove, [Symbol.dispose]: remove }
  },
  watch,
  watchFile: ({ volume }, path, options, listener) => volume.watchFile(path, options, listener),
  unwatchFile: ({ volume }, path, listener) => volume.unwatchFile(path, listener),
}

export const promiseFunctions: FileFunctions = {
  ...deriveForms('', (name, mount, args) => runAsPromise(mount, name, args)),
  open: openHandle,
  readFile: (mount, file, options) =>
    file instanceof FileHandle ? file.readFile(options) : runAsPromise(mount, 'readFile', [file, options]),
  writeFile: (mount, file, data, options) => writeData(mount, 'writeFile', file, data, options),
  appendFile: (mount, file, data, options) => writeData(mount, 'appendFile', file, data, options),
  cp: copyTree,
  async mkdtempDisposable(mount, ...args) {
    const path = await runAsPromise(mount, 'mkdtemp', args)
    const remove = runAsPromise.bind(null, mount, 'rm', [resolve(String(path)), wholeTree])
    return { path, remove, [Symbol.asyncDispose]: remove }
  },
  async *watch(mount, path, options) {
    const watcher = watch(mount, path, options)
    try {
      for await (const [eventType, filename] of on(watcher, 'change', { signal: options?.signal })) yield { eventType, filename }
    } finally {
      watcher.close()
    }
  },
}

function deriveForms(suffix: string, run: (name: string, mount: Mount, args: unknown[]) => unknown): FileFunctions {
  return Object.fromEntries(Object.keys(operations).map((name) => [name + suffix, (mount, ...args) => run(name, mount, args)]))
}

function runWithCallback(name: string, mount: Mount, given: unknown[]): void {
  const callback = takeCallback(given)
  const args = name === 'read' ? [given[0], ...normalizeRead(...given.slice(1))] : given
  runAsync(mount, name, args, (error, result) => {
    if (transfers.includes(name)) callback(error, result ?? 0, args[1])
    else if (result === undefined) callback(error)
    else callback(error, result)
  })
}

/** Removes the callback from a list of arguments, with any that follow it. The result runs in the caller's asynchronous context. */
function takeCallback(args: unknown[]): (...results: unknown[]) => void {
  const index = args.findLastIndex((arg) => typeof arg === 'function')
  if (index < 0) throw Object.assign(new TypeError('The "cb" argument must be of type function'), { code: 'ERR_INVALID_ARG_TYPE' })
  const callback = args.splice(index)[0] as (...results: unknown[]) => void
  const context = new AsyncResource('FileCallback')
  return (...results) => context.runInAsyncScope(callback, undefined, ...results)
}

function throwIfError(error: unknown): void {
  if (error) throw error
}

async function openHandle(mount: Mount, ...args: unknown[]): Promise<FileHandle> {
  return new FileHandle(mount, await runAsPromise(mount, 'open', args))
}

async function writeData(mount: Mount, name: 'writeFile' | 'appendFile', file: unknown, data: unknown, options: unknown): Promise<void> {
  if (file instanceof FileHandle) return file.writeFile(data, options)
  if (!isChunked(data)) return runAsPromise(mount, name, [file, data, options])
  const { flag = name === 'writeFile' ? 'w' : 'a', mode, flush } = toOptions(options)
  const handle = await openHandle(mount, file, flag, mode)
  try {
    await handle.writeFile(data, options)
    if (flush) await handle.sync()
  } finally {
    await handle.close()
  }
}

/** Unlike `cpSync`, this accepts an asynchronous filter. A crash can interrupt it, but other events do not interleave with it. */
async function copyTree(mount: Mount, from: string, to: string, options?: object): Promise<void> {
  await new Promise<void>((resume) => mount.schedule('cp', resume))
  await mount.volume.promises.cp(from, to, options)
}

function readBlob({ volume }: Mount, path: string, options?: { type?: string }): Blob {
  return new Blob([volume.readFileSync(path)], options)
}

/** memfs notifies a watcher inside the call that changes a file, whereas Node does so in a later event. */
function watch({ volume, node }: Mount, path: string, options?: Untyped, listener?: () => void): EventEmitter & { close(): void } {
  if ([options?.ignore].flat().some((pattern) => typeof pattern === 'string'))
    throw new TypeError('fs.watch: a glob in the option ignore is not simulated; use a regular expression or a function')
  const watcher = volume.watch(path, options, listener)
  const emit = watcher.emit.bind(watcher)
  watcher.once('close', () => watcher.removeAllListeners('change'))
  node.handles.push(() => options?.persistent !== false && watcher.listenerCount('change') > 0)
  watcher.emit = (name: string, ...args: unknown[]): boolean => {
    if (name !== 'change') return emit(name, ...args)
    node.schedule(0, 'fs.watch', () => emit(name, ...args))
    return true
  }
  return watcher
}

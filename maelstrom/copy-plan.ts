/**
 * Decides which of the user's files a schedule gets as copies. A node that writes through a symbolic link changes the original, so only
 * tools, dependencies and the distant surroundings of a project are linked.
 */
import { accessSync, constants, existsSync, lstatSync, readdirSync, readlinkSync, realpathSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { basename, dirname, join, resolve, sep } from 'node:path'
import { badOption } from '../core/errors.ts'

/** How an original appears in the copy: as a folder, a copied file, a link to the original, or a link to the copy of another path. */
export type Entry = 'folder' | 'file' | 'original' | { readonly target: string }
/** The entries of a copy, by the absolute paths of their originals. It contains the folder of every entry. */
export type CopyPlan = ReadonlyMap<string, Entry>

interface Size {
  files: number
  bytes: number
}

export const temporaryPrefix = 'counterpoint-maelstrom-'
/** The largest project that is copied. */
const maxProject: Readonly<Size> = { files: 50_000, bytes: 2e9 }
/** How much the folders around a project may add to its copy. */
const maxSurroundings: Readonly<Size> = { files: 1000, bytes: 20e6 }
const toolFolders: readonly string[] = ['node_modules', '.git', '.hg', '.svn', '.gradle', '.yarn', '.stack-work']
/** The entries that mark a folder as a Python environment, a conda environment or a build tool's cache. */
const toolMarkers: readonly string[] = ['pyvenv.cfg', 'conda-meta', 'CACHEDIR.TAG']

/**
 * Plans a copy of the given folders, of whatever their symbolic links lead to, and of the folders around them as long as those are small.
 * Everything else is linked, because programs load paths such as `../library`.
 * @throws UserError `bad-option` if the folders are too large
 */
export function planCopy(roots: readonly string[]): CopyPlan {
  const project = listEntries(roots, roots, maxProject)
  if (project === undefined)
    throw badOption(
      `the nodes run in a copy of ${[...new Set(roots)].join(' and ')}, but that has over ${maxProject.files} files or ` +
        `${maxProject.bytes / 1e9} GB; move the program to a smaller folder, and run it from there`,
    )
  const limit = { files: project.size.files + maxSurroundings.files, bytes: project.size.bytes + maxSurroundings.bytes }
  const shared = [sep, homedir(), tmpdir()].map(resolveLinks)
  let { entries } = project
  for (let folders = roots; ; ) {
    const wider = folders.map((folder) => (shared.some((other) => isWithin(other, dirname(folder))) ? folder : dirname(folder)))
    const surroundings = wider.some((folder, i) => folder !== folders[i]) ? listEntries(wider, roots, limit) : undefined
    if (surroundings === undefined) return linkSurroundings(entries)
    entries = surroundings.entries
    folders = wider
  }
}

/** Lists everything in `folders`, or returns `undefined` if it exceeds `limit`. The `roots` are copied even from within a tool's folder. */
function listEntries(
  folders: readonly string[],
  roots: readonly string[],
  limit: Readonly<Size>,
): { entries: Map<string, Entry>; size: Size } | undefined {
  const entries = new Map<string, Entry>()
  const size = { files: 0, bytes: 0 }
  const pending = [...folders, ...roots]
  for (let path = pending.pop(); path !== undefined; path = pending.pop()) {
    const stats = entries.has(path) ? undefined : attempt(() => lstatSync(path))
    if (stats === undefined) continue
    if (stats.isFile()) {
      entries.set(path, 'file')
      size.bytes += stats.size
    } else if (!roots.includes(path) && isTool(path)) continue
    else if (stats.isDirectory()) {
      entries.set(path, 'folder')
      for (const name of listFolder(path)) pending.push(join(path, name))
    } else if (stats.isSymbolicLink()) {
      const target = resolveLinks(existsSync(path) ? path : resolve(dirname(path), readlinkSync(path)))
      entries.set(path, { target })
      if (isWritable(target) && !target.split(sep).some((name) => toolFolders.includes(name))) pending.push(target)
    }
    if (++size.files > limit.files || size.bytes > limit.bytes) return undefined
  }
  return { entries, size }
}

/** Adds the folders above the entries, and a link for everything in a folder that is not copied. */
function linkSurroundings(entries: Map<string, Entry>): CopyPlan {
  // The iteration also visits the folders that it adds.
  for (const path of entries.keys()) entries.set(dirname(path), 'folder')
  for (const [folder, entry] of [...entries])
    for (const name of entry === 'folder' ? listFolder(folder) : [])
      if (!entries.has(join(folder, name))) entries.set(join(folder, name), 'original')
  return entries
}

function isTool(path: string): boolean {
  const name = basename(path)
  return toolFolders.includes(name) || name.startsWith(temporaryPrefix) || toolMarkers.some((marker) => existsSync(join(path, marker)))
}

function isWritable(path: string): boolean {
  return attempt(() => accessSync(path, constants.W_OK) ?? true) ?? false
}

function isWithin(path: string, folder: string): boolean {
  return path === folder || path.startsWith(join(folder, sep))
}

function resolveLinks(path: string): string {
  return attempt(() => realpathSync(path)) ?? path
}

function listFolder(folder: string): readonly string[] {
  return attempt(() => readdirSync(folder)) ?? []
}

/** Returns the result of a file operation, or `undefined` if the file is missing or unreadable. A node could not use such a file either. */
function attempt<T>(operation: () => T): T | undefined {
  try {
    return operation()
  } catch {
    return undefined
  }
}

/** Loads memfs on demand, and corrects it where it differs from Linux in ways that programs rely on. */
import { createRequire } from 'node:module'
import { constants } from 'node:os'
import { basename } from 'node:path'
import { getSystemErrorMap } from 'node:util'

type Memfs = typeof import('memfs')
export type Volume = import('memfs').Volume
/** The system calls of a volume. */
export type Core = Volume['_core']
/** An entry of a folder. */
export type Link = Core['root']
export type Inode = Link['node']
export type VolumeEvent = Parameters<Core['changes']['emit']>[0]

/** The values of `VolumeEvent.type`. */
export const eventTypes: Readonly<Record<'create' | 'remove' | 'attributes' | 'rename', number>> = {
  create: 0,
  remove: 1,
  attributes: 3,
  rename: 4,
}

/** Far above real descriptors, so that one that is passed to another module names no real file. */
const firstDescriptor = 2 ** 24
const umask = 0o022

const require = createRequire(import.meta.url)
let memfs: Memfs | undefined

export function loadMemfs(): Memfs {
  memfs ??= require('memfs') as Memfs
  return memfs
}

export function createSystemError(code: keyof typeof constants.errno, syscall: string, path?: string, dest?: string): Error {
  const errno = -constants.errno[code]
  const paths = [path, dest].flatMap((name) => (name === undefined ? [] : ` '${name}'`)).join(' ->')
  const error = new Error(`${code}: ${getSystemErrorMap().get(errno)?.[1] ?? 'failed'}, ${syscall}${paths}`)
  return Object.assign(error, { errno, code, syscall }, path && { path }, dest && { dest })
}

/** Replaces a system call of one volume, which is never restored. */
export function wrapCall<Name extends keyof Core>(core: Core, name: Name, wrap: (original: Core[Name]) => Core[Name]): void {
  core[name] = wrap((core[name] as () => unknown).bind(core) as Core[Name])
}

export function createVolume(): Volume {
  const volume = new (loadMemfs().Volume)()
  correctDescriptors(volume._core)
  correctFolders(volume._core)
  wrapCall(volume._core, 'createNode', (create) => (mode) => Object.assign(create(mode), attributeSetters))
  return volume
}

/** The versions of memfs also change the modification time. */
const attributeSetters: Pick<Inode, 'chmod' | 'chown'> & ThisType<Inode> = {
  chmod(permissions) {
    this.perm = permissions
    this.changes.emit(['modify'])
  },
  chown(uid, gid) {
    Object.assign(this, { uid, gid })
    this.changes.emit(['modify'])
  },
}

function correctDescriptors(core: Core): void {
  const { O_RDONLY, O_WRONLY, O_RDWR } = loadMemfs().fs.constants
  const accessOf = (fd: number, syscall: string): number => core.getFileByFdOrThrow(fd, syscall).flags & (O_WRONLY | O_RDWR)
  // The counter of memfs is shared by all volumes, so its numbers would depend on earlier runs.
  Object.assign(core, { newFdNumber: () => core.releasedFds.pop() ?? firstDescriptor + core.openFiles })
  wrapCall(core, 'read', (read) => (fd, ...rest) => {
    if (accessOf(fd, 'read') === O_WRONLY) throw createSystemError('EBADF', 'read')
    if (core.getFileByFd(fd).node.isDirectory()) throw createSystemError('EISDIR', 'read')
    return read(fd, ...rest)
  })
  wrapCall(core, 'write', (write) => (fd, ...rest) => {
    if (accessOf(fd, 'write') === O_RDONLY) throw createSystemError('EBADF', 'write')
    return write(fd, ...rest)
  })
  wrapCall(core, 'ftruncate', (truncate) => (fd, size) => {
    if (accessOf(fd, 'ftruncate') === O_RDONLY) throw createSystemError('EINVAL', 'ftruncate')
    truncate(fd, size)
  })
}

function correctFolders(core: Core): void {
  wrapCall(core, 'createNode', (create) => (mode) => create(mode & ~umask))
  // The parent of a new entry may be a symbolic link, as /tmp is on macOS.
  wrapCall(core, 'getLinkParentAsDirOrThrow', () => (pathOrSteps, syscall = '') => {
    const path = typeof pathOrSteps === 'string' ? pathOrSteps : `/${pathOrSteps.join('/')}`
    const parent = core.getResolvedLinkResult(`${path}/..`)
    if (!parent.ok) throw createSystemError(parent.err.code as 'ENOENT', syscall, path)
    if (!parent.value.node.isDirectory()) throw createSystemError('ENOTDIR', syscall, path)
    return parent.value
  })
  wrapCall(core, 'link', (link) => (from, to) => {
    const source = core.getLinkOrThrow(from, 'link')
    const folder = core.getLinkParentAsDirOrThrow(to, 'link')
    if (source.node.isDirectory() && !folder.getChild(basename(to))) throw createSystemError('EPERM', 'link', from, to)
    link(from, `${folder.getPath()}/${basename(to)}`)
  })
  wrapCall(core, 'unlink', (unlink) => (path) => {
    if (core.getLinkOrThrow(path, 'unlink').node.isDirectory()) throw createSystemError('EISDIR', 'unlink', path)
    unlink(path)
  })
  wrapCall(core, 'rmdir', (remove) => (path) => {
    if (hasEntries(core.getLinkAsDirOrThrow(path, 'rmdir'))) throw createSystemError('ENOTEMPTY', 'rmdir', path)
    remove(path)
  })
  wrapCall(core, 'rename', () => (from, to) => {
    try {
      rename(core, from, to)
    } catch (error) {
      throw createSystemError((error as { code: 'ENOENT' }).code, 'rename', from, to)
    }
  })
}

/** The version of memfs follows symbolic links and replaces any target. */
function rename(core: Core, from: string, to: string): void {
  const source = core.getLinkParentAsDirOrThrow(from)
  const target = core.getLinkParentAsDirOrThrow(to)
  const link = core.getLinkOrThrow(from)
  const { node, steps: oldSteps } = link
  const replaced = target.getChild(basename(to))
  if (replaced?.node === node) return
  if (isWithin(target, link)) throw createSystemError('EINVAL', 'rename')
  if (!source.node.canWrite() || !target.node.canWrite()) throw createSystemError('EACCES', 'rename')
  if (replaced !== undefined) {
    if (isWithin(link, replaced) || (node.isDirectory() && hasEntries(replaced))) throw createSystemError('ENOTEMPTY', 'rename')
    if (replaced.node.isDirectory() !== node.isDirectory()) throw createSystemError(node.isDirectory() ? 'ENOTDIR' : 'EISDIR', 'rename')
    target.deleteChild(replaced)
    replaced.node.nlink--
  }
  source.deleteChild(link)
  link.name = basename(to)
  target.setChild(link.name, link).syncSteps()
  core.changes.emit({ type: eventTypes.rename, steps: link.steps, node, link, oldSteps })
}

function isWithin(link: Link, folder: Link): boolean {
  return folder.steps.every((step, i) => link.steps[i] === step)
}

function hasEntries({ children }: Link): boolean {
  return [...children.keys()].some((name) => name !== '.' && name !== '..')
}

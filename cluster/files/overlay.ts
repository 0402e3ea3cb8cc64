/** Fills a volume with stored files as they are looked up, much as a kernel fills its caches from a disk. */
import crypto from 'node:crypto'
import { getOrMake } from '../../core/get-or-make.ts'
import { type Core, createSystemError, type Inode, type Link, loadMemfs, wrapCall } from './memfs.ts'
import { type RealFile, readRealBytes, type StoredFile } from './stored-file.ts'

/** A larger real file is copied only if it is changed or read whole. detect-libc, for example, reads the header of Node's executable. */
const maxEagerBytes = 2 ** 20
/** The methods of an inode that need all of its contents. */
const loadingMethods = ['getBuffer', 'write', 'truncate'] as const

export class Overlay {
  /** The stored counterpart of each inode. The user of the volume adds the files that it creates. */
  readonly files: Map<Inode, StoredFile> = new Map()
  readonly #core: Core
  /** The inodes of revealed files, which hard links share. */
  readonly #inodes: Map<StoredFile, Inode> = new Map()
  /** The real files that have not been copied into the volume. */
  readonly #unread: Set<Inode> = new Set()

  constructor(core: Core, root: StoredFile) {
    this.#core = core
    core.root.setNode(this.#createInode(root))
    this.#attachFolder(core.root, root)
    wrapCall(core, 'openLink', (open) => (link, flags, ...rest) => {
      const { node } = link
      // Programs open a file for appending only to make sure that it exists.
      if (!(flags & loadMemfs().fs.constants.O_APPEND)) this.files.get(node)?.refuseAccess?.()
      const isRandom = /^\/dev\/u?random$/.test(link.getPath())
      if (isRandom) node.read = readRandomBytes
      // A real device or pipe could block, and would differ between runs.
      const isDevice = !node.isFile() && !node.isDirectory() && !node.isSymlink()
      if (isDevice && link.getPath() !== '/dev/null' && !isRandom) throw createSystemError('ENXIO', 'open', link.getPath())
      if (this.#unread.has(node) && node.getSize() <= maxEagerBytes) this.#loadContents(node)
      return open(link, flags, ...rest)
    })
  }

  findInode(file: StoredFile): Inode | undefined {
    return [...this.files].find(([, stored]) => stored === file)?.[0]
  }

  #attachFolder(link: Link, folder: StoredFile): void {
    const reveal = (name: string): void => {
      const file = folder.findEntry(name)
      if (file === null) return
      const inode = getOrMake(this.#inodes, file, () => this.#createInode(file))
      const child = keepAttributes(link.node, () => keepAttributes(inode, () => link.createChild(name, inode)))
      if (inode.isDirectory()) this.#attachFolder(child, file)
    }
    link.children = new LazyEntries(link.children, reveal, () => folder.listCandidates())
  }

  #createInode(file: StoredFile): Inode {
    const { ino, mode, nlink, target, real, edits } = file
    const inode = this.#core.createNode(mode)
    const mtime = new Date(file.mtimeMs)
    Object.assign(inode, { ino, mode, nlink, symlink: target, btime: new Date(file.birthtimeMs), atime: mtime, mtime, ctime: mtime })
    this.files.set(inode, file)
    if (edits.length > 0) this.#loadContents(inode)
    else if (real !== undefined && inode.isFile()) this.#deferContents(inode, real)
    return inode
  }

  /** Overrides the methods of an inode until its contents are loaded. */
  #deferContents(inode: Inode, { path, size }: RealFile): void {
    this.#unread.add(inode)
    inode.getSize = () => size
    inode.read = (target, offset = 0, length = target.byteLength, position = 0) =>
      readRealBytes(path, new Uint8Array(target.buffer, target.byteOffset, target.byteLength).subarray(offset, offset + length), position)
    for (const name of loadingMethods)
      inode[name] = (...args: unknown[]) => {
        this.#loadContents(inode)
        return Reflect.apply(inode[name], inode, args)
      }
  }

  #loadContents(inode: Inode): void {
    const file = this.files.get(inode) as StoredFile
    const contents = file.readInitialContents()
    if (this.#unread.delete(inode)) for (const name of ['getSize', 'read', ...loadingMethods]) Reflect.deleteProperty(inode, name)
    keepAttributes(inode, () => {
      inode.setBuffer(contents)
      for (const edit of file.edits) {
        if ('size' in edit) inode.truncate(edit.size)
        else inode.write(edit.bytes, 0, edit.bytes.length, edit.position)
      }
    })
  }
}

/** Reads from the seeded entropy of the running node. */
function readRandomBytes(target: ArrayBufferView, offset = 0, length: number = target.byteLength): number {
  return crypto.randomFillSync(new Uint8Array(target.buffer, target.byteOffset + offset, length)).length
}

/** Hides the moment at which a file is revealed, which depends on the properties too. */
function keepAttributes<T>(inode: Inode, body: () => T): T {
  const { nlink, mtime, ctime } = inode
  const result = body()
  // The other setters change `ctime`, so it comes last.
  Object.assign(inode, { nlink, mtime, ctime })
  return result
}

/** The entries of a stored folder. `entries()` lists only the revealed ones, which is all that memfs needs to update after a rename. */
class LazyEntries extends Map<string, Link | undefined> {
  /** The names for which this map overrides the stored folder. */
  readonly #known: Set<string> = new Set()
  readonly #reveal: (name: string) => void
  readonly #listCandidates: () => string[]

  constructor(initial: Link['children'], reveal: (name: string) => void, listCandidates: () => string[]) {
    super()
    this.#reveal = reveal
    this.#listCandidates = listCandidates
    for (const [name, link] of initial) this.set(name, link)
  }

  override get(name: string): Link | undefined {
    if (!this.#known.has(name)) this.#reveal(name)
    this.#known.add(name)
    return super.get(name)
  }

  override set(name: string, link: Link | undefined): this {
    this.#known.add(name)
    return super.set(name, link)
  }

  override keys(): MapIterator<string> {
    for (const name of this.#listCandidates()) this.get(name)
    return [...super.keys()].sort().values()
  }

  override *[Symbol.iterator](): MapIterator<[string, Link | undefined]> {
    for (const name of this.keys()) if (this.has(name)) yield [name, this.get(name)]
  }
}

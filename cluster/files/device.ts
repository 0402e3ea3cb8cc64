/** The files of one node in one run, which survive its crashes. */
import { getOrMake } from '../../core/get-or-make.ts'
import type { Incarnation } from '../engine/simulator.ts'
import type { ClusterFiles } from './cluster-files.ts'
import { Journal } from './journal.ts'
import { createVolume, type Volume } from './memfs.ts'
import { Mount, type Storage } from './mount.ts'
import { Overlay } from './overlay.ts'
import { StoredFile } from './stored-file.ts'

export class FileDevice implements Storage {
  readonly root: StoredFile = StoredFile.createRoot()
  readonly journal: Journal
  readonly changedPaths: Set<string> = new Set()
  readonly view: ClusterFiles = {
    read: (path) => this.#read('text', path, (volume) => volume.readFileSync(path, 'utf8') as string),
    readBytes: (path) => {
      const bytes = this.#read('bytes', path, (volume) => volume.readFileSync(path) as Buffer)
      return bytes && Buffer.from(bytes)
    },
    list: (folder) => [...(this.#read('names', folder, (volume) => volume.readdirSync(folder) as string[]) ?? [])],
  }
  readonly #mounts: Map<Incarnation, Mount> = new Map()
  /** The results of `view` since the last change. Invariants repeat their reads after every event. */
  readonly #results: Map<string, unknown> = new Map()
  /** The volume that `view` reads: that of the living node if it has one. */
  #volume: Volume | undefined
  #lastInode: number = this.root.ino

  constructor(losesUnsyncedWrites: boolean) {
    this.journal = new Journal(losesUnsyncedWrites)
  }

  mount(node: Incarnation): Mount {
    return getOrMake(this.#mounts, node, () => {
      const mount = new Mount(this, node)
      if (!node.isAlive) return mount
      this.#volume = mount.volume
      node.onStop(() => {
        this.#volume = undefined
        this.#results.clear()
      })
      return mount
    })
  }

  allocateInode(): number {
    return ++this.#lastInode
  }

  noteChange(path: string): void {
    this.changedPaths.add(path)
    this.#results.clear()
  }

  #read<T>(form: string, path: string, read: (volume: Volume) => T): T | undefined {
    const key = `${form} ${path}`
    if (this.#results.has(key)) return this.#results.get(key) as T | undefined
    if (this.#volume === undefined) {
      this.#volume = createVolume()
      new Overlay(this.#volume._core, this.root)
    }
    const result = exists(this.#volume, path) ? read(this.#volume) : undefined
    this.#results.set(key, result)
    return result
  }
}

/** Unlike `existsSync`, this throws for an invalid path or one that may not be searched. */
function exists(volume: Volume, path: string): boolean {
  try {
    return volume.statSync(path, { throwIfNoEntry: false }) !== undefined
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOTDIR') return false
    throw error
  }
}

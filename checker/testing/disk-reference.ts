/** Enumerates the crash states of a script by brute force: it replays every combination of fates on a file system with inodes. */

export type DiskCall =
  | readonly ['write', path: string, index: number, record: string]
  | readonly ['truncate', path: string, length: number]
  | readonly ['rename', from: string, to: string]
  | readonly ['remove' | 'sync' | 'syncDirectory', path: string]

export type DiskImage = Record<string, string[]>

type Fate = 'kept' | 'lost' | 'torn'

/** A request to the device: directory entries to assign, a record to write, or else a truncation at `position`. */
interface DeviceRequest {
  readonly entries?: Readonly<Record<string, number | null>>
  readonly directory?: string
  readonly inode?: number
  readonly position?: number
  readonly record?: string
  fates: readonly Fate[]
}

export class ReferenceDisk {
  readonly #requests: DeviceRequest[] = []
  readonly #canTear: boolean

  constructor(canTear: boolean) {
    this.#canTear = canTear
  }

  /** The files as a running program sees them. */
  get image(): DiskImage {
    return this.#replay([]).image
  }

  call(call: DiskCall): void {
    const [kind, path] = call
    const { names, image } = this.#replay([])
    const inode = names[path] ?? this.#requests.length
    const fates = ['kept', 'lost'] as const
    const assign = (target: string, entries: Record<string, number | null>): void => {
      this.#requests.push({ entries, directory: target.split('/').at(-2) ?? '.', fates })
    }
    if (kind === 'write') {
      if (!(path in image)) assign(path, { [path]: inode })
      if (image[path]?.[call[2]] !== call[3])
        this.#requests.push({ inode, position: call[2], record: call[3], fates: this.#canTear ? [...fates, 'torn'] : fates })
    } else if (kind === 'truncate') {
      if (image[path]?.length !== call[2]) this.#requests.push({ inode, position: call[2], fates })
    } else if (kind === 'rename') assign(call[2], { [path]: null, [call[2]]: inode })
    else if (kind === 'remove') assign(path, { [path]: null })
    else for (const one of this.#requests) if (kind === 'sync' ? one.inode === inode : one.directory === path) one.fates = ['kept']
  }

  listCrashImages(): DiskImage[] {
    const paths = this.#requests.map(({ entries = {} }) => Object.keys(entries))
    const overtakes = (fates: readonly Fate[], later: number): boolean =>
      fates.slice(0, later).some((fate, i) => fate === 'lost' && paths[i]?.some((path) => paths[later]?.includes(path)))
    return this.#requests
      .reduce<Fate[][]>((prefixes, { fates }) => prefixes.flatMap((prefix) => fates.map((fate) => [...prefix, fate])), [[]])
      .filter((fates) => fates.every((fate, i) => fate === 'lost' || !overtakes(fates, i)))
      .map((fates) => this.#replay(fates).image)
  }

  #replay(fates: readonly Fate[]): { names: Record<string, number | null>; image: DiskImage } {
    const names: Record<string, number | null> = {}
    const inodes: string[][] = []
    for (const [i, { entries, inode = 0, position = 0, record }] of this.#requests.entries()) {
      if (fates[i] === 'lost') continue
      inodes[inode] ??= []
      if (entries !== undefined) Object.assign(names, entries)
      else if (record === undefined) inodes[inode] = inodes[inode].slice(0, position)
      else inodes[inode][position] = fates[i] === 'torn' ? 'corrupt' : record
    }
    const image: DiskImage = {}
    for (const [path, inode] of Object.entries(names))
      if (inode !== null) image[path] = Array.from(inodes[inode] ?? [], (record) => record ?? 'corrupt')
    return { names, image }
  }
}

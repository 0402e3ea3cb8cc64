/**
 * The changes to a node's files that are not durable yet, and their fate in a power failure.
 *
 * The rules are those of a model's disk (docs/reference/disk.md), with a write for a record: each change is kept, lost or torn on its own,
 * but changes that involve the same name reach the disk in order. Correct programs rely on two further guarantees of ext4, XFS and Btrfs,
 * which therefore hold too: syncing a file makes its current path durable, and overwriting part of one sector is atomic.
 */

import type { RandomStream } from '../../core/random-stream.ts'
import { plural } from '../../core/text/quantities.ts'
import type { Edit, StoredFile } from './stored-file.ts'

/** The place of a file in a folder. */
export interface Entry {
  readonly folder: StoredFile
  readonly name: string
}

interface Change {
  readonly text: string
  /** The parts of the file system that the change affects. */
  readonly parts: readonly string[]
  /** The parts whose earlier changes must reach the disk first. */
  readonly prerequisites: readonly string[]
  readonly apply: () => void
  /** Applies a proper prefix of a write, and returns its length. Absent if the change is atomic. */
  tear?: (random: RandomStream) => number
}

const sectorBytes = 512

const contentsOf = ({ ino }: StoredFile): string => `contents of ${ino}`
const namesOf = ({ ino }: StoredFile): string => `names of ${ino}`

export class Journal {
  readonly #losesUnsyncedWrites: boolean
  #unsynced: Change[] = []

  constructor(losesUnsyncedWrites: boolean) {
    this.#losesUnsyncedWrites = losesUnsyncedWrites
  }

  /** @param oldSize the size of the file before the edit */
  addEdit(text: string, file: StoredFile, edit: Edit, oldSize: number): void {
    const change: Change = { text, parts: [contentsOf(file)], prerequisites: [], apply: () => file.applyEdit(edit) }
    if ('bytes' in edit && canTear(edit.position, edit.bytes.length, oldSize))
      change.tear = (random) => {
        const length = 1 + random.below(edit.bytes.length - 1)
        file.applyEdit({ position: edit.position, bytes: edit.bytes.subarray(0, length) })
        return length
      }
    this.#add(change)
  }

  /** Adds a rename, a creation if `from` is `null`, or a removal if `to` is. */
  addMove(text: string, file: StoredFile, from: Entry | null, to: Entry | null): void {
    const entries = [from, to].filter((entry) => entry !== null)
    const names = [namesOf(file), ...entries.map(({ folder, name }) => `${folder.ino}/${name}`)]
    this.#add({
      text,
      parts: [...names, ...entries.map(({ folder }) => contentsOf(folder))],
      // A folder is created before it is filled and emptied before it is removed. Otherwise a file that moves could vanish.
      prerequisites: [...names, ...entries.map(({ folder }) => namesOf(folder)), ...(to === null ? [contentsOf(file)] : [])],
      apply: () => {
        from?.folder.setEntry(from.name, null)
        to?.folder.setEntry(to.name, file)
      },
    })
  }

  /** Makes the contents and the path of a file or folder durable. */
  sync(file: StoredFile): void {
    const synced = this.#select([contentsOf(file), namesOf(file)], () => false)
    for (const change of this.#unsynced) if (synced.has(change)) change.apply()
    this.#unsynced = this.#unsynced.filter((change) => !synced.has(change))
  }

  /** Makes every change durable, as the kernel does soon after a process has exited. */
  syncAll(): void {
    for (const change of this.#unsynced.splice(0)) change.apply()
  }

  /** Decides the fate of every unsynced change, and describes those that are lost or torn. */
  crash(random: RandomStream): string[] {
    const survivalRate = random.pick([0, 0.5, 0.5, 0.9])
    const kept = this.#select([], () => random.chance(survivalRate))
    const losses: string[] = []
    for (const change of this.#unsynced.splice(0)) {
      if (kept.has(change)) change.apply()
      else if (change.tear && random.chance(0.5)) losses.push(`torn after ${plural(change.tear(random), 'byte')}: ${change.text}`)
      else losses.push(`lost: ${change.text}`)
    }
    return losses
  }

  #add(change: Change): void {
    if (this.#losesUnsyncedWrites) this.#unsynced.push(change)
    else change.apply()
  }

  /** Returns the changes that affect one of `parts` or are chosen, and all that must reach the disk before them. */
  #select(parts: readonly string[], choose: () => boolean): Set<Change> {
    const required = new Set(parts)
    const selected = new Set<Change>()
    for (const change of this.#unsynced.toReversed()) {
      if (!choose() && !change.parts.some((part) => required.has(part))) continue
      selected.add(change)
      for (const part of change.prerequisites) required.add(part)
    }
    return selected
  }
}

function canTear(position: number, length: number, oldSize: number): boolean {
  return length > 1 && (position + length > oldSize || (position % sectorBytes) + length > sectorBytes)
}

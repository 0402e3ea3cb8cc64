/** The primary's stream of effective writes in one run. It holds the image of each key after each commit that has changed it. */
import { getOrMake } from '../../../core/get-or-make.ts'
import type { RelayCommit, RelayRequest } from '../relay.ts'
import { savedImage } from './ledger.ts'
import type { Functions } from './scripts.ts'

/** The effects of a request. */
export interface Effects {
  /** The new image of each key that has changed. */
  readonly images: Map<string, string>
  /** The words of each PUBLISH and SPUBLISH. */
  readonly messages: (readonly string[])[]
  readonly functions: Functions
}

/** Redis writes its log to the disk once a second, as with `appendfsync everysec`. */
const syncDelayMs = 1000

export class CommitLog {
  /** The effects that have led to each position. */
  readonly #entries: Effects[]
  /** For each key, the positions whose entries have an image of it, in order. */
  readonly #positions: Map<string, number[]> = new Map()
  readonly #untaken: RelayCommit[] = []

  /** @param functions are those of position 0 */
  constructor(functions: Functions) {
    this.#entries = [{ images: new Map(), messages: [], functions }]
  }

  get position(): number {
    return this.#entries.length - 1
  }

  getEntry(position: number): Effects {
    return this.#entries[position] as Effects
  }

  /** Takes the next position. It is reported as a commit if it has a request. */
  append({ images, messages, functions }: Effects, request?: RelayRequest): void {
    this.#entries.push({ images: new Map(), messages, functions })
    this.amend(images)
    if (request !== undefined) this.#untaken.push({ position: this.position, requests: [request], syncDelayMs })
  }

  /** Adds changes that are no commit to the latest position. */
  amend(images: ReadonlyMap<string, string>): void {
    for (const [key, image] of images) {
      this.getEntry(this.position).images.set(key, image)
      getOrMake(this.#positions, key, () => []).push(this.position)
    }
  }

  takeCommits(): RelayCommit[] {
    return this.#untaken.splice(0)
  }

  /** Returns the keys that have changed since a position. */
  listChangedKeys(position: number): string[] {
    return [...this.#positions].flatMap(([key, positions]) => ((positions.at(-1) as number) > position ? [key] : []))
  }

  findImage(key: string, position: number): string {
    const last = this.#positions.get(key)?.findLast((one) => one <= position)
    return last === undefined ? savedImage : (this.getEntry(last).images.get(key) as string)
  }
}

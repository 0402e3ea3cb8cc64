/** The values of cells as guards and properties receive them: read-only proxies that record every read. */
import { fail, outdatedText } from '../language/calls/call.ts'
import { View } from '../language/calls/view.ts'
import type { AccessPath } from './access-path.ts'

/** The tracker's callbacks for readers. */
export interface ReaderReads {
  /** Counts runs, so that a reader from an earlier run can be rejected. */
  readonly run: number
  look(kind: 'peek' | 'keys', place: AccessPath): void
  /** Records the read of a member that a value does not have. */
  miss(place: AccessPath, name: string, value: object): void
  /** Returns the reader for a member, on its first use in a run. */
  open(place: AccessPath, value: object): Reader
  rejectWrite(reader: Reader): never
}

export class Reader extends View {
  readonly reads: ReaderReads
  readonly place: AccessPath
  readonly value: object
  readonly #run: number
  /** The readers of members, so that a path has one object throughout a run. */
  #members: Map<string, Reader> | null = null

  constructor(reads: ReaderReads, place: AccessPath, value: object) {
    super(Array.isArray(value))
    this.reads = reads
    this.place = place
    this.value = value
    this.#run = reads.run
  }

  requireCurrent(): void {
    if (this.#run !== this.reads.run) fail('impure', outdatedText)
  }

  protected read(key: string): unknown {
    const { value, place, reads } = this
    this.requireCurrent()
    const member = (value as Record<string, unknown>)[key]
    if (member === undefined) reads.miss(place, key, value)
    // Array methods read through the proxy in turn, and the length was recorded when the array was reached.
    if (this.isArray && (key === 'length' || !Object.hasOwn(value, key))) return member
    const inner = place.member(key)
    reads.look('peek', inner)
    if (typeof member !== 'object' || member === null || !Object.hasOwn(value, key)) return member
    const known = this.#members?.get(key)
    if (known !== undefined) return known.proxy
    const made = reads.open(inner, member)
    this.#members ??= new Map()
    this.#members.set(key, made)
    return made.proxy
  }

  protected owns(key: string): boolean {
    this.requireCurrent()
    if (!this.isArray) this.reads.look('peek', this.place.member(key))
    return Object.hasOwn(this.value, key)
  }

  protected keys(): string[] {
    this.requireCurrent()
    this.reads.look('keys', this.place)
    return Object.getOwnPropertyNames(this.value)
  }

  protected write(): void {
    this.reads.rejectWrite(this)
  }

  protected remove(): void {
    this.reads.rejectWrite(this)
  }
}

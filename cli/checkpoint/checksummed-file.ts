/**
 * An append-only file whose every read is verified against checksums held in memory. The search reads its frontier and visited states back
 * from disk, so an undetected change to the file (a flipped bit, another writer) could hide a violation.
 */
import { crc32 } from 'node:zlib'
import { extended } from '../../core/growing-array.ts'
import { readFully, type StorageGuard, writeFully } from './file-bytes.ts'

/** One 4-byte checksum per page costs 0.2% of the file's size in memory, and a random read fetches at most two extra partial pages. */
const pageBytes = 2048
/** Bounds the buffer for large reads. */
const pagesPerRead = 128

export class ChecksummedFile {
  /** The number of bytes appended or adopted. */
  length = 0
  readonly #fd: number
  readonly #guard: StorageGuard
  /** The CRC-32 of each page. The last entry covers only the bytes before `length`. */
  #checksums: Int32Array = new Int32Array(1024)
  readonly #buffer: Uint8Array = new Uint8Array(pagesPerRead * pageBytes)

  constructor(fd: number, guard: StorageGuard) {
    this.#fd = fd
    this.#guard = guard
  }

  append(data: Uint8Array): void {
    this.#guard.write(() => writeFully(this.#fd, data, this.length))
    this.adopt(data)
  }

  /** Registers bytes that are already in the file at offset `length`. The caller must have verified them. */
  adopt(data: Uint8Array): void {
    for (let done = 0; done < data.length; ) {
      const page = Math.floor(this.length / pageBytes)
      if (page === this.#checksums.length) this.#checksums = extended(this.#checksums, 2 * page)
      const part = data.subarray(done, done + (page + 1) * pageBytes - this.length)
      this.#checksums[page] = crc32(part, (this.#checksums[page] as number) >>> 0)
      this.length += part.length
      done += part.length
    }
  }

  read(offset: number, to: Uint8Array): void {
    for (let done = 0; done < to.length; ) {
      const skipped = (offset + done) % pageBytes
      const count = Math.min(to.length - done, this.#buffer.length - skipped)
      to.set(this.#readPages(offset + done - skipped, skipped + count).subarray(skipped, skipped + count), done)
      done += count
    }
  }

  /** Reads and verifies the pages that cover `bytes` bytes from the page boundary `start`. The result is valid until the next read. */
  #readPages(start: number, bytes: number): Uint8Array {
    const pages = this.#buffer.subarray(0, Math.min(Math.ceil(bytes / pageBytes) * pageBytes, this.length - start))
    if (!readFully(this.#fd, pages, start)) throw this.#guard.damaged()
    for (let at = 0; at < pages.length; at += pageBytes)
      if ((crc32(pages.subarray(at, at + pageBytes)) | 0) !== this.#checksums[(start + at) / pageBytes]) throw this.#guard.damaged()
    return pages
  }
}

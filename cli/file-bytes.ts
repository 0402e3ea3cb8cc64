/** Bytes at a position of an open file. The system may do less at once than it is asked to. */
import { readSync, writeSync } from 'node:fs'

/** Returns how many bytes these are. */
export function writeWhole(file: number, data: Int32Array | Uint8Array, at: number): number {
  for (let done = 0; done < data.byteLength; )
    done += writeSync(
      file,
      new Uint8Array(data.buffer, data.byteOffset + done, data.byteLength - done),
      0,
      data.byteLength - done,
      at + done,
    )
  return data.byteLength
}

/** Returns whether the file has that many. */
export function readWhole(file: number, data: Int32Array | Uint8Array, at: number): boolean {
  for (let done = 0; done < data.byteLength; ) {
    const left = new Uint8Array(data.buffer, data.byteOffset + done, data.byteLength - done)
    const read = readSync(file, left, 0, left.length, at + done)
    if (read === 0) return false
    done += read
  }
  return true
}

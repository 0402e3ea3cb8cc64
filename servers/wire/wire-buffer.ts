/** Collects the chunks of a stream in amortized linear time. */
export class WireBuffer {
  #buffer: Buffer = Buffer.alloc(0)
  #start = 0
  #end = 0

  get bytes(): Buffer {
    return this.#buffer.subarray(this.#start, this.#end)
  }

  /** Appends a copy of a chunk, since its owner may reuse the original. */
  append(chunk: Uint8Array): void {
    if (this.#end + chunk.length > this.#buffer.length) {
      const { bytes } = this
      this.#buffer = Buffer.allocUnsafe(2 * bytes.length + chunk.length)
      this.#start = 0
      this.#end = bytes.copy(this.#buffer)
    }
    this.#buffer.set(chunk, this.#end)
    this.#end += chunk.length
  }

  /** Removes bytes from the front. They are never overwritten. */
  take(length: number = this.#end - this.#start): Buffer {
    this.#start += length
    return this.#buffer.subarray(this.#start - length, this.#start)
  }
}

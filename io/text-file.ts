/** Decodes text files in UTF-8, or in UTF-16 with a byte-order mark, and normalizes \r\n and \r to \n. */
import { TextDecoder } from 'node:util'
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js'

/** Removes a leading byte-order mark and normalizes line endings to \n. */
export function normalizeText(text: string): string {
  return normalizeLineEndings(text.startsWith('\ufeff') ? text.slice(1) : text)
}

/**
 * Decodes a whole file and normalizes its line endings.
 * @throws TypeError if the bytes are invalid in the detected encoding
 */
export function decodeText(bytes: Uint8Array): string {
  return normalizeLineEndings(new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes))
}

/** Decodes a file incrementally, and normalizes its line endings. Chunks may be split at any byte. */
export class TextFileDecoder {
  #decoder: TextDecoder | undefined
  /** The bytes that arrived before there were enough of them to hold a byte-order mark. */
  #head: Uint8Array = new Uint8Array()
  /** A trailing \r, held back because the next chunk may start with \n. */
  #pendingCr = ''

  /**
   * Decodes the next part of the file.
   * @param bytes the next chunk, or `undefined` at the end of the file
   * @throws TypeError if the bytes are invalid in the file's encoding
   */
  decode(bytes: Uint8Array | undefined): string {
    const isLast = bytes === undefined
    let chunk = bytes
    if (this.#decoder === undefined) {
      chunk = this.#head = Buffer.concat(isLast ? [this.#head] : [this.#head, bytes])
      if (!isLast && chunk.length < 2) return ''
      this.#decoder = new TextDecoder(encodingOf(chunk), { fatal: true })
    }
    const text = this.#pendingCr + this.#decoder.decode(chunk, { stream: !isLast })
    this.#pendingCr = !isLast && text.endsWith('\r') ? '\r' : ''
    return normalizeLineEndings(this.#pendingCr === '' ? text : text.slice(0, -1))
  }
}

/** Returns the encoding of a file that starts with these bytes. */
export function encodingOf(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  return getBOMEncoding(bytes) ?? 'utf-8'
}

function normalizeLineEndings(text: string): string {
  return text.includes('\r') ? text.replace(/\r\n?/g, '\n') : text
}

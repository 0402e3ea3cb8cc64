/** Decodes text files in UTF-8, or in UTF-16 with a byte-order mark, and normalizes \r\n and \r to \n. */
import { TextDecoder } from 'node:util'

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

export interface DecodedChunk {
  readonly text: string
  /** Whether the whole chunk was decoded. If it contains invalid bytes, `text` holds only the part before them. */
  readonly isWhole: boolean
}

/** Decodes a UTF-8 or UTF-16 file incrementally, and normalizes line endings to \n. Chunks may be split at any byte. */
export class TextFileDecoder {
  /** The file's encoding, as detected from its first bytes. */
  encoding: Encoding = 'utf-8'
  #decoder: TextDecoder | null = null
  #prefix: Uint8Array = new Uint8Array()
  /** A trailing \r, held back because the next chunk may start with \n. */
  #pendingCr = ''

  /**
   * Decodes the next part of the file.
   * @param bytes the next chunk, or `undefined` at the end of the file
   */
  decode(bytes: Uint8Array | undefined): DecodedChunk {
    const isLast = bytes === undefined
    let chunk = bytes
    if (this.#decoder === null) {
      this.#prefix = isLast ? this.#prefix : Buffer.concat([this.#prefix, bytes])
      if (!isLast && this.#prefix.length < 2) return { text: '', isWhole: true }
      chunk = this.#prefix
      this.encoding = encodingOf(chunk)
      this.#decoder = new TextDecoder(this.encoding, { fatal: true })
    }
    const { text, isWhole } = decodeChunk(this.#decoder, chunk, !isLast)
    const all = this.#pendingCr + text
    this.#pendingCr = !isLast && all.endsWith('\r') ? '\r' : ''
    return { text: normalizeLineEndings(this.#pendingCr === '' ? all : all.slice(0, -1)), isWhole }
  }
}

type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be'

export function encodingOf([first, second]: Uint8Array): Encoding {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
}

function decodeChunk(decoder: TextDecoder, bytes: Uint8Array | undefined, stream: boolean): DecodedChunk {
  try {
    return { text: decoder.decode(bytes, { stream }), isWhole: true }
  } catch {
    const [before = ''] = new TextDecoder(decoder.encoding).decode(bytes).split('\ufffd')
    return { text: before, isWhole: false }
  }
}

function normalizeLineEndings(text: string): string {
  return text.includes('\r') ? text.replace(/\r\n?/g, '\n') : text
}

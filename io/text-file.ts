/** Decodes text files in UTF-8, or in UTF-16 with a byte-order mark, and normalizes \r\n and \r to \n. */
import { TextDecoder } from 'node:util'

/** Removes a leading byte-order mark and normalizes line endings to \n. */
export function plainText(text: string): string {
  return plainLines(text.startsWith('\ufeff') ? text.slice(1) : text)
}

/**
 * Decodes a whole file and normalizes its line endings.
 * @throws TypeError if the bytes are invalid in the detected encoding
 */
export function decodeText(bytes: Uint8Array): string {
  return plainLines(new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes))
}

export interface DecodedPiece {
  readonly text: string
  /** False if the chunk contains invalid bytes. `text` then holds only the part before them. */
  readonly isWhole: boolean
}

/** Decodes a file incrementally. Chunks may be split at any byte. */
export class TextFileDecoder {
  /** Detected from the first bytes. */
  encoding: Encoding = 'utf-8'
  #decoder: TextDecoder | null = null
  #first: Uint8Array = new Uint8Array()
  /** A trailing \r, held back because the next chunk may start with \n. */
  #held = ''

  /** @param bytes the next chunk, or `undefined` at the end of the file */
  decode(bytes: Uint8Array | undefined): DecodedPiece {
    const isLast = bytes === undefined
    let piece = bytes
    if (this.#decoder === null) {
      this.#first = isLast ? this.#first : Buffer.concat([this.#first, bytes])
      if (!isLast && this.#first.length < 2) return { text: '', isWhole: true }
      piece = this.#first
      this.encoding = encodingOf(piece)
      this.#decoder = new TextDecoder(this.encoding, { fatal: true })
    }
    const { text, isWhole } = decoded(this.#decoder, piece, !isLast)
    const all = this.#held + text
    this.#held = !isLast && all.endsWith('\r') ? '\r' : ''
    return { text: plainLines(this.#held === '' ? all : all.slice(0, -1)), isWhole }
  }
}

type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be'

function encodingOf([first, second]: Uint8Array): Encoding {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
}

function decoded(decoder: TextDecoder, bytes: Uint8Array | undefined, stream: boolean): DecodedPiece {
  try {
    return { text: decoder.decode(bytes, { stream }), isWhole: true }
  } catch {
    const [before = ''] = new TextDecoder(decoder.encoding).decode(bytes).split('\ufffd')
    return { text: before, isWhole: false }
  }
}

function plainLines(text: string): string {
  return text.includes('\r') ? text.replace(/\r\n?/g, '\n') : text
}

import { describe, expect, it } from 'vitest'
import { decodeText, normalizeText, TextFileDecoder } from './text-file.ts'

const text = 'zwölf 🎲\n\nend\n'
const utf16 = Buffer.from(`\ufeff${text}`, 'utf16le')
const files: readonly (readonly [string, Buffer])[] = [
  ['UTF-8', Buffer.from(text)],
  ['UTF-8 with a byte-order mark', Buffer.from(`\ufeff${text}`)],
  ['UTF-16, little-endian', utf16],
  ['UTF-16, big-endian', Buffer.from(utf16).swap16()],
  ['lines that end in \\r\\n', Buffer.from(text.replaceAll('\n', '\r\n'))],
  ['lines that end in \\r', Buffer.from(text.replaceAll('\n', '\r'))],
]

function decodeInChunks(bytes: Uint8Array, at: number): string {
  const decoder = new TextFileDecoder()
  return [bytes.subarray(0, at), bytes.subarray(at), undefined].map((piece) => decoder.decode(piece)).join('')
}

describe('a text file', () => {
  it.each(files)('in %s is decoded correctly wherever the chunks are split', (_, bytes) => {
    expect(decodeText(bytes)).toBe(text)
    for (let at = 0; at <= bytes.length; at++) expect(decodeInChunks(bytes, at), `cut at ${at}`).toBe(text)
  })

  it('may be empty, or contain only a byte-order mark or a line ending', () => {
    for (const bytes of [[], [0x0d], [0xef, 0xbb, 0xbf], [0xff, 0xfe]])
      expect(decodeInChunks(Uint8Array.from(bytes), 1)).toBe(bytes[0] === 0x0d ? '\n' : '')
  })

  it('is normalized the same way when it was read as a string', () => {
    expect(normalizeText(`\ufeff${text.replaceAll('\n', '\r\n')}`)).toBe(text)
  })

  it('is rejected if its bytes are invalid in its encoding', () => {
    expect(() => decodeText(Uint8Array.of(0x61, 0xe9))).toThrow(TypeError)
    expect(() => new TextFileDecoder().decode(Uint8Array.of(0x61, 0x62, 0xe9, 0x20))).toThrow(TypeError)
  })
})

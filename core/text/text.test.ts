import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { clip, isolateDirection, paint, type StyledText, span, styledWidth, textWidth, visible, wrap } from './text.ts'

const plain = (lines: readonly StyledText[]): string[] => lines.map((line) => paint(line, false))

describe('text', () => {
  it('measures and clips wide and combining characters', () => {
    expect([textWidth('abc'), textWidth('日本'), textWidth('e\u0301'), textWidth('🦊'), textWidth('│─►●')]).toEqual([3, 4, 1, 2, 4])
    expect(clip('日本語', 5)).toBe('日本…')
    expect(clip('abc', 3)).toBe('abc')
  })

  it('treats a sequence of joined emoji as one wide character', () => {
    const family = '👨‍👩‍👧‍👦'
    expect([textWidth(family), clip(family.repeat(3), 5)]).toEqual([2, `${family}${family}…`])
  })

  it('escapes control and bidirectional characters', () => {
    expect(visible('a\x1b[2Jb\u202ec\n\u0085')).toBe('a\\u{1b}[2Jb\\u{202e}c\\u{a}\\u{85}')
  })

  it('wraps at spaces, and splits words that are wider than a line', () => {
    expect(plain(wrap([span('one two three')], { width: 8, indent: 2 }))).toEqual(['one two', '  three'])
    expect(plain(wrap([span('abcdefghij')], { width: 4 }))).toEqual(['abcd', 'efgh', 'ij'])
    expect(plain(wrap([span('a abcdefgh')], { width: 4, indent: 1 }))).toEqual(['a ab', ' cde', ' fgh'])
    expect(plain(wrap([], { width: 4 }))).toEqual([''])
  })

  it('truncates with an ellipsis at linesMax', () => {
    expect(plain(wrap([span('one two three four')], { width: 8, linesMax: 1 }))).toEqual(['one tw …'])
    expect(plain(wrap([span('one two')], { width: 8, linesMax: 1 }))).toEqual(['one two'])
  })

  it('wraps within the width, preserving all non-space characters and their styles', () => {
    const spans = fc.array(
      fc.record({ text: fc.string({ unit: fc.constantFrom('a', 'b', ' ', ' ', '日', 'e\u0301') }), style: fc.constantFrom('red', 'bold') }),
    )
    fc.assert(
      fc.property(spans, fc.integer({ min: 4, max: 30 }), fc.integer({ min: 0, max: 2 }), (text, width, indent) => {
        const lines = wrap(text as StyledText, { width, indent })
        for (const line of lines) expect(styledWidth(line)).toBeLessThanOrEqual(width)
        const bare = (rich: readonly StyledText[]): string => plain(rich).join('').replaceAll(' ', '')
        expect(bare(lines)).toBe(bare([text as StyledText]))
        const colours = (rich: readonly StyledText[]): string =>
          rich
            .flat()
            .map(({ text: piece, style }) => (style === 'red' ? piece : ''))
            .join('')
            .replaceAll(' ', '')
        expect(colours(lines)).toBe(colours([text as StyledText]))
      }),
    )
  })

  it('emits escape codes only when colour is enabled', () => {
    expect(paint([span('a', 'red'), span('b')], true)).toBe('\x1b[31ma\x1b[39mb')
    expect(paint([span('a', 'red'), span('b')], false)).toBe('ab')
  })
})

describe('right-to-left text', () => {
  it('is isolated, so that it does not reorder adjacent text', () => {
    expect(paint([span('שלום עולם: 1 → 2', 'red')], false)).toBe('\u2068שלום עולם\u2069: 1 → 2')
    expect(paint([span('a\u202eb')], false)).toBe('a\\u{202e}b')
    expect(paint([span('é 值 👩')], false)).toBe('é 值 👩')
  })

  it('stays inside a balanced isolate even if it contains unbalanced ones', () => {
    expect(isolateDirection('plain')).toBe('plain')
    expect(isolateDirection('\u202eabc')).toBe('\u2068\u202eabc\u2069')
    expect(isolateDirection('\u2067abc')).toBe('\u2068\u2067abc\u2069\u2069')
    expect(isolateDirection('ab\u2069\u202ec')).toBe('\u2068\u2068ab\u2069\u202ec\u2069')
  })
})

import { stripVTControlCharacters } from 'node:util'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import { renderLines, textWidth } from '../../core/text/text.ts'
import { arbitraryOperations, buildOperations } from '../testing/timeline-operations.ts'
import { operationRows } from './picture-operations.ts'

const showOperations = (
  operations: Parameters<typeof operationRows>[0],
  options: Parameters<typeof operationRows>[1] & { colours?: boolean },
) => renderLines(operationRows(operations, options), options.colours ?? false)

const stale = buildOperations(
  [0, 'write', 1, 1, 0, 3],
  [1, 'read', null, 1, 1, 2],
  [2, 'write', 4, 4, 4, null],
  [0, 'cas', [1, 2], null, 5, 8],
  [1, 'read', null, 0, 6, 7],
)
const plain = { colours: false }

describe('the picture of operations', () => {
  it('shows overlaps, crashed operations and the failing operation', () => {
    expect(showOperations(stale, { ...plain, mark: new Set([4]) })).toMatchInlineSnapshot(`
      "process  time →
            0  ├─ write 1 ────┤ ├─ cas [1 2] → ok ─┤
            1   ├─ read → 1 ─┤   ├─ ✗ read → 0 ─┤
            2                  ├─ write 4 ╌╌╌╌╌╌╌╌ ?

      ✗ cannot be explained   ? never returned
      "
    `)
  })

  it('draws the operations of the conflict with heavy lines', () => {
    expect(showOperations(stale, { ...plain, mark: new Set([4]), core: new Set([0, 4]) })).toMatchInlineSnapshot(`
      "process  time →
            0  ┣━ write 1 ━━━━┫ ├─ cas [1 2] → ok ─┤
            1   ├─ read → 1 ─┤   ┣━ ✗ read → 0 ━┫
            2                  ├─ write 4 ╌╌╌╌╌╌╌╌ ?

      ✗ cannot be explained   ━ part of the conflict   ? never returned
      "
    `)
    expect(showOperations(stale, { ...plain, core: new Set([0, 1, 2, 3, 4]) })).toBe(showOperations(stale, plain))
  })

  it('wraps into bands when it exceeds the width', () => {
    const operations = buildOperations(...[0, 1, 2, 3, 4, 5, 6, 7].map((i) => [i % 3, 'write', `v${i}`, null, 3 * i, 3 * i + 4] as const), [
      'crashing',
      'write',
      9,
      null,
      5,
      null,
    ])
    expect(showOperations(operations, { ...plain, width: 60 })).toMatchInlineSnapshot(`
      " process  time →
             0  ├─ write v0 ─┤   ├─ write v3 ─┤
             1   ├─ write v1 ───┤            ├─ write v4 ─┤
      crashing                ├─ write 9 ╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌ ?
             2                 ├─ write v2 ─┤  ├─ write v5 ─…

             0   ├─ write v6 ──┤
             1                ├─ write v7 ─┤
             2  …─ write v5 ─┤
                still open: write 9 (crashing)

      ? never returned   … continues in the next part
      "
    `)
  })

  it('aligns lanes that contain wide characters, and shortens long values in the middle', () => {
    const operations = buildOperations(
      [0, 'write', '日本語', null, 0, 2],
      ['東京', 'read', null, '日本語', 1, 3],
      [0, 'append', 'abcdefghijklmnopqrstuvwxyz-abcdefghijklmnopqrstuvwxyz-abcdefghijklmnopqrstuvwxyz', null, 4, 5],
    )
    expect(showOperations(operations, plain)).toMatchInlineSnapshot(`
      "process  time →
            0  ├─ write "日本語" ─┤  ├─ append abcdefghijklmnop…klmnopqrstuvwxyz ─┤
         東京   ├─ read → "日本語" ─┤
      "
    `)
  })

  it('names the key of each operation', () => {
    expect(showOperations(buildOperations([0, 'write', 1, 1, 0, 2, 'x'], [1, 'read', null, 1, 1, 3, 'y']), plain)).toMatchInlineSnapshot(`
      "process  time →
            0  ├─ x: write 1 ─┤
            1   ├─ y: read → 1 ─┤
      "
    `)
  })

  it('has the same text with and without colour', () => {
    const options = { mark: new Set([4]), core: new Set([0, 4]) }
    const coloured = showOperations(stale, { ...options, colours: true })
    expect(coloured).toContain('\u001b[31m┣━ ✗ read → 0 ━┫')
    expect(stripVTControlCharacters(coloured)).toBe(showOperations(stale, { ...options, colours: false }))
  })

  it('leaves room to see that an operation never returned', () => {
    expect(showOperations(buildOperations([0, 'write', 4, null, 0, null]), plain)).toContain('  ├─ write 4 ╌╌ ?\n')
  })

  it('is empty without operations', () => {
    expect(showOperations([], plain)).toBe('')
  })

  it('stays within the width, marks the failing operation, and escapes control characters', { tags: 'slow' }, () => {
    fc.assert(
      fc.property(arbitraryOperations, fc.integer({ min: 40, max: 120 }), fc.nat(), fc.nat(), (operations, width, marked, matters) => {
        const mark = new Set([marked % 30])
        const picture = showOperations(operations, { ...plain, width, mark, core: new Set([matters % 30]) })
        for (const line of picture.split('\n')) {
          expect(textWidth(line)).toBeLessThanOrEqual(width)
          // Bidirectional isolates are allowed: they keep right-to-left text in position.
          expect(line.replaceAll(/[\u2068\u2069]/g, '')).not.toMatch(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u)
          expect(line).toBe(line.trimEnd())
        }
        expect(/[├┣]. ✗ /.test(picture)).toBe(operations.some(({ id }) => mark.has(id)))
      }),
      { numRuns: effort(1000) },
    )
  })

  it('has a bar with a label for every operation', () => {
    fc.assert(
      fc.property(arbitraryOperations, fc.integer({ min: 40, max: 120 }), (operations, width) => {
        const named = operations.map((operation) => ({ ...operation, key: undefined, f: 'write', input: `v${operation.id}v` }))
        const picture = showOperations(named, { ...plain, width })
        for (const { id } of named) expect(picture.match(new RegExp(`├─ write v${id}v[ ]`, 'g'))).toHaveLength(1)
      }),
    )
  })
})

import { describe, expect, it } from 'vitest'
import { type HistoryEvent, register, verify } from '../index.ts'

type Call = readonly [key: string, f: 'write' | 'read' | 'final read', value: number | 'timeout']

describe.each(['eventual', 'no-lost-writes'] as const)('the final reads of %s', (level) => {
  function check(...calls: readonly Call[]): ReturnType<typeof verify> {
    const history = calls.flatMap(([key, f, value], i): HistoryEvent[] => {
      const shared = { process: 0, key, f: f === 'write' ? f : 'read' }
      return [
        { ...shared, index: 2 * i, type: 'invoke', value: f === 'write' ? value : null, ...(f === 'final read' && { final: true }) },
        { ...shared, index: 2 * i + 1, ...(value === 'timeout' ? { type: 'info', value: null } : { type: 'ok', value }) },
      ]
    })
    return verify(history, register, { level })
  }
  const staleRead = (key: string): Call[] => [
    [key, 'write', 1],
    [key, 'write', 2],
    [key, 'read', 1],
  ]

  it('exempt the other reads, which the note counts', () => {
    expect(check(...staleRead('x'), ['x', 'final read', 1], ['x', 'read', 2]).verdict).toBe('violated')
    expect(check(...staleRead('x'), ['x', 'final read', 2])).toMatchObject({
      verdict: 'holds',
      decision: { note: expect.stringContaining('1 read not checked, because others are marked as final') },
    })
  })

  it('give no verdict if they are marked but omit a key that was written', () => {
    expect(check(...staleRead('x'), ['x', 'read', 2], ['y', 'write', 1], ['y', 'final read', 1]).verdict).toBe('inapplicable')
  })

  it('give no verdict if they all time out', () => {
    expect(check(...staleRead('x'), ['x', 'read', 2], ['x', 'final read', 'timeout']).verdict).toBe('inapplicable')
  })

  it('have a note on the keys that they omit if they are not marked', () => {
    expect(check(['x', 'write', 1], ['y', 'write', 1], ['y', 'read', 1])).toMatchObject({
      verdict: 'holds',
      decision: { note: expect.stringContaining('1 key not checked') },
    })
  })
})

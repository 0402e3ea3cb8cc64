import { describe, expect, it } from 'vitest'
import type { LevelName } from '../../properties/index.ts'
import { verdictText } from './verdict-text.ts'

const verdictLines = (level: LevelName): string[] =>
  (['holds', 'violated', 'unknown', 'inapplicable'] as const).map((verdict) => {
    const { sign, text } = verdictText({ level, verdict })
    return `${sign} ${text}`
  })

describe('a verdict', () => {
  it('uses the adjective of a level that has one', () => {
    expect(verdictLines('linearizable')).toEqual([
      '✓ linearizable',
      '✗ not linearizable',
      '? unknown whether linearizable',
      '– linearizable: not applicable',
    ])
    expect(verdictLines('causal')[1]).toBe('✗ not causally consistent')
  })

  it('uses the name of a level that has no adjective', () => {
    expect(verdictLines('read-your-writes')).toEqual([
      '✓ read-your-writes holds',
      '✗ read-your-writes is violated',
      '? unknown whether read-your-writes holds',
      '– read-your-writes: not applicable',
    ])
  })
})

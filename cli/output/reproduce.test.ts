import { describe, expect, it } from 'vitest'
import { reproduceCommand } from './reproduce.ts'

describe('the command that reproduces a check', () => {
  it('omits options that have their default values', () => {
    expect(reproduceCommand({ model: 'raft' })).toBe('counterpoint check raft')
    expect(reproduceCommand({ model: 'raft', constants: {}, bugs: [], checkPurity: true })).toBe('counterpoint check raft')
  })

  it('includes the seed of a randomized strategy, even the default one', () => {
    expect(reproduceCommand({ model: 'raft', strategy: 'pct' })).toBe('counterpoint check raft --strategy pct --seed 1')
    expect(reproduceCommand({ model: 'raft', strategy: 'random', seed: 9, walks: 50 })).toBe(
      'counterpoint check raft --strategy random --seed 9 --walks 50',
    )
  })

  it('puts flags without a value last', () => {
    expect(reproduceCommand({ model: 'raft', table: true, time: '5s', checkPurity: false })).toBe(
      'counterpoint check raft --time 5s --table --no-purity-check',
    )
    expect(reproduceCommand({ model: 'raft', table: 'all', time: '5s' })).toBe('counterpoint check raft --table all --time 5s')
  })

  it('includes every option that was set', () => {
    const command = reproduceCommand({
      model: './my model.ts',
      constants: { nodes: '3', mode: "it's" },
      bugs: ['a', 'b'],
      properties: ['p'],
      witness: 'w',
      strategy: 'dfs',
      maxStates: 10,
      maxDepth: 20,
      time: '30s',
      memory: '4g',
      maxViolations: 2,
      fairness: false,
      symmetry: true,
      checkPurity: false,
      minimize: false,
    })
    expect(command).toBe(
      "counterpoint check './my model.ts' --set nodes=3 --set 'mode=it'\\''s' --bug a --bug b --property p --witness w --strategy dfs --max-states 10 --max-depth 20 --time 30s --memory 4g --max-violations 2 --no-fairness --symmetry --no-purity-check --no-minimize",
    )
  })
})

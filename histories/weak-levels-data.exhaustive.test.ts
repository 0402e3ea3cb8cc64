/** Compares verdicts on published register histories with those of AWDIT and other tools: read committed, read atomic and causal. */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { AnomalyName } from '../properties/index.ts'
import { infer } from '../properties/isolation/inference/infer.ts'
import { decideWeak, type WeakBase } from '../properties/isolation/weak-levels/weak-levels.ts'
import { readTransactionsFile } from './reading/read-transactions.ts'
import { published, publishedFolder } from './testing/published.ts'

/** All include session order. These tools' read committed corresponds to monotonic atomic view. */
const levels: Readonly<Record<string, WeakBase>> = { rc: 'monotonic-atomic-view', ra: 'read-atomic', cc: 'causal' }

/** The non-cycle anomalies that these tools reject at every level. */
const inconsistent: readonly AnomalyName[] = ['G1a', 'G1b', 'internal', 'future-read', 'thin-air-read']

describe.skipIf(published.length === 0)('published histories of registers', () => {
  const entries = published.filter(({ format }) => format === 'awdit-test' || format === 'plume-text')

  it('include valid and invalid files for every level', () => {
    expect(entries.length).toBeGreaterThan(50)
    for (const level of Object.keys(levels)) {
      expect(new Set(entries.map((entry) => entry.levels?.[level]))).toEqual(new Set(['valid', 'invalid']))
    }
  })

  it.each(entries.map(({ file }) => file))('%s', (file) => {
    const { facts, counts } = infer(readTransactionsFile(join(publishedFolder, file)).table)
    const isConsistent = !inconsistent.some((name) => counts.has(name))
    const verdicts = Object.entries(levels).map(([level, base]): [string, string] => [
      level,
      isConsistent && decideWeak(facts, base, 'session').holds ? 'valid' : 'invalid',
    ])
    const known = entries.find((entry) => entry.file === file)?.levels ?? {}
    expect(Object.fromEntries(verdicts)).toEqual(Object.fromEntries(Object.keys(levels).map((level) => [level, known[level]])))
  })
})

/** On published histories, the non-cycle anomalies must match Elle's, and valid histories must have none. */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { infer } from '../properties/isolation/inference/infer.ts'
import type { InferOptions } from '../properties/isolation/inference/inference.ts'
import { readTransactionsFile } from './reading/read-transactions.ts'
import { published, publishedFolder } from './testing/published.ts'

/** The anomalies that both Elle and Counterpoint report under the same name. */
const elleNames = [
  'G1a',
  'G1b',
  'internal',
  'future-read',
  'dirty-update',
  'lost-update',
  'incompatible-order',
  'duplicate-elements',
  'cyclic-versions',
]

describe.skipIf(published.length === 0)('inference from published histories', () => {
  const ofElle = published.filter(({ family, anomalies }) => family.startsWith('elle') && anomalies)
  const valid = published.filter(
    ({ family, model, expected }) =>
      family === 'txn-valid' || (family.startsWith('elle') && model === 'list-append' && expected === 'valid'),
  )
  const found = (file: string, options: InferOptions = {}): string[] => [
    ...infer(readTransactionsFile(join(publishedFolder, file)).table, options).counts.keys(),
  ]

  it('has files to read', () => {
    expect([ofElle.length > 30, valid.length > 20]).toEqual([true, true])
  })

  // Elle does not report reads of values that were never written, so they are ignored here.
  it.each(ofElle.map((entry) => [entry.file, entry.anomalies ?? []] as const))(
    'finds the same anomalies as Elle in %s',
    (file, anomalies) => {
      const names = found(file, { neverWritten: 'ignored' })
      expect(names.filter((name) => elleNames.includes(name)).sort()).toEqual(anomalies.filter((name) => elleNames.includes(name)).sort())
    },
  )

  it('finds no anomaly in valid histories', () => {
    for (const { file } of valid) expect([file, found(file)]).toEqual([file, []])
  })

  it.each([
    ['elle/unit/rw-register-checker-test-37.edn', ['thin-air-read']],
    ['elle/unit/rw-register-lost-update-test-44.edn', ['thin-air-read', 'lost-update']],
    ['elle/unit/list-append-rr-g-single-item-test-23.edn', ['fractured-read']],
    ['txn/real-violations/galera-lost-update.txt', ['lost-update']],
    ['awdit/causal/lost-update.txt', ['lost-update']],
    ['awdit/read-committed/test-rc.txt', ['non-repeatable-read']],
  ])('finds in %s, read as a whole history, %s', (file, names) => {
    expect(found(file)).toEqual(names)
  })

  it('orders registers that are assumed to be sequentially consistent as Elle does', () => {
    const { table } = readTransactionsFile(join(publishedFolder, 'elle/unit/rw-register-checker-test-31.edn'))
    const { extra } = infer(table, { versions: 'sequential' }).facts
    expect(extra.map(({ from, to, key }) => [from, to, table.keys[key]])).toEqual([
      [0, 1, ':x'],
      [1, 0, ':y'],
    ])
  })
})

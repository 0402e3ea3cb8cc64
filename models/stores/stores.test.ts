/** Why stores promise what they do: rules that follow from their settings alone, held against what searches find. */
import { expect, it } from 'vitest'
import type { Settings } from './settings.ts'
import { tables } from './tables.ts'

/** The words of a row, in the order of the columns. */
function words({ control, storage, replication, scope, failover, reads, standIns }: Settings): string[] {
  const isReplaced = failover !== 'none' && failover !== 'peers'
  const isCopied = replication !== 'async'
  const isFenced = failover === 'fenced'
  /** Whether a server needs others to take a write, and to answer a read. */
  const [writesAlone, readsAlone] = [standIns || replication !== 'both', standIns || reads !== 'quorum']
  return [
    isCopied || (storage === 'synced' && !isReplaced) ? 'kept' : storage === 'memory' && failover === 'none' ? 'lost' : 'last',
    { memory: 'lost', flushed: 'last', synced: 'kept' }[storage],
    { leader: 'fresh', quorum: 'regular', any: replication === 'sync' ? 'regular' : 'stale' }[reads],
    control === 'none' || (control === 'locks' && failover === 'peers') ? 'lost' : 'kept',
    { record: 'halves', group: 'grouped', all: 'whole' }[scope],
    !isFenced && writesAlone ? 'yes' : 'no',
    readsAlone && !(isFenced && reads === 'leader') ? 'yes' : 'no',
    reads === 'leader' && (failover === 'none' || (isFenced && isCopied)) ? 'C' : '-',
    failover === 'peers' && writesAlone && readsAlone ? 'A' : '-',
  ]
}

it.each(Object.entries(tables))('the words of %s follow from the settings', (_, { rows, expect: expected }) => {
  const reckoned = Object.entries(rows).map(([name, { constants }]) => [name, words(constants as unknown as Settings)])
  expect(Object.fromEntries(reckoned)).toEqual(expected)
})

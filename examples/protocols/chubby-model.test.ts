import { assertBreaks, assertHolds } from 'counterpoint/assert'
import { test } from 'vitest'
import model from './chubby-model.ts'

test('leases and sequencers protect the resource', () => {
  assertHolds(model)
}, 600_000)

test('a lock-delay protects the resource if writes arrive within it', () => {
  assertHolds(model, { constants: { resource: 'trusts', lease: 1, lockDelay: 2, latency: 2 } })
}, 600_000)

test('without the sequencer check, the resource accepts a late write', () => {
  assertBreaks(model, 'ordered', { bugs: ['no-sequencer-check'] })
}, 600_000)

test('a lease measured from the reply lets two clients rely on the lock', () => {
  assertBreaks(model, 'exclusive', { bugs: ['lease-from-receipt'] })
}, 600_000)

import { describe, expect, it } from 'vitest'
import type { Spec } from '../../spec.ts'
import { register } from '../../specs/index.ts'
import { itConforms, procedureResults } from '../../testing/conformance.ts'
import type { Clients } from '../../testing/histories.ts'
import { registerZones } from './register.ts'

const object: Clients = { spec: register as unknown as Spec, calls: [(n) => ['write', n], ['read', null]] }

const { sentenceOf, orderOf, reasonOf } = procedureResults(registerZones, null)

describe('the register procedure', () => {
  itConforms(registerZones, object)

  it('rejects a stale read after a completed write', () => {
    expect(sentenceOf('0 write 1, 0 ok, 1 write 2, 1 ok, 2 read, 2 ok 1')).toBe(
      'stale read: process 2 read 1, but process 1 had already overwritten 1 with 2 before the read started',
    )
    expect(sentenceOf('0 write 1, 0 ok, 1 read, 1 ok null')).toBe(
      'stale read: process 1 read null, but process 0 had already overwritten the initial value null with 1 before the read started',
    )
  })

  it('rejects reads that see two concurrent writes in both orders', () => {
    const history = '0 write 1, 1 write 2, 2 read, 2 ok 1, 2 read, 2 ok 2, 2 read, 2 ok 1, 0 ok, 1 ok'
    expect(sentenceOf(history)).toBe(
      'the register would need two values at once: it must hold 1 for the whole time between two reads by process 2, ' +
        'but also 2 at some point during the read by process 2',
    )
  })

  it('rejects a value that nothing wrote, and one that was read before its write', () => {
    expect(sentenceOf('0 read, 0 ok 9')).toBe('thin-air read: process 0 read 9, which had never been written')
    expect(sentenceOf('0 read, 0 ok 1, 1 write 1, 1 ok')).toContain(
      'future read: process 0 read 1 before its only write, by process 1, started',
    )
  })

  it('linearizes a crashed write only if its value was read', () => {
    expect(orderOf('0 write 1, 1 read, 1 ok null, 1 read, 1 ok 1, 2 write 2')).toBe('read 1, write 0, read 1')
  })

  it('includes reads with unknown results in the linearization', () => {
    expect(orderOf('0 write 1, 0 ok, 1 read, 1 ok ?, 0 write 2, 0 ok')).toBe('write 0, read 1, write 0')
  })

  it('does not apply to duplicate writes, a write of the initial value, or compare-and-set', () => {
    expect(reasonOf('0 write 1, 0 ok, 0 write 1, 0 ok')).toBe('1 is written twice')
    expect(reasonOf('0 write null, 0 ok')).toBe('the initial value null is written again')
    expect(reasonOf('0 cas [1,2], 0 ok')).toBe('cas is neither read nor write')
  })
})

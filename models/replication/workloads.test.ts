import { describe, expect, it } from 'vitest'
import { check, program } from '../../checker/index.ts'
import { programs } from './clients.ts'
import { replication } from './replication.ts'

describe('custom client programs', () => {
  it.each([' wr\t rr\r\n', 'w r | r r', 'WR|RR'])('may be written as %j', (clients) => {
    expect(() => program(replication, { constants: { clients } })).not.toThrow()
    expect(programs(clients)).toEqual(programs('wr rr'))
  })

  it.each([
    ['wr r[x]', 'linearizable', 'character 5: unexpected "["'],
    ['wr || r', 'linearizable', 'character 4: a client has no operations'],
    ['', 'linearizable', 'a client has no operations'],
    ['w r r r r r r', 'linearizable', 'the limits are 6 clients'],
    ['wwwww wwwww', 'durable', 'got 2, 10 and 10'],
    ['r r', 'linearizable', 'no client writes'],
  ])('%j are rejected for %s', (clients, guarantee, message) => {
    expect(() => program(replication, { constants: { clients, check: guarantee } })).toThrow(message)
  })

  it.each([
    ['ww', 'linearizable', 'a read can miss'],
    ['rw', 'readYourWrites', 'a client has to read after it writes'],
  ])('%j cannot violate %s, which is a gap', (clients, guarantee, message) => {
    expect(check(replication, { constants: { clients, check: guarantee } }).gaps).toMatchObject([
      { cause: expect.stringContaining(message) },
    ])
  })

  it.each(['readYourWrites', 'monotonicReads'])('keep %s with session tokens, but not at any replica', { tags: 'slow' }, (guarantee) => {
    const constants = { clients: 'rwrr', check: guarantee, mode: 'async', failover: 'none' }
    const verdicts = ['session-token', 'any-replica'].map((reads) => check(replication, { constants: { ...constants, reads } }).verdict)
    expect(verdicts).toEqual(['holds', 'violated'])
  })
})

import { afterAll, describe, expect, it } from 'vitest'
import { ProgramServers } from '../../races/programs/testing/servers.ts'
import { nameOf, unvaried } from './case.ts'
import { corpus } from './corpus.ts'
import { readRecord } from './record.ts'

const record = readRecord()
/** A known miss that does not check its fix has nothing to test. */
const testable = corpus.filter((one) => one.runtime === undefined && (record[nameOf(one)] !== null || one.passFix !== undefined))
const servers = new ProgramServers()
afterAll(() => servers.stop())

it('records every case of the corpus once, and no other', { tags: 'smoke' }, () => {
  expect(corpus.map(nameOf).sort()).toEqual(Object.keys(record).sort())
})

// The gate runs the tests that are tagged `smoke`: every quick bug as written, and some variations and fixes of `checkRaces`, which cost least.
for (const one of testable)
  describe.skipIf(one.skipNote)(`${nameOf(one)}${one.skipNote ?? ''}`, () => {
    const [isUnvaried, isCheap] = [one.variation === unvaried, one.entryPoint === 'checkRaces']
    if (record[nameOf(one)] !== null)
      it('finds the bug', { tags: one.isQuick && (isUnvaried || isCheap) ? ['smoke'] : [] }, async () => {
        expect(await one.findBug(servers)).toBeGreaterThan(0)
      })

    if (one.passFix)
      it('passes the fix', { tags: one.isQuick && isUnvaried && isCheap ? ['smoke'] : [] }, async () => {
        await expect(one.passFix?.(servers).then(() => 'passed')).resolves.toBe('passed')
      })
  })

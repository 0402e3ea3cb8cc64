import { afterAll, describe, expect, it } from 'vitest'
import { ProgramServers } from '../../races/programs/testing/servers.ts'
import { type CorpusCase, nameOf, unvaried } from './case.ts'
import { corpus } from './corpus.ts'
import { readRecord } from './record.ts'

const record = readRecord()
const isMissed = (one: CorpusCase): boolean => record[one.original ?? nameOf(one)] === null
/** A known miss that does not check its fix has nothing to test. */
const testable = corpus.filter((one) => one.runtime === undefined && (!isMissed(one) || one.passFix !== undefined))
const servers = new ProgramServers()
afterAll(() => servers.stop())

it('records every case of the corpus once, and no other', { tags: 'smoke' }, () => {
  const recorded = corpus.filter(({ original }) => original === undefined)
  expect(recorded.map(nameOf).sort()).toEqual(Object.keys(record).sort())
})

// The gate runs the tests that are tagged `smoke`: every quick bug as written, and some variations and fixes of `checkRaces`, which cost least.
for (const one of testable)
  describe.skipIf(one.skipNote)(`${nameOf(one)}${one.skipNote ?? ''}`, () => {
    const [isUnvaried, isCheap] = [one.variation === unvaried, one.entryPoint === 'checkRaces']
    if (!isMissed(one))
      it('finds the bug', { tags: one.isQuick && (isUnvaried || isCheap) ? ['smoke'] : [] }, async () => {
        expect(await one.findBug(servers)).toBeGreaterThan(0)
      })

    if (one.passFix)
      it('passes the fix', { tags: one.isQuick && isUnvaried && isCheap ? ['smoke'] : [] }, async () => {
        await expect(one.passFix?.(servers).then(() => 'passed')).resolves.toBe('passed')
      })
  })

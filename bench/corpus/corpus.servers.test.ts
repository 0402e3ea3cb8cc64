import { afterAll, describe, expect, it } from 'vitest'
import { ProgramServers } from '../../races/programs/testing/servers.ts'
import { nameOf, unvaried } from './case.ts'
import { corpus } from './corpus.ts'
import { readRecord } from './record.ts'

const record = readRecord()
const servers = new ProgramServers()
afterAll(() => servers.stop())

it('records every case of the corpus once, and no other', { tags: 'smoke' }, () => {
  expect(corpus.map(nameOf).sort()).toEqual(Object.keys(record).sort())
})

// The gate runs the tests that are tagged `smoke`. A pass costs far more than a find, so it runs few of the fixes.
for (const one of corpus)
  describe.skipIf(one.skipNote)(`${nameOf(one)}${one.skipNote ?? ''}`, () => {
    if (record[nameOf(one)] !== null)
      it('finds the bug', { tags: one.isQuick ? ['smoke'] : [] }, async () => {
        expect(await one.findBug(servers)).toBeGreaterThan(0)
      })

    it('passes the fix', { tags: one.isQuick && one.variation === unvaried ? ['smoke'] : [] }, async () => {
      await expect(one.passFix(servers).then(() => 'passed')).resolves.toBe('passed')
    })
  })

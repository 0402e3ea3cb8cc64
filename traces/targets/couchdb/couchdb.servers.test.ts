/** Replays lost-update and replica disagreement traces on CouchDB. */
import { delimiter, dirname } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { revisionTree } from '../../../models/index.ts'
import { couchdbProgram } from '../../../servers/couchdb/couchdb.ts'
import { addedProgram, addedRemedy } from '../../../servers/testing/added-servers.ts'
import { fuzz } from '../../fuzz/fuzz.ts'
import { traceOf } from '../../replay/registers/testing/cluster-traces.ts'
import { replayOn } from '../../replay/replayer.ts'
import { couchdbLevels } from './couchdb-replicas.ts'
import { couchdbTarget } from './couchdb-target.ts'

const program = couchdbProgram() ?? addedProgram('couchdb', 'couchdb')
const [read, newest] = couchdbLevels

describe.skipIf(program === null)(`CouchDB${program === null ? ` (skipped: ${addedRemedy})` : ''}`, () => {
  beforeAll(() => void vi.stubEnv('PATH', [process.env['PATH'], dirname(program ?? '')].join(delimiter)))
  afterAll(() => void vi.unstubAllEnvs())

  it.each([
    ['revision-not-checked', 'noLostUpdate', read, 'prevented', /^client 1: update at 0: error 409: /],
    ['revision-not-checked', 'noLostUpdate', newest, 'reproduced', /^acknowledged write 2 is lost$/],
    ['newest-arrival-wins', 'agree', read, 'prevented', /^somebody: read at \d: observed \d, but the model predicts \d$/],
    ['losers-dropped', 'noLostUpdate', read, 'reproduced', /^acknowledged write [23] is lost$/],
  ] as const)('%s: %s, %s: %s', async (bug, property, level, expected, why) => {
    const replayed = traceOf(revisionTree, property, { bugs: [bug] })
    const scenario = couchdbTarget.plan(replayed)
    const { adapter, close } = await couchdbTarget.open({ level }, scenario, replayed)
    const { verdict, reason } = await replayOn(adapter, scenario)
    await close()
    expect([verdict, reason]).toEqual([expected, expect.stringMatching(why)])
  })

  it('conforms on random walks of the model', async () => {
    const { verdict, runs } = await fuzz(revisionTree, couchdbTarget, { runs: 10 })
    expect([verdict, runs.conforming]).toEqual(['conforms', 10])
  })
})

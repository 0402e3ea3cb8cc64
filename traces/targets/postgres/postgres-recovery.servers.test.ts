import { describe, expect, it } from 'vitest'
import { check } from '../../../checker/index.ts'
import { recovery } from '../../../models/recovery/recovery.ts'
import { type Replay, replay } from '../../document/replay.ts'
import { replayOn } from '../../replay/replayer.ts'
import { repeats } from '../../replay/testing/repeats.ts'
import { postgresRecoveryTarget as target } from './postgres-recovery-target.ts'

function findTrace(bug: string): Replay {
  const [found] = check(recovery, { bugs: [bug], constants: { pages: 2 }, properties: ['durability'] }).violations
  if (found === undefined) throw new Error(`${bug} does not violate durability`)
  return replay(recovery, { ...found.trace, part: found.part })
}

const missing = target.missing()

describe.skipIf(missing !== null)(`a crash of PostgreSQL${missing === null ? '' : ` (skipped: ${missing})`}`, () => {
  it.each([
    ['synchronous_commit off', 'reproduced', 'the acknowledged commit of transaction 0 is lost'],
    ['synchronous_commit on', 'prevented', 'observed [1,1], but the model predicts [0,0]'],
  ])('with %s, the loss of a commit is %s', { repeats }, async (level, verdict, reason) => {
    const replayed = findTrace('acknowledged-before-sync')
    const scenario = target.plan(replayed)
    const { adapter, close } = await target.open({ level }, scenario, replayed)
    expect(await replayOn(adapter, scenario).finally(close)).toMatchObject({ verdict, reason: expect.stringContaining(reason) })
  })
})

describe('the postgres-recovery target', () => {
  it('rejects an existing server', async () => {
    const replayed = findTrace('acknowledged-before-sync')
    await expect(target.open({ url: '' }, target.plan(replayed), replayed)).rejects.toThrow('must be a private one')
  })

  it('rejects a trace whose fault it cannot inject', () => {
    expect(() => target.plan(findTrace('torn-page'))).toThrow('--bug acknowledged-before-sync')
  })
})

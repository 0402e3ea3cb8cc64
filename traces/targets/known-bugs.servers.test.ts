/** Replays the known bugs whose targets start quickly. The tests of etcd, ZooKeeper and the SQL databases share their servers instead. */
import { describe, expect, it } from 'vitest'
import { check } from '../../checker/index.ts'
import { models } from '../../models/index.ts'
import { redisProgram, redisRemedy } from '../../servers/redis/redis-server.ts'
import { type Replay, replay } from '../document/replay.ts'
import { replayOn } from '../replay/replayer.ts'
import { targetNamed } from './targets.ts'
import { cases, type TargetCase } from './testing/known-bugs.ts'

function traceOf({ model: name, bug }: TargetCase): Replay {
  const model = models.find((one) => one.name === name)
  const { constants = {}, violates } = model?.bugs[bug] ?? {}
  if (model === undefined || violates === undefined) throw new Error(`${name} has no bug ${bug}`)
  const [violation] = check(model, { constants, bugs: [bug], properties: [violates] }).violations
  if (violation === undefined) throw new Error(`${bug} was not found`)
  return replay(model, { ...violation.trace, part: violation.part })
}

async function verdictOf(one: TargetCase, level: string): Promise<string> {
  const [target, replayed] = [targetNamed(one.target, { level }), traceOf(one)]
  const scenario = target.plan(replayed)
  const { adapter, close } = await target.open({ level }, scenario, replayed)
  try {
    return (await replayOn(adapter, scenario)).verdict
  } finally {
    await close()
  }
}

describe('the table of known bugs', () => {
  it('has a case for each bug of its models, at a level of its target', () => {
    const listed = models.filter(({ name }) => cases.some(({ model }) => model === name))
    expect([...new Set(cases.map(({ model, bug }) => `${model} ${bug}`))].sort()).toEqual(
      listed.flatMap(({ name, bugs }) => Object.keys(bugs).map((bug) => `${name} ${bug}`)).sort(),
    )
    for (const { target, level } of cases) expect(targetNamed(target).levels).toContain(level)
  })

  it.each(cases.filter((one) => one.expect.verdict === 'rejected'))('$target rejects $bug while planning', (one) => {
    const replayed = traceOf(one)
    expect(() => targetNamed(one.target).plan(replayed)).toThrow(expect.objectContaining({ code: 'bad-option' }))
  })
})

describe.skipIf(redisProgram() === null)(`known bugs on Redis${redisProgram() === null ? ` (skipped: ${redisRemedy})` : ''}`, () => {
  const onRedis = cases.filter((one) => /^red(is|lock)/.test(one.target) && one.expect.verdict !== 'rejected')

  it.each(onRedis)('$bug is $expect.verdict on $target', async (one) => {
    expect(await verdictOf(one, one.level)).toBe(one.expect.verdict)
  })

  it.each(onRedis.filter(({ target }) => target === 'redis-quorum'))('$bug is prevented if the store has no bugs', async (one) => {
    expect(await verdictOf(one, 'without bugs')).toBe('prevented')
  })

  it.each(onRedis.filter(({ bug }) => bug === 'lease-not-checked'))('$bug is prevented if the master checks its lock', async (one) => {
    expect(await verdictOf(one, 'lock checked before each request')).toBe('prevented')
  })
})

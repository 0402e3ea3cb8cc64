/** Replays register and lock traces on three ZooKeeper servers, with and without the settings that prevent them. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { raftClients } from '../../../models/index.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { ZookeeperConnection } from '../../../servers/zookeeper/zookeeper-connection.ts'
import { ZookeeperEnsemble, zookeeperPrograms, zookeeperRemedy } from '../../../servers/zookeeper/zookeeper-ensemble.ts'
import type { RealStep } from '../../replay/adapter.ts'
import { LockAdapter } from '../../replay/locks/lock-adapter.ts'
import { RegisterAdapter } from '../../replay/registers/register-adapter.ts'
import { checkRegister } from '../../replay/registers/register-plan.ts'
import { actorsOf, lateHolders, lateRenewal, staleReads, traceOf } from '../../replay/registers/testing/cluster-traces.ts'
import { blockingReadStep, catchUpStep, readStep, scenario, writeStep } from '../../replay/registers/testing/plain-scenario.ts'
import { type RealRun, replayOn } from '../../replay/replayer.ts'
import type { Scenario } from '../../replay/scenario.ts'
import { repeats } from '../../replay/testing/repeats.ts'
import { ZookeeperLock } from './zookeeper-lock.ts'
import { type ZookeeperReads, ZookeeperRegister } from './zookeeper-register.ts'
import { zookeeperRegisterPlan } from './zookeeper-target.ts'

// Search before the servers start. Their links pass through this thread, so a long search would partition them.
const retried = traceOf(raftClients, 'linearizable', { bugs: ['duplicated-command-on-retry'], constants: { servers: 3 } })
const deposed = traceOf(raftClients, 'linearizable', { bugs: ['stale-read-from-deposed-leader'] })
const stale = staleReads(zookeeperRegisterPlan)
const programs = zookeeperPrograms()

describe.skipIf(programs === null)(`three ZooKeeper servers${programs === null ? ` (skipped: ${zookeeperRemedy})` : ''}`, () => {
  let sandbox: ServerSandbox
  let ensemble: ZookeeperEnsemble
  let runs = 0

  beforeAll(async () => {
    sandbox = new ServerSandbox('zookeeper-test')
    ensemble = await ZookeeperEnsemble.start(sandbox, programs as NonNullable<typeof programs>, 3)
  })
  afterAll(async () => {
    await sandbox.close()
    await ensemble.close()
  })

  const run = (of: Scenario, level: ZookeeperReads): Promise<RealRun> => {
    runs += 1
    const register = new ZookeeperRegister(ensemble, { path: `/run${runs}`, reads: level, actors: actorsOf(of) })
    return replayOn(new RegisterAdapter(register, 3), of)
  }

  it.each(stale)('a read at a follower is stale (%s)', { repeats }, async (level, plan) => {
    expect(await run(plan, 'as the server has it')).toMatchObject({
      verdict: 'reproduced',
      reason: expect.stringContaining(`${level} violated`),
    })
  })

  it.each(stale)('a read after sync blocks instead of returning stale data (%s)', { repeats }, async (_, plan) => {
    expect(await run(plan, 'after sync')).toMatchObject({
      verdict: 'prevented',
      reason: expect.stringMatching(/read at .: waits for the leader$/),
    })
  })

  const link = (mode: 'hold' | 'pass'): readonly [string, RealStep, { readonly kind: 'ok' }] => [
    `0 → 1: ${mode}`,
    { kind: 'link', from: '0', to: '1', mode },
    { kind: 'ok' },
  ]
  const settled = catchUpStep(1)
  const linearizable: Scenario['judge'] = (history) => checkRegister(history, 'linearizable')

  it("a follower is stale while its leader's messages are held, and sync blocks until they arrive", { repeats }, async () => {
    const steps = (first: ReturnType<typeof readStep>) => [
      ...[writeStep('A', 0, 1), settled, link('hold'), writeStep('A', 0, 2)],
      ...[first, link('pass'), settled, readStep('C', 1, 2)],
    ]
    expect(await run(scenario('held', steps(readStep('B', 1, 1)), linearizable), 'as the server has it')).toMatchObject({
      verdict: 'reproduced',
    })
    expect(await run(scenario('held', steps(blockingReadStep('B', 1, 2)), linearizable), 'after sync')).toMatchObject({
      verdict: 'prevented',
      reason: expect.stringContaining('linearizable holds'),
    })
  })

  it('a delayed retry overwrites a later write', { repeats }, async () => {
    expect(await run(zookeeperRegisterPlan(retried), 'as the server has it')).toMatchObject({
      verdict: 'reproduced',
      reason: expect.stringContaining('client 0 read 1, but client 0 had already overwritten 1 with 2'),
    })
  })

  it('a partitioned follower serves no reads', { repeats }, async () => {
    const [, plan] = stale[0] as (typeof stale)[number]
    const steps = [
      ...plan.steps.slice(0, -1),
      ...plan.steps.slice(-1).map((last) => ({ ...last, step: { ...last.step, node: '2' } as RealStep })),
    ]
    expect(await run({ ...plan, steps }, 'as the server has it')).toMatchObject({
      verdict: 'prevented',
      reason: expect.stringContaining('CONNECTIONLOSS'),
    })
  })

  it('rejects a trace that elects a different leader', () => {
    expect(() => zookeeperRegisterPlan(deposed)).toThrow('ZooKeeper chooses its own leader, but this trace elects server 1')
  })

  const hold = async (of: Scenario, acts: 'fenced' | 'unfenced'): Promise<RealRun> => {
    runs += 1
    await ensemble.ready()
    return replayOn(
      new LockAdapter(new ZookeeperLock(ensemble.ports, { level: acts, isFenced: acts === 'fenced', root: `/run${runs}/` })),
      of,
    )
  }

  it.each(lateHolders)('an unfenced former owner of an ephemeral node writes after its successor (%s)', { repeats }, async (_, plan) => {
    expect(await hold(plan, 'unfenced')).toMatchObject({
      verdict: 'reproduced',
      reason: expect.stringMatching(/^fenced-lock violated: .* as holder 2, then by client \d as holder 1$/),
    })
  })

  it.each(lateHolders)('a resource that compares creation zxids rejects the former owner (%s)', { repeats }, async (_, plan) => {
    expect(await hold(plan, 'fenced')).toMatchObject({
      verdict: 'prevented',
      reason: expect.stringMatching(
        /use the resource: error FENCED: the lock was created at zxid \d+, but a holder with zxid \d+ has since used the resource$/,
      ),
    })
  })

  it('a client that measures its lease from a delayed renewal holds the lock together with its successor', { repeats }, async () => {
    expect(await hold(lateRenewal, 'unfenced')).toMatchObject({
      verdict: 'reproduced',
      reason: 'mutex violated: client 0 and client 1 hold the lock at once',
    })
    const steps = lateRenewal.steps.filter(({ step }) => step.kind !== 'expire')
    expect(await hold({ ...lateRenewal, steps }, 'unfenced')).toMatchObject({ verdict: 'prevented' })
  })

  it('the lock excludes the second client if the session does not expire', { repeats }, async () => {
    const [, plan] = lateHolders[0] as (typeof lateHolders)[number]
    const steps = plan.steps.filter(({ step }) => step.kind !== 'expire')
    expect(await hold({ ...plan, steps }, 'unfenced')).toMatchObject({ verdict: 'prevented' })
  })

  it('closing a session from another connection deletes its ephemeral nodes and fails its later requests', { repeats }, async () => {
    const [first = 0, second = 0] = ensemble.ports
    runs += 1
    const path = `/run${runs}`
    const owner = await ZookeeperConnection.open(first)
    await owner.create(path, '', { isEphemeral: true })
    const taker = await ZookeeperConnection.open(second, owner.session)
    await taker.closeSession()
    const other = await ZookeeperConnection.open(first)
    await other.sync(path)
    expect(await other.stat(path)).toBeNull()
    await expect(owner.set('/', '')).rejects.toMatchObject({ name: 'ZookeeperError' })
    await expect(ZookeeperConnection.open(first, owner.session)).rejects.toMatchObject({ code: 'SESSIONEXPIRED' })
    owner.drop()
    other.drop()
  })
})

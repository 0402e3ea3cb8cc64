/** Replays register and lock traces on three etcd servers, with and without the settings that prevent them. */
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { chubby, raftClients } from '../../../models/index.ts'
import type { EtcdClient } from '../../../servers/etcd/etcd-client.ts'
import { EtcdCluster, etcdProgram, etcdRemedy } from '../../../servers/etcd/etcd-cluster.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { LockAdapter } from '../../replay/locks/lock-adapter.ts'
import { RegisterAdapter } from '../../replay/registers/register-adapter.ts'
import { checkRegister, registerPlan } from '../../replay/registers/register-plan.ts'
import { lateHolders, lateRenewal, localReads, staleReads, traceOf } from '../../replay/registers/testing/cluster-traces.ts'
import {
  blockingReadStep,
  catchUpStep,
  electStep,
  lostWrite,
  partitionStep,
  readStep,
  rejoinSteps,
  scenario,
  writeStep,
} from '../../replay/registers/testing/plain-scenario.ts'
import { type RealRun, replayOn } from '../../replay/replayer.ts'
import type { Scenario } from '../../replay/scenario.ts'
import { repeats } from '../../replay/testing/repeats.ts'
import { EtcdLock } from './etcd-lock.ts'
import { type EtcdReads, EtcdRegister } from './etcd-register.ts'
import { etcdTarget } from './etcd-target.ts'

// Search before the servers start. Their links pass through this thread, so a long search would partition them.
const retried = traceOf(raftClients, 'linearizable', { bugs: ['duplicated-command-on-retry'], constants: { servers: 3 } })
const stale = staleReads(registerPlan)
const deposed = registerPlan(traceOf(raftClients, 'linearizable', { bugs: ['stale-read-from-deposed-leader'] }))
const program = etcdProgram()

describe.skipIf(program === null)(`three etcd servers${program === null ? ` (skipped: ${etcdRemedy})` : ''}`, () => {
  let sandbox: ServerSandbox
  let cluster: EtcdCluster
  let runs = 0

  beforeAll(async () => {
    sandbox = new ServerSandbox('etcd-test')
    cluster = await EtcdCluster.start(sandbox, program ?? '', 3)
  })
  afterAll(async () => {
    await sandbox.close()
    await cluster.close()
  })

  const run = (of: Scenario, level: EtcdReads): Promise<RealRun> => {
    runs += 1
    return replayOn(new RegisterAdapter(new EtcdRegister(cluster, `run${runs}`, level), 3), of)
  }

  it.each(stale)('a serializable read at a follower is stale (%s)', { repeats }, async (level, plan) => {
    expect(await run(plan, 'serializable')).toMatchObject({ verdict: 'reproduced', reason: expect.stringContaining(`${level} violated`) })
  })

  it.each(stale)('a linearizable read blocks instead of returning stale data (%s)', { repeats }, async (_, plan) => {
    expect(await run(plan, 'linearizable')).toMatchObject({
      verdict: 'prevented',
      reason: expect.stringMatching(/read at .: waits for the leader$/),
    })
  })

  it('an up-to-date follower returns the written value', { repeats }, async () => {
    const [, plan] = stale[0] as (typeof stale)[number]
    const steps = plan.steps.flatMap((step) => {
      if (step.step.kind === 'operation' && step.step.operation === 'read')
        return [{ ...step, step: { kind: 'settle', node: '1' } as const, allowed: [{ kind: 'ok' } as const] }, step]
      return step.step.kind === 'operation' ? [{ ...step, allowed: [{ kind: 'ok' } as const] }] : []
    })
    expect(await run({ ...plan, steps }, 'serializable')).toMatchObject({
      verdict: 'prevented',
      reason: expect.stringContaining('client 0: read at 1: observed 1, but the model predicts nothing'),
    })
  })

  it('a deposed leader serves a stale serializable read and blocks a linearizable one', { repeats }, async () => {
    expect(await run(deposed, 'serializable')).toMatchObject({ verdict: 'reproduced' })
    expect(await run(deposed, 'linearizable')).toMatchObject({ verdict: 'prevented', reason: 'client 0: read at 0: waits for the leader' })
  })

  it('a delayed retry overwrites a later write', { repeats }, async () => {
    expect(await run(registerPlan(retried), 'linearizable')).toMatchObject({
      verdict: 'reproduced',
      reason: expect.stringContaining('client 0 read 1, but client 0 had already overwritten 1 with 2'),
    })
  })

  it('a partitioned member serves stale reads or blocks linearizable ones until it rejoins', { repeats }, async () => {
    const steps = (level: EtcdReads) => [
      writeStep('A', 0, 1),
      catchUpStep(2),
      partitionStep(2),
      writeStep('A', 0, 2),
      level === 'serializable' ? readStep('B', 2, 1) : blockingReadStep('B', 2, 2),
      ...rejoinSteps(2),
      readStep('C', 2, 2),
    ]
    const check: Scenario['judge'] = (history) => checkRegister(history, 'linearizable')
    expect(await run(scenario('isolated', steps('serializable'), check), 'serializable')).toMatchObject({ verdict: 'reproduced' })
    expect(await run(scenario('isolated', steps('linearizable'), check), 'linearizable')).toMatchObject({
      verdict: 'prevented',
      reason: expect.stringContaining('linearizable holds'),
    })
  })

  it('a write is not reported as blocked if the followers are only slow', async () => {
    const adapter = new RegisterAdapter(new EtcdRegister(cluster, 'slow', 'linearizable'), 3)
    await adapter.setup()
    const followers = cluster.servers.slice(1)
    for (const follower of followers) follower.pause()
    const written = adapter.step(writeStep('A', 0, 1)[1])
    await sleep(700)
    for (const follower of followers) follower.resume()
    expect((await written).outcome.kind).not.toBe('blocked')
    await adapter.teardown()
  })

  const pending = { kind: 'blocked' } as const

  it('a write accepted by a partitioned leader is lost', { repeats }, async () => {
    const steps = [
      writeStep('A', 0, 1),
      partitionStep(0),
      writeStep('B', 0, 2, pending),
      electStep(1),
      readStep('C', 1, 1),
      writeStep('C', 1, 3),
      readStep('A', 0, 1),
      ...rejoinSteps(0),
      readStep('A', 0, 3),
      readStep('C', 1, 3),
    ]
    expect(await run(scenario('a lost write', steps, lostWrite(2)), 'serializable')).toMatchObject({
      verdict: 'reproduced',
      reason: 'the write of 2 is lost: it was not answered, and after it was read 1, 1, 3, 3',
    })
  })

  it('a write accepted by a connected leader survives an election', { repeats }, async () => {
    const steps = [writeStep('A', 0, 1), writeStep('B', 0, 2), electStep(1), readStep('C', 1, 2), writeStep('C', 1, 3), readStep('C', 1, 3)]
    expect(await run(scenario('no lost write', steps, lostWrite(2)), 'linearizable')).toMatchObject({
      verdict: 'prevented',
      reason: expect.stringContaining('the write of 2 is not lost: it was answered'),
    })
  })

  const hold = async (of: Scenario, acts: 'fenced' | 'unfenced'): Promise<RealRun> => {
    runs += 1
    await cluster.ready()
    return replayOn(new LockAdapter(new EtcdLock(cluster.clients, { level: acts, isFenced: acts === 'fenced', root: `/run${runs}/` })), of)
  }

  it.each(lateHolders)('an unfenced former holder writes after its successor (%s)', { repeats }, async (_, plan) => {
    expect(await hold(plan, 'unfenced')).toMatchObject({
      verdict: 'reproduced',
      reason: expect.stringMatching(/^fenced-lock violated: .* as holder 2, then by client \d as holder 1$/),
    })
  })

  it.each(lateHolders)('a transaction that compares the lock revision rejects the former holder (%s)', { repeats }, async (_, plan) => {
    expect(await hold(plan, 'fenced')).toMatchObject({
      verdict: 'prevented',
      reason: expect.stringMatching(/use the resource: error FENCED: the lock's create revision is \d+, not \d+$/),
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

  it('the lock excludes the second client if the lease does not expire', { repeats }, async () => {
    const [, plan] = lateHolders[0] as (typeof lateHolders)[number]
    const steps = plan.steps.filter(({ step }) => step.kind !== 'expire')
    expect(await hold({ ...plan, steps }, 'unfenced')).toMatchObject({
      verdict: 'prevented',
      reason: 'client 1: acquire the lock: observed already locked, but the model predicts holder 2',
    })
  })

  it('an existing server supports lock traces but not register traces', { repeats }, async () => {
    const { url } = cluster.clients[0] as EtcdClient
    const locks = traceOf(chubby, 'ordered', { bugs: ['no-sequencer-check'] })
    await cluster.ready()
    const open = await etcdTarget.open({ url, level: 'fenced' }, etcdTarget.plan(locks), locks)
    expect(await replayOn(open.adapter, etcdTarget.plan(locks))).toMatchObject({ verdict: 'prevented' })
    await open.close()
    const registers = traceOf(raftClients, 'linearizable', { constants: localReads })
    await expect(etcdTarget.open({ url }, etcdTarget.plan(registers), registers)).rejects.toThrow('remove --target')
    await expect(etcdTarget.open({ url, level: 'serializable' }, etcdTarget.plan(locks), locks)).rejects.toThrow(
      'does not apply to traces of chubby',
    )
  })

  it('reports an unreachable server without revealing the password', async () => {
    const locks = traceOf(chubby, 'ordered', { bugs: ['no-sequencer-check'] })
    const open = etcdTarget.open({ url: 'http://me:secret@127.0.0.1:1' }, etcdTarget.plan(locks), locks)
    await expect(open).rejects.toThrow(/^cannot reach etcd at http:\/\/127\.0\.0\.1:1: (?!.*secret)/)
  })

  it('leaves no locks or leases behind', async () => {
    // Poll, because the leader may change on a busy machine.
    await expect.poll(() => cluster.clients[0]?.get(`/run${runs}/lock`)).toBeNull()
    await expect.poll(() => cluster.clients[0]?.leases()).toEqual([])
  })
})

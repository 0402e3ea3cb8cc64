import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { describe, expect, it, onTestFinished } from 'vitest'
import { check, defineModel } from '../../checker/index.ts'
import { withWaitLimit } from '../../servers/wait-limit.ts'
import type { TraceDocument } from '../document/format.ts'
import { replay } from '../document/replay.ts'
import { drawable, selfContained } from '../drawing/drawable.ts'
import { replayOnImplementation } from '../drivers/implementation/run-implementation.ts'
import { scriptDriver } from '../drivers/implementation/testing/script-driver.ts'
import { type ImplementationSpec, implementation } from './implementation.ts'
import { replayOnTarget } from './walked-target.ts'

const model = defineModel({
  name: 'job',
  about: 'A job is cancelled while its handler runs',
  bugs: { overwrites: 'The worker marks the job as done, whatever its state' },
  state: () => ({ job: 'running', wasCancelled: false }),
  actions: (on, _, bug) => ({
    cancel: on.action({ when: (s) => s.job === 'running', then: (s) => void Object.assign(s, { job: 'cancelled', wasCancelled: true }) }),
    finish: on.action({
      when: (s) => s.job !== 'done',
      then(s) {
        if (s.job === 'running' || bug('overwrites')) s.job = 'done'
      },
    }),
  }),
  properties: (on) => ({ staysCancelled: on.always('a cancelled job stays so', (s) => !s.wasCancelled || s.job === 'cancelled') }),
})
const trace = check(model, { bugs: ['overwrites'] }).violations[0]?.trace as TraceDocument
const unfixed: TraceDocument = { ...selfContained(drawable(replay(model, trace))), bugs: [] }

type Job = { state: string }
type JobSpec = ImplementationSpec<Job, { job: string }>

function replayWith(actions: JobSpec['actions'], accept: string[] = [], replayed = trace) {
  const target = implementation<Job, { job: string }>({
    name: 'worker',
    model,
    start: () => ({ state: 'running' }),
    actions: { cancel: (job) => Object.assign(job, { state: 'cancelled' }), ...actions },
    isRefusal: () => true,
    see: { real: (job) => job.state, model: (s) => s.job },
  })
  return replayOnTarget(model, replayed, target, { accept })
}

const overwrite = (job: Job): unknown => Object.assign(job, { state: 'done' })
const finishIfRunning = (job: Job): unknown => job.state === 'running' && overwrite(job)
const refuse = (): never => {
  throw new Error('401 Unauthorized')
}

describe('a refused step', () => {
  it('is prevention if its action succeeds in a control walk', async () => {
    const run = await replayWith({ finish: (job) => finishIfRunning(job) || refuse() })
    expect([run.verdict, run.gaps]).toEqual(['prevented', undefined])
  })

  it.each([
    ['every call is refused', { cancel: refuse, finish: refuse }, 'always-refused:cancel'],
    ['its action is always refused', { finish: refuse }, 'always-refused:finish'],
    ['its action never has an effect', { finish: () => {} }, 'always-refused:finish'],
  ])('is a gap if %s', async (_, actions, name) => {
    expect(await replayWith(actions)).toMatchObject({ verdict: 'inconclusive', gaps: [{ name, isAccepted: false }] })
    expect(await replayWith(actions, [name])).toMatchObject({ verdict: 'prevented', gaps: [{ name, isAccepted: true }] })
  })
})

describe('a step that leaves the state unchanged', () => {
  it('is observed again after its deferred work', async () => {
    const run = await replayWith({ finish: (job) => void setTimeout(overwrite, 10, job) })
    expect(run.verdict).toBe('reproduced')
  })

  it('is observed again if the fixed model still enables it', async () => {
    const late = await replayWith({ finish: (job) => void setTimeout(overwrite, 10, job) }, [], unfixed)
    const fixed = await replayWith({ finish: (job) => void setTimeout(finishIfRunning, 10, job) }, [], unfixed)
    expect([late.verdict, fixed.verdict]).toEqual(['diverged', 'conforms'])
  })

  it('is a gap after a fix of the model if its action never has an effect in time', async () => {
    const run = await replayWith({ finish: (job) => void setTimeout(overwrite, 500, job) }, [], unfixed)
    expect(run).toMatchObject({ verdict: 'inconclusive', gaps: [{ name: 'always-refused:finish' }] })
  })

  it.each([
    ['finish', 'prevented', []],
    ['Finish', 'inconclusive', ['always-refused:finish']],
  ])('needs a control walk on a driver that handles %s', { tags: 'slow' }, async (name, verdict, gaps) => {
    const driver = scriptDriver(`({ action }) => {
      if (action === 'cancel') s.job = 'cancelled'
      if (action === '${name}' && s.job === 'running') s.job = 'done'
      return { state: { job: s.job } }
    }`)
    const run = await replayOnImplementation(model, trace, { driver })
    expect([run.verdict, run.gaps?.map((gap) => gap.name)]).toEqual([verdict, gaps])
  })

  /** Returns an action that sends a request without awaiting it. The server answers after a delay, or never. */
  async function serve(delayMs: number | null, onReply: (job: Job) => unknown): Promise<(job: Job) => Promise<void>> {
    const server = createServer((socket) => socket.on('data', () => delayMs !== null && setTimeout(() => socket.write('ok'), delayMs)))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    return async (job) => {
      const socket = connect((server.address() as AddressInfo).port, '127.0.0.1').on('data', () => onReply(job))
      onTestFinished(() => void socket.destroy())
      await once(socket, 'connect')
      socket.write('finish')
    }
  }

  it('is observed again once its request has been answered', { tags: 'slow' }, async () => {
    expect((await replayWith({ finish: await serve(300, overwrite) })).verdict).toBe('reproduced')
  })

  it('is a gap if its request is never answered', { tags: 'slow' }, async () => {
    const send = await serve(null, overwrite)
    const run = await withWaitLimit(100, () => replayWith({ finish: (job) => finishIfRunning(job) || send(job) }))
    expect(run).toMatchObject({ verdict: 'inconclusive', gaps: [{ name: 'pending-requests' }] })
  })
})

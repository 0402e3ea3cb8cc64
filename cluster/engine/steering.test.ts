import { connect, createServer } from 'node:net'
import { describe, expect, it } from 'vitest'
import { checkCluster } from '../../api/cluster.ts'
import type { Untyped } from '../disk.ts'
import type { ClusterNodeContext, ClusterOptions } from '../options.ts'
import { encodePlan } from '../replay-string.ts'
import { withClusterTest } from '../search.ts'
import { UserWorkload } from '../user-workload.ts'
import { ClusterSimulator } from './simulator.ts'
import { type HeldMessage, Steering } from './steering.ts'

const plan = { seed: 1, nodes: 2, latencyMs: 10, quietMs: 100, steps: [] }
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))
const contentsOf = (messages: readonly HeldMessage[]) => messages.map(({ content }) => content)

function steer(options: ClusterOptions<Untyped>, body: (steering: Steering) => Promise<void>) {
  return withClusterTest(options, { defaultRuns: 1, start: (context) => options.start(context) }, async (test) => {
    const simulator = new ClusterSimulator(plan, { maxEvents: 10_000, keepsLog: true })
    const steering = new Steering(simulator, new UserWorkload(test, simulator, {}))
    try {
      await steering.start()
      await body(steering)
      return simulator
    } finally {
      simulator.close()
    }
  })
}

/** Each call sends its value to the other node, which records it and acknowledges it after a short delay. */
function createEcho(received: unknown[] = []): ClusterOptions<Untyped> {
  return {
    nodes: 2,
    start({ id, send, onMessage }) {
      onMessage(async (value, from) => {
        received.push(value)
        await sleep(3)
        if (value !== 'ack') send(from, 'ack')
      })
      return { send: (value: unknown) => send(1 - id, value), received }
    },
    calls: { send: (node, value) => node.send(value) },
  }
}

const sendValue = async (steering: Steering, value?: string) => (await steering.call(0, 'send', value))[0] as HeldMessage

describe('a steered run', () => {
  it('fires simultaneous timers in the same order after its release, whether or not it has peeked at them', async () => {
    const listFired = async (peeks: boolean): Promise<number[]> => {
      const fired: number[] = []
      const start = ({ id }: ClusterNodeContext) => ({ arm: () => void setTimeout(() => fired.push(id), 50) })
      await steer({ nodes: 2, start, calls: { arm: (node) => node.arm() } }, async (steering) => {
        if (peeks) steering.peekTimer(1)
        for (const node of [0, 1]) await steering.call(node, 'arm')
        await steering.release()
      })
      return fired
    }
    expect([await listFired(true), await listFired(false)]).toEqual([
      [0, 1],
      [0, 1],
    ])
  })

  it('delivers only the chosen messages, and runs their short timers within the step', async () => {
    const received: unknown[] = []
    await steer(createEcho(received), async (steering) => {
      const first = await sendValue(steering, 'a')
      const second = await sendValue(steering, 'b')
      expect(contentsOf(await steering.deliver(second, { keeps: true }))).toEqual(['ack'])
      await steering.drop(first)
      await steering.deliver(second)
      expect(contentsOf(steering.pending)).toEqual(['ack', 'ack'])
    })
    expect(received).toEqual(['b', 'b'])
  })

  it('begins the next step within a handler that overlaps it', async () => {
    await steer(createEcho(), async (steering) => {
      const first = await sendValue(steering)
      const second = await sendValue(steering)
      expect(await steering.deliver(first, { overlaps: true })).toEqual([])
      expect(await steering.deliver(second)).toHaveLength(2)
    })
  })

  it('never reorders a FIFO channel', async () => {
    const received: unknown[] = []
    await steer({ ...createEcho(received), network: 'fifo' }, async (steering) => {
      await steering.call(0, 'send', 'a')
      await steering.deliver(await sendValue(steering, 'b'))
    })
    expect(received).toEqual(['a', 'b'])
  })

  it('fires the timers of the advanced node only, and none before its time', async () => {
    const start = ({ id, send }: ClusterNodeContext) => {
      const startMs = Date.now()
      let ticks = 0
      setInterval(() => ++ticks % 5 === 0 && send(1 - id, { ticks, afterMs: Date.now() - startMs }), 100)
    }
    await steer({ start }, async (steering) => {
      expect(contentsOf(await steering.advance(0))).toEqual([{ ticks: 5, afterMs: 500 }])
      expect(contentsOf(await steering.advance(0))).toEqual([{ ticks: 10, afterMs: 1000 }])
      expect(steering.pending).toHaveLength(2)
      expect(contentsOf(await steering.advance(1))).toEqual([{ ticks: 5, afterMs: 1400 }])
    })
  })

  it('restarts a node with its disk and without its timers', async () => {
    const start = ({ id, send, disk }: ClusterNodeContext) => {
      const life = (disk.get('life') ?? 0) + 1
      disk.set('life', life)
      setTimeout(() => send(1 - id, life), 100)
    }
    await steer({ start }, async (steering) => {
      await steering.restart(0)
      expect(contentsOf(await steering.advance(0))).toEqual([2])
      expect(await steering.advance(0)).toEqual([])
    })
  })

  it('keeps a crashed node down until it is restarted, and loses the messages that reach it meanwhile', async () => {
    const received: unknown[] = []
    const { effectiveSteps } = await steer(createEcho(received), async (steering) => {
      await steering.crash(1)
      await steering.crash(1)
      await steering.wait(5000)
      await steering.deliver(await sendValue(steering, 'lost'))
      const late = await sendValue(steering, 'late')
      await steering.restart(1)
      await steering.deliver(late)
    })
    expect(received).toEqual(['late'])
    expect([...effectiveSteps].filter(({ kind }) => kind === 'crash')).toMatchObject([{ node: 1, durationMs: 5000 }])
  })

  it('restarts a crashed node once it is released', async () => {
    const received: unknown[] = []
    await steer(createEcho(received), async (steering) => {
      await steering.crash(1)
      await steering.call(0, 'send', 'a')
      await steering.release()
    })
    expect(received).toEqual(['a', 'ack'])
  })

  it('lets time pass without firing timers, and keeps them in the order in which they are due', async () => {
    const start = ({ id, send }: ClusterNodeContext) => {
      const startMs = Date.now()
      const sendAfter = (ms: number) => setTimeout(() => send(1 - id, [ms, Date.now() - startMs]), ms)
      sendAfter(300)
      return { sendAfter }
    }
    await steer({ start, calls: { sendAfter: (node, ms) => void node.sendAfter(ms) } }, async (steering) => {
      expect(await steering.wait(1000)).toEqual([])
      await steering.call(0, 'sendAfter', 100)
      expect(contentsOf(await steering.advance(0))).toEqual([[300, 1000]])
      expect(contentsOf(await steering.advance(0))).toEqual([[100, 1100]])
    })
  })

  it('repeats a lasting crash and a wait from its replay string', async () => {
    const options: ClusterOptions<Untyped> = {
      nodes: 2,
      start: () => ({ startMs: Date.now() }),
      always: { isBack: (nodes) => nodes.length === 2 || Date.now() - nodes[0].startMs < 1000 },
    }
    const { replayPlan } = await steer(options, async (steering) => {
      await steering.crash(1)
      await steering.wait(1000)
    })
    await expect(checkCluster({ ...options, replay: encodePlan(replayPlan), quiet: true })).rejects.toThrow(
      /isBack is violated.*node 1 crashes, and is down from then on/s,
    )
  })

  it('completes TCP handshakes by itself, and holds the data', async () => {
    const received: unknown[] = []
    const start = ({ id }: ClusterNodeContext) => {
      if (id === 1) return createServer((socket) => socket.on('data', (data) => received.push(String(data)))).listen(7000)
      const socket = connect(7000)
      socket.write('head ')
      return socket.write('body')
    }
    await steer({ start }, async (steering) => {
      expect([steering.pending.length, received]).toEqual([1, []])
      await steering.deliver(steering.pending[0] as HeldMessage)
    })
    expect(received.join('')).toBe('head body')
  })

  it('delivers everything once it is released', async () => {
    const received: unknown[] = []
    await steer(createEcho(received), async (steering) => {
      await steering.call(0, 'send', 'a')
      await steering.release()
    })
    expect(received).toEqual(['a', 'ack'])
  })

  it('is repeated by its replay string', async () => {
    const options: ClusterOptions<Untyped> = {
      ...createEcho(),
      start: (context) => createEcho().start(context),
      always: { ordered: (nodes) => nodes.every(({ received }) => received[0] !== 2) },
    }
    const { violation, replayPlan } = await steer(options, async (steering) => {
      await steering.call(0, 'send')
      await steering.deliver(await sendValue(steering))
    })
    expect(violation?.property).toBe('ordered')
    const replay = encodePlan(replayPlan)
    await expect(checkCluster({ ...options, replay, quiet: true })).rejects.toMatchObject({ property: 'ordered', replay })
  })
})

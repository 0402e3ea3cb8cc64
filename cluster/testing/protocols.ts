/** Four small protocols as ordinary async code. Each is correct unless it is given the name of one of its bugs. */
import { register } from '../../properties/index.ts'
import type { Untyped } from '../disk.ts'
import type { ClusterNodeContext, ClusterOptions } from '../options.ts'

export interface TestProtocol {
  /** The property that each planted bug violates. */
  readonly bugs: Readonly<Record<string, string>>
  readonly create: (bug?: string) => ClusterOptions<Untyped>
}

type QuorumCall = (method: string, body?: unknown) => Promise<Untyped[]>

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

/** Returns a function that calls a method on all nodes, and resolves with the truthy replies of a majority. */
function serveQuorumCalls({ id, peers, send, onMessage }: ClusterNodeContext, methods: Untyped, countsDuplicates = false): QuorumCall {
  const waiting = new Map<number, (reply: unknown, from: number) => void>()
  onMessage(({ call, method, body }, from) =>
    method ? send(from, { call, body: methods[method](body, from) }) : waiting.get(call)?.(body, from),
  )
  return (method, body) =>
    new Promise((resolve, reject) => {
      const call = Math.random()
      const replies = new Map<number, unknown>()
      setTimeout(() => {
        waiting.delete(call)
        reject(new Error('timeout'))
      }, 1000)
      waiting.set(call, (reply, from) => {
        if (reply) replies.set(countsDuplicates ? replies.size : from, reply)
        if (2 * replies.size > peers.length + 1) resolve([...replies.values()])
      })
      for (const to of [id, ...peers]) send(to, { call, method, body })
    })
}

const quorumRegister: TestProtocol = {
  bugs: { 'no-write-back': 'linearizable', 'memory-only': 'linearizable', 'counts-replies': 'linearizable' },
  create: (bug) => ({
    start(context) {
      const store = bug === 'memory-only' ? new Map() : context.disk
      const get = (): Untyped => store.get('cell') ?? { stamp: 0, value: null }
      const put = (cell: Untyped): boolean => {
        if (cell.stamp > get().stamp) store.set('cell', cell)
        return true
      }
      const ask = serveQuorumCalls(context, { get, put }, bug === 'counts-replies')
      const readNewest = async (): Promise<Untyped> => (await ask('get')).reduce((a, b) => (b.stamp > a.stamp ? b : a))
      return {
        async write(value: number) {
          await ask('put', { value, stamp: Math.floor((await readNewest()).stamp) + 1 + Math.random() })
        },
        async read() {
          const cell = await readNewest()
          if (bug !== 'no-write-back') await ask('put', cell)
          return cell.value
        },
      }
    },
    calls: { read: (node) => node.read(), write: (node, value) => node.write(value) },
    linearizable: register,
  }),
}

const leaseElection: TestProtocol = {
  bugs: { 'lease-from-reply': 'oneLeader', 'grant-not-stored': 'oneLeader', 'timeout-ends-loop': 'someLeader' },
  create: (bug) => ({
    start(context) {
      const leaseMs = 800
      const store = bug === 'grant-not-stored' ? new Map() : context.disk
      const grant = (_: unknown, from: number): boolean => {
        if (store.get('holder') !== from && Date.now() < store.get('until')) return false
        store.set('holder', from).set('until', Date.now() + leaseMs)
        return true
      }
      const ask = serveQuorumCalls(context, { grant })
      let until = 0
      const campaign = async (): Promise<void> => {
        for (;;) {
          await sleep(100 + 300 * Math.random())
          const asked = Date.now()
          try {
            await ask('grant')
            until = (bug === 'lease-from-reply' ? Date.now() : asked) + leaseMs
          } catch {
            if (bug === 'timeout-ends-loop') return
          }
        }
      }
      void campaign()
      return { leads: () => Date.now() < until }
    },
    always: { oneLeader: (nodes) => nodes.filter((node) => node.leads()).length <= 1 },
    eventually: { someLeader: (nodes) => nodes.some((node) => node.leads()) },
  }),
}

const logSync: TestProtocol = {
  bugs: { 'cursor-moves-on-send': 'converged', 'appends-duplicates': 'converged' },
  create: (bug) => ({
    start({ id, peers, disk, send, onMessage }) {
      const logOf = (owner: number): number[] => disk.get(owner) ?? []
      const cursors = new Map<number, number>()
      onMessage(({ offset, items, length }, from) => {
        if (!items) return cursors.set(from, length)
        const log = logOf(from)
        if (offset === log.length || (bug === 'appends-duplicates' && offset < log.length)) disk.set(from, [...log, ...items])
        return send(from, { length: logOf(from).length })
      })
      setInterval(() => {
        for (const to of peers) {
          const offset = cursors.get(to) ?? 0
          if (offset < logOf(id).length) send(to, { offset, items: logOf(id).slice(offset) })
          if (bug === 'cursor-moves-on-send') cursors.set(to, logOf(id).length)
        }
      }, 250)
      return { add: (item: number) => void disk.set(id, [...logOf(id), item]), items: () => [...disk.values()].flat().sort().join() }
    },
    calls: { add: (node, value) => node.add(value) },
    eventually: { converged: (nodes) => new Set(nodes.map((node) => node.items())).size === 1 },
  }),
}

const transfers: TestProtocol = {
  bugs: { 'ids-restart': 'conserved', 'check-before-await': 'conserved' },
  create: (bug) => ({
    start({ id, peers, disk, send, onMessage }) {
      const balance = (): number => disk.get('balance') ?? 0
      const counters = bug === 'ids-restart' ? new Map() : disk
      onMessage(async ({ key, amount }, from) => {
        if (!amount) return disk.delete(key)
        const wasNew = !disk.has(`seen ${key}`)
        await sleep(5)
        if (bug === 'check-before-await' ? wasNew : !disk.has(`seen ${key}`))
          disk.set('balance', balance() + amount).set(`seen ${key}`, true)
        return send(from, { key })
      })
      setInterval(() => {
        for (const [key, amount] of disk) if (key.startsWith('out ')) send((id + 1) % (peers.length + 1), { key, amount })
      }, 500)
      const pay = (amount: number): void => {
        counters.set('next', (counters.get('next') ?? 0) + 1)
        disk.set('balance', balance() - amount).set(`out ${counters.get('next')}`, amount)
      }
      return { pay, balance }
    },
    calls: { pay: (node, value) => node.pay(value) },
    eventually: { conserved: (nodes) => nodes.reduce((sum, node) => sum + node.balance(), 0) === 0 },
  }),
}

export const protocols: Readonly<Record<'quorumRegister' | 'leaseElection' | 'logSync' | 'transfers', TestProtocol>> = {
  quorumRegister,
  leaseElection,
  logSync,
  transfers,
}

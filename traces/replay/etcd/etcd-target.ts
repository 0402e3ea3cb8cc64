import { thrownText } from '../../../core/errors.ts'
import { LockAdapter } from '../locks/lock-adapter.ts'
import { lockPlan } from '../locks/lock-plan.ts'
import { RegisterAdapter } from '../registers/register-adapter.ts'
import { registerPlan } from '../registers/register-plan.ts'
import { levelFor, type OpenTarget, openInWorkplace, required, requirePrivate, type Target, type TargetOptions } from '../target.ts'
import { EtcdClient } from './etcd-client.ts'
import { EtcdCluster, etcdProgram, etcdRemedy } from './etcd-cluster.ts'
import { EtcdLock } from './etcd-lock.ts'
import { EtcdRegister } from './etcd-register.ts'

const readLevels = ['serializable', 'linearizable'] as const
const lockLevels = ['unfenced', 'fenced'] as const

export const etcdTarget: Target = {
  name: 'etcd',
  about: 'etcd: a private cluster, or for locks your own server',
  models: ['raft-clients', 'chubby'],
  levels: [...readLevels, ...lockLevels],
  missing: () => (etcdProgram() === null ? etcdRemedy : null),
  plan: (replayed) => (replayed.trace.model === 'chubby' ? lockPlan(replayed) : registerPlan(replayed)),
  open: (options, { nodes = 3 }, { trace }) => (trace.model === 'chubby' ? openLock(options) : openRegister(options, nodes)),
}

async function openLock(options: TargetOptions): Promise<OpenTarget> {
  const { url, keep = false } = options
  const level = levelFor('chubby', lockLevels, options)
  return openInWorkplace('etcd', options, async ({ workplace, name, closingToo }) => {
    const start = async (): Promise<EtcdCluster> => EtcdCluster.start(workplace(), required(etcdProgram(), etcdRemedy), 3)
    const clients = url === undefined ? closingToo(await start()).clients : [await answering(url)]
    const root = `/${name}/`
    const lock = new EtcdLock(clients, { level, isFenced: level === 'fenced', root, keep })
    return { adapter: new LockAdapter(lock), where: `keys ${root}*` }
  })
}

/** @throws where no etcd is */
async function answering(url: string): Promise<EtcdClient> {
  const client = new EtcdClient(url)
  try {
    await client.status()
  } catch (error) {
    const { cause = error } = error as { readonly cause?: unknown }
    const said = `no etcd answers at ${url}: ${thrownText(cause)}`
    throw new Error(said.replaceAll(/\/\/[^/\s]*@/g, '//'))
  }
  return client
}

async function openRegister(options: TargetOptions, nodes: number): Promise<OpenTarget> {
  const reads = levelFor('raft-clients', readLevels, options)
  requirePrivate(options, 'etcd: this trace controls the messages between servers, which needs private ones')
  return openInWorkplace('etcd', options, async ({ workplace, name, closingToo }) => {
    const cluster = closingToo(await EtcdCluster.start(workplace(), required(etcdProgram(), etcdRemedy), nodes))
    return { adapter: new RegisterAdapter(new EtcdRegister(cluster, name, reads), nodes), where: `key ${name}` }
  })
}

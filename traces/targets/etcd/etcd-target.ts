import { thrownText } from '../../../core/errors.ts'
import { EtcdClient, EtcdError } from '../../../servers/etcd/etcd-client.ts'
import { EtcdCluster, etcdProgram, etcdRemedy } from '../../../servers/etcd/etcd-cluster.ts'
import { requireInstalled } from '../../../servers/require-installed.ts'
import { checkParameters, parseTargetUrl, urlError } from '../../../servers/target-url.ts'
import { LockAdapter } from '../../replay/locks/lock-adapter.ts'
import { lockPlan } from '../../replay/locks/lock-plan.ts'
import { RegisterAdapter } from '../../replay/registers/register-adapter.ts'
import { registerPlan } from '../../replay/registers/register-plan.ts'
import { levelFor, type OpenTarget, openInSandbox, requirePrivate, type Target, type TargetOptions } from '../../replay/target.ts'
import { EtcdLock } from './etcd-lock.ts'
import { EtcdRegister } from './etcd-register.ts'

const readLevels = ['serializable', 'linearizable'] as const
const lockLevels = ['unfenced', 'fenced'] as const

/** The `etcd` target, which replays register traces (`raft-clients`) and lock traces (`chubby`). */
export const etcdTarget: Target = {
  name: 'etcd',
  about: 'etcd: a private cluster, or your own server for lock traces',
  models: ['raft-clients', 'chubby'],
  levels: [...readLevels, ...lockLevels],
  acceptsUrl: true,
  missing: () => (etcdProgram() === null ? etcdRemedy : null),
  plan: (replayed) => (replayed.trace.model === 'chubby' ? lockPlan(replayed) : registerPlan(replayed)),
  open: (options, { nodes = 3 }, { trace }) => (trace.model === 'chubby' ? openLock(options) : openRegister(options, nodes)),
}

async function openLock(options: TargetOptions): Promise<OpenTarget> {
  const { url, keep = false } = options
  const level = levelFor('chubby', lockLevels, options)
  return openInSandbox('etcd', options, async ({ sandbox, name, closeLater }) => {
    const start = async (): Promise<EtcdCluster> => EtcdCluster.start(sandbox(), requireInstalled(etcdProgram(), etcdRemedy), 3)
    const { clients, warnings } = url === undefined ? { clients: closeLater(await start()).clients, warnings: [] } : await connect(url)
    const root = `/${name}/`
    const lock = new EtcdLock(clients, { level, isFenced: level === 'fenced', root, keep })
    return { adapter: new LockAdapter(lock), where: `keys ${root}*`, warnings }
  })
}

/** Logs in to the server given with --target, and checks that it responds. */
async function connect(text: string): Promise<{ readonly clients: readonly EtcdClient[]; readonly warnings: readonly string[] }> {
  const url = parseTargetUrl(text, { schemes: /^https?$/, defaultScheme: 'http', example: 'http://USER:PASSWORD@HOST:2379' })
  const { scheme, user, password, host, port, path } = url
  if (user === '' && password !== '') throw urlError(text, 'a password requires a user, as in http://USER:PASSWORD@HOST:2379')
  const warnings = [...checkParameters(url, [], scheme === 'https' ? null : 'use https://')]
  const base = `${scheme}://${host.includes(':') ? `[${host}]` : host}${port === '' ? '' : `:${port}`}${encodeURI(path)}`
  const client = new EtcdClient(base, user === '' ? null : { name: user, password })
  try {
    if (!(await client.logIn()))
      warnings.push('The user and password of --target have no effect: the server has authentication turned off.')
    await client.status()
  } catch (error) {
    const { cause = error } = error as { readonly cause?: unknown }
    const problem =
      error instanceof EtcdError ? `the server at ${client.url} rejected the connection` : `cannot reach etcd at ${client.url}`
    throw new Error(`${problem}: ${thrownText(cause)}`)
  }
  return { clients: [client], warnings }
}

async function openRegister(options: TargetOptions, nodes: number): Promise<OpenTarget> {
  const reads = levelFor('raft-clients', readLevels, options)
  requirePrivate(options, 'etcd: this trace controls the messages between servers, which requires private servers')
  return openInSandbox('etcd', options, async ({ sandbox, name, closeLater }) => {
    const cluster = closeLater(await EtcdCluster.start(sandbox(), requireInstalled(etcdProgram(), etcdRemedy), nodes))
    return { adapter: new RegisterAdapter(new EtcdRegister(cluster, name, reads), nodes), where: `key ${name}` }
  })
}

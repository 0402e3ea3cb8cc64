/** Replays on a user's etcd with authentication. */
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { EtcdClient } from '../../../servers/etcd/etcd-client.ts'
import { EtcdCluster, etcdProgram, etcdRemedy } from '../../../servers/etcd/etcd-cluster.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { lockTrace, replayOnUrl } from '../testing/user-servers.ts'

const program = etcdProgram()
const locks = lockTrace()

describe.skipIf(program === null)(`a user's etcd${program === null ? ` (skipped: ${etcdRemedy})` : ''}`, () => {
  let sandbox: ServerSandbox
  let cluster: EtcdCluster
  let root: EtcdClient
  const urlFor = (login: string): string => root.url.replace('//', `//${login}`)
  const post = async (path: string, body: object): Promise<void> => {
    const response = await fetch(`${root.url}/v3/auth/${path}`, { method: 'POST', body: JSON.stringify(body) })
    expect(response.status, await response.text()).toBe(200)
  }

  beforeAll(async () => {
    sandbox = new ServerSandbox('etcd-target-test')
    cluster = await EtcdCluster.start(sandbox, program ?? '', 1)
    root = new EtcdClient(cluster.clients[0]?.url ?? '', { name: 'root', password: 's3@/cret' })
    await post('user/add', { name: 'root', password: 's3@/cret' })
    await post('user/add', { name: 'guest', password: 'guest' })
    await post('role/add', { name: 'root' })
    await post('user/grant', { user: 'root', role: 'root' })
    await post('enable', {})
    await root.logIn()
  })
  afterEach(async () => expect(await root.leases()).toEqual([]))
  afterAll(async () => {
    await sandbox?.close()
    await cluster?.close()
  })

  it('logs in with the user and password of the URL', async () => {
    expect(await replayOnUrl('etcd', locks, { url: urlFor('root:s3%40%2Fcret@'), runs: 2 })).toMatch(/^reproduced: /)
  })

  it('reports a wrong login without revealing the password', async () => {
    await expect(replayOnUrl('etcd', locks, { url: urlFor('root:wrong@') })).rejects.toThrow(
      `etcd: the server at ${root.url} rejected the connection: etcdserver: authentication failed`,
    )
  })

  it('is inconclusive for a user who may not write, and revokes its lease', async () => {
    expect(await replayOnUrl('etcd', locks, { url: urlFor('guest:guest@') })).toBe('inconclusive: etcdserver: permission denied')
  })
})

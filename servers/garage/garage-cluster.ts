/** A private Garage cluster in which every node stores every key, and each request reaches only the nodes chosen for it. */
import { randomBytes } from 'node:crypto'
import type { ServerResources } from '../server-sandbox.ts'
import { waitForCluster, waitOrThrow } from '../wait.ts'
import { type Quorums, quorumsOf } from './consistency-modes.ts'
import { accessKeyId, bucketName, GarageNode, type GarageResponse, type GarageSettings, type NodeResponses } from './garage-node.ts'

interface NodeInfo {
  readonly nodeId: string
  readonly garageVersion: string
}

interface Member extends NodeInfo {
  readonly node: GarageNode
}

interface Worker {
  readonly name: string
  readonly state: unknown
}

/**
 * The number of probes that a new connection must survive. Garage also reconnects by itself, and a handshake that finishes second replaces
 * the connection and fails its calls. Such a handshake began before the first one ended, so it is over after this many round trips.
 */
const handshakeRoundTrips = 4

/** The time after which a probe is repeated. A call on a connection that is being reset may get no response. */
const probeTimeoutMs = 5000

export class GarageCluster {
  readonly quorums: Quorums
  readonly #members: readonly Member[]

  private constructor(members: readonly Member[], quorums: Quorums) {
    this.quorums = quorums
    this.#members = members
  }

  /**
   * Starts the nodes of a private cluster.
   * @throws ServerError if the nodes do not start or form a cluster
   */
  static async start(resources: ServerResources, settings: Omit<GarageSettings, 'secret'>): Promise<GarageCluster> {
    const secret = randomBytes(32).toString('hex')
    const members: Member[] = []
    for (let i = 0; i < settings.replicas; i++) {
      const node = await GarageNode.start(resources, `garage-${i}`, { ...settings, secret })
      const { success } = await node.callAdmin<NodeResponses<NodeInfo>>('GetNodeInfo?node=self')
      members.push(...Object.values(success).map((info) => ({ ...info, node })))
    }
    const cluster = new GarageCluster(members, quorumsOf(settings.mode, settings.replicas))
    await Promise.all(members.map(({ node }) => cluster.#connect(node, members)))
    await cluster.#applyLayout()
    await cluster.#createBucket(secret)
    await cluster.#waitForAntiEntropy()
    return cluster
  }

  /** The version number of Garage. It is empty if the build reports a commit instead, as that of conda-forge does. */
  get version(): string {
    return /\d+\.\d+\.\d+/.exec(this.#member(0).garageVersion)?.[0] ?? ''
  }

  /**
   * Sends a request to the first of `replicas`, while all nodes that are not among them are unreachable. If Garage acknowledges a
   * write, all of `replicas` have stored it on return.
   */
  async runOn(replicas: readonly number[], send: (coordinator: GarageNode) => Promise<GarageResponse>): Promise<GarageResponse> {
    const reachable = replicas.map((i) => this.#member(i))
    const { node } = reachable[0] as Member
    for (const member of this.#members) {
      if (reachable.includes(member)) member.node.link.heal()
      else member.node.link.cut()
    }
    await this.#connect(node, reachable)
    if (replicas.length <= this.quorums.W) return send(node)
    const before = await countOpenCalls(node)
    const response = await send(node)
    await waitOrThrow('Garage to finish replicating', async () => (await countOpenCalls(node)) <= before)
    return response
  }

  /** Tests whether a node has tried to synchronize stored values with another. */
  async hasRunAntiEntropy(): Promise<boolean> {
    const metrics = await Promise.all(this.#members.map(({ node }) => node.readMetrics()))
    return countCalls(metrics.join('\n'), 'rpc_request_counter', 'sync') > 0
  }

  /** Waits until the calls of `node` succeed for the members in `reachable`, and fail for all others. */
  async #connect(node: GarageNode, reachable: readonly Member[]): Promise<void> {
    const peers = reachable.map((member) => `${member.nodeId}@${member.node.address}`)
    const isAsRequired = async (member: Member): Promise<boolean> => {
      const { success } = await node.callAdmin<NodeResponses<NodeInfo>>(`GetNodeInfo?node=${member.nodeId}`, undefined, probeTimeoutMs)
      return member.nodeId in success === reachable.includes(member)
    }
    const others = this.#members.filter((member) => member.node !== node)
    const probe = async (): Promise<boolean> => (await Promise.all(others.map(isAsRequired))).every(Boolean)
    await waitForCluster('Garage to connect to its peers', async () => {
      // A probe throws if the node has never heard of the peer.
      if (await probe().catch(() => false)) return true
      await node.callAdmin('ConnectClusterNodes', peers)
      for (let trip = 0; trip < handshakeRoundTrips; trip++) if (!(await probe())) return false
      return true
    })
  }

  async #applyLayout(): Promise<void> {
    const { node: first } = this.#member(0)
    const roles = this.#members.map(({ nodeId }) => ({ id: nodeId, zone: 'local', capacity: 2 ** 20, tags: [] }))
    await first.callAdmin('UpdateClusterLayout', { roles })
    await first.callAdmin('ApplyClusterLayout', { version: 1 })
    await this.#waitForEach(
      'apply the layout',
      async (node) => (await node.callAdmin<{ minAck: number }>('GetClusterLayoutHistory')).minAck === 1,
    )
  }

  async #createBucket(secretAccessKey: string): Promise<void> {
    const { node: first } = this.#member(0)
    await first.callAdmin('ImportKey', { accessKeyId, secretAccessKey })
    const { id } = await first.callAdmin<{ id: string }>('CreateBucket', { globalAlias: bucketName })
    await first.callAdmin('AllowBucketKey', { bucketId: id, accessKeyId, permissions: { read: true, write: true } })
    await this.#waitForEach('serve the bucket', async (node) => (await node.request('s3', 'absent')).body.includes('NoSuchKey'))
  }

  /**
   * Waits until every node has finished its round of anti-entropy. Anti-entropy cannot be switched off. A new layout starts a round, and
   * the next one follows ten minutes later.
   */
  async #waitForAntiEntropy(): Promise<void> {
    await this.#waitForEach('finish anti-entropy', async (node) => {
      const { success } = await node.callAdmin<NodeResponses<readonly Worker[]>>('ListWorkers?node=self', {})
      const workers = Object.values(success).flat()
      return ['object sync', 'k2v_item sync'].every((name) => workers.find((worker) => worker.name === name)?.state === 'idle')
    })
  }

  async #waitForEach(what: string, isDone: (node: GarageNode) => Promise<boolean>): Promise<void> {
    for (const { node } of this.#members) await waitForCluster(`Garage to ${what}`, () => isDone(node))
  }

  #member(i: number): Member {
    return this.#members[i] as Member
  }
}

/** Counts the reads and writes that a node has sent to replicas and that have not returned. A cancelled call stays in the count. */
async function countOpenCalls(node: GarageNode): Promise<number> {
  const metrics = await node.readMetrics()
  return countCalls(metrics, 'rpc_request_counter', 'table') - countCalls(metrics, 'rpc_duration_count', 'table')
}

/** Sums a metric over the calls for S3 objects and K2V items: reads and writes if `endpoint` is `table`, and anti-entropy if it is `sync`. */
function countCalls(metrics: string, metric: string, endpoint: 'table' | 'sync'): number {
  const samples = metrics.matchAll(new RegExp(`^${metric}\\{.*/${endpoint}\\.rs/Rpc:(?:object|k2v_item)".*\\} (\\d+)$`, 'gm'))
  return [...samples].reduce((sum, [, count]) => sum + Number(count), 0)
}

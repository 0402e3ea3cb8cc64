/** An adapter for a two-node Redis Cluster that migrates a slot with two keys. */
import type { Json } from '../../../checker/index.ts'
import { done, type OperationResult, type StepResult } from '../../../servers/operation-result.ts'
import { RedisClients } from '../../../servers/redis/redis-clients.ts'
import type { RedisServer } from '../../../servers/redis/redis-server.ts'
import { privateTimeoutMs } from '../../../servers/timeout.ts'
import { waitOrThrow } from '../../../servers/wait.ts'
import type { SystemFacts } from '../../document/recorded-run.ts'
import type { Adapter, Capability, RealStep } from '../../replay/adapter.ts'
import { type ClientCommand, keys, keysFactName, type MoveOperation } from './redis-cluster-plan.ts'

/** The names of the keys in Redis. The hash tag in braces puts both keys in the same slot. */
const keyNames = keys.map((key) => `{slot}:${key}`)
const slotCount = 16_384
/** The position of the configuration epoch in a line of CLUSTER NODES. */
const epochColumn = 6

/**
 * Returns the server settings for a cluster node. Nodes are not marked as failed during a run, and a node that loses its last slot does not
 * become a replica.
 */
export function clusterSettings(busPort: number): readonly string[] {
  return [
    ...['--cluster-enabled', 'yes'],
    ...['--cluster-port', String(busPort)],
    ...['--cluster-node-timeout', '60000'],
    ...['--cluster-allow-replica-migration', 'no'],
  ]
}

export class RedisCluster implements Adapter {
  readonly capabilities: ReadonlySet<Capability> = new Set<Capability>(['operation'])
  readonly #servers: readonly RedisServer[]
  readonly #clients: RedisClients
  /** The cluster node IDs. */
  #ids: readonly string[] = []
  #slot = 0
  /** The index of the node that owns the slot. */
  #owner = 0
  #product = 'Redis'

  /** @param servers Two servers started with `clusterSettings`. */
  constructor(servers: readonly RedisServer[]) {
    this.#servers = servers
    this.#clients = new RedisClients(servers.map(({ address }) => address))
  }

  get name(): string {
    return `${this.#product}, a cluster of ${this.#servers.length} nodes`
  }

  async setup(): Promise<void> {
    this.#product = await (await this.#clients.of('admin')).product()
    this.#ids = await Promise.all(this.#servers.map(async (_, node) => String(await this.#adminCommand(node, 'CLUSTER', 'MYID'))))
    this.#slot = Number(await this.#adminCommand(0, 'CLUSTER', 'KEYSLOT', keyNames[0] ?? ''))
    await this.#adminCommand(0, 'CLUSTER', 'ADDSLOTSRANGE', 0, slotCount - 1)
    // The nodes would resolve a tie between their epochs at an arbitrary time during a run.
    for (const node of [0, 1]) await this.#adminCommand(node, 'CLUSTER', 'SET-CONFIG-EPOCH', 2 - node)
    const [, busPort = ''] = (await this.#adminCommand(1, 'CONFIG', 'GET', 'cluster-port')) as readonly string[]
    await this.#adminCommand(0, 'CLUSTER', 'MEET', '127.0.0.1', this.#servers[1]?.port ?? 0, busPort)
    await waitOrThrow('both nodes to agree on the slot assignment', async () => {
      const states = await Promise.all(this.#servers.map((_, node) => this.#adminCommand(node, 'CLUSTER', 'INFO')))
      return states.every((info) => /^cluster_state:ok/m.test(String(info)))
    })
    await this.#awaitEpochs()
  }

  async step(step: RealStep): Promise<StepResult> {
    if (step.kind !== 'operation') throw new Error(`a cluster does not support steps of kind ${step.kind}`)
    if (step.node !== undefined)
      return { outcome: await this.#serve(step.actor, Number(step.node), step.argument as unknown as ClientCommand), completed: [] }
    await this.#move(step.operation as MoveOperation, step.argument as number)
    return { outcome: done, completed: [] }
  }

  async observe(): Promise<SystemFacts> {
    const held = await Promise.all(
      this.#servers.map((_, node) => this.#adminCommand(node, 'CLUSTER', 'GETKEYSINSLOT', this.#slot, keys.length)),
    )
    return Object.fromEntries(
      held.map((found, node) => [keysFactName(node), keys.filter((_, i) => (found as readonly Json[]).includes(keyNames[i] ?? ''))]),
    )
  }

  /** Empties the slot, and migrates it back to the first node if it has moved. */
  async reset(): Promise<boolean> {
    for (const node of [0, 1]) {
      await this.#adminCommand(node, 'FLUSHALL')
      await this.#setSlot(node, 'STABLE')
    }
    if (this.#owner === 1) {
      await this.#setSlot(0, 'IMPORTING', this.#ids[1] ?? '')
      await this.#assignSlot(0)
    }
    return true
  }

  async teardown(): Promise<void> {
    this.#clients.close()
  }

  /** Executes an administrator's operation. */
  async #move(operation: MoveOperation, key: number): Promise<void> {
    const [source = '', target = ''] = this.#ids
    switch (operation) {
      case 'importSlot':
        await this.#setSlot(1, 'IMPORTING', source)
        break
      case 'migrateSlot':
        await this.#setSlot(0, 'MIGRATING', target)
        break
      case 'moveKey':
        await this.#adminCommand(0, 'MIGRATE', '127.0.0.1', this.#servers[1]?.port ?? 0, keyNames[key] ?? '', 0, privateTimeoutMs)
        break
      case 'finish':
        await this.#assignSlot(1)
        break
      case 'giveUp':
        for (const node of [0, 1]) await this.#setSlot(node, 'STABLE')
    }
  }

  /** Completes a migration. As the CLUSTER SETSLOT documentation requires, the destination node is updated first. */
  async #assignSlot(owner: number): Promise<void> {
    for (const node of [owner, 1 - owner]) await this.#setSlot(node, 'NODE', this.#ids[owner] ?? '')
    this.#owner = owner
    await this.#awaitEpochs()
  }

  #setSlot(node: number, ...to: readonly string[]): Promise<Json> {
    return this.#adminCommand(node, 'CLUSTER', 'SETSLOT', this.#slot, ...to)
  }

  async #serve(client: string, node: number, { key, value, isAsking }: ClientCommand): Promise<OperationResult> {
    const connection = await this.#clients.of(client, node)
    if (isAsking) await connection.commandOrThrow('ASKING')
    const name = keyNames[key] ?? ''
    const outcome = value === null ? await connection.command('GET', name) : await connection.command('SET', name, value)
    if (outcome.kind === 'ok')
      return value === null ? { kind: 'ok', value: { read: outcome.value === null ? null : Number(outcome.value) } } : done
    if (outcome.kind !== 'error' || (outcome.code !== 'ASK' && outcome.code !== 'MOVED')) return outcome
    // Redirections are expected outcomes. Replace the port in the message with the node's index.
    const to = this.#servers.findIndex(({ port }) => outcome.message.endsWith(`:${port}`))
    return { kind: 'error', code: outcome.code, message: `node ${to}`, definite: true }
  }

  /**
   * Waits until the nodes know each other's configuration epoch. A node that imports a slot takes an epoch above those that it knows. If
   * it has missed one, gossip that the previous owner sent before the migration can take the slot back.
   */
  #awaitEpochs(): Promise<void> {
    const readEpochs = async (node: number): Promise<string> => {
      const lines = String(await this.#adminCommand(node, 'CLUSTER', 'NODES')).split('\n')
      return this.#ids.map((id) => lines.find((line) => line.startsWith(id))?.split(' ')[epochColumn]).join()
    }
    return waitOrThrow('both nodes to agree on their epochs', async () => (await readEpochs(0)) === (await readEpochs(1)))
  }

  async #adminCommand(node: number, command: string, ...args: readonly (string | number)[]): Promise<Json> {
    return (await this.#clients.of('admin', node)).commandOrThrow(command, ...args)
  }
}

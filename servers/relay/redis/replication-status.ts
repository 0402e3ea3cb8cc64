/** What a node tells its clients about replication. An offset is a position, so it counts commits and not bytes. */
import type { RespValue } from '../../wire/resp.ts'

export const redisPort = 6379

export interface ReplicationMember {
  readonly host: string
  readonly isRunning: boolean
  readonly position: number
}

export class ReplicationStatus {
  readonly #own: ReplicationMember
  /** The node that this one replicates. */
  readonly #primary: ReplicationMember | undefined
  readonly #replicas: readonly ReplicationMember[]

  constructor(own: ReplicationMember, primary: ReplicationMember | undefined, replicas: readonly ReplicationMember[]) {
    this.#own = own
    this.#primary = primary
    this.#replicas = replicas
  }

  get isReplica(): boolean {
    return this.#primary !== undefined
  }

  /** Returns the number of running replicas that have reached a position. `prepare` has none, and every replica begins with its data. */
  countReplicas(position: number | undefined): number {
    if (position === undefined) return this.#replicas.length
    return this.#listConnected().filter((replica) => replica.position >= position).length
  }

  /** Returns the reply to ROLE. */
  describeRole(): RespValue {
    const [primary, { position }] = [this.#primary, this.#own]
    if (primary === undefined)
      return ['master', position, this.#listConnected().map((one) => [one.host, String(redisPort), String(one.position)])]
    return ['slave', primary.host, redisPort, ...(primary.isRunning ? ['connected', position] : ['connect', -1])]
  }

  /** Returns the lines of INFO REPLICATION. */
  formatInfo(): string {
    const [primary, { position }, connected] = [this.#primary, this.#own, this.#listConnected()]
    const facts = {
      role: primary === undefined ? 'master' : 'slave',
      ...(primary && {
        master_host: primary.host,
        master_port: redisPort,
        master_link_status: primary.isRunning ? 'up' : 'down',
        master_sync_in_progress: 0,
        slave_read_repl_offset: position,
        slave_repl_offset: position,
        slave_read_only: 1,
      }),
      connected_slaves: connected.length,
      ...Object.fromEntries(
        connected.map((one, i) => [`slave${i}`, `ip=${one.host},port=${redisPort},state=online,offset=${one.position},lag=0`]),
      ),
      master_repl_offset: position,
    }
    return Object.entries(facts)
      .map(([name, value]) => `${name}:${value}\r\n`)
      .join('')
  }

  #listConnected(): ReplicationMember[] {
    return this.#replicas.filter(({ isRunning }) => isRunning)
  }
}

/** Lets checks take turns in creating roles, whose names are the same for all databases of a server. */
import type { Client } from 'pg'
import { startRealTimer } from '../../../core/timers.ts'
import { rewriteCode } from './rewrite.ts'
import { sleepLockKey } from './virtual-catalog.ts'

/** The keys of the advisory locks that a check holds while it uses roles that checks have created, and while it creates some. */
export const roleUseLock: string = `${sleepLockKey}, 0`
const roleCreationLock = `${sleepLockKey}, -1`
const roleCreation = /\bcreate\s+(role|user|group)\b/i
/** The real time between two attempts to get a turn. */
const retryMs = 100

export interface RoleOwner {
  /** See `ScratchServer.name`. */
  readonly name: string
  /** Whether another check can create roles on the server at the same time. */
  readonly needsTurn: boolean
  /** The queries for `executeListed` that drop what dead checks have left. */
  readonly reclaimQueries: readonly string[]
}

/** The roles that one `prepare` creates. The turn lasts as long as the connection. */
export class RoleTurn {
  readonly #owner: RoleOwner
  readonly #connect: () => Promise<Client>
  #client: Client | undefined
  /** The roles that existed when the turn began. */
  #earlier: Promise<string[]> | undefined
  /** The statements that have created roles. */
  #sql = ''
  #isAborted = false

  constructor(owner: RoleOwner, connect: () => Promise<Client>) {
    this.#owner = owner
    this.#connect = connect
  }

  /** Resolves once a statement may be sent. `adopt` must follow the last one. */
  async admit(sql: string): Promise<void> {
    if (!roleCreation.test(sql)) return
    this.#sql += sql
    // A migration puts the command into a block in order to skip it if the role exists. It can then share the roles of another check.
    this.#earlier ??= this.#begin(!roleCreation.test(rewriteCode(sql, (code, isNested) => (isNested ? '' : code))))
    await this.#earlier
  }

  /** Ends the wait for a turn. The check then goes on, and the server refuses a name that is taken. */
  abort(): void {
    this.#isAborted = true
  }

  /** Takes the ownership of the new roles that the statements name. Any other may be another client's. Returns whether there was a turn. */
  async adopt(): Promise<boolean> {
    const [earlier, client] = [await this.#earlier, this.#client]
    if (earlier === undefined || client === undefined) return false
    for (const role of await listRoles(client))
      if (!earlier.includes(role) && this.#sql.toLowerCase().includes(role.toLowerCase()))
        await client.query(`comment on role ${client.escapeIdentifier(role)} is '${this.#owner.name}'`)
    await client.query(`select pg_advisory_unlock(${roleCreationLock})`)
    return true
  }

  /** Drops the roles that a query lists for `executeListed`. No other connection can while the turn lasts. */
  async drop(query: string): Promise<void> {
    if (this.#client !== undefined) await executeListed(this.#client, [query])
  }

  async #begin(isShared: boolean): Promise<string[]> {
    const client = await this.#connect()
    this.#client = client
    if (this.#owner.needsTurn) {
      const claim = `select pg_try_advisory_lock${isShared ? '_shared' : ''}(${roleUseLock}) claimed`
      while (!(await client.query(claim)).rows[0].claimed && !this.#isAborted)
        await new Promise<void>((resolve) => startRealTimer(retryMs, resolve))
      await client.query(`select pg_advisory_lock(${roleCreationLock})`)
      await executeListed(client, this.#owner.reclaimQueries)
    }
    return listRoles(client)
  }
}

/** Executes the statements that each query lists in its column `statement`. A role stays if another database depends on it. */
export async function executeListed(client: Client, queries: readonly string[]): Promise<void> {
  for (const query of queries)
    for (const { statement } of (await client.query<{ statement: string }>(query)).rows)
      await client.query(statement).catch((error: NodeJS.ErrnoException) => error.code === '2BP01' || Promise.reject(error))
}

async function listRoles(client: Client): Promise<string[]> {
  return (await client.query<{ rolname: string }>('select rolname from pg_roles')).rows.map(({ rolname }) => rolname)
}

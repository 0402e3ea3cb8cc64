/** Serves the connections of `prepare`; see prepare-thread.ts. It answers each message, which names one of `PrepareTasks`, on the port in it. */
import { type MessagePort, parentPort, workerData } from 'node:worker_threads'
import { connectPortably, type PortableClient, restoreTls } from './portable-client.ts'
import { PrepareProxy } from './prepare-proxy.ts'
import { rewriteSql } from './rewrite.ts'
import { type RoleOwner, RoleTurn } from './role-turn.ts'

export interface PrepareSettings {
  readonly client: PortableClient
  readonly host: string
  readonly port: number
  /** The statement that switches off the timeouts of a connection. */
  readonly timeoutsQuery: string
  readonly owner: RoleOwner
}

export interface PrepareTasks extends Pick<RoleTurn, 'abort' | 'adopt' | 'drop'> {
  /** Returns the port of the proxy, which rewrites the statements for a database. */
  listen(database: string): Promise<number>
  /** Returns the distinct statements so far. */
  listStatements(): string[]
  /** Closes the proxy and its connections. */
  hangUp(): void
}

const { client, host, port, timeoutsQuery, owner } = JSON.parse(workerData) as PrepareSettings
const statements = new Set<string>()
const turn = new RoleTurn(owner, async () => {
  const connection = await connectPortably(client)
  await connection.query(timeoutsQuery)
  return connection
})
let proxy: PrepareProxy | undefined

const tasks: PrepareTasks = {
  listen(database) {
    proxy = new PrepareProxy({ host, port, ssl: restoreTls(client) }, database, async (sql) => {
      statements.add(sql)
      await turn.admit(sql)
      return rewriteSql(sql)
    })
    return proxy.listen()
  },
  listStatements: () => [...statements],
  hangUp: () => proxy?.close(),
  abort: () => turn.abort(),
  adopt: () => turn.adopt(),
  drop: (query) => turn.drop(query),
}

parentPort?.on('message', async ([name, argument, reply]: [keyof PrepareTasks, string, MessagePort]) => {
  try {
    reply.postMessage({ result: await tasks[name](argument) })
  } catch (error) {
    reply.postMessage({ error })
  }
})

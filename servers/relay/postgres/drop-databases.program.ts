/** Drops the scratch databases of a check that has been killed. The reaper runs it, with a `DropRequest` on stdin. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import type { ClientConfig } from 'pg'

export interface DropRequest {
  /** The path of node-postgres. */
  readonly clientPath: string
  readonly config: ClientConfig
  /** Whether the certificate of the server need not have its host name. JSON has lost the function that says so. */
  readonly skipsHostName: boolean
  readonly statements: readonly string[]
}

async function dropDatabases({ clientPath, config, skipsHostName, statements }: DropRequest): Promise<void> {
  const { Client } = createRequire(clientPath)(clientPath) as typeof import('pg')
  const client = new Client(skipsHostName ? { ...config, ssl: { ...Object(config.ssl), checkServerIdentity: () => undefined } } : config)
  await client.connect()
  for (const statement of statements) await client.query(statement).catch(() => {})
  await client.end()
}

void dropDatabases(JSON.parse(readFileSync(0, 'utf8')))

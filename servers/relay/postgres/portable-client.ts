/** Lets another thread or process connect as the check's administrative connection has. */
import { createRequire } from 'node:module'
import type { Client, ClientConfig } from 'pg'

/** The settings of a connection, as JSON data. */
export interface PortableClient {
  /** The path of node-postgres. */
  readonly clientPath: string
  readonly config: ClientConfig
  /** Whether the certificate of the server need not have its host name. JSON has lost the function that says so. */
  readonly skipsHostName: boolean
}

export function restoreTls({ config: { ssl }, skipsHostName }: PortableClient): ClientConfig['ssl'] {
  return skipsHostName ? { ...Object(ssl), checkServerIdentity: () => undefined } : ssl
}

export async function connectPortably(portable: PortableClient): Promise<Client> {
  const { Client } = createRequire(portable.clientPath)(portable.clientPath) as typeof import('pg')
  const client = new Client({ ...portable.config, ssl: restoreTls(portable) }).on('error', () => {})
  await client.connect()
  return client
}

/** Drops the databases and roles of a check that has been killed. The reaper runs it, with a `DropRequest` on stdin. */
import { readFileSync } from 'node:fs'
import { connectPortably, type PortableClient } from './portable-client.ts'

export interface DropRequest extends PortableClient {
  /** Each lists statements to execute, in the column `statement`. */
  readonly queries: readonly string[]
}

async function dropDatabases(request: DropRequest): Promise<void> {
  const client = await connectPortably(request)
  for (const query of request.queries)
    for (const { statement } of (await client.query(query)).rows) await client.query(statement).catch(() => {})
  await client.end()
}

void dropDatabases(JSON.parse(readFileSync(0, 'utf8')))

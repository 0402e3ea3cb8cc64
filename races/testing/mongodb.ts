/** A private MongoDB server for the tests of race searches: a replica set of one node, with authentication. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { MongoClient } from 'mongodb'
import { findProgram } from '../../io/programs.ts'
import { requireInstalled } from '../../servers/require-installed.ts'
import { ServerSandbox } from '../../servers/server-sandbox.ts'
import { addedRemedy } from '../../servers/testing/added-servers.ts'
import { guardTwin, type TestServer } from './twin.ts'

const program = findProgram('mongod', ['/opt/counterpoint/mongodb/bin'])

/** The suffix for the title of a skipped suite, or an empty string if MongoDB is installed. */
export const mongodbSkipNote: string = program === null ? ` (skipped: ${addedRemedy})` : ''

/**
 * Starts a server on loopback. Its URL names the database `test`.
 * @param twinCollection the collection to create in the database `twin`
 */
export async function startTestMongodb(twinCollection: string): Promise<TestServer> {
  const sandbox = new ServerSandbox('races-mongodb')
  try {
    const keyFile = join(sandbox.makeFolder('keys'), 'key')
    writeFileSync(keyFile, 'counterpoint', { mode: 0o600 })
    const host = await startMember(sandbox, ['--keyFile', keyFile], initialize)
    const url = `mongodb://ann:secret@${host}/test?authSource=admin`
    const client = new MongoClient(url)
    const twin = client.db('twin').collection(twinCollection)
    await twin.insertOne({ owner: 'twin' })
    return await guardTwin(
      url,
      () => twin.find().toArray(),
      () => client.close().finally(() => sandbox.close()),
    )
  } catch (error) {
    await sandbox.close()
    throw error
  }
}

/** Starts a member of the replica set `races` on loopback and a Unix socket, and returns its host and port. */
export async function startMember(
  sandbox: ServerSandbox,
  args: readonly string[],
  isReady: (host: string) => Promise<boolean>,
): Promise<string> {
  const port = await sandbox.freePort()
  const [host, folder] = [`127.0.0.1:${port}`, sandbox.makeFolder(`data-${port}`)]
  await sandbox.start({
    name: `mongod-${port}`,
    command: requireInstalled(program, addedRemedy),
    args: [
      ...['--bind_ip', `127.0.0.1,${join(folder, 'm.sock')}`, '--port', String(port), '--nounixsocket', '--dbpath', folder],
      ...['--wiredTigerCacheSizeGB', '0.25', '--replSet', 'races', ...args],
    ],
    isReady: () => isReady(host),
  })
  return host
}

/** Creates the replica set and its first user, which a local client may do without a password. Rejects until the node is the primary. */
async function initialize(host: string): Promise<boolean> {
  const client = new MongoClient(`mongodb://${host}`, { directConnection: true, serverSelectionTimeoutMS: 500 })
  try {
    const admin = client.db('admin')
    const replSetInitiate = { _id: 'races', members: [{ _id: 0, host }], writeConcernMajorityJournalDefault: false }
    if ((await admin.command({ hello: 1 }))['setName'] === undefined) await admin.command({ replSetInitiate })
    await admin.command({ createUser: 'ann', pwd: 'secret', roles: ['root'] })
    return true
  } finally {
    await client.close()
  }
}

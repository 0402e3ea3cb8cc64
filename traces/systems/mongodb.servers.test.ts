/** Tests `defineSystem` on a MongoDB replica set whose commands wait for replication. */
import { type ClientSession, MongoClient } from 'mongodb'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { mongodbSkipNote, startMember } from '../../races/testing/mongodb.ts'
import { ServerSandbox } from '../../servers/server-sandbox.ts'
import { defineSystem } from './define-system.ts'

describe.skipIf(mongodbSkipNote !== '')(`a MongoDB secondary that is cut off${mongodbSkipNote}`, () => {
  const sandbox = new ServerSandbox('system-mongodb')
  const members: MongoClient[] = []
  let client: MongoClient
  const administer = (member: number, command: object) => (members[member] as MongoClient).db('admin').command(command)

  beforeAll(async () => {
    const connect = async (host: string) => members.push(await MongoClient.connect(`mongodb://${host}`, { directConnection: true })) > 0
    const start = () => startMember(sandbox, ['--setParameter', 'enableTestCommands=1'], connect)
    const hosts = [await start(), await start()]
    await administer(0, {
      replSetInitiate: { _id: 'races', members: hosts.map((host, _id) => ({ _id, host, priority: 1 - _id, votes: 1 - _id })) },
    })
    await vi.waitUntil(async () => (await administer(1, { hello: 1 }))['secondary'], { timeout: 120_000, interval: 200 })
    client = await MongoClient.connect(`mongodb://${hosts}/test?replicaSet=races`)
  })
  afterAll(async () => {
    for (const one of [client, ...members]) await one?.close()
    await sandbox.close()
  })

  const defineRows = ({ causalConsistency = true, w = 1, cutOffReadMs = 0, onCutOffRead = () => {} }) => {
    const rows = client.db().collection<{ _id: string; value: number }>('rows')
    const findSession = (user: object) => ((user as { session?: ClientSession }).session ??= client.startSession({ causalConsistency }))
    let isCut = false
    const setCut = async (value: boolean) => {
      await administer(1, { configureFailPoint: 'stopReplProducer', mode: value ? 'alwaysOn' : 'off' })
      isCut = value
    }
    return defineSystem({
      model: 'replication',
      guarantee: 'read-your-writes',
      nodes: 2,
      start: () => setCut(false).then(() => rows.deleteMany({}, { writeConcern: { w: 2 } })),
      read: async (_, node, _id, user) => {
        const session = findSession(user)
        if (isCut && node === 1 && session.operationTime !== undefined) onCutOffRead()
        if (isCut && node === 1 && cutOffReadMs > 0) {
          const data = { failCommands: ['find'], blockConnection: true, blockTimeMS: cutOffReadMs }
          await administer(1, { configureFailPoint: 'failCommand', mode: { times: 1 }, data })
        }
        return (await rows.findOne({ _id }, { readPreference: node === 0 ? 'primary' : 'secondary', session }))?.value
      },
      write: (_, __, _id, value, user) =>
        rows.updateOne({ _id }, { $set: { value } }, { upsert: true, writeConcern: { w }, session: findSession(user) }),
      cut: () => setCut(true),
      heal: () => setCut(false),
      failover: null,
      restart: null,
    })
  }
  const options = { only: 'own-write-missed', schedules: 2 }

  it('does not keep a signal from ending the check', async () => {
    const controller = new AbortController()
    const { anomalies } = await defineRows({ onCutOffRead: () => controller.abort() }).check({ ...options, signal: controller.signal })
    expect(anomalies).toMatchObject([{ verdict: 'not-run', reason: 'the run was interrupted' }])
  })

  it.each([
    ['holds', 'a causal read waits', {}],
    ['holds', 'a write waits', { w: 2 }],
    ['violated', 'nothing waits', { causalConsistency: false }],
    ['violated', 'a read is slow, but does not wait', { causalConsistency: false, cutOffReadMs: 2500 }],
  ])('has the verdict %s if %s for it', async (expected, _, settings) => {
    const { verdict, warnings, text } = await defineRows(settings).check(options)
    expect({ verdict, warnings }, text).toEqual({ verdict: expected, warnings: [] })
  })
})

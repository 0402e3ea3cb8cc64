import { type Collection, type CreateCollectionOptions, type IndexDescription, MongoClient } from 'mongodb'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import { mongodbSkipNote, startTestMongodb } from '../../testing/mongodb.ts'

type Upsert = (users: Collection<{ _id: string }>, email: string) => Promise<unknown>

interface Scenario {
  readonly indexes?: IndexDescription[]
  readonly options?: CreateCollectionOptions
  readonly upsert?: Upsert
}

const byEmail = { key: { email: 1 }, unique: true }
const collation = { locale: 'en', strength: 2 }
const visit = { $inc: { visits: 1 } }
const updateBy =
  (select: (email: string) => object, options = {}): Upsert =>
  (users, email) =>
    users.updateOne(select(email), visit, { upsert: true, ...options })
const updateWith = (options = {}): Upsert => updateBy((email) => ({ email }), options)
const register: Upsert = (users, email) => users.updateOne({ email }, { $set: { name: email } }, { upsert: true })

/** Each verdict is that of two upserts that a real server runs at the same time. */
const scenarios: [string, 'atomic' | 'racy', Scenario][] = [
  ['a unique index', 'atomic', {}],
  ['the ID', 'atomic', { indexes: [], upsert: updateBy((_id) => ({ _id })) }],
  ['a replacement by ID', 'atomic', { indexes: [], upsert: (users, _id) => users.replaceOne({ _id }, { n: 1 }, { upsert: true }) }],
  ['findAndModify', 'atomic', { upsert: (users, email) => users.findOneAndUpdate({ email }, visit, { upsert: true }) }],
  ['$in with one value', 'atomic', { upsert: updateBy((email) => ({ email: { $in: [email] } })) }],
  ['a further condition', 'racy', { upsert: updateBy((email) => ({ email, banned: { $ne: true } })) }],
  ['updateMany', 'racy', { upsert: (users, email) => users.updateMany({ email }, visit, { upsert: true }) }],
  ['another index that is violated first', 'racy', { indexes: [{ key: { name: 1 }, unique: true }, byEmail], upsert: register }],
  ['another index that is violated second', 'atomic', { indexes: [byEmail, { key: { name: 1 }, unique: true }], upsert: register }],
  ['a collation of the index alone', 'racy', { indexes: [{ ...byEmail, collation }] }],
  ['a collation of the query alone', 'racy', { upsert: updateWith({ collation }) }],
  ['a collation of both', 'atomic', { indexes: [{ ...byEmail, collation }], upsert: updateWith({ collation }) }],
  [
    'collations that differ in an option',
    'racy',
    { indexes: [{ ...byEmail, collation }], upsert: updateWith({ collation: { ...collation, numericOrdering: true } }) },
  ],
  ['a default collation', 'racy', { options: { collation } }],
  ['a default collation that the query repeats', 'atomic', { options: { collation }, upsert: updateWith({ collation }) }],
  ['a default collation and the ID', 'racy', { options: { collation }, indexes: [], upsert: updateBy((_id) => ({ _id })) }],
  ['a default collation and a number', 'racy', { options: { collation }, upsert: updateBy(({ length }) => ({ email: length })) }],
  [
    'a default collation that the query turns off',
    'racy',
    { options: { collation }, upsert: updateWith({ collation: { locale: 'simple' } }) },
  ],
  [
    'a default collation that the index lacks',
    'atomic',
    { options: { collation }, indexes: [{ ...byEmail, collation: { locale: 'simple' } }] },
  ],
  ['a partial index that covers the document', 'atomic', { indexes: [{ ...byEmail, partialFilterExpression: { visits: { $gt: 0 } } }] }],
  ['a partial index that does not', 'racy', { indexes: [{ ...byEmail, partialFilterExpression: { visits: { $gt: 5 } } }] }],
]

describe.skipIf(mongodbSkipNote !== '')(`two upserts of a new document${mongodbSkipNote}`, () => {
  let server: Awaited<ReturnType<typeof startTestMongodb>>
  let client: MongoClient

  beforeAll(async () => {
    server = await startTestMongodb('wallets')
    client = await new MongoClient(server.url).connect()
  })
  afterAll(async () => {
    await client?.close()
    await server?.stop()
  })

  it.each(scenarios)('with %s are %s', async (name, verdict, { indexes = [byEmail], options, upsert = updateWith() }) => {
    const users = await client.db().createCollection<{ _id: string }>(name.replace('$', ''), options)
    if (indexes.length > 0) await users.createIndexes(indexes)
    const call = async (): Promise<void> => void (await upsert(users, 'ann@example.com'))
    const search = checkRaces({ setup: () => users.deleteMany(), calls: { a: call, b: call }, separate: true })
    if (verdict === 'atomic') expect(await search).toMatchObject({ exhausted: true })
    else await expect(search).rejects.toMatchObject({ name: 'RaceError' })
  })
})

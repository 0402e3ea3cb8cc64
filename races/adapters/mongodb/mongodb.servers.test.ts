import { type ClientSession, type Collection, MongoClient, type MongoClientOptions } from 'mongodb'
import mongoose from 'mongoose'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import type { RaceFaults } from '../../scheduler/faults.ts'
import { mongodbSkipNote, startTestMongodb } from '../../testing/mongodb.ts'

describe.skipIf(mongodbSkipNote !== '')(`races in MongoDB${mongodbSkipNote}`, () => {
  let server: Awaited<ReturnType<typeof startTestMongodb>>
  let client: MongoClient
  let wallets: Collection
  const clients: MongoClient[] = []
  const connect = (options: MongoClientOptions = {}) => clients[clients.push(new MongoClient(server.url, options)) - 1] as MongoClient
  const ann = { owner: 'ann' }
  const passed = { exhausted: true, uncontrolled: [] }

  beforeAll(async () => {
    server = await startTestMongodb('wallets')
    client = await connect().connect()
    wallets = client.db().collection('wallets')
  })
  afterAll(async () => {
    await Promise.all(clients.map((one) => one.close()))
    await server?.stop()
  })

  async function setup(): Promise<void> {
    await wallets.deleteMany()
    await wallets.insertOne({ ...ann, credits: 0 })
  }
  async function readAndWrite(options: { session?: ClientSession } = {}, collection = wallets): Promise<void> {
    const wallet = await collection.findOne(ann, options)
    await collection.updateOne(ann, { $set: { credits: wallet?.['credits'] + 1 } }, options)
  }
  async function increment(options: { session?: ClientSession } = {}): Promise<void> {
    await wallets.updateOne(ann, { $inc: { credits: 1 } }, options)
  }
  const transact = (body: (options: { session: ClientSession }) => Promise<void>) => () =>
    client.withSession((session) => session.withTransaction(() => body({ session })))
  const search = (call: () => Promise<unknown>) => checkRaces({ setup, calls: { a: () => call(), b: () => call() }, separate: true })

  it('tells a lost update from an atomic one, on a connection that authenticated before the search', async () => {
    await expect(search(readAndWrite)).rejects.toThrow(/wallets\.find\({ filter: { owner: 'ann' }.*collection test\.wallets/s)
    expect(await search(increment)).toMatchObject(passed)
  })

  it('tells a duplicate from an upsert in Mongoose, whose IDs and timestamps are generated', async () => {
    const connection = await mongoose.createConnection(server.url).asPromise()
    clients.push(connection.getClient() as MongoClient)
    const Wallet = connection.model('Wallet', new mongoose.Schema({ owner: String }, { timestamps: true }))
    const bob = { owner: 'bob' }
    await expect(search(async () => (await Wallet.findOne(bob)) ?? Wallet.create(bob))).rejects.toThrow('wallets.insert(')
    const upsert = () => Wallet.findOneAndUpdate(bob, bob, { upsert: true, returnDocument: 'after' })
    await expect(search(upsert)).rejects.toThrow('its upsert found no match')
    // The last run of a search may have left its duplicates.
    await setup()
    const index = await wallets.createIndex({ owner: 1 }, { unique: true })
    const result = await checkRaces({ setup, calls: { a: upsert, b: upsert } }).finally(() => wallets.dropIndex(index))
    expect(result).toMatchObject(passed)
  })

  it('sees which of two Mongoose documents is updated, although they differ only in their IDs', async () => {
    const connection = await mongoose.createConnection(server.url).asPromise()
    clients.push(connection.getClient() as MongoClient)
    const User = connection.model('User', new mongoose.Schema({ credits: Number }))
    const createUsers = async () => ({ ann: await User.create({ credits: 1 }), bob: await User.create({ credits: 1 }) })
    let current: unknown
    const serve = (name: 'ann' | 'bob', act: (id: unknown) => unknown) => async (users: Awaited<ReturnType<typeof createUsers>>) => {
      current = users[name]._id
      await wallets.findOne(ann)
      await act(users[name]._id)
    }
    const spend = (id: unknown) => User.findByIdAndUpdate(id, { credits: 0 })
    const buyWith = (buy: (id: unknown) => unknown) =>
      checkRaces({ setup: createUsers, calls: { buy: serve('ann', buy), browse: serve('bob', () => {}) } })
    await expect(buyWith(() => spend(current))).rejects.toThrow(/holds setup's bob\S* instead of setup's ann/)
    expect(await buyWith(spend)).toMatchObject(passed)
  })

  it('lets a command get between the statements of a bulk write, unless that is in a transaction', async () => {
    const updates = ['x', 'y'].map((field) => ({ updateOne: { filter: ann, update: { $set: { [field]: 1 } } } }))
    const write = async (options = {}) => void (await wallets.bulkWrite(updates, options))
    const searchWith = (a: () => Promise<void>) => checkRaces({ setup, calls: { a, b: () => wallets.findOne(ann) }, separate: true })
    await expect(searchWith(() => write())).rejects.toThrow('continues with wallets.update(')
    expect(await searchWith(transact(write))).toMatchObject(passed)
  })

  it.each([true, false])('gives a divided bulk write the result that it has outside a search, with ordered: %s', async (ordered) => {
    const filters = [ann, { owner: 'bob' }, { $bad: 1 }, { owner: 'eve' }]
    const updates = filters.map((filter, _id) => ({
      updateOne: { filter, update: { $set: { x: 1 }, $setOnInsert: { _id } }, upsert: true },
    }))
    const write = () => wallets.bulkWrite(updates, { ordered }).catch(({ result, writeErrors }) => JSON.stringify([result, writeErrors]))
    const expected = await setup().then(write)
    await checkRaces({ setup, calls: { write }, check: (_, results) => expect(results.write).toBe(expected) })
  })

  it('names a write of several documents as uncontrolled if another call could get between them', async () => {
    const insert = (owners: string[]) => async () => void (await wallets.insertMany(owners.map((owner) => ({ owner }))))
    const searchWith = (a: () => Promise<unknown>, b: () => Promise<unknown>) =>
      checkRaces({ setup, calls: { a, b }, separate: true, accept: ['not-reordered'] })
    const undivided = (name: string) => ({ exhausted: false, uncontrolled: [`the parts of a MongoDB ${name} of several documents`] })
    expect(await searchWith(insert(['bob', 'eve']), () => wallets.countDocuments())).toMatchObject(undivided('insert'))
    expect(await search(insert(['bob', 'eve']))).toMatchObject(passed)
  })

  describe('a write of all matching documents', () => {
    const searchAmong = (count: number, a: () => Promise<unknown>, b = a, schedules?: number) => {
      const documents = Array.from({ length: count }, (_, id) => ({ _id: id as never, credits: 0 }))
      const fill = () => wallets.deleteMany().then(() => wallets.insertMany(documents))
      return checkRaces({ setup: fill, calls: { a, b }, separate: true, ...(schedules && { schedules }) })
    }
    const updateAll = () => wallets.updateMany({}, { $inc: { credits: 1 } })
    const claim = (owner: string) => async () => void (await wallets.updateMany({ owner: null }, { $set: { owner } }))

    it.each([3, 8])('passes beside writes with which it commutes, among %i documents', async (count) => {
      for (const other of [updateAll, () => wallets.insertOne({ _id: 9 as never }), () => wallets.findOne({ _id: 1 as never })])
        expect(await searchAmong(count, updateAll, other, 20)).toMatchObject({ gaps: [] })
    })

    it.each([2, 8])('can share %i documents with another claim', async (count) => {
      await expect(searchAmong(count, claim('ann'), claim('bob'))).rejects.toThrow('continues with more of wallets')
    })

    it('can be seen when it has deleted only some', async () => {
      const count = () => wallets.countDocuments()
      await expect(searchAmong(2, () => wallets.deleteMany(), count)).rejects.toThrow('b = 1')
    })

    it('is uncontrolled if another call reads several of the documents that it changes in one step', async () => {
      const count = () => wallets.countDocuments({ _id: { $gt: 5 as never }, credits: 1 })
      await expect(searchAmong(8, updateAll, count)).rejects.toThrow(/not-reordered.*a MongoDB update of several documents/s)
    })
  })

  it('lists as untested that writes could get between the documents of a scan', async () => {
    const reset = () =>
      wallets.deleteMany().then(() =>
        wallets.insertMany([
          { ...ann, credits: 0 },
          { _id: 2 as never, credits: 1 },
        ]),
      )
    const transfer = transact(async (options) => {
      await wallets.updateOne({ _id: 2 as never }, { $inc: { credits: -1 } }, options)
      await increment(options)
    })
    async function isListed(read: () => Promise<unknown>): Promise<boolean> {
      const { untested } = await checkRaces({ setup: reset, calls: { transfer, read: async () => void (await read()) }, separate: true })
      return untested.join().includes('A MongoDB query ran as one step')
    }
    expect(await isListed(() => wallets.find().toArray())).toBe(true)
    expect(await isListed(() => wallets.countDocuments({ credits: 1 }))).toBe(true)
    const view = await client.db().createCollection('funds', { viewOn: 'wallets', pipeline: [] })
    expect(await isListed(() => view.find().toArray())).toBe(true)
    expect(await isListed(() => wallets.findOne(ann))).toBe(false)
    expect(await isListed(() => wallets.find({ _id: 2 as never }).toArray())).toBe(false)
    expect(await isListed(transact(async (options) => void (await wallets.find({}, options).toArray())))).toBe(false)
  })

  it.each([{ $merge: 'totals' }, { $out: 'totals' }])('finds a stale total that %j writes', async (stage) => {
    async function add(): Promise<void> {
      await increment()
      await wallets.aggregate([{ $group: { _id: 0, total: { $sum: '$credits' } } }, stage]).toArray()
    }
    const reset = () => Promise.all([setup(), client.db().collection('totals').deleteMany()])
    await expect(checkRaces({ setup: reset, calls: { a: add, b: add }, separate: true })).rejects.toThrow('collection test.totals')
  })

  it('makes $merge wait for a transaction', async () => {
    const merge = () => wallets.aggregate([{ $project: { isSeen: { $literal: true } } }, { $merge: 'wallets' }]).toArray()
    expect(await checkRaces({ setup, calls: { a: transact(increment), merge }, separate: true })).toMatchObject(passed)
  })

  it('compares the evictions from a capped collection', async () => {
    const log = await client.db().createCollection<{ _id: number }>('log', { capped: true, size: 4096, max: 2 })
    async function reset(): Promise<void> {
      await setup()
      await log.deleteMany()
      await log.insertMany([{ _id: 1 }, { _id: 2 }])
    }
    async function evictIfChanged(): Promise<void> {
      const [before] = await wallets.distinct('credits')
      if (await wallets.findOne({ credits: before })) return
      await log.insertOne({ _id: 3 })
      await log.deleteOne({ _id: 3 })
    }
    const calls = { a: evictIfChanged, b: () => increment() }
    await expect(checkRaces({ setup: reset, calls, separate: true })).rejects.toThrow('collection test.log')
  })

  describe('with faults', () => {
    const searchWith = (faults: RaceFaults, pay: () => Promise<unknown>) => checkRaces({ setup, calls: { pay }, faults, separate: true })
    const markPaid = (options = {}) => wallets.updateOne(ann, { $set: { isPaid: true } }, options)
    async function payOnce(options = {}): Promise<void> {
      if ((await markPaid(options)).modifiedCount === 1) await increment(options)
    }

    it.each([{ crash: true }, { duplicate: true }])('tells two writes from a transaction under %j', async (faults) => {
      const payFirst = async () => void ((await wallets.findOne({ isPaid: true })) ?? (await increment().then(() => markPaid())))
      await expect(searchWith(faults, payFirst)).rejects.toThrow('collection test.wallets')
      expect(await searchWith(faults, transact(payOnce))).toMatchObject(passed)
    })

    it('lets the driver retry a write, a bulk write or a commit whose reply is lost, unless retryWrites is off', async () => {
      const lostReply = { lostReply: true }
      const plain = (await connect({ retryWrites: false }).connect()).db().collection('wallets')
      const update = { $inc: { credits: 1 } }
      await expect(searchWith(lostReply, () => plain.updateOne(ann, update))).rejects.toThrow('loses the reply')
      const bulkWrite = () => wallets.bulkWrite([ann, ann].map((filter) => ({ updateOne: { filter, update } })))
      for (const pay of [() => increment(), bulkWrite, transact(increment)]) expect(await searchWith(lostReply, pay)).toMatchObject(passed)
    })
  })

  it.each<[string, (count: number) => Promise<unknown>]>([
    ['an upsert', (count) => wallets.updateOne({ count }, { $set: { count } }, { upsert: true })],
    ['a deletion', (count) => (count === 1 ? wallets.insertOne({ count }) : wallets.deleteOne(ann))],
    ['an ID from the server', (count) => wallets.insertOne({ count }, { forceServerObjectId: true })],
    ['an unacknowledged write', (count) => wallets.insertOne({ count }, { writeConcern: { w: 0 } })],
    ['a bulk write', (count) => client.bulkWrite([{ namespace: 'test.wallets', name: 'insertOne', document: { count } }])],
    ['$merge', (count) => wallets.aggregate([{ $limit: 1 }, { $project: { _id: `${count}` } }, { $merge: 'wallets' }]).toArray()],
  ])('compares the effect of %s', async (_, store) => {
    await expect(search(async () => void (await store(await wallets.countDocuments())))).rejects.toThrow('collection test.wallets')
  })

  it('reorders commands on a view and its collection, but not on different collections', async () => {
    const view = await client.db().createCollection('balances', { viewOn: 'wallets', pipeline: [] })
    const look = async (collection: Collection) => [await collection.distinct('credits'), await collection.distinct('credits')]
    const searchIn = (collection: Collection) =>
      checkRaces({ setup, calls: { look: () => look(collection), add: () => increment() }, separate: true })
    await expect(searchIn(view)).rejects.toThrow('balances.distinct(')
    expect(await searchIn(client.db().collection('others'))).toMatchObject({ ...passed, schedules: 1 })
  })

  describe('a cursor that reads another collection', () => {
    const join = { from: 'wallets', as: 'found' }
    const lookup = { $lookup: { ...join, localField: 'owner', foreignField: 'owner', pipeline: [{ $limit: 1 }] } }
    const graphLookup = { $graphLookup: { ...join, startWith: '$owner', connectFromField: 'none', connectToField: 'owner' } }
    beforeAll(async () => {
      const orders = client.db().collection('orders')
      await orders.insertMany(['x', 'y', 'z', 'bob'].map((owner) => ({ owner })))
      await client.db().createCollection('joined', { viewOn: 'orders', pipeline: [lookup] })
    })

    it.each([
      ['$lookup', 'orders', [lookup]],
      ['$graphLookup', 'orders', [graphLookup]],
      ['$unionWith', 'orders', [{ $unionWith: { coll: 'wallets', pipeline: [{ $set: { found: ['$owner'] } }] } }]],
      ['a view', 'joined', []],
    ])('sees a write between its batches through %s', async (_, name, pipeline) => {
      async function seesLateWallet(): Promise<boolean> {
        const cursor = client.db().collection(name).aggregate(pipeline, { batchSize: 2 })
        await cursor.next()
        const wasAbsent = (await wallets.findOne({ owner: 'bob' })) === null
        return (await cursor.toArray()).some(({ owner, found }) => owner === 'bob' && found?.length > 0) && wasAbsent
      }
      const calls = { report: seesLateWallet, open: () => wallets.insertOne({ owner: 'bob' }) }
      await expect(checkRaces({ setup, calls, check: (_, { report }) => !report, separate: true })).rejects.toThrow(`${name}.getMore()`)
    })
  })

  it('reads only the documents that a write selects', async () => {
    const events = client.db().collection<{ _id: number; seen?: boolean }>('events')
    await events.insertMany(Array.from({ length: 5000 }, (_, _id) => ({ _id })))
    const countReturned = async () => Number((await client.db().command({ serverStatus: 1 }))['metrics'].document.returned)
    const before = await countReturned()
    const mark = (seen: boolean) => async () => void (await events.updateOne({ _id: 7 }, { $set: { seen } }))
    expect(await checkRaces({ setup: mark(false), calls: { a: mark(true), b: mark(true) } })).toMatchObject(passed)
    expect((await countReturned()) - before).toBeLessThan(5000)
  })

  it('passes transactions that are retried after a write conflict', async () => {
    expect(await search(transact(readAndWrite))).toMatchObject(passed)
  })

  it('makes a plain write wait for a transaction', async () => {
    const searchWith = (add: () => Promise<void>) =>
      checkRaces({ setup, calls: { a: transact(readAndWrite), b: () => add() }, separate: true })
    await expect(searchWith(readAndWrite)).rejects.toThrow('collection test.wallets')
    expect(await searchWith(increment)).toMatchObject(passed)
  })

  it('aborts a transaction that a call leaves open, and reports the call that waits for it', async () => {
    async function leaveOpen(): Promise<void> {
      const session = client.startSession()
      session.startTransaction()
      await increment({ session })
    }
    await expect(checkRaces({ setup, calls: { a: leaveOpen, b: () => increment() } })).rejects.toThrow('b did not finish')
    await increment()
    expect(await wallets.distinct('credits')).toEqual([1])
  })

  it('controls a client that a call connects', async () => {
    const add = () => readAndWrite({}, connect().db().collection('wallets'))
    await expect(search(add)).rejects.toThrow('collection test.wallets')
  })

  it('compares a document once if calls reach it over TCP, and over Unix sockets from before and during the search', async () => {
    const { parsed } = await client.db('admin').command({ getCmdLineOpts: 1 })
    const [, path] = parsed.net.bindIp.split(',')
    const local = new MongoClient(server.url.replace(new URL(server.url).host, encodeURIComponent(path)), { directConnection: true })
    clients.push(local)
    const collection = (await local.connect()).db().collection('wallets')
    const add = async () => void (await collection.updateOne(ann, { $inc: { credits: 1 } }))
    expect(await checkRaces({ setup, calls: { a: add, b: add, c: () => increment() }, separate: true })).toMatchObject(passed)
    await expect(search(() => readAndWrite({}, collection))).rejects.toThrow('collection test.wallets')
  })

  it('names change streams and compression as uncontrolled', async () => {
    const compressed = (await connect({ compressors: ['zlib'] }).connect()).db().collection('wallets')
    async function watch(): Promise<void> {
      const stream = wallets.watch([], { maxAwaitTimeMS: 1 })
      await stream.tryNext()
      await stream.close()
      await compressed.findOne()
      await increment()
    }
    expect((await checkRaces({ setup, calls: { watch }, accept: ['not-reordered'] })).uncontrolled.join()).toMatch(
      /change stream.*compressed/,
    )
  })
})

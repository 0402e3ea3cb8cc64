/**
 * Network stacks, sync engines and file stores under crashes and network faults. Most clients in programs/ export `add(item)` and
 * `list()`. A `replay` only saves time: without it, the search finds each bug within 60 runs.
 */
import { type ClusterProgramOptions, checkCluster } from 'counterpoint/cluster'
import { growOnlySet, keyValue } from 'counterpoint/histories'
import { describe, expect, it } from 'vitest'
import { reportViolation, skipped, withVersion } from './found.ts'

type Options = ClusterProgramOptions<'server' | 'client'>

const common = {
  calls: {
    add: {
      nodes: 'client',
      async run(client, item) {
        await client.add(item)
        return item
      },
    },
  },
  quiet: true,
} satisfies Partial<Options>

/** Returns the options that check the clients as replicas of a set. The list of an MQTT client may repeat an item, as QoS 1 allows. */
function checkAsSet(level: 'eventual' | 'no-lost-writes') {
  return {
    calls: {
      add: { nodes: 'client', run: async (client, item) => void (await client.add(item)) },
      read: { nodes: 'client', run: async (client) => [...new Set(await client.list())] },
    },
    consistency: { spec: growOnlySet, levels: [level] },
    quiet: true,
  } satisfies Partial<Options>
}

const cleanPass = { untested: [], warnings: [] }

describe.skipIf(skipped !== '')(`network stacks${skipped}`, () => {
  /** Both sides keep the session in memory, so neither may crash. */
  const createMqttPrograms = (env: { QOS: number; RESUBSCRIBE: boolean }): Options['programs'] => ({
    server: { entry: './programs/aedes-broker.js', spare: ['crash'] },
    client: { entry: './programs/mqtt-client.js', spare: ['crash'], env },
  })

  it(`${withVersion('aedes')} delivers a QoS 2 message twice after a reconnection`, async (context) => {
    const check = checkCluster({
      ...common,
      programs: createMqttPrograms({ QOS: 2, RESUBSCRIBE: false }),
      always: { atMostOnce: ({ client }) => client.every(({ list }) => new Set(list()).size === list().length) },
      replay:
        'c1.q4Z62tLMyNDI1MTUBO57I9y-NzKzNDY2JhgGiSkpmN4yNIMHhBFSQBCh08gArtMYSWdGYk6af0EqlhA0MdQzNDJFDUeQP_CHJMQhxASkgZ4FclAaG1nWxuooFecnZ6eCTDeqBQA',
    })
    expect(await reportViolation(check, context)).toContain('atMostOnce is violated')
  })

  it(`${withVersion('mqtt')} resolves a retried subscription before it exists, unless resubscribe is off`, async (context) => {
    const check = checkCluster({
      ...checkAsSet('no-lost-writes'),
      programs: createMqttPrograms({ QOS: 1, RESUBSCRIBE: true }),
      replay: 'c1.q4Z62tDSxNjU2NLY1BzufSPc3jcxMbI0NcISCClF-QWYXjFA9YuhKSHfQIISh2fyS0vgfjHQQ_GNsZEJUuCixkhiSgqmywzNkaIlVkepOD85OxXkLKNaAA',
    })
    expect(await reportViolation(check, context)).toContain('no-lost-writes is violated: lost write')

    const programs = createMqttPrograms({ QOS: 1, RESUBSCRIBE: false })
    expect(await checkCluster({ ...checkAsSet('no-lost-writes'), programs, runs: 15 })).toMatchObject(cleanPass)
  })

  it(`${withVersion('@automerge/automerge-repo-network-websocket')} crashes if its handshake is reset`, async (context) => {
    const check = checkCluster({
      ...common,
      programs: { server: { entry: './programs/automerge-server.js' }, client: { entry: './programs/automerge-client.js' } },
      replay:
        'c1.tZI7DsIwEETvQo3Qfrzr9WEoEHFFkSghFcrdEQJFNonlpEjvtd68mdcvNHlFFQCY01M5PTokV1Vwa5plKs9hVUTTt13hdaoB8SgRKABZMeMQl0BsAjlREKohdTH2G5HgIikUp0gb7LKpznpp361Ts_mW6yqcAeUqJC0H10x8KQoi2vFZ8oBODaprcYb2NxevB7YTNlkSzpksWE3Tjg3DhVMkjzpdz6ehvT_i53ua3g',
    })
    expect(await reportViolation(check, context)).toContain('client throws Error: read ECONNRESET')
  })

  it(`${withVersion('@hocuspocus/provider')} stops reconnecting if its first message is late`, async (context) => {
    const check = checkCluster({
      ...checkAsSet('eventual'),
      programs: { server: { entry: './programs/hocuspocus-server.js' }, client: { entry: './programs/hocuspocus-client.js', count: 2 } },
      faults: ['delay', 'partition', 'pause'],
      replay: 'c1.q4Z62tTQzNTSyNzQkBjfmxobm1piCYKU1JzESrhPjGA-MUD1ipmBkYEZIf9AAhPmHSNivWNmYmZqiRS-qJGSmJKCGc6GRkgxE6ujVJyfnJ0KcpdRLQA',
    })
    expect(await reportViolation(check, context)).toMatch(/eventual is violated: lost write.*4401/s)
  })

  const createSocketIoOptions = (clientPackage: string): Options => ({
    ...common,
    programs: {
      server: { entry: './programs/socket-io-server.js' },
      client: { entry: './programs/socket-io-client.js', env: { PACKAGE: clientPackage } },
    },
    eventually: { settled: ({ client: [client] }) => client.pending.size === 0 },
  })

  it(`${withVersion('socket.io-client')} never settles emitWithAck after a disconnection`, async (context) => {
    const check = checkCluster({
      ...createSocketIoOptions('socket.io-client'),
      replay: 'c1.q4Z62sjczNDM1MDAAO57I9y-Nzc3NSYYAokpKZieMjHHGgwpRfkF2BUjh4GhIa1CwdDUwKA2VkepOD85OxVkulEtAA',
    })
    expect(await reportViolation(check, context)).toContain('settled is violated')
  })

  it(`${withVersion('socket.io-client-fixed')} settles every emitWithAck`, async () => {
    expect(await checkCluster({ ...createSocketIoOptions('socket.io-client-fixed'), runs: 10 })).toMatchObject(cleanPass)
  })
})

describe.skipIf(skipped !== '')(`sync engines${skipped}`, () => {
  /** Both sides keep the document in memory, so neither may crash. */
  const createYjsPrograms = (env: { HANDSHAKE_TIMEOUT: number }): Options['programs'] => ({
    server: { entry: './programs/y-websocket-server.cjs', spare: ['crash'] },
    client: { entry: './programs/y-websocket-client.js', count: 2, spare: ['crash'], isolate: ['lib0'], env },
  })

  it(`${withVersion('y-websocket')} never reconnects after a stalled handshake, unless ws has a timeout`, async (context) => {
    const check = checkCluster({
      ...checkAsSet('eventual'),
      programs: createYjsPrograms({ HANDSHAKE_TIMEOUT: 0 }),
      replay:
        'c1.q4Z62tLUzMzA2MjClBjfG1uaW1piCYKMxJw0_4LUPEzPG6D6xtCMRP8Yofonv7QE7h0DPVNkDxkaGSGFL2qkJKakYIazoTFSzMTqKKVllhQ7J-bkFCtZlRSVpuooFecnZ6eCHGqko5RZHFxakFpUllkMCjSQfC0A',
    })
    expect(await reportViolation(check, context)).toMatch(
      /^eventual is violated.*never answered:\n.*GET \/document \(WebSocket\) from client-0/s,
    )

    const programs = createYjsPrograms({ HANDSHAKE_TIMEOUT: 5000 })
    expect(await checkCluster({ ...checkAsSet('eventual'), programs, runs: 60 })).toMatchObject(cleanPass)
  })

  /** Both sides keep the log in memory, so neither may crash. */
  const createLoguxPrograms = (env: { HANDSHAKE_TIMEOUT: number }): Options['programs'] => ({
    server: { entry: './programs/logux-server.js', spare: ['crash'] },
    client: { entry: './programs/logux-client.js', count: 2, spare: ['crash'], env },
  })

  it(`${withVersion('@logux/core')} never reconnects after a stalled handshake, unless ws has a timeout`, async (context) => {
    const check = checkCluster({
      ...checkAsSet('eventual'),
      programs: createLoguxPrograms({ HANDSHAKE_TIMEOUT: 0 }),
      replay:
        'c1.ldFNCsIwEAXgu2QdSpJO_tx6gC5cuwgmxWDQ0rSCSO8uQS0JFbXrYZj53ru_0JpwLSiR8I-eUg2SfsjAumBuSwopLZT_0jyjXI0BUFrxLN6yE2Pt_Bt7_0ZhLkZkm0cT2qZz52WPDCqhJC9JWjC5siL2RUWqOndxBbWe9hi1fohbE0JEm6EfHUbxcji5dJFh5ONu7Fx_9TEVmubTAw',
    })
    expect(await reportViolation(check, context)).toMatch(/^eventual is violated.*never answered:\n.*GET \/ \(WebSocket\) from client-0/s)

    const programs = createLoguxPrograms({ HANDSHAKE_TIMEOUT: 5000 })
    expect(await checkCluster({ ...checkAsSet('eventual'), programs, runs: 60 })).toMatchObject(cleanPass)
  })

  it(`${withVersion('rxdb')} replaces a write with an older event of its pull stream`, async (context) => {
    const key = (unique: number): string => `k${unique % 2}`
    const check = checkCluster({
      programs: {
        server: { entry: './programs/rxdb-server.js', spare: ['crash'] },
        client: { entry: './programs/rxdb-client.js', count: 2, spare: ['crash'], env: { PACKAGE: 'rxdb' } },
      },
      calls: {
        put: { nodes: 'client', key, run: (client, value, name) => client.put(name, value) },
        get: { nodes: 'client', key, run: (client, _, name) => client.get(name) },
      },
      consistency: { spec: keyValue, levels: ['eventual'] },
      quiet: true,
      replay:
        'c1.q4Z62tDYzNLcwMzckBjfGxqYGRlgCYKUovwCTI8boPrEyNTAgJBvIEFJjGcM9AyMkf1jZmmAFLwpqTmJlQRdZGhuaEg9F6EEr5mhCZJzUJNIQWkJZqxbWhjCE4oRiVotjeFaTWpjdZTSMkuKnRNzcoqVrEqKSlN1lIrzk7NTQV400lHKLA4uLUgtKsssBkU_SL4WAA',
    })
    expect(await reportViolation(check, context)).toMatch(
      /^eventual is violated: lost write: client-0 .* client-0 read .* an overwritten value/,
    )
  })

  const createLegendPrograms = (env: { AWAITS_LIST: boolean }): Options['programs'] => ({
    server: { entry: './programs/legend-state-server.js' },
    client: { entry: './programs/legend-state-client.js', env },
  })

  it(`${withVersion('@legendapp/state')} drops an item that is added before its first list returns`, async (context) => {
    const check = checkCluster({ ...checkAsSet('eventual'), programs: createLegendPrograms({ AWAITS_LIST: false }), faults: [] })
    expect(await reportViolation(check, context)).toContain('eventual is violated: lost write')

    const programs = createLegendPrograms({ AWAITS_LIST: true })
    expect(await checkCluster({ ...checkAsSet('no-lost-writes'), programs, faults: [], runs: 30 })).toMatchObject(cleanPass)
  })
})

describe.skipIf(skipped !== '')(`file stores whose process is killed${skipped}`, () => {
  const checkStore = (entry: string) =>
    checkCluster({ ...checkAsSet('no-lost-writes'), programs: { client: { entry } }, faults: ['crash'], runs: 100 })

  it(`${withVersion('node-persist')} leaves an empty file that it cannot read`, async (context) => {
    expect(await reportViolation(checkStore('./programs/node-persist.js'), context)).toContain('does not look like a valid storage file')
  })

  it.each([
    [withVersion('@seald-io/nedb'), './programs/nedb.js'],
    [withVersion('lowdb'), './programs/lowdb.js'],
    [withVersion('write-file-atomic'), './programs/write-file-atomic.js'],
  ])('%s keeps every acknowledged write', async (_, entry) => {
    expect(await checkStore(entry)).toMatchObject(cleanPass)
  })
})

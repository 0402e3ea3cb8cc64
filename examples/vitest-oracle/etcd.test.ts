import { spawnSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { recorder } from 'counterpoint/histories'
import { etcd } from 'counterpoint/properties'
import { expect, it, onTestFinished } from 'vitest'
import 'counterpoint/vitest'
import { createCluster, type Entry, type Member, send } from './etcd.ts'

const hasEtcd = spawnSync('etcd', ['--version']).status === 0

it.skipIf(!hasEtcd)('etcd is linearizable, and its watches are complete, while members are killed', { timeout: 300_000 }, async () => {
  const { members, remove } = await createCluster(['n1', 'n2', 'n3'])
  onTestFinished(remove)
  const waitFor = (member: Member) => expect.poll(() => send(member, 'range', { key: 'a' }), { timeout: 60_000 }).toBeDefined()
  for (const member of members) member.start()
  for (const member of members) await waitFor(member)

  // A refused connection proves that the request was not sent. After any other error, it may still take effect.
  const record = recorder({ errors: (error) => (String((error as Error).cause).includes('ECONNREFUSED') ? 'unsent' : 'info') })
  const stop = new AbortController()
  onTestFinished(() => stop.abort())
  const clients = [...members, ...members].map(async (member, id) => {
    const [client, options] = [record.client(), { node: member.name }]
    for (let i = 0; !stop.signal.aborted; i++) {
      const put = { key: i % 3 === 0 ? 'a' : 'b', value: `${id}.${i}` }
      await client.call('put', put, () => send(member, 'put', put), options).catch(ignore)
      await client.call('range', put.key, () => send(member, 'range', { key: put.key }), options).catch(ignore)
      await sleep(30)
    }
  })
  const watchers = members.map(async (member) => {
    const client = record.client()
    // Each watch resumes where the previous one broke off.
    for (let start = 1; !stop.signal.aborted; await sleep(200)) {
      const run = () => watch(member, start, stop.signal)
      const { events } = await client.call('watch', { key: ['a', 'c'], start_revision: start }, run, { node: member.name })
      start = (events.at(-1)?.mod_revision ?? start - 1) + 1
    }
  })
  for (const member of members) {
    await sleep(500)
    await member.kill()
    record.fault('kill', member.name)
    await sleep(1000)
    member.start()
    record.fault('restart', member.name)
    await waitFor(member)
  }
  await sleep(500)
  stop.abort()
  await Promise.all([...clients, ...watchers])
  expect(record).toBeLinearizable(etcd, { save: 'histories/etcd.edn' })

  // The same history fails if every watch loses its second event.
  const lossy = record.history.map((event) => {
    const { events } = (event.value ?? {}) as { events?: Entry[] }
    return events === undefined ? event : { ...event, value: { events: events.filter((_, i) => i !== 1) } }
  })
  expect(() => expect(lossy).toBeLinearizable(etcd)).toThrow('dropped an event')
})

function ignore(): void {}

/** Returns the events that arrive until the stream breaks or `signal` aborts it. */
async function watch(member: Member, start_revision: number, signal: AbortSignal): Promise<{ events: Entry[] }> {
  type Message = { result?: { events?: { type?: string; kv: Entry }[] } }
  const create_request = { key: 'a', range_end: 'c', start_revision }
  const events = []
  try {
    for await (const { result } of member.request<Message>('watch', { create_request }, signal))
      for (const { type = 'put', kv } of result?.events ?? []) events.push({ type, ...kv })
  } catch {
    // The events before the break are still checked.
  }
  return { events }
}

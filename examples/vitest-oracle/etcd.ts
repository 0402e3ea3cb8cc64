/** A private etcd cluster on loopback, and a client of its JSON gateway. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export interface Member {
  readonly name: string
  start(): void
  kill(): Promise<void>
  /** Yields each message of the response. Keys and values are text, and revisions are numbers. */
  request<Message>(path: string, body: object, signal: AbortSignal): AsyncGenerator<Message>
}

/** Creates the members of a cluster, which have not been started. `remove` kills them and deletes their data. */
export async function createCluster(names: string[]): Promise<{ members: Member[]; remove(): Promise<void> }> {
  const folder = mkdtempSync(join(tmpdir(), 'etcd-'))
  const urls = await Promise.all([...names, ...names].map(findFreeUrl))
  const members = names.map((name, i): Member => {
    const [peer, client] = [urls[i], urls[i + names.length]]
    const flags = `--name ${name} --data-dir ${name} --initial-cluster ${names.map((one, j) => `${one}=${urls[j]}`)}
      --listen-peer-urls ${peer} --initial-advertise-peer-urls ${peer} --listen-client-urls ${client} --advertise-client-urls ${client}
      --heartbeat-interval 30 --election-timeout 300`
    let child: ChildProcess | undefined
    return {
      name,
      start() {
        child = spawn('etcd', flags.split(/\s+/), { cwd: folder, env: { PATH: process.env.PATH }, stdio: 'ignore' })
      },
      async kill() {
        if (child?.kill('SIGKILL')) await once(child, 'exit')
      },
      async *request(path, body, signal) {
        const response = await fetch(`${client}/v3/${path}`, { method: 'POST', body: JSON.stringify(body, encode), signal })
        if (!response.ok) throw new Error(await response.text())
        let rest = ''
        for await (const chunk of response.body as AsyncIterable<Uint8Array>) {
          const lines = (rest + Buffer.from(chunk)).split('\n')
          rest = lines.pop() ?? ''
          for (const line of lines) yield JSON.parse(line, decode)
        }
        if (rest !== '') yield JSON.parse(rest, decode)
      },
    }
  })
  const remove = async (): Promise<void> => {
    await Promise.all(members.map((member) => member.kill()))
    rmSync(folder, { recursive: true })
  }
  return { members, remove }
}

export interface Entry {
  readonly mod_revision: number
}

/** Sends a request of the key-value API, and returns the revision and any entries of the response. */
export async function send(member: Member, method: string, body: object): Promise<{ revision: number; kvs?: Entry[] }> {
  type Response = { header: { revision: number }; kvs?: Entry[] }
  for await (const { header, kvs = [] } of member.request<Response>(`kv/${method}`, body, AbortSignal.timeout(1000)))
    return { revision: header.revision, ...(method === 'range' && { kvs }) }
  throw new Error('the response is empty')
}

function encode(name: string, value: string): unknown {
  return /^(key|value|range_end)$/.test(name) ? btoa(value) : value
}

function decode(name: string, value: string): unknown {
  return /^(key|value)$/.test(name) ? atob(value) : /revision|version/.test(name) ? Number(value) : value
}

async function findFreeUrl(): Promise<string> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return `http://127.0.0.1:${port}`
}

/** Two requests find the access token expired, and both spend the single-use refresh token. Uses `fetch`. */
import { randomUUID } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { json } from 'node:stream/consumers'
import { listen } from './listen.ts'
import { defineOptions, type ProgramVariant, type RaceProgram } from './program.ts'

interface Tokens {
  readonly access: string
  readonly refresh: string
}

/** An API that rotates both tokens on every refresh. */
class Provider {
  tokens: Tokens = { access: randomUUID(), refresh: randomUUID() }

  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const reply = (status: number, body: unknown): void =>
      void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body))
    if (request.url !== '/token')
      return request.headers.authorization === `Bearer ${this.tokens.access}` ? reply(200, { path: request.url }) : reply(401, {})
    const { refresh } = (await json(request)) as Tokens
    if (refresh !== this.tokens.refresh) return reply(400, { error: 'invalid_grant' })
    this.tokens = { access: randomUUID(), refresh: randomUUID() }
    reply(200, this.tokens)
  }
}

function createClient(url: string, initial: Tokens, variant: ProgramVariant) {
  let tokens = initial
  let refreshing: Promise<void> | undefined
  async function refresh() {
    const response = await fetch(`${url}/token`, { method: 'POST', body: JSON.stringify({ refresh: tokens.refresh }) })
    const body = await response.json()
    if (!response.ok) throw new Error('the session has ended')
    tokens = body as Tokens
  }
  async function refreshOnce(rejected: Tokens) {
    if (tokens !== rejected) return
    refreshing ??= refresh().finally(() => {
      refreshing = undefined
    })
    await refreshing
  }
  const send = (path: string) => fetch(url + path, { headers: { authorization: `Bearer ${tokens.access}` } })
  return {
    async get(path: string) {
      const used = tokens
      let response = await send(path)
      if (response.status === 401) {
        await (variant === 'fixed' ? refreshOnce(used) : refresh())
        response = await send(path)
      }
      if (!response.ok) throw new Error('the session has ended')
      return response.json()
    },
  }
}

export const tokenRefresh: RaceProgram = {
  name: 'token refresh',
  servers: [],
  symptom: /POST \/token sent 2 times|throws.*the session has ended/,
  async open(variant) {
    let provider = new Provider()
    const server = await listen((request, response) => void provider.handle(request, response))
    const options = defineOptions({
      setup() {
        provider = new Provider()
        return createClient(server.url, { ...provider.tokens, access: 'expired' }, variant)
      },
      calls: { profile: (client) => client.get('/profile'), orders: (client) => client.get('/orders') },
    })
    return { options, close: server.close }
  },
}

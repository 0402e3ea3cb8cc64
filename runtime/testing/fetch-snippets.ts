/** Programs that use `fetch` against their own server, for the differential tests. */
import { once } from 'node:events'
import http from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'

async function withServer<T>(listener: http.RequestListener, use: (url: string, server: http.Server) => Promise<T>): Promise<T> {
  const server = http.createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  try {
    return await use(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, server)
  } finally {
    server.close().closeAllConnections()
  }
}

function describeError({ name, message, cause }: Error): unknown[] {
  const { name: causeName, code } = Object(cause)
  return [name, message, causeName, code]
}

function fetchText(url: string, init?: RequestInit): Promise<unknown> {
  return fetch(url, init)
    .then((response) => response.text())
    .catch(describeError)
}

async function echo(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
  const { method, url, headers } = request
  const body = (await text(request)).replace(/undici-\d+/g, 'boundary')
  if (url === '/moved') response.writeHead(307, { location: '/new?a=1' }).end()
  else response.setHeader('set-cookie', ['a=1', 'b=2']).end(JSON.stringify([method, url, headers['content-length'], body]))
}

export const fetchSnippets: Readonly<Record<string, () => Promise<unknown>>> = {
  'fetch sends every kind of body': () =>
    withServer(echo, (url) => {
      const bodies = [null, 'é'.repeat(3000), new Uint8Array([65]), new URLSearchParams('a=1'), new Blob(['b']), new Response('c').body]
      return Promise.all(bodies.map((body) => fetchText(url, { method: 'POST', body, duplex: 'half' })))
    }),
  'fetch uploads a form': () =>
    withServer(echo, (url) => {
      const body = new FormData()
      body.set('file', new Blob(['content']))
      return fetchText(url, { method: 'POST', body })
    }),
  'fetch follows redirects and returns headers': () =>
    withServer(echo, async (url) => {
      const response = await fetch(new Request(`${url}/moved`, { method: 'PUT', body: 'kept' }))
      const { status, statusText, redirected, headers } = response
      const bodies = [await response.clone().text(), await response.json(), await fetchText(url, { method: 'HEAD' })]
      return [status, statusText, redirected, [...headers.keys()], headers.getSetCookie(), bodies]
    }),
  'fetch streams a response until it is aborted': () =>
    withServer(
      (_, response) => response.write('data: 1\n\n'),
      async (url, server) => {
        const closed = once(server, 'request').then(([, response]) => once(response, 'close'))
        const controller = new AbortController()
        const reader = (await fetch(url, { signal: controller.signal })).body?.pipeThrough(new TextDecoderStream()).getReader()
        const first = await reader?.read()
        controller.abort()
        return [first, await reader?.read().catch(describeError), await closed]
      },
    ),
  'fetch fails if the server closes, resets, hangs or is gone': () =>
    withServer(
      ({ url, socket }, response) => {
        if (url === '/close') socket.end()
        else if (url === '/reset') socket.resetAndDestroy()
        else if (url === '/cut') response.write('half', () => socket.end())
      },
      async (url) => [
        ...(await Promise.all(['close', 'reset', 'cut'].map((path) => fetchText(`${url}/${path}`)))),
        await fetchText(url, { signal: AbortSignal.timeout(5) }),
        await fetchText(await withServer(echo, async (closedUrl) => closedUrl)),
      ],
    ),
}

/** The explorer's HTTP server, which serves the page and its JSON API on the loopback interface. */

import { randomBytes } from 'node:crypto'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { isUserError, type Program, UserError } from '../../checker/index.ts'
import { thrownText } from '../../core/errors.ts'
import { badHistoryOption } from '../../core/history-options.ts'
import { validateOptions } from '../../core/options.ts'
import { createRedactingReplacer } from '../../core/redact.ts'
import { visible } from '../../core/text/text.ts'
import { pageHtml } from '../html/report.ts'
import { type Admission, rejectionReason } from './admission.ts'
import type { ExplorerErrorResponse, ExplorerRoutes } from './api.ts'
import { maxBodyBytes, readBody } from './body.ts'
import { type ExplorerRouteName, ExplorerSession, type SessionOptions } from './session.ts'

/** The options of `startExplorer`. */
export interface ExplorerOptions extends SessionOptions {
  /** The TCP port to listen on. The default is any free port. */
  readonly port?: number
}

/** The local server of an explorer. */
export interface RunningExplorer {
  /** The page's URL, including the access token and the path of the trace that was opened. */
  readonly url: string
  /** Sentences about the trace that was opened, such as the step at which it could no longer be followed. */
  readonly notes: readonly string[]
  /** Stops the server and aborts running searches. */
  close(): Promise<void>
}

/**
 * Starts the explorer for a model, listening on 127.0.0.1 only.
 *
 * @throws UserError if the model is invalid, the page is not built, or the port is unavailable
 * @example
 * const explorer = await startExplorer(program(model))
 * console.log(explorer.url)
 * await explorer.close()
 */
export async function startExplorer(program: Program, options: ExplorerOptions = {}): Promise<RunningExplorer> {
  validateOptions(
    'startExplorer',
    options,
    { port: true, save: true, trace: true, command: true, maxStates: true, timeMs: true },
    badHistoryOption,
  )
  return serveSession(new ExplorerSession(program, options), options.port)
}

/**
 * Starts the HTTP server for an explorer session.
 * @param requestedPort 0 selects a free port
 */
export async function serveSession(session: ExplorerSession, requestedPort = 0): Promise<RunningExplorer> {
  const { document, opened } = session
  const page = pageHtml(`Explore ${document.model} · Counterpoint`, 'explorer', document, "'self'")
  const token = randomBytes(24).toString('base64url')
  const server = createServer({ requestTimeout: 30_000, headersTimeout: 10_000 })
  const port = await listen(server, requestedPort)
  const admission: Admission = { port, token }
  server.on('request', (request, response) => {
    const controller = new AbortController()
    // Abort the work if the client disconnects or cancels the request.
    response.once('close', () => controller.abort())
    const served = { session, page, admission, signal: controller.signal }
    respond(request, served).then(
      (reply) => send(response, reply),
      // The connection failed while the body was being read.
      () => response.destroy(),
    )
  })
  const url = `http://127.0.0.1:${port}/?token=${token}${opened === null ? '' : `#path=${opened.path.join('.')}`}`
  return { url, notes: opened === null || opened.cut === null ? [] : [opened.cut], close: () => closeServer(server) }
}

interface Reply {
  readonly status: number
  readonly type: 'text/html' | 'text/plain' | 'application/json'
  readonly text: string
}

interface RequestContext {
  readonly session: ExplorerSession
  readonly page: string
  readonly admission: Admission
  readonly signal: AbortSignal
}

async function respond(request: IncomingMessage, { session, page, admission, signal }: RequestContext): Promise<Reply> {
  const [path = '', query = ''] = (request.url ?? '').split('?', 2)
  const [, bearer = null] = /^Bearer (\S+)$/.exec(request.headers.authorization ?? '') ?? []
  const isPage = request.method === 'GET' && path === '/'
  const refused = rejectionReason(request, isPage ? new URLSearchParams(query).get('token') : bearer, admission)
  if (refused !== null) return textReply(403, refused)
  if (isPage) return { status: 200, type: 'text/html', text: page }
  const [, question = ''] = /^\/api\/(\w+)$/.exec(path) ?? []
  if (request.method !== 'POST' || !session.hasRoute(question)) return textReply(404, 'not found')
  if (request.headers['content-type'] !== 'application/json') return textReply(415, 'the content type must be application/json')
  const body = await readBody(request)
  if (body === null) return textReply(413, `the request is larger than ${maxBodyBytes} bytes`)
  const answer = await handleApiRequest(session, question, { body, signal })
  // The text of a trace is saved for replay.
  const replacer = createRedactingReplacer(question === 'trace' ? ['text'] : [])
  return { status: 200, type: 'application/json', text: JSON.stringify(answer, replacer) }
}

interface ApiRequest {
  readonly body: string
  readonly signal: AbortSignal
}

async function handleApiRequest(
  session: ExplorerSession,
  name: ExplorerRouteName,
  { body, signal }: ApiRequest,
): Promise<ExplorerRoutes[ExplorerRouteName]['answer'] | ExplorerErrorResponse> {
  try {
    return await session.handle(name, parseBody(body), signal)
  } catch (error) {
    // Errors are sent with status 200, and the page displays them.
    if (isUserError(error) && error.code === 'bad-driver') return { error: error.message.split('\n').map(visible).join('\n') }
    if (isUserError(error)) return { error: visible(error.message.replace(/\s*\n\s*/g, ' ')) }
    const message = thrownText(error)
    return { error: visible(`internal error in Counterpoint; please report it: ${message}`) }
  }
}

function parseBody(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw new UserError('bad-option', 'the request is not JSON')
  }
}

function textReply(status: number, text: string): Reply {
  return { status, type: 'text/plain', text: `${text}\n` }
}

function send(response: ServerResponse, { status, type, text }: Reply): void {
  response.writeHead(status, {
    'Content-Type': `${type}; charset=utf-8`,
    'Content-Security-Policy': "frame-ancestors 'none'",
    'X-Content-Type-Options': 'nosniff',
    'Referrer-Policy': 'no-referrer',
    'Cache-Control': 'no-store',
    // Close the connection, or an unread body would be parsed as the next request.
    ...(status !== 200 && { Connection: 'close' }),
  })
  response.end(text)
}

function listen(server: Server, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once('error', (error: NodeJS.ErrnoException) => {
      const taken =
        error.code === 'EADDRINUSE'
          ? 'is already in use'
          : error.code === 'EACCES'
            ? 'requires elevated privileges'
            : `cannot be used (${error.message})`
      reject(new UserError('bad-option', `port ${port} of 127.0.0.1 ${taken}; choose another one, or remove --port`))
    })
    server.listen(port, '127.0.0.1', () => resolve((server.address() as AddressInfo).port))
  })
}

function closeServer(server: Server): Promise<void> {
  return new Promise((done) => {
    server.close(() => done())
    server.closeAllConnections()
  })
}

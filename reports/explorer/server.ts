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
import type { ExplorerDocument, ExplorerErrorResponse } from './api.ts'
import { maxBodyBytes, readBody } from './body.ts'
import type { OpenedPath } from './locate-trace.ts'
import { type ExplorerRouteName, ExplorerSession, isSessionRoute, type SessionOptions } from './session.ts'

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

/** Serves a session in this process. */
export function serveSession(session: ExplorerSession, port?: number): Promise<RunningExplorer> {
  const answer: ExplorerBackend['answer'] = (question, signal) => answerQuestion(session, question, signal)
  return serveBackend({ document: session.document, answer }, session.openTrace(), port)
}

/** An API request whose body has not been parsed. */
export interface Question {
  readonly route: ExplorerRouteName
  readonly body: string
}

/** The model behind a server. It may run in another process, and may change. */
export interface ExplorerBackend {
  readonly document: ExplorerDocument
  /** Resolves to the JSON text of the response. */
  answer(question: Question, signal: AbortSignal): Promise<string>
}

/** The response to a request for a version of the model that is gone. */
export const outdatedAnswer: string = JSON.stringify({ error: 'the model has changed' } satisfies ExplorerErrorResponse)

/**
 * Starts the HTTP server.
 * @param opened the path at which the URL starts
 * @param requestedPort 0 selects a free port
 */
export async function serveBackend(backend: ExplorerBackend, opened: OpenedPath | null, requestedPort = 0): Promise<RunningExplorer> {
  // Fail now if the page is not built.
  renderPage(backend.document)
  const token = randomBytes(24).toString('base64url')
  const server = createServer({ requestTimeout: 30_000, headersTimeout: 10_000 })
  const port = await listen(server, requestedPort)
  const admission: Admission = { port, token }
  server.on('request', (request, response) => {
    const controller = new AbortController()
    // Abort the work if the client disconnects or cancels the request.
    response.once('close', () => controller.abort())
    const served = { backend, admission, signal: controller.signal }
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
  readonly backend: ExplorerBackend
  readonly admission: Admission
  readonly signal: AbortSignal
}

function renderPage(document: ExplorerDocument): string {
  return pageHtml(`Explore ${document.model} · Counterpoint`, 'explorer', document, "'self'")
}

async function respond(request: IncomingMessage, { backend, admission, signal }: RequestContext): Promise<Reply> {
  const [path = '', query = ''] = (request.url ?? '').split('?', 2)
  const [, bearer = null] = /^Bearer (\S+)$/.exec(request.headers.authorization ?? '') ?? []
  const isPage = request.method === 'GET' && path === '/'
  const refused = rejectionReason(request, isPage ? new URLSearchParams(query).get('token') : bearer, admission)
  if (refused !== null) return textReply(403, refused)
  if (isPage) return { status: 200, type: 'text/html', text: renderPage(backend.document) }
  const [, route = ''] = /^\/api\/(\w+)$/.exec(path) ?? []
  if (request.method !== 'POST' || (route !== 'update' && !isSessionRoute(route))) return textReply(404, 'not found')
  if (request.headers['content-type'] !== 'application/json') return textReply(415, 'the content type must be application/json')
  const body = await readBody(request)
  if (body === null) return textReply(413, `the request is larger than ${maxBodyBytes} bytes`)
  const { document } = backend
  const revision = new URLSearchParams(query).get('revision')
  const isCurrent = revision === null || Number(revision) === document.revision?.number
  const reply = (text: string): Reply => ({ status: 200, type: 'application/json', text })
  if (route === 'update') return reply(JSON.stringify(isCurrent ? {} : { document }, createRedactingReplacer()))
  // The numbers of a path mean other steps in another version of the model.
  return reply(isCurrent ? await backend.answer({ route, body }, signal) : outdatedAnswer)
}

/** Returns the JSON text of a session's response. Errors are responses too, which the page displays. */
export async function answerQuestion(session: ExplorerSession, { route, body }: Question, signal: AbortSignal): Promise<string> {
  try {
    // The text of a trace is saved for replay, and a named path is sent back. The page displays neither.
    const dataFields = route === 'trace' ? ['text'] : route === 'path' ? ['named'] : []
    return JSON.stringify(await session.handle(route, parseBody(body), signal), createRedactingReplacer(dataFields))
  } catch (error) {
    return JSON.stringify({ error: describeError(error) } satisfies ExplorerErrorResponse, createRedactingReplacer())
  }
}

function describeError(error: unknown): string {
  if (!isUserError(error)) return visible(`internal error in Counterpoint; please report it: ${thrownText(error)}`)
  return error.code === 'bad-driver' ? error.message.split('\n').map(visible).join('\n') : visible(error.message.replace(/\s*\n\s*/g, ' '))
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

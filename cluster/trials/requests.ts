/** Lists the distinct requests that the programs of a logged run send to databases and to each other. */
import { getOrMake } from '../../core/get-or-make.ts'
import { connectionKey, type LoggedExchange, type LoggedMessage, type LoggedStep } from '../engine/log.ts'
import { findShape } from '../engine/shape.ts'
import type { NodeRole } from '../engine/simulator.ts'

/** A request, at the moment of its reply. A message of any other protocol than HTTP or that of a database counts as a reply. */
export interface AnsweredRequest {
  /** It is equal for the requests of one program that differ only in their values, and that all find something or all find nothing. */
  readonly key: string
  /** The nodes that get and send the reply. */
  readonly client: number
  readonly server: number
  /** The time at which the reply is sent. */
  readonly atMs: number
  /** Whether the request has found and changed nothing, as an idle poll does. */
  readonly isEmpty: boolean
  /** See `LoggedExchange.committedMs`. */
  readonly committedMs?: number | undefined
}

type Reply = Pick<AnsweredRequest, 'key' | 'isEmpty' | 'committedMs'>

interface Connection {
  /** The shapes of the HTTP requests that await their responses. */
  readonly awaited: string[]
  /** Whether it carries HTTP, and has not been upgraded. */
  isHttp: boolean
  /** The latest reply of a database. */
  latest?: Reply
  latestExchange?: LoggedExchange
}

/** The length of a message's text that tells its kind. */
const maxMessageLength = 80

/** Returns every request that has a reply, in the order of the replies. The requests of properties are left out. */
export function listAnsweredRequests(steps: readonly LoggedStep[], roles: readonly NodeRole[]): AnsweredRequest[] {
  const connections = new Map<object | undefined, Connection>()
  return steps.flatMap(({ atMs, sent }) =>
    sent.flatMap((message) => {
      const [server, client] = [roles[message.from], roles[message.to]]
      if (server === undefined || client === undefined || client.isServer || message.from === message.to) return []
      const connection = getOrMake(connections, message.segment?.[connectionKey], () => ({ awaited: [], isHttp: false }))
      const replies = server.isServer ? readDatabaseReply(message, connection) : readProgramReplies(message, connection)
      const parties = { client: message.to, server: message.from, atMs }
      return replies.map((reply) => ({ ...parties, ...reply, key: `${client.program} ${server.program} ${reply.key}` }))
    }),
  )
}

function readDatabaseReply({ segment }: LoggedMessage, connection: Connection): Reply[] {
  const exchange = segment?.exchange
  if (exchange === undefined || exchange === connection.latestExchange) return []
  const { code } = exchange.request
  // All commits have the same text, so each is known by the statement before it.
  const before = /^(commit|end)\b/i.test(code) ? connection.latest : undefined
  const isEmpty = before?.isEmpty ?? exchange.reply?.isEmpty ?? true
  connection.latestExchange = exchange
  const { committedMs } = exchange
  connection.latest = {
    key: `${before?.key ?? isEmpty} ${findShape(code)}${committedMs === undefined ? '' : ' commits'}`,
    isEmpty,
    committedMs,
  }
  return [connection.latest]
}

function readProgramReplies({ segment, content }: LoggedMessage, connection: Connection): Reply[] {
  return (segment?.messages ?? [{ data: content }]).flatMap((message): Reply[] => {
    const text = 'text' in message ? message.text : JSON.stringify(message.data)
    if ('text' in message && message.isFinalResponse) {
      connection.isHttp = !text.startsWith('101')
      return connection.awaited.splice(0, 1).map((key) => ({ key, isEmpty: false }))
    }
    const [request] = /^[A-Z-]+ (?:\/|http)[^\s?]*/.exec(text) ?? []
    if (request === undefined) return connection.isHttp ? [] : [{ key: findShape(text).slice(0, maxMessageLength), isEmpty: false }]
    connection.isHttp = true
    connection.awaited.push(findShape(request))
    return []
  })
}

/** The sentences and the compact state that traces of `chubby-cache` show. */
import { match } from 'ts-pattern'
import { type Display, type Id, ids } from '../../../checker/index.ts'
import { formatContent, formatNumbered, joinClauses } from '../../parts/wording.ts'
import type { Message, CacheState as State } from '../cache-state.ts'
import { isOver, isSessionMessage, type SessionConstants } from '../sessions.ts'
import * as sessions from './sessions.ts'

export function displayCaches(s: State, c: SessionConstants): Display {
  return {
    client: s.client.map(({ cached }, i) => ({ ...sessions.displayLease(s, i as Id, c), cached: cached && formatFile(cached.value) })),
    master: { ...sessions.displayMaster(s), file: s.file ?? 'empty' },
  }
}

export function nameMessage(message: Message): string {
  if (isSessionMessage(message)) return sessions.nameSessionMessage(message)
  return match(message)
    .with({ kind: 'read' }, () => 'a read')
    .with({ kind: 'content' }, ({ value }) => formatFile(value))
    .with({ kind: 'refused' }, ({ epoch }) => `a refusal with notice of epoch ${epoch}`)
    .with({ kind: 'write' }, ({ value }) => `the write of value ${value}`)
    .with({ kind: 'written' }, () => "the write's acknowledgement")
    .with({ kind: 'modified' }, ({ value }) => `the event that value ${value} is written`)
    .exhaustive()
}

export function narrateRead(before: State, _: State, i: Id): string {
  const { cached } = before.client[i]
  return `client ${i} ${cached ? `reads ${formatFile(cached.value)} from its cache` : 'has nothing cached, and sends the master a read'}`
}

export function narrateInvalidate(before: State, after: State): string {
  const clients = ids(before.client.length)
  const invalidated = clients.filter((i) => after.session[i]?.events !== before.session[i]?.events)
  const countEvents = (s: State): number =>
    clients.flatMap((i) => s.net.pending(i)).filter(({ message }) => message.kind === 'modified').length
  return joinClauses(
    `master holds the write back to invalidate the cache of ${formatNumbered('client', invalidated)}`,
    countEvents(after) > countEvents(before) && `it already announces value ${after.writer.writes}`,
  )
}

export function narrateReceive(before: State, after: State, to: Id, message: Message, from: Id, c: SessionConstants): string {
  if (isSessionMessage(message)) return sessions.narrateSessionMessage(before, after, to, message, from, c)
  const name = nameMessage(message)
  if (to < c.clients && isOver(before.client[to])) return sessions.narrateIgnored(to, name)
  return match(message)
    .with({ kind: 'read' }, ({ epoch }) => {
      if (before.session[from] === null || isOver(before.client[from]))
        return `master ignores a read of client ${from}, whose session has ended`
      if (epoch !== before.master.epoch) return `master refuses a read of client ${from} from the old epoch ${epoch}`
      return `master answers the read of client ${from} with ${formatFile(before.file)}`
    })
    .with({ kind: 'content' }, () => {
      if (after.client[to].cached === null) return `client ${to} reads ${name}, but does not cache it`
      return `client ${to} reads ${name} and caches it${before.client[to].mayKeep ? '' : ', although its cache was flushed after it asked'}`
    })
    .with({ kind: 'refused' }, () => `client ${to} gets ${name}, and retries`)
    .with({ kind: 'write' }, ({ value }) => {
      const caching = ids(c.clients).filter((i) => before.mayCache[i])
      return caching.length > 0
        ? `master writes value ${value}, with the invalidation of ${formatNumbered('client', caching)} still unacknowledged`
        : `master knows of no cached copy, and writes value ${value}`
    })
    .with({ kind: 'written' }, () => `writer learns that its write of value ${before.writer.writes} is complete`)
    .with({ kind: 'modified' }, () => `client ${to} gets ${name}`)
    .exhaustive()
}

function formatFile(content: State['file']): string {
  return content === null ? 'the empty file' : formatContent(content)
}

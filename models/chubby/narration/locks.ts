/** The sentences and the compact state that traces of `chubby` show. */
import { match } from 'ts-pattern'
import { type Display, type Id, ids } from '../../../checker/index.ts'
import { plural } from '../../../core/text/quantities.ts'
import { joinClauses } from '../../parts/wording.ts'
import { holdsLock, type Message, type Request, type LockState as State, toGrant } from '../lock-state.ts'
import { isOver, isSessionMessage, type SessionConstants } from '../sessions.ts'
import * as sessions from './sessions.ts'

export function displayLocks(s: State, c: SessionConstants): Display {
  const { holder, delay, unreplicated } = s.lock
  return {
    client: ids(c.clients).map((i) => ({
      ...sessions.displayLease(s, i, c),
      sequencer: holdsLock(s.client[i]) ? s.client[i].generation : null,
    })),
    master: {
      ...sessions.displayMaster(s),
      lock: holder === null ? 'free' : `held by client ${holder}`,
      'lock-delay': delay > 0 ? plural(delay, 'tick') : null,
      unreplicated: unreplicated && plural(unreplicated, 'grant'),
    },
    resource: { 'last sequencer': toGrant(s.resource).generation || null },
  }
}

export function nameMessage(message: Message): string {
  if (isSessionMessage(message)) return sessions.nameSessionMessage(message)
  return match(message)
    .with({ kind: 'acquire' }, () => 'a lock request')
    .with({ kind: 'release' }, () => 'a lock release')
    .with({ kind: 'acquired' }, ({ generation }) => `the lock with sequencer ${generation}`)
    .with({ kind: 'refused' }, ({ ask }) => `a refusal with notice of epoch ${ask.epoch}`)
    .exhaustive()
}

export function narrateTick(before: State, after: State, c: SessionConstants, clock?: Id): string {
  return joinClauses(
    sessions.narrateTick(before, after, c, clock),
    before.lock.delay > 0 && after.lock.delay === 0 && 'the lock-delay ends',
  )
}

export function narrateArrive(before: State, after: State, i: Id): string {
  const { generation } = before.request[i] as Request
  const latest = toGrant(before.resource).generation
  const verb = toGrant(after.resource).generation === generation ? 'serves' : 'rejects'
  const seen = latest >= generation ? `, which has already served sequencer ${latest},` : ''
  return `resource${seen} ${verb} client ${i}'s request with sequencer ${generation}`
}

export function narrateReceive(before: State, after: State, to: Id, message: Message, from: Id, c: SessionConstants): string {
  if (isSessionMessage(message)) return sessions.narrateSessionMessage(before, after, to, message, from, c)
  const name = nameMessage(message)
  if (message.kind === 'acquired' || message.kind === 'refused') {
    if (isOver(before.client[to])) return sessions.narrateIgnored(to, name)
    return `client ${to} gets ${name}${message.kind === 'refused' ? ', and retries' : ''}`
  }
  if (before.session[from] === null) return `master ignores ${name} of client ${from}, whose session has ended`
  if (message.epoch !== before.master.epoch) return `master refuses ${name} of client ${from} from the old epoch ${message.epoch}`
  if (message.kind === 'release') return `master frees the lock, which client ${from} has released`
  const { generation, unreplicated } = after.lock
  return `master ${unreplicated ? 'does not wait for its replica, and ' : ''}grants sequencer ${generation} to client ${from}'s lock request`
}

export function narrateEndSession(before: State, after: State, i: Id, lockDelay: number): string {
  const { delay } = after.lock
  return joinClauses(
    sessions.narrateEndSession(before, after, i),
    before.lock.holder === i &&
      `its lock is free ${delay > 0 ? `after a lock-delay of ${plural(delay, 'tick')}` : lockDelay > 0 ? 'at once, without the lock-delay' : 'again'}`,
  )
}

export function narrateFail(before: State, after: State): string {
  const { lock } = before
  return joinClauses(
    sessions.narrateFail(before),
    lock.unreplicated !== undefined && `its replica lacks ${plural(lock.unreplicated, 'grant')}, so the lock is free`,
    after.lock.generation < lock.generation && `sequencer ${after.lock.generation + 1} will be issued again`,
  )
}

/** The state and the messages of `chubby-cache`. */
import type { FamilyView, NetworkView } from '../../checker/index.ts'
import type { Content } from '../parts/clients.ts'
import type { ClientView, SessionMessage, SessionState } from './sessions.ts'

export interface Client extends ClientView {
  cached: { readonly value: Content } | null
  /** Number of reads remaining. */
  reads: number
  isWaiting: boolean
  /** Whether the reply to the pending read may be cached. An invalidation that arrives first clears the flag. */
  mayKeep: boolean
  /** `told` is the newest value announced by an event. `floor` is the value of `told` when the pending read began. */
  told: number
  floor: number
  /** Whether a read has returned a value older than its `floor`. */
  isMisled: boolean
}

export interface Writer {
  /** Number of writes started. The nth write stores the value n. */
  writes: number
  isWaiting: boolean
}

export type Message =
  | SessionMessage
  | { kind: 'read'; epoch: number }
  | { kind: 'content'; value: Content; isCachable: boolean }
  | { kind: 'refused'; epoch: number }
  | { kind: 'write'; value: number }
  | { kind: 'written' }
  /** The "file contents modified" event (section 2.5). */
  | { kind: 'modified'; value: number }

export interface CacheState extends SessionState {
  readonly client: FamilyView<Client>
  readonly mayCache: FamilyView<boolean>
  readonly file: Content
  readonly writer: Writer
  readonly net: NetworkView<Message>
}

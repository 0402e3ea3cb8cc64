/** The settings of a session that the relay must know: those of its login, which the server does not take for defaults, and its timeouts. */
import { decodeResults } from '../../wire/postgres-messages.ts'
import { createQuery, type Exchange } from './link.ts'
import type { MessageBatch } from './requests.ts'
import { quoteLiteral, type TimeoutName, timeoutNames } from './rewrite.ts'
import type { LoginRole } from './scratch-database.ts'
import { parseDuration } from './statements.ts'

type Setting = readonly [name: string, value: string]

/** The settings that say who the session is, in the order in which they apply. `RESET ALL` leaves them alone. */
const identityNames: readonly string[] = ['session_authorization', 'role']
/** Unlike a query, `SHOW` does not fix the snapshot of a transaction. */
const timeoutsQuery = timeoutNames.map((name) => `show counterpoint.${name}`).join(';')

export class SessionSettings {
  readonly #login: readonly Setting[]
  /** The timeouts in milliseconds, as the server has last reported them. 0 stands for none. */
  readonly #timeouts: Map<string, number | undefined>
  /** Whether a timeout may have changed, or may change back when the transaction ends. */
  #isChanging = false
  #probe: Exchange | undefined

  /** @param isOwner whether the role is the one with which the link has logged in */
  constructor({ name, settings }: LoginRole, isOwner: boolean) {
    const all = new Map([...settings, ...(isOwner ? [] : [['session_authorization', name] as const])])
    this.#login = [...all].sort(([a], [b]) => identityNames.indexOf(a) - identityNames.indexOf(b))
    this.#timeouts = new Map(timeoutNames.map((timeout) => [timeout, parseDuration(all.get(timeout) ?? '')]))
  }

  get applicationName(): string {
    return new Map(this.#login).get('application_name') ?? ''
  }

  /** Whether the login cannot fail, and changes nothing that the server reports. */
  get isPlain(): boolean {
    return this.#login.every(
      ([name, value]) => /^(application_name|counterpoint\.database)$/.test(name) || (name === 'client_encoding' && /utf-?8/i.test(value)),
    )
  }

  /** @param seed a number from 0 to 1 */
  createLogin(seed: number): Exchange {
    return createQuery(`select ${[`setseed(${seed})`, ...this.#login.map(formatSetting)]}`)
  }

  /** @param batch the running one, which may have set the timeout itself */
  readTimeout(name: TimeoutName, batch: MessageBatch | undefined): number {
    const own = batch?.executed.map(({ statement }) => statement.timeouts.get(name)).find(Boolean)
    return parseDuration(own ?? '') ?? this.#timeouts.get(name) ?? 0
  }

  /**
   * Returns the exchanges that must follow a batch before `update`. They apply the settings of the login that it has reset, and read the
   * timeouts.
   * @param status the state of the transaction after the batch
   */
  followBatch(batch: MessageBatch, status: string, mayStoreTimeout: boolean): Exchange[] {
    this.#isChanging ||= mayStoreTimeout || batch.mentionsTimeout
    if (status === 'E') return []
    const isReset = ([name]: Setting): boolean =>
      batch.mentions(
        ({ resets }) => resets === 'session' || resets === name.toLowerCase() || (resets === 'all' && !identityNames.includes(name)),
      )
    const reset = this.#login.filter(isReset)
    this.#probe = this.#isChanging ? createQuery(timeoutsQuery) : undefined
    this.#isChanging &&= status !== 'I'
    return [...(reset.length > 0 ? [createQuery(`select ${reset.map(formatSetting)}`)] : []), ...(this.#probe ? [this.#probe] : [])]
  }

  update(): void {
    for (const [i, { rows }] of decodeResults(this.#probe?.reply ?? []).entries())
      this.#timeouts.set(timeoutNames[i] as string, parseDuration(String(Object.values(rows?.[0] ?? {}))))
    this.#probe = undefined
  }
}

function formatSetting([name, value]: Setting): string {
  return `set_config(${quoteLiteral(name)}, ${quoteLiteral(value)}, false)`
}

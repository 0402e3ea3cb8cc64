/**
 * Stops a statement after it has taken its snapshot, and before it asks for a lock; see "parked" in postgres-relay.ts.
 *
 * A *gate* is such a place. Each statement that writes a table passes one, also in stored code: a hidden trigger that precedes the statement.
 * A query gets one between its Bind, which takes the snapshot, and its Execute. To stop at a gate is to sleep for NaN seconds.
 */
import { encodeMessage, type PostgresMessage } from '../../wire/postgres-messages.ts'
import { writeHiddenTrigger } from './hidden-triggers.ts'
import { encodeExtendedQuery, syncMessage } from './link.ts'
import type { MessageBatch } from './requests.ts'

/** The number of the trigger's call at which a request stops, counted from 1, or `bind` for the gate of a query. */
export type Gate = number | 'bind'

/** Begins the notice with which a request announces the number of each gate that it passes, if it may be undone. */
export const gateNotice = 'counterpoint passes '

const stop = "pg_catalog.pg_sleep('NaN')"
/** The fourth part of the clock's setting is the number of the gate at which to stop, or 0. It is empty unless the request may be undone. */
const wantedGate = "split_part(real_current_setting('counterpoint.clock', true), ' ', 4)"

/** The statement that must precede a request that may be undone. */
export const gateCountReset = 'set counterpoint.gates = 0'

export const gatesScript: string = `
  create function counterpoint.pass_gate() returns boolean language plpgsql as $f$
  declare number text := real_set_config('counterpoint.gates', (coalesce(nullif(real_current_setting('counterpoint.gates', true), ''), '0')::int + 1)::text, false);
  begin
    raise info '${gateNotice}%', number;
    if number = ${wantedGate} then perform ${stop}; end if;
    return false;
  end $f$;
  ${writeHiddenTrigger(
    'gate',
    "relkind in ('r', 'p')",
    `before insert or update or delete on %s when (case when ${wantedGate} <> '' then counterpoint.pass_gate() end) execute function suppress_redundant_updates_trigger()`,
  )}`

const stopMessages = [
  encodeMessage('C', 'Pcounterpoint\0'),
  encodeMessage('P', `\0select where ${stop} is null\0\0\0`),
  encodeMessage('B', `counterpoint${'\0'.repeat(8)}`),
  encodeMessage('E', `counterpoint${'\0'.repeat(5)}`),
]

/** Returns whether a batch is one query, which the extended protocol can send. */
export function hasBindGate({ executed, messages }: MessageBatch): boolean {
  const [{ statement, bind } = {}, second] = executed
  const isOne = bind === undefined ? messages.length === 1 && statement?.isSingle : messages.filter(({ type }) => type === 'E').length === 1
  return second === undefined && isOne === true && statement?.isQuery === true
}

/** Returns the messages with which such a batch stops at that gate. */
export function addBindGate({ executed: [only], messages }: MessageBatch): PostgresMessage[] {
  const extended =
    only !== undefined && only.bind === undefined ? [...encodeExtendedQuery(only.statement.rewritten), syncMessage] : messages
  return extended.flatMap((message) => (message.type === 'E' ? [...stopMessages, message] : message))
}

/** Returns the reply that the batch would have got without `addBindGate`. The relay's notices must have been removed. */
export function removeBindGate({ executed }: MessageBatch, reply: readonly PostgresMessage[]): PostgresMessage[] {
  const { index = 0, 0: answers = '' } = /312C?(?!.*2)/.exec(reply.map(({ type }) => type).join('')) ?? {}
  return reply.toSpliced(index, answers.length).filter(({ type }) => executed[0]?.bind !== undefined || !'12n'.includes(type))
}

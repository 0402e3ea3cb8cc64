/**
 * The functions, views and triggers that a scratch database needs for replicas and for positions in the log.
 *
 * The setting `counterpoint.replica` holds the number of the replica on which a transaction runs. The positions are in sequences, since a
 * snapshot does not hide those, and a statement that waits sees them change.
 */
import { isRelay, writeHiddenTrigger } from './hidden-triggers.ts'
import { quoteLiteral } from './rewrite.ts'
import { replace, sleepLockKey } from './virtual-catalog.ts'

/** Begins the notice that precedes a commit. The transaction's ID, a table that it has changed, and its `synchronous_commit` follow. */
export const commitNotice = 'counterpoint commits '
/** Begins the notice with which a replica announces a position that it has claimed to have received. A failover must then keep it. */
export const receiptNotice = 'counterpoint receives '
/** Stands for the table in that notice if older snapshots do not outlast the change, as with `TRUNCATE` or a change of the schema. */
export const wholeDatabase = '0'

/** The numbers that the primary and each replica publish. -1 stands for null. */
export const primaryGauges = ['inserted', 'flushed'] as const
export const replicaGauges = ['kept', 'applied', 'applied_us', 'lag_us', 'is_up'] as const

/** The first LSN, and the size of a commit in the log, which is that of a small real one. */
const [firstLsn, commitBytes] = [0x1000000, 256]
const replica = "nullif(real_current_setting('counterpoint.replica', true), '')"
const loggedTables = "relkind = 'r' and relpersistence = 'p'"
const noteWrite = `when (not ${isRelay}) execute function counterpoint.note_write()`
const readGauge = (name: string, node: string = "''"): string =>
  `nullif(pg_sequence_last_value(to_regclass('counterpoint.${name}' || ${node})), -1)`
const readLsn = (name: string, node?: string): string => `counterpoint.format_lsn(${commitBytes} * ${readGauge(name, node)})`

/** Returns the statement that fails on a replica, with an SQLSTATE and a message. */
export function formatRefusal(code: string, message: string): string {
  return `select counterpoint.refuse(${quoteLiteral(code)}, ${quoteLiteral(message)})`
}

/**
 * Returns the script that replaces the functions and views that show the log. It must follow `writeVirtualCatalog`.
 * @param hosts the names of the replicas, or `undefined` if the relay does not count commits. The log then grows with the time.
 */
export function writeReplicationCatalog(hosts: readonly string[] | undefined, serverVersion: number): string {
  const gauges = hosts?.flatMap((_, i) => [...replicaGauges, 'latest_us'].map((name) => `${name}${i + 1}`)).concat(primaryGauges) ?? []
  const elapsedLsn = 'counterpoint.format_lsn((1000 * extract(epoch from clock_timestamp() - pg_postmaster_start_time()))::int8)'
  const ownLsn = (gauge: string): string =>
    `counterpoint.refuse('55000', 'recovery is in progress'); select ${hosts === undefined ? elapsedLsn : `coalesce(${readLsn(gauge)}, counterpoint.format_lsn(0))`}`
  // A replica may lag in receiving commits or in applying them, so every second call of a session finds that it has received them all.
  const toggleReceipt = `real_set_config('counterpoint.is_odd', (real_current_setting('counterpoint.is_odd', true) is distinct from 'true')::text, false)`
  const receivedLsn = `case when ${replica} is not null and ${toggleReceipt} = 'false'
    then counterpoint.receive(${readGauge('flushed')}) else ${readLsn('kept', replica)} end`
  return `
    ${gauges.map((name) => `create sequence counterpoint.${name} minvalue -1; grant all on counterpoint.${name} to public;`).join('\n')}
    create function counterpoint.format_lsn(int8) returns pg_lsn language sql
      as $f$ select (to_hex(($1 + ${firstLsn}) >> 32) || '/' || to_hex(($1 + ${firstLsn}) & 4294967295))::pg_lsn $f$;
    create function counterpoint.receive(int8) returns pg_lsn language plpgsql strict
      as $f$ begin raise info '${receiptNotice}%', $1; return counterpoint.format_lsn(${commitBytes} * $1); end $f$;
    create function counterpoint.refuse(text, text) returns void language plpgsql
      as $f$ begin if ${replica} is not null then raise using errcode = $1, message = $2; end if; end $f$;
    ${replace('pg_is_in_recovery()', 'boolean', `${replica} is not null`)}
    ${replace('pg_current_wal_insert_lsn()', 'pg_lsn', ownLsn('inserted'))}
    ${replace('pg_current_wal_lsn()', 'pg_lsn', ownLsn('flushed'))}
    ${replace('pg_current_wal_flush_lsn()', 'pg_lsn', 'pg_current_wal_lsn()')}
    ${replace('pg_last_wal_receive_lsn()', 'pg_lsn', receivedLsn)}
    ${replace('pg_last_wal_replay_lsn()', 'pg_lsn', readLsn('applied', replica))}
    ${replace('pg_last_xact_replay_timestamp()', 'timestamptz', `'epoch'::timestamptz + ${readGauge('applied_us', replica)} * interval '1 us'`)}
    ${writeSenders(hosts ?? [])}
    ${hosts?.length ? writeStandbyFunctions(serverVersion) : ''}`
}

function writeSenders(hosts: readonly string[]): string {
  const lag = `${readGauge('lag_us', 'number')} * interval '1 us'`
  return `
    do $$ begin execute 'create view counterpoint.senders as ' || pg_get_viewdef('pg_stat_replication'); end $$;
    create or replace view pg_catalog.pg_stat_replication as select shown.*
      from unnest(array[${hosts.map(quoteLiteral)}]::text[]) with ordinality replica (host, number),
      jsonb_populate_record(null::counterpoint.senders, jsonb_build_object('pid', number, 'usename', 'postgres', 'application_name', host)
        || case when not pg_has_role('pg_read_all_stats', 'usage') then '{}' else jsonb_build_object('state', 'streaming', 'client_hostname', host,
          'sent_lsn', ${readLsn('flushed')}, 'write_lsn', ${readLsn('kept', 'number')}, 'flush_lsn', ${readLsn('kept', 'number')},
          'replay_lsn', ${readLsn('applied', 'number')}, 'write_lag', ${lag}, 'flush_lag', ${lag}, 'replay_lag', ${lag},
          'sync_priority', 0, 'sync_state', 'async') end) shown
      where ${replica} is null and ${readGauge('is_up', 'number')} = 1;`
}

/** Replaces the functions that a read-only transaction allows and a standby does not, and gives each node its own advisory locks. */
function writeStandbyFunctions(serverVersion: number): string {
  const guard = (signature: string, returns: string, command: string, values = ''): string =>
    replace(
      signature,
      returns,
      `counterpoint.refuse('25006', 'cannot execute ${command} during recovery'); select real_${signature.split('(')[0]}(${values})`,
    )
  const salt = `coalesce(hashtext(${replica}), 0)`
  const lockFunctions = ['advisory_lock', 'advisory_xact_lock', 'advisory_unlock', 'try_advisory_lock', 'try_advisory_xact_lock']
    .flatMap((name) => [`pg_${name}`, `pg_${name}_shared`])
    .flatMap((name) => {
      const returns = /try|unlock/.test(name) ? 'boolean strict' : 'void strict'
      return [
        replace(`${name}(int8)`, returns, `real_${name}($1 # (${salt}::int8 << 32))`),
        replace(`${name}(int, int)`, returns, `real_${name}(case $1 when ${sleepLockKey} then $1 else $1 # ${salt} end, $2)`),
      ]
    })
  return `
    ${guard('pg_notify(text, text)', 'void', 'NOTIFY', '$1, $2')}
    ${guard('txid_current()', 'int8 stable', serverVersion < 130_000 ? 'txid_current()' : 'pg_current_xact_id()')}
    ${serverVersion < 130_000 ? '' : guard('pg_current_xact_id()', 'xid8 stable', 'pg_current_xact_id()')}
    ${replace('pg_is_wal_replay_paused()', 'boolean', `case when ${replica} is null then real_pg_is_wal_replay_paused() else false end`)}
    ${lockFunctions.join('\n')}`
}

/**
 * Makes each transaction announce its commit, through hidden triggers. It must follow `prepare` and `relaySettings`.
 *
 * The first change of each table adds a row to `counterpoint.writes`, whose deferred trigger sends the notice. A deferred trigger on the
 * user's table would forbid a later `ALTER TABLE` in the same transaction.
 */
export const watchCommitsScript: string = `
  create unlogged table counterpoint.writes (id oid);
  create function counterpoint.announce_commit() returns trigger language plpgsql as $f$ begin
    raise info '${commitNotice}% % %', txid_current_if_assigned(), new.id, real_current_setting('synchronous_commit');
    -- The real commit need not wait for a disk, or for the standbys of the user's server.
    perform real_set_config('synchronous_commit', 'off', true);
    return null;
  end $f$;
  create constraint trigger counterpoint after insert on counterpoint.writes initially deferred for each row execute function counterpoint.announce_commit();
  alter table counterpoint.writes enable always trigger counterpoint;
  create function counterpoint.note_write() returns trigger language plpgsql security definer as $f$
  declare id oid := case tg_op when 'TRUNCATE' then ${wholeDatabase} else tg_relid end; noted text := real_current_setting('counterpoint.written', true);
  begin
    if strpos(noted, ' ' || id || ' ') > 0 then return null; end if;
    noted := real_set_config('counterpoint.written', concat(noted, ' ', id, ' '), true);
    insert into counterpoint.writes values (id);
    return null;
  end $f$;
  ${writeHiddenTrigger('write', loggedTables, `after insert or update or delete on %s for each row ${noteWrite}`)}
  ${writeHiddenTrigger('truncate', loggedTables, `after truncate on %s ${noteWrite}`)}
  create function counterpoint.note_schema_write() returns event_trigger language plpgsql security definer as $f$ begin
    if ${isRelay} then return; end if;
    if tg_event = 'sql_drop' then perform from pg_event_trigger_dropped_objects() where not is_temporary;
    else perform from pg_event_trigger_ddl_commands() where schema_name is distinct from 'pg_temp';
    end if;
    if found then insert into counterpoint.writes values (${wholeDatabase}); end if;
  end $f$;
  create event trigger counterpoint_write on ddl_command_end execute function counterpoint.note_schema_write();
  create event trigger counterpoint_write_drop on sql_drop execute function counterpoint.note_schema_write();
  alter event trigger counterpoint_write enable always;
  alter event trigger counterpoint_write_drop enable always`

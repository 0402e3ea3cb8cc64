/**
 * Shows the nodes their sessions in place of the server's backends, which serve one session after another.
 *
 * Each session has a process ID of its own, which is the same in each execution of a run. Once any SQL has named a view or function that
 * deals with other sessions, each request carries their list in the setting `counterpoint.sessions`. Without that setting, as in `prepare`,
 * everything refers to the backends.
 */
import { quoteLiteral } from './rewrite.ts'

/** The columns of `pg_stat_activity` that the relay supplies. */
export interface SessionActivity {
  readonly pid: number
  readonly usename: string
  readonly query: string
  readonly state?: 'active' | 'idle'
  readonly application_name?: string
  readonly wait_event_type?: 'Timeout' | 'Lock'
  readonly wait_event?: 'PgSleep' | 'transactionid'
  readonly backend_start: string
  readonly xact_start: string | null
  readonly query_start: string | null
  readonly state_change: string
}

/** Begins the notice with which a session asks the relay to `cancel` or `terminate` another, whose process ID follows. */
export const signalNotice = 'counterpoint signals '

/** @param sessions the sessions by the process IDs of their backends */
export function formatSessionsSetting(sessions: Readonly<Record<number, SessionActivity>>): string {
  return `set counterpoint.sessions = ${quoteLiteral(JSON.stringify(sessions))}`
}

/** Returns the script that replaces the views and functions of a new database. `pg_sleep` must be virtual already. */
export function writeVirtualSessions(serverVersion: number, sleepLockKey: number): string {
  const sessions = "nullif(real_current_setting('counterpoint.sessions', true), '')::jsonb"
  const findSession = (backend: string): string => `case when ${sessions} is null then '{}' else ${sessions} -> ${backend}::text end`
  const hidden = '{"query": "<insufficient privilege>", "state": null, "xact_start": null, "query_start": null, "backend_start": null}'
  return `
    do $$ begin
      execute 'create view counterpoint.backends as ' || pg_get_viewdef('pg_stat_activity');
      execute 'create view counterpoint.locks as ' || pg_get_viewdef('pg_locks');
    end $$;
    grant select on counterpoint.locks to public;
    create function counterpoint.list_backends() returns setof counterpoint.backends language sql security definer as 'table counterpoint.backends';
    create or replace view pg_catalog.pg_stat_activity as select shown.* from counterpoint.list_backends() backend,
      lateral (select ${findSession('backend.pid')} as own) session,
      jsonb_populate_record(backend, own || case
        when own = '{}' or pg_has_role(own ->> 'usename', 'usage') or pg_has_role('pg_read_all_stats', 'usage') then '{}' else '${hidden}'::jsonb end
        || jsonb_build_object('client_port', own -> 'pid', 'usesysid', coalesce(to_regrole(quote_ident(own ->> 'usename'))::oid, backend.usesysid))) shown
      where own is not null order by shown.pid;
    create or replace view pg_catalog.pg_locks as select shown.* from counterpoint.locks held, lateral (select ${findSession('held.pid')} as own) session,
      jsonb_populate_record(held, own || jsonb_build_object('waitstart', case when not held.granted then own -> 'query_start' end)) shown where own is not null and held.classid is distinct from ${sleepLockKey} order by shown.pid;
    alter function pg_catalog.pg_blocking_pids(int) rename to real_pg_blocking_pids;
    create function pg_catalog.pg_blocking_pids(int) returns int[] language sql strict as $f$
      select case when ${sessions} is null then real_pg_blocking_pids($1) else array(
        select (blocker.value ->> 'pid')::int from jsonb_each(${sessions}) waiter, jsonb_each(${sessions}) blocker
        where (waiter.value ->> 'pid')::int = $1 and blocker.key::int = any (real_pg_blocking_pids(waiter.key::int)) order by 1) end $f$;
    alter function pg_catalog.pg_cancel_backend(int) rename to real_pg_cancel_backend;
    alter function pg_catalog.pg_terminate_backend(int${serverVersion >= 140_000 ? ', int8' : ''}) rename to real_pg_terminate_backend;
    create function counterpoint.signal(action text, target int) returns boolean language plpgsql strict as $f$
    declare owner name := (select usename from pg_stat_activity where pid = target and (datname = current_database() or ${sessions} is not null));
    begin
      if owner is null then return false; end if;
      if ${sessions} is null then return case action when 'cancel' then real_pg_cancel_backend(target) else real_pg_terminate_backend(target) end; end if;
      if not (pg_has_role(owner, 'usage') or pg_has_role('pg_signal_backend', 'usage')) then
        raise insufficient_privilege using message = 'permission denied to ' || action || ' process';
      end if;
      raise info '${signalNotice}% %', action, target;
      if target = pg_backend_pid() then perform pg_sleep(1); end if;
      return true;
    end $f$;
    create function pg_catalog.pg_cancel_backend(int) returns boolean language sql as $f$ select counterpoint.signal('cancel', $1) $f$;
    create function pg_catalog.pg_terminate_backend(pid int, timeout int8 default 0) returns boolean language sql
      as $f$ select counterpoint.signal('terminate', $1) $f$;`
}

/** Gives the user's tables triggers of the relay's, which listings omit and no setting disables. */
import { isUserSchema } from './virtual-catalog.ts'

/** Marks a connection as the relay's own, and lets it commit without waiting for a disk. */
export const relaySettings = 'set synchronous_commit = off; set counterpoint.is_relay = on'
/** The condition that holds for such a connection. */
export const isRelay = "real_current_setting('counterpoint.is_relay', true) is not null"

/**
 * Returns the script that adds a trigger to the tables that exist, and to those that the nodes create later.
 * @param tables a condition on `pg_class`
 * @param definition the text after the trigger's name, with `%s` for the table
 */
export function writeHiddenTrigger(name: string, tables: string, definition: string): string {
  return `
    create function counterpoint.add_${name}() returns void language plpgsql as $f$
    declare id regclass;
    begin
      for id in select c.oid from pg_class c join pg_namespace n on n.oid = relnamespace where ${tables} and ${isUserSchema}
        and not exists (select from pg_trigger where tgrelid = c.oid and tgname = 'counterpoint_${name}')
      loop execute format($s$create trigger counterpoint_${name} ${definition}$s$, id); end loop;
      -- The update of pg_class makes all sessions read the triggers again.
      with hidden as (update pg_trigger set tgisinternal = true, tgenabled = 'A' where tgname = 'counterpoint_${name}' and tgenabled <> 'A' returning tgrelid)
        update pg_class set relhastriggers = true where oid in (table hidden);
    end $f$;
    select counterpoint.add_${name}();
    create function counterpoint.keep_${name}() returns event_trigger language plpgsql security definer
      as $f$ begin if not ${isRelay} then perform counterpoint.add_${name}(); end if; end $f$;
    create event trigger counterpoint_keep_${name} on ddl_command_end
      when tag in ('CREATE TABLE', 'CREATE TABLE AS', 'SELECT INTO', 'ALTER TABLE', 'CREATE SCHEMA', 'CREATE EXTENSION') execute function counterpoint.keep_${name}();
    alter event trigger counterpoint_keep_${name} enable always;`
}

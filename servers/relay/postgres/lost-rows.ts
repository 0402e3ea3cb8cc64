/** Removes from a database what a crash or a failover loses. No session of the primary may be open. */
import type { Client } from 'pg'
import { formatImport } from './snapshots.ts'

/** Empties the unlogged tables, and restarts the unlogged sequences. `TRUNCATE` could wait for a session of a replica. */
export const emptyUnloggedScript = `do $$
  declare id regclass;
  begin
    set local session_replication_role = replica;
    for id in select oid from pg_class where relpersistence = 'u' and relkind = 'r' and relnamespace <> 'counterpoint'::regnamespace
    loop execute 'delete from only ' || id; end loop;
    perform setval(seqrelid, seqstart, false) from pg_sequence join pg_class on oid = seqrelid where relpersistence = 'u';
  end $$`

/**
 * Gives some tables the rows of a snapshot, in their order. Unlike `TRUNCATE`, `DELETE` leaves the transactions of replicas their rows.
 * @param tables object IDs
 */
export async function rewindRows(control: Client, snapshot: string, tables: readonly string[]): Promise<void> {
  const forEachTable = (statements: string): string => `do $$ declare saved record; begin
    for saved in select oid, oid::regclass as name, (select string_agg(quote_ident(attname), ', ') from pg_attribute
      where attrelid = c.oid and attnum > 0 and not attisdropped and attgenerated = '') as columns from pg_class c where oid in (${tables}) order by oid
    loop execute format('${statements}', saved.oid, saved.name, saved.columns, '(' || saved.columns || ')'); end loop; end $$`
  const setTriggers = (isOn: boolean): string => `update pg_class set relhastriggers = ${isOn} where oid in (${tables})`
  await control.query(`begin; ${formatImport(snapshot)};
    ${forEachTable('create temporary table rows_%1$s as select %3$s from only %2$s order by ctid')}; commit;
    begin; set local session_replication_role = replica; ${setTriggers(false)};
    ${forEachTable('delete from only %2$s; insert into %2$s %4$s overriding system value table pg_temp.rows_%1$s')};
    ${setTriggers(true)}; discard temp; commit`)
}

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
    begin; set local session_replication_role = replica; ${setTriggers(false)}; ${formatSequenceRewind(tables)};
    ${forEachTable('delete from only %2$s; insert into %2$s %4$s overriding system value table pg_temp.rows_%1$s')};
    ${setTriggers(true)}; discard temp; commit`)
}

/**
 * Returns the block that lets the sequences of some tables hand out their latest values again, if only lost rows have those. A real sequence
 * logs 32 values ahead, so a replica that lacks that record repeats them.
 */
function formatSequenceRewind(tables: readonly string[]): string {
  const statement = `with lost as (select %1$I from only %2$s except select %1$I from pg_temp.rows_%3$s)
    select setval(%4$s, max(value) + 1, false) from generate_series(%5$s - (select count(*) from lost), %5$s) value
    where value not in (select * from lost where %1$I is not null) having max(value) < %5$s`
  return `do $$ declare statement text; begin
    for statement in select format('${statement}', attname, attrelid::regclass, attrelid, seqrelid, pg_sequence_last_value(seqrelid))
      from pg_sequence join pg_depend on (classid, objid) = ('pg_class'::regclass, seqrelid) join pg_attribute on (attrelid, attnum) = (refobjid, refobjsubid)
      where attrelid in (${tables}) and atttypid::regtype::text ~ '^(smallint|integer|bigint)$' and seqincrement = 1 and pg_sequence_last_value(seqrelid) is not null
    loop execute statement; end loop; end $$`
}

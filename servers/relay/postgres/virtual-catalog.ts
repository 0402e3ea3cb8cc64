/**
 * Gives a scratch database the simulator's clock and random numbers. Each database has a `pg_catalog` of its own, so its functions can be
 * replaced without any effect on the rest of the server.
 *
 * The setting `counterpoint.clock` holds the times at which a session's transaction and statement began, and its process ID. A session
 * without it belongs to `prepare`, whose clock stands still and whose random numbers come from a sequence.
 *
 * A database of `checkRaces` gets only the clock. Its clients have no relay, so each statement ends in a comment with its distance from the
 * real time, and a statement without one reads the real time.
 */
import type { Client } from 'pg'
import { quoteLiteral, readsClock, replaceClockKeywords, rewriteSql, timeoutNames } from './rewrite.ts'
import { writeVirtualSessions } from './virtual-sessions.ts'

/** The first key of the advisory lock on which a session sleeps. The second is its process ID. */
export const sleepLockKey = 0x636f756e
/** Begins the notice with which a session announces the seconds for which it sleeps. */
export const sleepNotice = 'counterpoint sleeps '
/** The notice with which a block with handlers shows that a cancellation has reached it. */
export const caughtNotice = 'counterpoint is interrupted'

/** The errors with which the relay ends a statement, each with its SQLSTATE and the server's usual message. */
export const statementErrors = {
  cancel: ['57014', 'canceling statement due to user request'],
  deadlock: ['40P01', 'deadlock detected'],
  lock_timeout: ['55P03', 'canceling statement due to lock timeout'],
  statement_timeout: ['57014', 'canceling statement due to statement timeout'],
} as const
export type StatementError = keyof typeof statementErrors

/** Returns the statement that tells handlers which error the next cancellation stands for. */
export function formatInterruption(reason: StatementError): string {
  return `select setval('counterpoint.interruption', ${Object.keys(statementErrors).indexOf(reason) + 1})`
}

/**
 * Returns the statement that sets a session's clock. The times are in microseconds.
 * @param gate see gates.ts
 */
export function formatClockSetting(transactionUs: number, statementUs: number, pid = 0, gate?: number): string {
  return `set counterpoint.clock = '${formatTime(transactionUs)} ${formatTime(statementUs)} ${pid} ${gate ?? ''}'`
}

export function formatTime(us: number): string {
  return `${new Date(Math.floor(us / 1000)).toISOString().slice(0, -1)}${String(us % 1000).padStart(3, '0')}Z`
}

/** The views that list the objects of all schemas. */
const listingViews = [
  ...['tables', 'views', 'sequences'].flatMap((kind) => [`pg_${kind}`, `information_schema.${kind}`]),
  ...['columns', 'schemata'].map((kind) => `information_schema.${kind}`),
]

const rename = (signature: string): string => `alter function pg_catalog.${signature} rename to real_${signature.split('(')[0]};`
const define = (signature: string, returns: string, body: string): string =>
  `create or replace function pg_catalog.${signature} returns ${returns} language sql as $f$ select ${body} $f$;`

/** Returns the statements that give a function of the server the prefix `real_`, and define another in its place. */
export function replace(signature: string, returns: string, body: string): string {
  return rename(signature) + define(signature, returns, body)
}

/** Returns the statements that replace the clock's functions. The arguments are expressions for the three times that these return. */
function writeClockFunctions(transactionTime: string, statementTime: string, presentTime: string): string {
  const keywordTypes = { current_timestamp: 'timestamptz', localtimestamp: 'timestamp', current_time: 'timetz', localtime: 'time' }
  return [
    replace('statement_timestamp()', 'timestamptz stable', statementTime),
    replace('now()', 'timestamptz stable', transactionTime),
    replace('transaction_timestamp()', 'timestamptz stable', transactionTime),
    replace('clock_timestamp()', 'timestamptz', presentTime),
    replace('timeofday()', 'text', "to_char(clock_timestamp(), 'Dy Mon DD HH24:MI:SS.US YYYY TZ')"),
    define('"current_date"()', 'date stable', `${transactionTime}::date`),
    ...Object.entries(keywordTypes).flatMap(([keyword, type]) => [
      define(`"${keyword}"()`, `${type} stable`, `${transactionTime}::${type}`),
      define(`"${keyword}"(int)`, `${type} stable`, `to_timestamp(round(extract(epoch from now())::numeric, $1))::${type}`),
    ]),
    ...['timestamp', 'timestamptz'].map((type) => define(`age(${type})`, 'interval stable', `age(now()::date::${type}, $1)`)),
  ].join('\n')
}

/** Returns the script that replaces the functions of a new database. */
export function writeVirtualCatalog(preparedAtMs: number, serverVersion: number): string {
  const setting = "nullif(real_current_setting('counterpoint.clock', true), '')"
  const readTime = (part: number): string =>
    `coalesce(split_part(${setting}, ' ', ${part}), '${formatTime(1000 * preparedAtMs)}')::timestamptz`
  const digits = (count: number): string => `left(md5(random()::text || random()::text || ${readTime(2)}), ${count})`
  const randomUuid = `(${digits(12)} || '4' || ${digits(3)} || '8' || ${digits(15)})::uuid`
  const isTimeout = `$1 ~* '^(${timeoutNames.join('|')})$'`
  const listErrors = (part: number): string =>
    `(array[${Object.values(statementErrors).map((error) => quoteLiteral(error[part] as string))}])[pg_sequence_last_value('counterpoint.interruption')]`
  // The time of a statement stands still, so a counter keeps its UUIDs in order.
  const uuidCount =
    "real_set_config('counterpoint.uuids', (coalesce(nullif(real_current_setting('counterpoint.uuids', true), ''), '0')::int + 1)::text, false)::int"
  const timedUuid = `(lpad(to_hex(floor(extract(epoch from clock_timestamp() + $1) * 1000)::int8), 12, '0') || '7' || lpad(to_hex(extract(microseconds from clock_timestamp())::int % 1000), 3, '0') || '8' || lpad(to_hex(${uuidCount}), 6, '0') || ${digits(9)})::uuid`
  return `
    create schema counterpoint;
    grant usage on schema counterpoint to public;
    create sequence counterpoint.draws;
    create sequence counterpoint.schema_changes;
    -- The time in microseconds, for a statement that has waited. The setting of its session cannot change meanwhile. Each replica has its own.
    create sequence counterpoint.latest_us;
    create sequence counterpoint.interruption;
    grant all on all sequences in schema counterpoint to public;
    ${rename('current_setting(text)')}
    ${rename('current_setting(text, boolean)')}
    ${rename('set_config(text, text, boolean)')}
    -- A setting with the same unit, which no session here uses, validates and formats the value of a timeout.
    create function counterpoint.format_timeout(text) returns text language sql stable set wal_sender_timeout = 0 as $f$ select real_set_config('wal_sender_timeout', $1, true) $f$;
    ${define('current_setting(text, boolean)', 'text stable', `case when ${isTimeout} then counterpoint.format_timeout(real_current_setting('counterpoint.' || $1)) else real_current_setting($1, $2) end`)}
    ${define('current_setting(text)', 'text stable', 'current_setting($1, false)')}
    ${define('set_config(text, text, boolean)', 'text', `case when ${isTimeout} then real_set_config('counterpoint.' || $1, counterpoint.format_timeout($2), $3) else real_set_config($1, $2, $3) end`)}
    create function counterpoint.raise_interruption() returns void language plpgsql as $f$ begin
      if ${setting} is null then return; end if;
      raise info '${caughtNotice}';
      raise using errcode = ${listErrors(0)}, message = ${listErrors(1)};
    end $f$;
    ${replace('pg_backend_pid()', 'int stable', `coalesce(split_part(${setting}, ' ', 3)::int, real_pg_backend_pid())`)}
    -- A later transaction of a procedure begins when it first reads the clock.
    create function counterpoint.read_inner_start() returns timestamptz language plpgsql stable as $f$ begin
      return coalesce(nullif(real_current_setting('counterpoint.inner_start', true), ''), real_set_config('counterpoint.inner_start', to_json(clock_timestamp()) #>> '{}', true));
    end $f$;
    ${replace('pg_postmaster_start_time()', 'timestamptz stable', `timestamptz '${formatTime(1000 * preparedAtMs)}'`)}
    ${writeClockFunctions(`(case when real_now() > real_statement_timestamp() then counterpoint.read_inner_start() else ${readTime(1)} end)`, readTime(2), `greatest(${readTime(2)}, 'epoch'::timestamptz + pg_sequence_last_value(concat('counterpoint.latest_us', real_current_setting('counterpoint.replica', true))) * interval '1 us')`)}
    ${replace('random()', 'float8', `case when ${setting} is null then ('x' || left(md5(nextval('counterpoint.draws')::text), 13))::bit(52)::int8 / 2 ^ 52 else real_random() end`)}
    ${(serverVersion >= 130_000 ? replace : define)('gen_random_uuid()', 'uuid', randomUuid)}
    ${serverVersion < 180_000 ? '' : replace('uuidv4()', 'uuid', 'gen_random_uuid()')}
    ${serverVersion < 180_000 ? '' : replace('uuidv7(shift interval)', 'uuid', timedUuid)}
    ${serverVersion < 180_000 ? '' : replace('uuidv7()', 'uuid', "uuidv7(interval '0')")}
    ${rename('pg_sleep(float8)')}
    create function pg_catalog.pg_sleep(float8) returns void language plpgsql strict as $f$ begin
      if $1 <= 0 or ${setting} is null then return; end if;
      raise info '${sleepNotice}%', $1;
      perform pg_advisory_lock(${sleepLockKey}, real_pg_backend_pid());
      -- The relay must have asked for the lock again, or the next sleep would get it at once.
      while not exists (select from counterpoint.locks where (classid, objid, granted) = (${sleepLockKey}, real_pg_backend_pid(), false)) loop
        perform real_pg_sleep(0.001);
      end loop;
      perform pg_advisory_unlock(${sleepLockKey}, real_pg_backend_pid());
    end $f$;
    ${define('pg_sleep_for(interval)', 'void', 'pg_sleep(extract(epoch from $1))')}
    ${define('pg_sleep_until(timestamptz)', 'void', 'pg_sleep_for($1 - clock_timestamp())')}
    ${writeVirtualSessions(serverVersion, sleepLockKey)}
    -- The current database is also listed under the name by which the session knows it, so that no client tries to create it.
    create view counterpoint.pg_database as select * from pg_database where datname::text is distinct from real_current_setting('counterpoint.database', true)
      union all select named.* from pg_database own, nullif(real_current_setting('counterpoint.database', true), '') alias,
      jsonb_populate_record(own, jsonb_build_object('datname', alias)) named where own.datname = current_database() and alias is not null;
    grant select on counterpoint.pg_database to public;
    -- Code that lists all tables, as it does to empty them, must not meet those of the relay.
    do $$ declare listing record; begin
      for listing in select attrelid::regclass as name, attname from pg_attribute where attname in ('schemaname', 'table_schema', 'sequence_schema', 'schema_name')
        and attrelid = any ('{${listingViews}}'::regclass[])
      loop
        execute format('create or replace view %s as select * from (%s) listed where %s <> ''counterpoint''', regexp_replace(listing.name::text, '^pg_', 'pg_catalog.pg_'), rtrim(pg_get_viewdef(listing.name), ';'), listing.attname);
      end loop;
    end $$;
    create function counterpoint.note_change() returns event_trigger language plpgsql security definer as $f$
    declare generator record;
    begin
      if tg_event = 'sql_drop' then
        perform nextval('counterpoint.schema_changes') from pg_event_trigger_dropped_objects() where not is_temporary limit 1;
        return;
      end if;
      perform nextval('counterpoint.schema_changes') from pg_event_trigger_ddl_commands() where schema_name is distinct from 'pg_temp' limit 1;
      for generator in select oid::regprocedure as signature, prorettype::regtype as result from pg_proc
        where tg_tag = 'CREATE EXTENSION' and probin ~ 'pgcrypto|uuid-ossp' and proname ~ '^(uuid_generate_v[14]|gen_random_)'
      loop
        execute format('create or replace function %s returns %s language sql as %L', generator.signature, generator.result,
          case when generator.result = 'uuid'::regtype then 'select pg_catalog.gen_random_uuid()'
          else 'select substr(decode(string_agg(md5(random()::text), ''''), ''hex''), 1, $1) from generate_series(0, $1 / 16)' end);
      end loop;
    end $f$;
    create event trigger counterpoint_change on ddl_command_end execute function counterpoint.note_change();
    create event trigger counterpoint_drop on sql_drop execute function counterpoint.note_change();`
}

/** The condition on `pg_namespace` for the schemas that `prepare` and the nodes have created. */
export const isUserSchema = "nspname !~ '^(pg_|information_schema$|counterpoint$)'"

/** Lists the stored code, each piece as a statement that defines it again. */
const definitionsQuery = `
  with spaces as (select oid from pg_namespace where ${isUserSchema}), tables as (select oid, relkind from pg_class where relnamespace in (table spaces))
  select format('alter table only %s alter %I set default %s', adrelid::regclass, attname, pg_get_expr(adbin, adrelid)) as definition
    from pg_attrdef join pg_attribute on (attrelid, attnum) = (adrelid, adnum) where adrelid in (select oid from tables)
  union all select format('alter domain %s set default %s', oid::regtype, pg_get_expr(typdefaultbin, 0)) from pg_type where typnamespace in (table spaces) and typtype = 'd'
  union all select pg_get_functiondef(oid) from pg_proc where pronamespace in (table spaces) and prokind in ('f', 'p')
  -- The extension moddatetime reads the clock in C.
  union all select format('create or replace function %s returns trigger language plpgsql as $f$ begin %s; end $f$', oid::regprocedure,
    'return jsonb_populate_record(new, jsonb_build_object(tg_argv[0], current_timestamp))') from pg_proc where probin ~ 'moddatetime$'
  union all select format('create or replace view %s as %s', oid::regclass, pg_get_viewdef(oid)) from tables where relkind = 'v'
  union all select format('alter table %s drop constraint %I, add constraint %2$I %s', conrelid::regclass, conname, pg_get_constraintdef(oid))
    from pg_constraint where contype = 'c' and coninhcount = 0 and conrelid in (select oid from tables)
  union all select format('drop trigger %I on %s; %s', tgname, tgrelid::regclass, pg_get_triggerdef(oid)) from pg_trigger where tgqual is not null
  union all select format('alter policy %I on %I.%I', policyname, schemaname, tablename) || concat(' using (' || qual || ')', ' with check (' || with_check || ')') from pg_policies`

/** Rewrites the stored code that `prepare` has created without sending its text, as it does with an extension. */
export async function rewriteStoredCode(client: Client): Promise<void> {
  for (const { definition } of (await client.query<{ definition: string }>(definitionsQuery)).rows) {
    const rewritten = rewriteSql(definition)
    if (rewritten !== definition) await client.query(rewritten)
  }
}

/** The condition on `pg_proc` for the function that shows that `installLeadClock` has run. */
export const isLeadFunction = "proname = 'counterpoint_lead' and pronamespace = 'pg_catalog'::regnamespace"

/** Returns the comment that moves the clock of `installLeadClock` for the statements of one request. */
export function formatLeadComment(transactionLeadMs: number, leadMs: number): string {
  return `\n/* counterpoint lead ${transactionLeadMs.toFixed(3)} ${leadMs.toFixed(3)} */`
}

/** Makes the clock of a database and of its stored code follow `formatLeadComment`, in one transaction. It can be repeated. */
export async function installLeadClock(client: Client): Promise<void> {
  // The lock lets the test files of one suite install the clock at the same time.
  await client.query(
    `begin; select pg_advisory_xact_lock(${sleepLockKey}); set local lock_timeout = '30s'; set local search_path = ''; set local check_function_bodies = off`,
  )
  if ((await client.query(`select from pg_proc where ${isLeadFunction}`)).rowCount === 0) {
    const lead = `substring(right(current_query(), 80) from '/[*] counterpoint lead ([-0-9. ]+) [*]/$')`
    await client.query(`
      ${define('counterpoint_lead(int)', 'interval stable', `coalesce(split_part(${lead}, ' ', $1)::float8, 0) * interval '1 ms'`)}
      ${writeClockFunctions('(real_now() + counterpoint_lead(1))', 'real_statement_timestamp() + counterpoint_lead(2)', 'real_clock_timestamp() + counterpoint_lead(2)')}`)
  }
  for (const { definition } of (await client.query<{ definition: string }>(definitionsQuery)).rows) {
    // Parsed code refers to the renamed functions, and so do the plans that other sessions have cached for unparsed code.
    const rewritten = replaceClockKeywords(
      definition.replace(/\breal_(?=(now|timeofday|(transaction|statement|clock)_timestamp)\(\))/g, ''),
    )
    if (rewritten !== definition || (readsClock(definition) && /^create or replace/i.test(definition))) await client.query(rewritten)
  }
  await client.query('commit')
}

/** What PostgreSQL's catalogs show, to any user, of the transactions that may still add rows to a table (IO146). */
import type { Database } from "../database.ts";
import { READER_LOCK } from "../postgres-database.ts";
import { epochUsOf } from "../time-zone.ts";
import type { OpenTransaction } from "./horizon.ts";

const THIS_DATABASE = "(SELECT oid FROM pg_database WHERE datname = current_database())";
/** Lower ids are those of the catalogs. */
const FIRST_USER_OID = 16_384;

/**
 * A statement locks every table that it reads, also through views, partitions and functions. Rows for a partition take
 * their ids from its ancestors. A table without a sequence of its own may take them from any.
 */
const SOURCES = `
  WITH locked AS (
    SELECT c.oid, relkind FROM pg_locks JOIN pg_class c ON c.oid = relation
     WHERE pid = pg_backend_pid() AND c.oid >= ${FIRST_USER_OID} AND relkind IN ('r', 'p', 'm', 'f')),
  family AS (SELECT oid AS member, oid FROM locked UNION SELECT oid, relid FROM locked, pg_partition_ancestors(oid)),
  links AS (
    SELECT member, f.oid, refobjsubid AS number, objid AS seqrelid FROM family f
      JOIN pg_depend ON (refclassid, refobjid, classid) = ('pg_class'::regclass, f.oid, 'pg_class'::regclass)
    UNION
    SELECT member, f.oid, adnum, refobjid FROM family f JOIN pg_attrdef d ON adrelid = f.oid
      JOIN pg_depend ON (classid, objid, refclassid) = ('pg_attrdef'::regclass, d.oid, 'pg_class'::regclass)),
  own AS (
    SELECT member, seqrelid, seqcache, attname FROM links JOIN pg_sequence USING (seqrelid)
      JOIN pg_attribute ON (attrelid, attnum) = (oid, number))
  SELECT ARRAY(SELECT oid FROM locked UNION SELECT seqrelid FROM own UNION
               SELECT seqrelid FROM pg_sequence WHERE EXISTS (SELECT oid FROM locked EXCEPT SELECT member FROM own)),
         pg_is_in_recovery(),
         (SELECT min(oid::regclass::text) FROM locked
           WHERE relkind IN ('m', 'f') OR oid IN (SELECT srrelid FROM pg_subscription_rel)),
         (SELECT min(seqrelid::regclass::text) FROM own WHERE seqcache > 1 AND attname = $1)`;

/** `nextval` locks its sequence as a write locks its table: until the transaction ends, even if it has no xid yet. */
const WRITERS = `
  SELECT DISTINCT virtualtransaction, pid, usename, NULL FROM pg_locks LEFT JOIN pg_stat_activity USING (pid)
   WHERE database = ${THIS_DATABASE} AND relation = ANY($1::oid[]) AND mode = 'RowExclusiveLock'`;

/**
 * `now()` is the start of a transaction, so one that has done nothing yet can still write an old timestamp. Left out
 * are those that cannot write: autovacuum (it has no user), pg_dump, JDBC sources, and users who have no way to change
 * any table. A prepared transaction has no process. `xact_start` is null without the privilege to see it.
 */
const TRANSACTIONS = `
  WITH locks AS MATERIALIZED (SELECT * FROM pg_locks),
  active AS MATERIALIZED (
    SELECT virtualtransaction, pid, usename, xact_start, usesysid FROM locks JOIN pg_stat_activity USING (pid)
     WHERE locktype = 'virtualxid' AND virtualxid = virtualtransaction AND datid = ${THIS_DATABASE}
       AND pid <> pg_backend_pid() AND usesysid IS NOT NULL AND application_name <> 'pg_dump'
       AND virtualtransaction NOT IN (
         SELECT virtualtransaction FROM locks WHERE locktype = 'advisory' AND (classid, objid) = (${READER_LOCK}))),
  writing AS MATERIALIZED (
    SELECT usesysid FROM (SELECT DISTINCT usesysid FROM active) users WHERE EXISTS (
      SELECT FROM pg_roles r WHERE CASE WHEN pg_has_role(usesysid, r.oid, 'MEMBER') THEN
        EXISTS (SELECT FROM pg_class c WHERE c.oid >= ${FIRST_USER_OID} AND relkind IN ('r', 'p', 'v', 'f')
                   AND (has_any_column_privilege(r.oid, c.oid, 'INSERT, UPDATE')
                        OR has_table_privilege(r.oid, c.oid, 'DELETE, TRUNCATE')))
        OR EXISTS (SELECT FROM pg_proc p WHERE prosecdef AND has_function_privilege(r.oid, p.oid, 'EXECUTE')) END))
  SELECT virtualtransaction, pid, usename, xact_start FROM active JOIN writing USING (usesysid)
  UNION
  SELECT virtualtransaction, NULL, NULL, NULL FROM locks
   WHERE pid IS NULL AND database = ${THIS_DATABASE} AND mode = 'RowExclusiveLock'`;

export interface Sources {
  /** The oids of the tables and sequences, as an array literal. */
  readonly relations: string;
  /** Why waiting for this server's transactions is not enough, and the fix. */
  readonly obstacle: string | null;
}

/** Where the rows of the open cursor come from. */
export async function sourcesOfCursor(database: Database, incrementingColumn: string | null): Promise<Sources> {
  const [relations, isStandby, copy, cached] = (await database.query(SOURCES, [incrementingColumn]))[0]!;
  const obstacles = [
    isStandby === "t" && "a standby does not show the primary's open transactions; connect to the primary",
    copy !== null && `${String(copy)} only copies rows that other transactions write; read the original table`,
    cached !== null && `sessions cache ids and use them out of order; run ALTER SEQUENCE ${String(cached)} CACHE 1`,
  ];
  return { relations: relations as string, obstacle: obstacles.find((text) => text !== false) ?? null };
}

/** The transactions that have written to these relations, or with null, all that may write. Starts are instants. */
export async function openTransactions(database: Database, relations: string | null): Promise<OpenTransaction[]> {
  const rows = await (relations === null ? database.query(TRANSACTIONS) : database.query(WRITERS, [relations]));
  return rows.map(([id, pid, user, start = null]) => ({
    id: id as string,
    label:
      pid === null
        ? "a prepared transaction (see pg_prepared_xacts)"
        : `the transaction of PostgreSQL process ${String(pid)} (user ${String(user)})`,
    start: start === null ? null : epochUsOf(start, "UTC"),
  }));
}

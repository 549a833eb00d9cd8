/** The catalog queries that find new and altered tables. Every value arrives as text. */
import type { Client } from "pg";
import { lsnNumber } from "../database/lsn.ts";
import type { PublishedTable } from "./known-tables.ts";

const PUBLISHED = `
  SELECT json_build_object(
           'oid', c.oid::int8, 'schema', nspname, 'name', relname,
           'rejectsUpdates', relkind = 'r' AND relreplident <> 'f'
             AND (SELECT pubupdate OR pubdelete FROM pg_publication WHERE pubname = $1::text)
             AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid
                                AND (indisreplident OR (indisprimary AND relreplident = 'd'))),
           'columns', ARRAY(
             SELECT json_build_object('number', attnum, 'name', attname, 'type', atttypid || '/' || atttypmod,
                                      'isFilled', atthasdef OR atthasmissing OR attidentity <> '')
               FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped ORDER BY attnum)) AS json
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
   WHERE c.oid IN (SELECT relid FROM pg_get_publication_tables($1::text)) ORDER BY c.oid`;

export async function publishedTables(client: Client, publication: string): Promise<PublishedTable[]> {
  const { rows } = await client.query<{ json: string }>(PUBLISHED, [publication]);
  return rows.map(({ json }) => JSON.parse(json) as PublishedTable);
}

/** The open transactions that have written to these tables or their partitions. */
export async function writersOf(client: Client, oids: readonly number[]): Promise<string[]> {
  const { rows } = await client.query<{ id: string }>(
    `SELECT DISTINCT virtualtransaction AS id FROM pg_locks
      WHERE mode = 'RowExclusiveLock' AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
        AND (relation = ANY ($1) OR pg_partition_root(relation)::oid = ANY ($1))`,
    [oids],
  );
  return rows.map(({ id }) => id);
}

/** Only flushed log is streamed. Committing a transaction id makes an idle server flush beyond the result. */
export async function logEnd(client: Client): Promise<bigint> {
  const { rows } = await client.query<{ lsn: string }>(
    `SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_insert_lsn() END AS lsn,
            CASE WHEN NOT pg_is_in_recovery() THEN pg_current_xact_id() END`,
  );
  return lsnNumber(rows[0]!.lsn);
}

/** The tables of a publication, with the columns and rows that its stream has (CP1). */
import type { Client } from "pg";
import type { TableName } from "./pgoutput.ts";

export interface TableSelection extends TableName {
  readonly isPartitioned: boolean;
  /** null: all of them. */
  readonly columns: readonly string[] | null;
  /** An SQL condition. */
  readonly filter: string | null;
}

export interface PublishedTable extends TableSelection {
  readonly columns: readonly string[];
}

/**
 * The view has `attnames` and `rowfilter` only since PostgreSQL 15, so they are read through JSON. Before 18 it may
 * list generated columns, which are never sent.
 */
const PUBLISHED = `
  SELECT json_build_object(
           'oid', c.oid::int8, 'schema', nspname, 'name', relname, 'isPartitioned', relkind = 'p',
           'filter', entry -> 'rowfilter',
           'columns', ARRAY(
             SELECT attname FROM pg_attribute
              WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped
                AND coalesce(entry -> 'attnames' ? attname, true)
                AND (attgenerated = '' OR current_setting('server_version_num')::int >= 180000)
              ORDER BY attnum)) AS json
    FROM pg_publication_tables p JOIN pg_namespace n ON nspname = schemaname
    JOIN pg_class c ON relnamespace = n.oid AND relname = tablename, to_jsonb(p) entry
   WHERE pubname = $1 AND ($2::oid IS NULL OR c.oid = $2) ORDER BY nspname, relname`;

export async function publishedTables(
  client: Client,
  publication: string,
  only: number | null = null,
): Promise<PublishedTable[]> {
  const { rows } = await client.query<{ json: string }>(PUBLISHED, [publication, only]);
  return rows.map(({ json }) => JSON.parse(json) as PublishedTable);
}

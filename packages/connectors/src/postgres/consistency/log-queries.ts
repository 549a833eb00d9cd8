/** The queries that relate a description to the log, to open transactions and to the tables' storage. */
import type { Client } from "pg";
import type { MemberFacts } from "../database/catalog-facts.ts";
import { INSUFFICIENT_PRIVILEGE, codeOf, sqlName } from "../database/connection.ts";
import { type ReadCut, readCut } from "./read-cut.ts";

const PROBED_ROWS_MAX = 10_000;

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

export async function isPrimary(client: Client): Promise<boolean> {
  return (await client.query("SELECT WHERE pg_is_in_recovery()")).rowCount === 0;
}

/** Call it in the transaction of a read, on a primary. */
export async function currentCut(client: Client, oids: ReadCut["oids"]): Promise<ReadCut> {
  const { rows } = await client.query<{ snapshot: string; lsn: string }>(
    "SELECT pg_current_snapshot() AS snapshot, pg_current_wal_insert_lsn() AS lsn",
  );
  return readCut(rows[0]!.snapshot, rows[0]!.lsn, oids);
}

/** Only flushed log is streamed. Committing a transaction id makes an idle server flush beyond the result. */
export async function logEnd(client: Client): Promise<string> {
  const { rows } = await client.query<{ lsn: string }>(
    `SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_insert_lsn() END AS lsn,
            CASE WHEN NOT pg_is_in_recovery() THEN pg_current_xact_id() END`,
  );
  return rows[0]!.lsn;
}

/**
 * Whether it is known to have a row that was written before `horizon`. VACUUM FULL and CLUSTER retain each row's
 * transaction. The age of a frozen row can wrap around and be negative.
 */
export async function hasRowBefore(client: Client, member: MemberFacts, horizon: string): Promise<boolean> {
  try {
    const { rowCount } = await client.query(
      `SELECT FROM (SELECT age(xmin) FROM ONLY ${sqlName(member)} LIMIT ${PROBED_ROWS_MAX}) sample
        WHERE age < 0 OR age > age($1::xid) LIMIT 1`,
      [horizon],
    );
    return rowCount === 1;
  } catch (error) {
    if (codeOf(error) !== INSUFFICIENT_PRIVILEGE) throw error;
    return false;
  }
}

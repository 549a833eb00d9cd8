/** The queries that relate a description to the log, to open transactions and to the tables' storage. */
import type { Client } from "pg";
import type { MemberFacts } from "../database/catalog-facts.ts";
import { INSUFFICIENT_PRIVILEGE, codeOf, sqlName } from "../database/connection.ts";
import type { Contents } from "./differences.ts";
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
 * Call it in a transaction. `horizon`: that of the earlier description. Whatever replaced the storage also wrote the
 * catalog rows of the table and its indexes, so the oldest of them is not older than the storage. The age of a frozen
 * row can wrap around and be negative.
 */
export async function contentsOf(client: Client, member: MemberFacts, horizon: string): Promise<Contents> {
  await client.query("SAVEPOINT probe");
  try {
    const { rows } = await client.query<{ contents: Contents }>(
      `SELECT CASE WHEN newest < 0 OR oldest > age($2::xid) THEN 'original'
                   WHEN oldest > storage THEN 'moved'
                   WHEN oldest < storage AND reltuples >= 0 THEN 'refilled'
                   WHEN oldest IS NOT NULL THEN 'written'
                   WHEN reltuples < 0 THEN 'truncated' ELSE 'vacuumed' END AS contents
         FROM (SELECT min(age) AS newest, max(age) AS oldest
                 FROM (SELECT age(xmin) FROM ONLY ${sqlName(member)} LIMIT ${PROBED_ROWS_MAX}) sample) ages,
              (SELECT max(age(xmin)) AS storage FROM pg_class
                WHERE oid = ANY ($1::oid || ARRAY(SELECT indexrelid FROM pg_index WHERE indrelid = $1))) created,
              pg_class WHERE oid = $1`,
      [member.oid, horizon],
    );
    return rows[0]?.contents ?? "moved";
  } catch (error) {
    if (codeOf(error) !== INSUFFICIENT_PRIVILEGE) throw error;
    await client.query("ROLLBACK TO probe");
    return "moved";
  }
}

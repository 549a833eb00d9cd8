/** The target database of a replica: its guards, its stored progress, and one transaction per call (IO161 to IO163). */
import type { Client, QueryResult } from "pg";
import { type Column, qualified } from "../database.ts";
import { type Delivery, newEvents, type Progress } from "./progress.ts";
import { type ReplicaTable, statementsFor } from "./statements.ts";
import { type UnvalidatedCheck, violatedCheck } from "./unvalidated-checks.ts";

/** The target cannot take the events until an operator acts. */
export class ReplicaError extends Error {}

const INSUFFICIENT_PRIVILEGE = "42501";
/** A task that was replaced may still be writing. */
const LOCK = "SELECT pg_advisory_xact_lock(hashtext('vitrine-connect replica'))";
const SETUP = `${LOCK}; CREATE SCHEMA IF NOT EXISTS _vitrine;
  CREATE TABLE IF NOT EXISTS _vitrine.replica_progress (
    topic text, name text, progress json NOT NULL, PRIMARY KEY (topic, name))`;
const STORE = `INSERT INTO _vitrine.replica_progress VALUES ($1, $2, $3)
  ON CONFLICT (topic, name) DO UPDATE SET progress = excluded.progress`;
/** It runs for every call, so that migrations of the target need no restart. */
const DESCRIBE = `
  SELECT relkind AS kind,
         (SELECT progress FROM _vitrine.replica_progress WHERE topic = $1 AND name = $2),
         (SELECT json_agg(ARRAY[attname::text, CASE WHEN attgenerated <> '' THEN 'computed'
                                                    WHEN attidentity = 'a' THEN 'always' ELSE 'no' END])
            FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped) AS columns
    FROM pg_class c WHERE oid = to_regclass($2)`;

interface TableRow {
  readonly kind: string;
  readonly progress: string | null;
  readonly columns: string | null;
}

/** `slot` is the source's. */
export async function prepareTarget(client: Client, slot: string): Promise<void> {
  const own = "SELECT FROM pg_replication_slots WHERE slot_name = $1 AND database = current_database()";
  if ((await client.query(own, [slot])).rowCount !== 0)
    throw new ReplicaError(`it has the replication slot ${slot}, so it is the source; correct connection.url`);
  // The events already have the effects of the source's triggers and cascades.
  await client.query("SET session_replication_role = replica").catch((error: { code?: string }) => {
    if (error.code !== INSUFFICIENT_PRIVILEGE) throw error;
    throw new ReplicaError(
      "the user may not suspend triggers and foreign keys; connect as a superuser, or run " +
        `GRANT SET ON PARAMETER session_replication_role TO ${qualified([client.user!])}`,
    );
  });
  // Kafka's offsets are committed after the transaction, so it must be durable.
  await client.query(`SET row_security = off; SET statement_timeout = 0; SET jit = off;
    SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') = 'off'`);
  const { rowCount } = await client.query("SELECT WHERE to_regclass('_vitrine.replica_progress') IS NULL");
  if (rowCount !== 0) await client.query(SETUP);
}

/** Returns a table's name for each change that found no row. Close the connection after an error. */
export async function applyAll(client: Client, deliveries: readonly Delivery[]): Promise<string[]> {
  const suspended: UnvalidatedCheck[] = [];
  for (;;) {
    try {
      return await applyWithout(client, deliveries, suspended);
    } catch (error) {
      suspended.push(await violatedCheck(client, error, suspended));
    }
  }
}

async function applyWithout(
  client: Client,
  deliveries: readonly Delivery[],
  checks: readonly UnvalidatedCheck[],
): Promise<string[]> {
  const nameOf = ({ event: { source } }: Delivery) => qualified([source.schema, source.table]);
  const missed: string[] = [];
  await client.query(`BEGIN ISOLATION LEVEL READ COMMITTED; ${LOCK}`);
  for (const { drop } of checks) await client.query(drop);
  // Without triggers and foreign keys, only the order within a table matters.
  for (const own of Map.groupBy(deliveries, (one) => `${one.original.topic} ${nameOf(one)}`).values()) {
    const sqlName = nameOf(own[0]!);
    for (let count = await applyTo(client, sqlName, own); count > 0; count--) missed.push(sqlName);
  }
  for (const { restore } of checks) await client.query(restore);
  await client.query("COMMIT");
  return missed;
}

async function applyTo(client: Client, sqlName: string, deliveries: readonly Delivery[]): Promise<number> {
  const { topic } = deliveries[0]!.original;
  const [row] = (await client.query<TableRow>(DESCRIBE, [topic, sqlName])).rows;
  if (row === undefined)
    throw new ReplicaError(`the table ${sqlName} does not exist; create it as in the source, and restart the task`);
  const table: ReplicaTable = {
    sqlName,
    ownRows: row.kind === "p" ? sqlName : `ONLY ${sqlName}`,
    generated: new Map(JSON.parse(row.columns ?? "[]") as [string, Column["generated"]][]),
  };
  const stored = row.progress === null ? undefined : (JSON.parse(row.progress) as Progress);
  if (stored === undefined && (await client.query(`SELECT FROM ${table.ownRows} LIMIT 1`)).rowCount !== 0)
    throw new ReplicaError(
      `the table ${sqlName} has rows that are not from the topic ${topic}; correct connection.url, or empty the ` +
        "table and restart the task",
    );
  const found = newEvents(stored, deliveries);
  if ("gapOffset" in found)
    throw new ReplicaError(
      `records of ${sqlName} before offset ${found.gapOffset} of ${topic} are missing; stop the source connector, ` +
        "delete the topic, reset the source's offsets, and start both connectors again",
    );
  const { events, progress } = found;
  if (events.length === 0) return 0;
  const statements = statementsFor(table, events);
  const results = await client.query(statements.map(({ text }) => text).join(";")).catch((error: Error) => {
    error.message = `the table ${sqlName} rejected a change: ${error.message}`;
    throw error;
  });
  await client.query(STORE, [topic, sqlName, JSON.stringify(progress)]);
  // The driver returns an array for several statements.
  const counts = [results as QueryResult | QueryResult[]].flat();
  return statements.filter(({ needsRow }, at) => needsRow && counts[at]!.rowCount === 0).length;
}
